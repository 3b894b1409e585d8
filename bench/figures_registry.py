"""The built-in schema registry. Apache Kafka has none, so the rates are compared with the registry that --registry-peer names."""
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import math
import pathlib
import shutil
import statistics
import subprocess
import time
import urllib.parse
import uuid
from collections.abc import Callable, Iterator
from typing import Any

import figures
from figures import Figure, Runs, Setting, SharedRuns
from figures_cluster import NODES, ClusterSubject
from subjects import new_broker
from harness.broker import MOLDAU
from harness.processes import run
from harness.registry import Registry
from harness.waiting import wait_until

SCRIPT = pathlib.Path(__file__).with_name("registry.lua")
CONNECTIONS = 16
LOOKED_UP = 1000
MANY = 10_000
REGISTRATION_SECS = 2  # at most, because the registries keep what each run adds
SETTLE_SECS = 10  # as for the figure `memory`
FIELD_TYPES = ["long", "string", "double", "boolean", ["null", "string"]]


def _registration(name: str) -> tuple[str, str]:
    """The path and the body for a new subject. Its schema is an Avro record of ten fields, in about 500 bytes."""
    fields = [{"name": f"field_{n}_of_order", "type": kind} for n, kind in enumerate(FIELD_TYPES * 2)]
    schema = json.dumps({"type": "record", "name": f"Order_{name}", "fields": fields}, separators=(",", ":"))
    return f"/subjects/bench-{name}-value/versions", json.dumps({"schema": schema})


class _Refused(OSError):
    pass


class _Client:
    """One connection, which is opened again after an error."""

    def __init__(self, url: str) -> None:
        self._url = urllib.parse.urlsplit(url)
        kind = http.client.HTTPSConnection if self._url.scheme == "https" else http.client.HTTPConnection
        self._connection = kind(self._url.netloc, timeout=30)

    def close(self) -> None:
        self._connection.close()

    def call(self, path: str, body: str | None = None) -> Any:
        try:
            self._connection.request("POST" if body else "GET", self._url.path.rstrip("/") + path, body and body.encode(),
                                     {"Content-Type": "application/vnd.schemaregistry.v1+json"})
            response = self._connection.getresponse()
            content = response.read()
        except OSError:
            self.close()
            raise
        if response.status != 200:
            raise _Refused(f"{path}: {response.status} {content!r}")
        return json.loads(content)


def _until_served(url: str, path: str, body: str | None = None) -> Any:
    """Asks every 10 ms, and returns the first successful response."""
    errors: list[OSError] = []

    def served() -> Any:
        try:
            return client.call(path, body)
        except OSError as error:
            errors.append(error)
            return None
    with contextlib.closing(_Client(url)) as client:
        return wait_until(served, 60, lambda: f"a response from {url}: {errors[-1]}")


def _fill(url: str, count: int) -> list[int]:
    """Registers new schemas, and returns their ids."""
    prefix = uuid.uuid4().hex[:8]  # the peer may have the schemas of an earlier benchmark

    def register(first: int) -> list[int]:
        with contextlib.closing(_Client(url)) as client:
            return [client.call(*_registration(f"{prefix}_{n}"))["id"] for n in range(first, count, CONNECTIONS)]
    _until_served(url, "/config")
    with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
        ids = list(itertools.chain.from_iterable(pool.map(register, range(CONNECTIONS))))
    assert len(set(ids)) == count, f"{url} gave one id to two schemas"
    return ids


def _turn_on(broker: Any) -> str:
    """Returns the URL that the broker's registry will have."""
    registry = Registry()
    broker.properties |= registry.key()
    return str(registry.url)


@contextlib.contextmanager
def _running(broker: Any) -> Iterator[None]:
    try:
        broker.start()
        yield
    finally:
        if broker.alive:
            broker.kill9()
        shutil.rmtree(broker.folder)


def _rate(url: str, secs: float, *arguments: object) -> float:
    done = run(["wrk", "--threads", 1, "--connections", CONNECTIONS, "--duration", math.ceil(secs), "--timeout", 30, "--script", SCRIPT,
                url, "--", *arguments], within=secs + 60, check=True)
    result = json.loads(done.stdout.splitlines()[-1])
    assert result["errors"] == 0 and result["requests"] > 0, done.stdout
    return float(result["requests"] / result["seconds"])


def _rates_of(url: str, ids: list[int], secs: float) -> dict[str, float]:
    base = url.rstrip("/")
    lookups = _rate(f"{base}/schemas/ids/", secs, "lookup", *ids)
    path, body = _registration(f"{uuid.uuid4().hex[:8]}_@")
    registrations = _rate(f"{base}/", min(secs, REGISTRATION_SECS), "register", path.lstrip("/"), body)
    _fill(url, 1)  # waits behind the registrations that wrk has abandoned
    return {"lookups": lookups, "registrations": registrations}


