"""What users call, on one node with default settings. Each figure has a small input, and one that is ten times as large.

A figure is the time of the whole command. `produce` and `consume` run beside kcat, which fills the column of the baseline."""
import contextlib
import functools
import json
import pathlib
import random
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

from figures import Figure, Runs, Setting, SharedRuns
from figures_recovery import seconds_of
from harness.acls import AUTHORIZER
from harness.broker import MOLDAU
from harness.console import Console
from harness.registry import Registry
from subjects import started_node

SCALES = {"small": 1, "large": 10}
RECORDS, TOPICS, PARTITIONS, SCHEMAS = 200_000, 100, 900, 500  # of the small input
WORDS = ["Praha", "Kraków", "Zürich", "Lisboa", "parcel", "returned", "express", "gift", "fragile", "pallet"]
Times = dict[str, float]


class Node:
    """Runs commands against one node, with files in its folder."""

    def __init__(self, subject: Any, folder: pathlib.Path) -> None:
        self.subject, self.folder = subject, folder

    def time(self, *command: object, source: str | None = None, target: str = "output") -> float:
        with open(self.folder / source if source else "/dev/null", "rb") as stdin, open(self.folder / target, "wb") as stdout:
            arguments = [*map(str, command), "-b", self.subject.bootstrap]
            return seconds_of(lambda: subprocess.run(arguments, stdin=stdin, stdout=stdout, cwd=self.folder, check=True))

    def moldau(self, line: str, **files: str) -> float:
        return self.time(MOLDAU, *line.split(), **files)

    def kcat(self, line: str, **files: str) -> float:
        return self.time("kcat", *line.split(), **files)

    def expect_lines(self, count: int) -> None:
        with open(self.folder / "output", "rb") as output:
            assert sum(1 for _ in output) == count


@contextlib.contextmanager
def started(folder: pathlib.Path, properties: dict[str, str] | None = None) -> Iterator[Node]:
    with started_node(folder, properties) as subject:
        yield Node(subject, folder)


def order(number: int, draw: random.Random) -> str:
    items = [{"sku": f"{draw.getrandbits(32):08x}", "count": draw.randint(1, 9)} for _ in range(draw.randint(1, 6))]
    return json.dumps({"id": number, "note": " ".join(draw.choices(WORDS, k=draw.randint(2, 12))), "items": items}, ensure_ascii=False)


def read_in_console(node: Node, topic: str, expected: int, **query: object) -> float:
    """The calls of the page's button that saves all matches."""
    console = Console(node.subject.broker)
    headers = {"Authorization": f"Bearer {console.token}", "Content-Type": "application/json"}

    def read() -> None:
        found, start = 0, {"start": "oldest"}
        while True:
            body = json.dumps({**query, **start, "limit": 500, "whole": True})
            page = console.raw("POST", f"/api/v1/topics/{topic}/records/read", headers, body).json()
            found += len(page["records"])
            if not page["remaining"]:
                break
            start = {"start": "positions", "positions": page["positions"], "topic_id": page["topic_id"]}
        assert found == expected, found
    return seconds_of(read)


def records(folder: pathlib.Path, scale: int) -> Times:
    count, draw, times = RECORDS * scale, random.Random(scale), {}
    with started(folder) as node:
        with open(folder / "orders", "w", encoding="utf-8") as file:
            file.writelines(f"customer-{draw.randrange(50_000)}|{order(number, draw)}\n" for number in range(count))
        node.moldau("topic create ours theirs copy --partitions 12")
        times["produce"] = node.moldau("produce ours -k |", source="orders")
        times["produce-kcat"] = node.kcat("-P -t theirs -K | -X enable.idempotence=true", source="orders")
        times["consume"] = node.moldau("consume ours --exit")
        node.expect_lines(count)
        times["consume-kcat"] = node.kcat("-C -q -e -t ours")
        node.expect_lines(count)
        times["consume-json"] = node.moldau("consume ours --exit --format json", target="saved")
        times["consume-json-kcat"] = node.kcat("-C -q -e -J -t ours")
        times["produce-json"] = node.moldau("produce copy --input json", source="saved")
        rare = f'"id": {count - 7},'
        times["filter"] = node.time(MOLDAU, "consume", "ours", "--exit", "--filter", rare)
        node.expect_lines(1)
        times["search"] = read_in_console(node, "ours", 1, filter=rare)
        node.moldau(f"topic trim ours --before {count // 12 * 9 // 10} --yes")
        node.moldau("consume ours --exit")
        times["download"] = read_in_console(node, "ours", len((folder / "output").read_bytes().splitlines()))
    return times


