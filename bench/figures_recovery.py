"""Undelete, and backups. The store is MinIO; the plain transfers are those of curl, with objects of the same size."""
import contextlib
import functools
import os
import pathlib
import re
import shutil
import statistics
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from figures import LARGE, Figure, Runs, Setting, SharedRuns, loadgen
from subjects import started_node
from compat.recovery.undoing import three_nodes
from compat.tiered.s3_servers import Minio
from compat.transactions.transactional import transactional
from harness import topics
from harness.broker import MOLDAU
from harness.cases import Context
from harness.certificates import write_properties
from harness.commands import moldau
from harness.processes import Process, free_port, run

BATCH_BYTES, OBJECT_BYTES = 16 << 10, 8 << 20
SIZES = {"small": 200 * 10**6, "large": 2000 * 10**6}
QUICK_RETENTION = {"log.retention.check.interval.ms": "1000", "log.segment.delete.delay.ms": "0"}


def seconds_of(work: Callable[[], object]) -> float:
    os.sync()
    began = time.monotonic()
    work()
    return time.monotonic() - began


def curl(server: Minio, method: str, count: int, folder: pathlib.Path) -> Callable[[], object]:
    """Six transfers at a time, as the backup has. What it downloads goes into files."""
    body, lines = os.urandom(OBJECT_BYTES) if method == "PUT" else b"", []
    (folder / "object").write_bytes(body)
    for number in range(count):
        target, headers = server.signed(method, f"plain/{number}", body=body)
        lines += [f'url = "{server.url}{target}"', *(f'header = "{name}: {value}"' for name, value in headers.items()), "fail",
                  f'upload-file = "{folder}/object"' if body else f'output = "{folder}/got-{number}"', "next"]
    (folder / "curl").write_text("\n".join(lines[:-1]))

    def work() -> None:
        run(["curl", "--silent", "--parallel", "--parallel-immediate", "--parallel-max", 6, "--config", folder / "curl"], within=600, check=True)
        os.sync()
    return work


