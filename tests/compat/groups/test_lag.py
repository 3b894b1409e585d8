"""A group's lag and the age of its oldest unread record, in the commands, the console's API and /metrics."""

import time

import pytest
from compat.groups.members import commit_all
from compat.tiered.support import TIERED, bucket, tiered_cluster, value, wait_until_remote
from harness import bodies
from harness.admin_port import metrics
from harness.batches import batch, read_batches
from harness.cases import Context
from harness.cluster import Cluster
from harness.commands import answer, at_terminal, moldau, moldau_json
from harness.console import Console
from harness.coordinators import coordinator
from harness.raw_producer import RawProducer
from harness.topics import OFFSETS, append, create_on, create_unreplicated
from harness.waiting import wait_until

HOUR_MS = 3_600_000
AGE = "oldest_unread_age_ms"
ONE_NODE = {"offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1"}


def hours_ago(hours: int) -> int:
    return int(time.time() * 1000) - hours * HOUR_MS


def commit_offsets(node, **offsets: list[int]) -> None:
    for group, own in offsets.items():
        coordinator(node, group)
        commit_all(node, group, own)


def hours_behind(node) -> dict[str, int | None]:
    """By group, for the topic t. None: nothing is unread. All four places that report the age must agree."""

    def hours(ms: float | None) -> int | None:
        assert ms is not None
        return round(ms / HOUR_MS) if ms else None

    listed = {row["group"]: hours(row[AGE]) for row in answer(node, "group", "list")}
    assert {group["group"]: hours(group[AGE]) for group in answer(node, "group", "describe")} == listed
    assert {row["id"]: hours(row[AGE]) for row in Console(node).get("/groups")["groups"]} == listed
    series = metrics(node)
    name = 'moldau_consumergroup_oldest_unread_age_seconds{{consumergroup="{}",topic="t"}}'
    assert {group: hours(1000 * series[name.format(group)]) for group in listed} == listed
    return listed


@pytest.fixture
def node(context: Context):
    return context.new_broker(ONE_NODE | {"log.cleaner.backoff.ms": "100"}, kind="moldau").start()


def test_groups_are_listed_by_lag_or_age_across_brokers(context: Context) -> None:
    first, second = Cluster(context, ["moldau"] * 2, controller=None).start().brokers.values()
    create_on(first, OFFSETS, [1])
    create_on(first, "t", [1], [2])
    append(first, "t", batch([b"x"] * 100, hours_ago(1)))
    append(second, "t", batch([b"x"] * 3, hours_ago(9), times=[0, 4 * HOUR_MS, 7 * HOUR_MS], gzip=True), 1)
    commit_offsets(first, ahead=[100, 3], many=[0, 3], old=[99, 1], young=[100, 2])
    assert hours_behind(first) == {"ahead": None, "many": 1, "old": 5, "young": 2}

    assert [(row["group"], row["lag"]) for row in moldau_json(first, "group list --sort lag")] == [
        ("many", 100),
        ("old", 3),
        ("young", 1),
        ("ahead", 0),
    ]
    by_age = ["old", "young", "many", "ahead"]
    assert [row["group"] for row in moldau_json(first, "group list --sort age")] == by_age
    assert [row["id"] for row in Console(first).get("/groups", sort="age", limit=2)["groups"]] == by_age[:2]
    assert moldau(first, "group", "list", "--sort", "size", check=False).returncode == 2
    summary = moldau(first, "group", "describe", "old").stdout.splitlines()[0].split(maxsplit=1)
    assert summary == ["summary", "3 records behind in 2 of 2 partitions; the oldest, in t-1, is 5h 0m old; no members"]

    second.stop()
    listed = moldau(first, "group", "list")
    assert "Some partitions have no leader" in listed.stderr
    assert {row["group"]: row[AGE] for row in answer(first, "group", "list")}["young"] is None


def test_markers_and_aborted_records_are_not_unread(node) -> None:
    create_unreplicated(node, "t")
    producer = RawProducer(node, "shop", "t")

    def send(hours: int, size: int = 1) -> None:
        producer.send(b"x" * size, hours_ago(hours))

    send(9)  # offset 0
    producer.end(commit=True)
    send(8, 5000)  # 2; larger than the first read
    send(7, 5000)
    producer.end(commit=False)
    send(6)  # 5
    producer.end(commit=True)
    send(5)  # 7
    producer.end(commit=False)
    commit_offsets(node, start=[0], marker=[1], inside=[3], last=[6])
    wait_until(lambda: moldau_json(node, "group describe last")[0]["offsets"][0]["end_offset"] == 9, 30, "the last marker")
    assert hours_behind(node) == {"start": 9, "marker": 6, "inside": 6, "last": None}
    assert moldau_json(node, "group describe last")[0]["summary"].startswith("no lag")

    send(4)  # the open transaction holds the group back
    assert hours_behind(node)["last"] == 4


