"""One node with 100,000 partitions and 20,000 connections, beside one with a tenth of both. Moldau alone."""
import contextlib
import os
import pathlib
import resource
import time

from figures import OPEN, Figure, Runs, Setting, SharedRuns, loadgen, millions, notes, with_cpu
from figures_node import PARTITIONS, _fill
from harness.client import Connection
from subjects import new_subject

TOPICS = 100
CONNECTIONS = min(20_000, resource.getrlimit(resource.RLIMIT_NOFILE)[1] // 4)  # a node keeps most descriptors for its logs
UNITS = {"memory": "MB", "cold-start": "s", "start": "s", "idle": "% of a core", "request": "µs of CPU"}


def advise_page_cache(folder: pathlib.Path, advice: int) -> None:
    """Gives nodes of both sizes the same start. Filling the larger one takes minutes, in which the kernel may evict its files."""
    os.sync()
    for directory, _, names in os.walk(folder):
        for name in names:
            with open(os.path.join(directory, name), "rb", buffering=0) as file:
                os.posix_fadvise(file.fileno(), 0, 0, advice)


def measure_node(folder: pathlib.Path, topics: int, secs: float) -> dict[str, float]:
    subject = new_subject("moldau", folder)
    with contextlib.ExitStack() as stack:
        stack.callback(subject.stop)
        _fill(subject.start(), topics)
        values = {}
        for key, advice in (("cold-start", os.POSIX_FADV_DONTNEED), ("start", os.POSIX_FADV_WILLNEED)):
            subject.broker.stop(within=900)
            advise_page_cache(subject.broker.data, advice)
            began = time.monotonic()
            subject.broker.start(within=900)
            subject.until_led(f"many-{topics - 1}", PARTITIONS)
            values[key] = time.monotonic() - began
        for _ in range(CONNECTIONS * topics // TOPICS):
            stack.enter_context(Connection(subject.port)).call("ApiVersions", 0, {})
        values["idle"] = with_cpu(subject.cpu_seconds, lambda: time.sleep(3 * secs))[1] / (3 * secs) * 100
        result, cpu = with_cpu(subject.cpu_seconds, lambda: loadgen(subject.port, "many-0", OPEN, secs))
        return values | {"request": cpu / millions(result), "memory": subject.process.resident_bytes() / 1e6}


@SharedRuns
def scale(setting: Setting) -> Runs:
    if "moldau" not in setting.subjects:
        return {}
    if CONNECTIONS < 20_000:
        notes.append("scale: the hard limit of open files is too low for 20,000 connections.")
    tenth, full = (measure_node(setting.folder / str(topics), topics, vars(setting.options)["secs"]) for topics in (TOPICS // 10, TOPICS))
    return {"moldau": [full | {f"{key} growth": full[key] / tenth[key] for key in full}]}


FIGURES = [figure for key, unit in UNITS.items() for figure in (
    Figure(f"scale-{key}", f"100,000 partitions, {CONNECTIONS:,} connections: {key}", unit, scale.of(key), group="scale"),
    Figure(f"scale-{key}-growth", "the same", "times that of a tenth", scale.of(f"{key} growth"), at_most=10, group="scale"))]