def _rates(setting: Setting) -> Runs:
    """Moldau and the peer take turns."""
    options: Any = setting.options
    assert shutil.which("wrk"), "wrk is missing: install the package of that name"
    broker = new_broker("moldau", setting.folder)
    urls = [_turn_on(broker), *filter(None, [options.registry_peer])]
    with _running(broker):
        ids = [_fill(url, LOOKED_UP) for url in urls]
        turns = [[_rates_of(url, known, options.secs) for url, known in zip(urls, ids, strict=True)] for _ in range(options.runs)]
    if not options.registry_peer:
        figures.notes.append("Registry: the ratios need --registry-peer.")
        return {"moldau": [own for own, in turns]}
    medians = {key: statistics.median(peer[key] for _, peer in turns) for key in turns[0][1]}
    figures.notes.append(f"Registry: the peer served {medians['lookups']:,.0f} lookups/s and {medians['registrations']:,.0f} registrations/s.")
    return {"moldau": [own | {f"{key}-ratio": own[key] / peer[key] for key in own} for own, peer in turns]}


def _memory_run(folder: pathlib.Path) -> dict[str, float]:
    on, off = (new_broker("moldau", folder / name) for name in ("on", "off"))
    url = _turn_on(on)
    with _running(on), _running(off):
        _fill(url, MANY)
        time.sleep(SETTLE_SECS)
        with_schemas, without = (broker.process.resident_bytes() / 1e6 for broker in (on, off))
        began = time.monotonic()
        assert len(run([MOLDAU, "schema", "export", "-b", on.bootstrap], check=True).stdout.splitlines()) > MANY
        export = time.monotonic() - began
    return {"added": with_schemas - without, "off": without, "export": export}


def _memory(setting: Setting) -> Runs:
    return {"moldau": [_memory_run(setting.folder) for _ in range(vars(setting.options)["runs"])]}


def _failover(setting: Setting) -> Runs:
    """Each run looks up an id that no broker has in its cache."""
    subject = ClusterSubject("moldau", setting.folder)
    cluster = subject.cluster
    urls = {number: _turn_on(broker) for number, broker in cluster.brokers.items()}
    runs = []
    try:
        subject.start()
        ids = _fill(urls[1], MANY)
        for n in range(vars(setting.options)["runs"]):
            leader = cluster.in_sync("_schemas", NODES)[0]["leader_id"]
            other = urls[leader % NODES + 1]
            began = time.monotonic()
            cluster.brokers[leader].kill9()
            _until_served(other, f"/schemas/ids/{ids[n]}")
            assert _until_served(other, *_registration(f"after_{n}"))["id"] > max(ids)
            runs.append({"seconds": time.monotonic() - began})
            cluster.brokers[leader].start()
    finally:
        subject.stop()
    return {"moldau": runs}


def _seconds_to_first_registration() -> float:
    """The command that `moldau run` starts prints the URL, and ends with its input."""
    command = [str(MOLDAU), "run", "--schema-registry", "--", "sh", "-c", 'echo "$SCHEMA_REGISTRY_URL"; exec cat']
    began = time.monotonic()
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        url = process.stdout.readline().strip()
        assert url, "moldau run --schema-registry has failed"
        _until_served(url, *_registration("first"))
        return time.monotonic() - began


def _first(setting: Setting) -> Runs:
    return {"moldau": [{"seconds": _seconds_to_first_registration()} for _ in range(vars(setting.options)["runs"])]}


def _shared(measure: Callable[[Setting], Runs]) -> SharedRuns:
    return SharedRuns(lambda setting: measure(setting) if "moldau" in setting.subjects else {})


RATES, MEMORY = _shared(_rates), _shared(_memory)
FIGURES = [
    Figure("registry-lookups", f"registry: lookups of {LOOKED_UP:,} schemas by id, {CONNECTIONS} connections", "requests/s", RATES.of("lookups"),
           group="registry"),
    Figure("registry-lookups-ratio", "the same", "times the peer", RATES.of("lookups-ratio"), at_least=10, group="registry"),
    Figure("registry-writes", f"registry: registrations of new Avro schemas, {CONNECTIONS} connections", "requests/s", RATES.of("registrations"),
           group="registry"),
    Figure("registry-writes-ratio", "the same", "times the peer", RATES.of("registrations-ratio"), at_least=3, group="registry"),
    Figure("registry-memory", f"registry with {MANY:,} schemas: resident memory above a node without it", "MB", MEMORY.of("added"), at_most=30,
           group="registry"),
    Figure("registry-off", "the node without it: resident memory", "MB", MEMORY.of("off"), group="registry"),
    Figure("registry-export", f"moldau schema export of {MANY:,} schemas", "s", MEMORY.of("export"), at_most=1, group="registry"),
    Figure("registry-failover", f"registry with {MANY:,} schemas on three nodes: from SIGKILL of its leader to a lookup and a registration", "s",
           _shared(_failover).of("seconds"), at_most=2, group="registry"),
    Figure("registry-first", "moldau run --schema-registry: from the start to the first registration", "s", _shared(_first).of("seconds"),
           at_most=0.3, group="registry"),
]