def transfer(folder: pathlib.Path, size: int) -> dict[str, float]:
    with contextlib.ExitStack() as stack:
        stack.callback(shutil.rmtree, folder)
        server = stack.enter_context(contextlib.closing(Minio(folder / "s3"))).start()
        store = write_properties(folder / "store.properties", server.properties)
        source, target = (stack.enter_context(started_node(folder / name, QUICK_RETENTION)) for name in ("source", "target"))
        source.create("bulk")
        size = loadgen(source.port, "bulk", [*LARGE, "--requests", size // BATCH_BYTES], 600, warmup=0)["bytes"]
        secs = {"backup": seconds_of(lambda: moldau(source, "backup", "run", store, "--once")),
                "put": seconds_of(curl(server, "PUT", size // OBJECT_BYTES, folder)),
                "restore": seconds_of(lambda: moldau(target, "backup", "restore", store)),
                "get": seconds_of(curl(server, "GET", size // OBJECT_BYTES, folder))}
    return {"backup-ratio": secs["put"] / secs["backup"], "restore-ratio": secs["get"] / secs["restore"],
            **{name: size / 1e6 / each for name, each in secs.items()}}


def transfers(size: int) -> SharedRuns:
    return SharedRuns(lambda setting: {"moldau": [transfer(setting.folder / "run", size) for _ in range(vars(setting.options)["runs"])]})


@SharedRuns
def steady(setting: Setting) -> Runs:
    """Two and a half intervals, into a directory. The node also has 1,000 quiet topics."""
    store, port, ages, resident = setting.folder / "store", free_port(), [], []
    store.mkdir(parents=True)
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(1) as pool:
        stack.callback(shutil.rmtree, store)
        source = stack.enter_context(started_node(setting.folder / "source", QUICK_RETENTION))
        moldau(source, "topic", "create", *(f"quiet-{n}" for n in range(1000)))
        source.create("bulk", configs={"segment.bytes": 64 << 20, "retention.bytes": 1 << 29})
        backup = Process([MOLDAU, "backup", "run", store, "--metrics", f"127.0.0.1:{port}", "-b", source.bootstrap], setting.folder / "log")
        stack.callback(backup.kill9)
        backup.wait_for_line("point 2", 60)
        load = pool.submit(loadgen, source.port, "bulk", [*LARGE, "--rate", 50e6 / BATCH_BYTES], 150, warmup=0)
        while not load.done():
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as response:
                ages += re.findall(r"^moldau_backup_point_age_seconds (\S+)", response.read().decode(), re.MULTILINE)
            resident.append(backup.resident_bytes())
            time.sleep(0.1)
        assert load.result()["bytes"] > 0.95 * 150 * 50e6, load.result()
    return {"moldau": [{"age": max(map(float, ages)), "memory": max(resident) / 1e6}]}


@SharedRuns
def on_three_nodes(setting: Setting) -> Runs:
    options, store = vars(setting.options), setting.folder / "store"
    store.mkdir(parents=True)
    with Context(setting.options, setting.folder, "nodes") as context:
        cluster, runs = three_nodes(context), []
        topics.create(cluster, "orders", 3, 100)
        loadgen(cluster.brokers[1].port, "orders", [*LARGE, "--requests", 20_000], 600, warmup=0)
        producers = [transactional(cluster, f"writer-{n}", linger_ms=0) for n in range(4)]

        def commit_times(producer: Any) -> list[float]:
            times, end = [], time.monotonic() + options["secs"]
            while (began := time.monotonic()) < end:
                producer.begin_transaction()
                producer.produce("orders", b"x", partition=0)
                producer.commit_transaction(30)
                times.append(1000 * (time.monotonic() - began))
            return times

        def slowest_commits() -> float:
            with ThreadPoolExecutor(len(producers)) as pool:
                return statistics.quantiles([each for times in pool.map(commit_times, producers) for each in times], n=100)[-1]
        moldau(cluster, "backup", "run", store, "--once")
        slowest_commits()
        for _ in range(options["runs"]):
            alone = slowest_commits()
            backup = Process([MOLDAU, "backup", "run", store, "--interval", 1.1, "-b", cluster.bootstrap], setting.folder / "log")
            held = slowest_commits()
            backup.terminate()
            points = backup.output().count("point 2")
            runs.append({"hold": held - alone, "atomic": 100 * backup.output().count("; atomic") / points})
        for each in runs:
            moldau(cluster, "topic", "delete", "orders")
            each["undelete"] = seconds_of(lambda: moldau(cluster, "topic", "undelete", "orders"))
    return {"moldau": runs}


figure = functools.partial(Figure, group="recovery")
FIGURES = [
    figure("undelete", "undelete 100 partitions with three replicas, until all can be read", "s", on_three_nodes.of("undelete"), at_most=5),
    figure("backup-hold", "four producers commit without a pause: what a point each second adds to the p99 of a transaction", "ms",
           on_three_nodes.of("hold"), at_most=50),
    figure("backup-atomic", "the same: points that are atomic", "%", on_three_nodes.of("atomic"), at_least=100),
    figure("backup-age", "50 MB/s: the highest age of the newest point", "s", steady.of("age"), at_most=90),
    figure("backup-memory", "the same: the most memory of the backup", "MB", steady.of("memory"), at_most=200),
]
for label, runs in {label: transfers(size) for label, size in SIZES.items()}.items():
    for job, plain in ("backup", "put"), ("restore", "get"):
        FIGURES += [figure(f"{job}-{label}", f"{job} of {SIZES[label] // 10**6} MB: the whole command", "MB/s", runs.of(job)),
                    figure(f"{job}-{label}-ratio", f"the same by the rate of curl's {plain}s", "x", runs.of(f"{job}-ratio"), at_least=0.5)]