def declarations(folder: pathlib.Path, scale: int) -> Times:
    names, times = [f"team{number % 37}.events.{number}" for number in range(TOPICS * scale)], {}
    users = names[::10]
    with started(folder, {**AUTHORIZER, "super.users": "User:ANONYMOUS"}) as node:
        (folder / "password").write_text("a-long-password")
        (folder / "cluster.yaml").write_text(json.dumps({
            "topics": {name: {"partitions": 3, "config": {"retention.ms": 86_400_000}} for name in names},
            "users": {user: {"password-file": "password"} for user in users},
            "acls": [{"allow-principal": f"User:{users[number // 10]}", "topic": name, "producer": True} for number, name in enumerate(names)],
            "quotas": [{"user": user, "producer_byte_rate": "10MB"} for user in users]}, indent=1))
        times["apply"] = node.moldau("apply cluster.yaml")
        times["apply-check"] = node.moldau("apply cluster.yaml --check --prune")
        times["export"] = node.moldau("export")
    return times


def partitions(folder: pathlib.Path, scale: int) -> Times:
    count, times = PARTITIONS * scale, {}
    with started(folder, {"moldau.deleted.topic.retention.ms": "86400000"}) as node:
        node.subject.create("wide", count)
        (folder / "lines").write_text("".join(f"{number}|x\n" for number in range(10 * count)))
        times["produce-wide"] = node.moldau("produce wide -k |", source="lines")
        times["produce-wide-kcat"] = node.kcat("-P -t wide -K | -X enable.idempotence=true", source="lines")
        times["consume-wide"] = node.moldau("consume wide --exit")
        times["consume-wide-kcat"] = node.kcat("-C -q -e -t wide")
        node.moldau("group reset-offsets readers --topic wide --to-earliest --export", target="offsets")
        times["reset-offsets"] = node.moldau("group reset-offsets readers --from-file offsets --execute")
        times["delete"] = node.moldau("topic delete wide")
        times["undelete"] = node.moldau("topic undelete wide")
    return times


def schemas(folder: pathlib.Path, scale: int) -> Times:
    times = {}
    with started(folder / "source", Registry().key()) as source, started(folder / "target", Registry().key()) as target:
        names = [f"events{number}" for number in range(SCHEMAS * scale)]
        for name in names:
            fields = [{"name": f"{word}_{name}", "type": "string"} for word in WORDS[3:]]
            (source.folder / f"{name}.avsc").write_text(json.dumps({"type": "record", "name": name, "fields": fields}))
        (source.folder / "schemas.yaml").write_text(json.dumps({"schemas": {f"{name}-value": {"file": f"{name}.avsc"} for name in names}}, indent=1))
        times["apply-schemas"] = source.moldau("apply schemas.yaml")
        source.moldau("schema export", target="exported")
        times["import"] = target.moldau(f"schema import {source.folder / 'exported'}")
    return times


def measure(work: Callable[[pathlib.Path, int], Times], scale: int, setting: Setting) -> Runs:
    runs = [work(setting.folder / str(number), scale) for number in range(vars(setting.options)["runs"])]
    return {"moldau": runs, "floor": [{key.removesuffix("-kcat"): secs for key, secs in run.items() if key.endswith("-kcat")} for run in runs]}


# For each measurement: the size of its small input, and the titles of its figures.
TITLES: dict[Callable[[pathlib.Path, int], Times], tuple[int, dict[str, str]]] = {
    records: (RECORDS, {
        "produce": "produce {:,} keyed lines of about 240 bytes to 12 partitions", "consume": "consume {:,} records",
        "consume-json": "consume {:,} records as JSON", "produce-json": "produce {:,} records from that JSON",
        "filter": "consume --filter finds one of {:,} records", "search": "the console finds one of {:,} records",
        "download": "the console's API returns a tenth of {:,} records"}),
    declarations: (TOPICS, {
        "apply": "apply {:,} new topics with ACLs, and a user with a quota for every ten", "apply-check": "apply --check --prune for those {:,}",
        "export": "export those {:,}"}),
    partitions: (PARTITIONS, {
        "produce-wide": "produce ten records for each of {:,} partitions", "consume-wide": "consume those {:,} partitions",
        "reset-offsets": "group reset-offsets --from-file for {:,} partitions", "delete": "topic delete of {:,} partitions",
        "undelete": "topic undelete of {:,} partitions"}),
    schemas: (SCHEMAS, {"apply-schemas": "apply {:,} new schemas", "import": "schema import of {:,} schemas"}),
}


def all_figures() -> Iterator[Figure]:
    for work, (size, titles) in TITLES.items():
        for label, scale in SCALES.items():
            runs = SharedRuns(functools.partial(measure, work, scale))
            for key, title in titles.items():
                yield Figure(f"command-{key}-{label}", title.format(size * scale), "s", runs.of(key), group="commands")


FIGURES = list(all_figures())