def test_a_record_is_unread_whatever_its_timestamp(node) -> None:
    create_unreplicated(node, "t")
    append(node, "t", batch([b"x"], -1))
    append(node, "t", batch([b"x"], hours_ago(0) + 600_000))
    commit_offsets(node, undated=[0], early=[1])
    assert {row["group"]: row[AGE] for row in answer(node, "group", "list")} == {"undated": None, "early": 1}


def test_the_age_passes_over_compacted_and_deleted_records(node) -> None:
    configs = {"cleanup.policy": "compact,delete", "internal.segment.bytes": "100", "min.cleanable.dirty.ratio": "0"}
    create_on(node, "t", [int(node.properties["node.id"])], configs=configs)
    for hours, key in ((9, b"a"), (8, b"b"), (7, b"b"), (6, b"c"), (5, b"b"), (4, b"d")):
        append(node, "t", batch([b"x"], hours_ago(hours), key=key))
    commit_offsets(node, start=[0], gap=[1])

    def first_from_the_gap() -> int:
        fetched = node.call("Fetch", 12, bodies.fetch("t", 1))["responses"][0]["partitions"][0]["records"]
        return min((each["base_offset"] for each in read_batches(fetched) if each.get("count")), default=-1)

    wait_until(lambda: first_from_the_gap() == 3, 60, "the compaction")
    assert hours_behind(node) == {"start": 9, "gap": 6}
    partitions = [{"partition_index": 0, "offset": 4}]
    node.call("DeleteRecords", 2, {"topics": [{"name": "t", "partitions": partitions}], "timeout_ms": 30000})
    assert hours_behind(node) == {"start": 5, "gap": 5}


def test_the_age_of_a_remote_record_is_read_once(context: Context) -> None:
    node = tiered_cluster(context, properties=ONE_NODE).start().brokers[1]
    create_on(node, "t", [1], configs=TIERED | {"retention.ms": "-1"})
    for offset in range(35):
        append(node, "t", batch([value(offset)], hours_ago(40 - offset)))
    wait_until_remote(node, "t", 30)
    commit_offsets(node, remote=[3], later=[17], local=[32])
    assert hours_behind(node) == {"remote": 37, "later": 23, "local": 8}
    reads = metrics(node)["moldau_tier_cache_hits_total"]
    assert hours_behind(node)["remote"] == 37
    assert metrics(node)["moldau_tier_cache_hits_total"] == reads

    node.stop()
    for segment in bucket(context).glob("t-*/*/*.log"):
        segment.unlink()
    node.start()
    commit_offsets(node, local=[33])
    listed = moldau(node, "group", "list", "--sort", "age")
    assert "their ages are missing" in listed.stderr
    assert [(row[0], row[-1]) for row in map(str.split, listed.stdout.splitlines()[1:])] == [("local", "0m"), ("later", "-"), ("remote", "-")]


def test_changes_of_groups_say_what_happened(node) -> None:
    create_unreplicated(node, "t", 2)
    reset = ["group", "reset-offsets", "typo", "--topic", "t", "--to-latest"]
    assert "group typo does not exist, so --execute would create it" in moldau(node, *reset).stderr
    assert "group typo did not exist and was created" in moldau(node, *reset, "--execute").stderr
    assert moldau(node, *reset, "--execute").stderr == ""
    for line, sentence in [
        ("reset-offsets g --topic t --to-latest --execute", "Group g did not exist and was created, with offsets in 2 partitions."),
        ("reset-offsets g --topic t:0 --to-latest --execute", "Reset group g in 1 partition."),
        ("reset-offsets none --all-topics --to-latest --execute", "Nothing was changed."),
        ("delete-offsets g --topic t:1", "Deleted the offsets of group g in 1 partition."),
        ("delete g typo", "Deleted groups g and typo."),
    ]:
        assert at_terminal(node, "group " + line).splitlines()[-1] == sentence
