"""Transactions: the coordinator's requests in every version, verification, markers and offsets in transactions."""
import uuid

from harness.batches import TRANSACTIONAL, batch
from harness.bodies import fetch, produce
from harness.bodies_groups import fetch as offset_fetch
from harness.bodies_groups import join, sync
from harness.coordinators import coordinator_is_ready, ready
from harness.waiting import wait_until
from recording import scenario

ENDED = ("Empty", "CompleteCommit", "CompleteAbort")


def sort_rows(value):
    """Kafka builds these responses from hash maps."""
    if isinstance(value, dict):
        return {key: sort_rows(inner) for key, inner in value.items()}
    if not isinstance(value, list):
        return value
    keys = ("transactional_id", "name", "topic", "partition_index")
    return sorted(map(sort_rows, value), key=lambda row: [row.get(key) or 0 if key == "partition_index" else row.get(key) or ""
                                                          for key in keys] if isinstance(row, dict) else row)


class Producer:
    """A transactional id whose calls are noted. `changes` replace fields of a request."""

    def __init__(self, s, name, timeout_ms=600_000):
        self.s, self.name, self.timeout_ms = s, name, timeout_ms
        self.id = self.epoch = -1
        self.init("a new id")

    def call(self, label, api, version, body):
        response = self.s.connection.call(api, version, body)
        self.s.note(f"{self.name}: {label} ({api} v{version})", sort_rows(response))
        return response

    def named(self, **changes):
        return {"transactional_id": self.name, "producer_id": self.id, "producer_epoch": self.epoch, **changes}

    def take(self, response):
        if response["error_code"] == 0 and response.get("producer_id", -1) >= 0:
            self.id, self.epoch = response["producer_id"], response["producer_epoch"]

    def init(self, label, version=5, **changes):
        self.take(self.call(label, "InitProducerId", version,
                            {"transactional_id": self.name, "transaction_timeout_ms": self.timeout_ms, **changes}))

    def add(self, label, topics, version=3, verify_only=False, **changes):
        named = {**self.named(**changes), "topics": [{"name": name, "partitions": indexes} for name, indexes in topics.items()]}
        body = {"transactions": [{**named, "verify_only": verify_only}]} if version >= 4 else {
            f"v3_and_below_{key}": value for key, value in named.items()}
        self.call(label, "AddPartitionsToTxn", version, body)

    def records(self, topic, sequence, partition=0, **changes):
        named = self.named(**changes)
        data = batch([b"v"], self.s.base_time, attributes=TRANSACTIONAL, producer_id=named["producer_id"],
                     producer_epoch=named["producer_epoch"], base_sequence=sequence)
        return produce(topic, data, partition=partition, transactional_id=named["transactional_id"])

    def produce(self, label, topic, sequence, version=11, **changes):
        self.call(label, "Produce", version, self.records(topic, sequence, **changes))

    def end(self, label, commit, version=4, **changes):
        response = self.call(label, "EndTxn", version, self.named(committed=commit, **changes))
        self.take(response)
        if response["error_code"] == 0:
            self.until_ended()

    def commit_offsets(self, label, version, group, topics, **changes):
        self.call(label, "TxnOffsetCommit", version, {**self.named(), "group_id": group, "topics": [
            {"name": name, "topic_id": topic_id, "partitions": [
                {"partition_index": index, "committed_offset": offset, "committed_metadata": "m" * size}
                for index, offset, size in partitions]} for name, topic_id, partitions in topics], **changes})

    def until_ended(self):
        def state():
            return self.s.prepare("DescribeTransactions", 0, {"transactional_ids": [self.name]})["transaction_states"][0]
        wait_until(lambda: state()["transaction_state"] in ENDED, 60, state)

    def describe(self, label):
        self.call(label, "DescribeTransactions", 0, {"transactional_ids": [self.name]})


def read(s, label, topic):
    for isolation in (0, 1):
        s.call(f"{label}, isolation {isolation}", "Fetch", 12, fetch(topic, isolation=isolation))
        s.call(f"{label}, isolation {isolation}", "ListOffsets", 7, {"replica_id": -1, "isolation_level": isolation, "topics": [
            {"name": topic, "partitions": [{"partition_index": 0, "timestamp": -1}]}]})


@scenario()
def transactional_ids(s):
    coordinator_is_ready(s)
    for version in range(1, 7):
        s.call("the coordinator", "FindCoordinator", version, {"key": "x", "key_type": 1, "coordinator_keys": ["x", ""]})
    for version in range(6):
        p = Producer(s, f"init-{version}")
        p.init("again", version)
        for timeout in (0, -1, 900_001, 900_000):
            p.init(f"timeout {timeout}", version, transaction_timeout_ms=timeout)
        p.describe("without a transaction")
        if version < 3:
            continue
        before = p.named()
        p.init("a bump", version, **before)
        p.init("its retry", version, **before)
        p.init("an old epoch", version, **p.named(producer_epoch=0))
        p.init("a future epoch", version, **p.named(producer_epoch=100))
        p.init("another producer", version, **p.named(producer_id=p.id + 100_000))
        p.init("an unknown id with a producer", version, **p.named(transactional_id=f"recovered-{version}"))
    s.call("unknown, empty and repeated", "DescribeTransactions", 0, {"transactional_ids": ["nobody", "", "init-0", "init-0"]})


@scenario()
def transactions_with_explicit_partitions(s):
    coordinator_is_ready(s)
    for version in range(5):
        topic, add = f"explicit-{version}", min(version, 3)
        s.topic(topic, 2)
        p = Producer(s, topic)
        p.end("nothing to commit", True, version)
        p.end("nothing to abort", False, version)
        for wrong in ({"transactional_id": ""}, {"transactional_id": "nobody"}, {"producer_id": p.id + 100_000}, {"producer_epoch": 1}):
            what = f"a wrong {next(iter(wrong))}"
            p.add(what, {topic: [0]}, add, **wrong)
            p.call(what, "AddOffsetsToTxn", version, p.named(group_id="g", **wrong))
            p.end(what, True, version, **wrong)
        p.add("unknown partitions", {topic: [0, 2], "no-such-topic": [0]}, add)
        p.produce("not added", topic, 0, 10)
        p.produce("not added", topic, 0, 11)
        p.produce("an unknown id", topic, 0, transactional_id="nobody")
        p.add("both partitions", {topic: [0, 1]}, add)
        p.add("again", {topic: [0]}, add)
        p.produce("the first", topic, 0)
        p.produce("a duplicate", topic, 0)
        p.describe("open")
        read(s, "open", topic)
        p.end("commit", True, version)
        p.end("its retry", True, version)
        p.end("the opposite", False, version)
        p.produce("too late", topic, 1)
        p.add("the next transaction", {topic: [0]}, add)
        p.produce("to be aborted", topic, 1)
        p.end("abort", False, version)
        p.describe("aborted")
        read(s, "ended", topic)


@scenario()
def transactions_with_epoch_bumps(s):
    coordinator_is_ready(s)
    s.topic("bumps", 2)
    p = Producer(s, "bumps")
    p.end("nothing to commit", True, 5)
    p.end("an empty abort", False, 5)
    p.end("its retry", False, 5, producer_epoch=0)
    p.produce("not from sequence 0", "bumps", 5, 12, partition=1)
    p.produce("the first", "bumps", 0, 12)
    p.describe("added by the leader")
    for version in (4, 5):
        p.add("verify", {"bumps": [0, 1]}, version, verify_only=True)
        p.add("verify with another epoch", {"bumps": [0]}, version, verify_only=True, producer_epoch=9)
        p.add("add with another producer", {"bumps": [0]}, version, producer_id=p.id + 100_000)
        p.add("add", {"bumps": [1]}, version)
    old = p.epoch
    p.end("commit", True, 5)
    p.end("its retry", True, 5, producer_epoch=old)
    p.end("a retry with the opposite", False, 5, producer_epoch=old)
    p.end("nothing to commit", True, 5)
    p.produce("too late", "bumps", 1, 12, producer_epoch=old)
    p.add("not in a transaction", {"bumps": [0]}, 5, verify_only=True)
    for sequence in range(5):
        s.connection.send("Produce", 12, p.records("bumps", sequence))
    for sequence in range(5):
        s.note(f"pipelined batch {sequence}", s.connection.receive())
    p.end("a delayed commit of the transaction before", True, 5, producer_epoch=old)
    fenced = p.named()
    p.init("a new producer")
    p.until_ended()
    p.describe("aborted by the coordinator")
    p.init("its retry")
    p.produce("fenced", "bumps", 5, 12, **fenced)
    p.end("fenced", True, 5, **fenced)
    read(s, "ended", "bumps")


@scenario()
def transactions_time_out(s):
    coordinator_is_ready(s)
    s.topic("timeouts")
    p = Producer(s, "timeouts", timeout_ms=1000)
    s.prepare("AddPartitionsToTxn", 3, {"v3_and_below_transactional_id": p.name, "v3_and_below_producer_id": p.id,
                                        "v3_and_below_topics": [{"name": "timeouts", "partitions": [0]}]})
    p.until_ended()
    p.describe("timed out")
    p.produce("too late", "timeouts", 0)
    p.end("too late", True, 4)
    p.end("too late", True, 5)
    p.init("the producer recovers", **p.named())
    read(s, "only the marker", "timeouts")


@scenario()
def transaction_listings(s):
    coordinator_is_ready(s)
    s.topic("listed")
    idle, busy = Producer(s, "listed-idle"), Producer(s, "listed-busy")
    busy.add("open", {"listed": [0]})
    ours = {"producer_id_filters": [idle.id, busy.id]}
    for version in range(3):
        for states in ([], ["Ongoing"], ["Empty", "Dead", "ongoing", "Strange"], ["Strange"]):
            idle.call(f"states {states}", "ListTransactions", version, {**ours, "state_filters": states})
    idle.call("older than an hour", "ListTransactions", 1, {**ours, "duration_filter": 3_600_000})
    for pattern in ("", "listed-b.*", "listed", "("):
        idle.call(f"pattern {pattern!r}", "ListTransactions", 2, {**ours, "transactional_id_pattern": pattern})
    busy.end("abort", False)


@scenario()
def transaction_markers(s):
    """As an administrator writes them to end a hanging transaction."""
    coordinator_is_ready(s)
    for version in (1, 2):
        topic = f"markers-{version}"
        s.topic(topic)
        p = Producer(s, topic)
        p.init("epoch 1")
        p.add("open", {topic: [0]})
        p.produce("the first", topic, 0)
        for label, changes in (
                ("unknown partitions", {"topics": [{"name": topic, "partition_indexes": [1]}, {"name": "nothing", "partition_indexes": [0]}]}),
                ("an old producer epoch", {"producer_epoch": 0}),
                ("version 2 without a bump", {"transaction_version": 2}),
                ("abort", {}),
                ("an old coordinator", {"coordinator_epoch": 4})):
            p.call(label, "WriteTxnMarkers", version, {"markers": [{
                "producer_id": p.id, "producer_epoch": 1, "transaction_result": False, "coordinator_epoch": 5,
                "topics": [{"name": topic, "partition_indexes": [0]}], **changes}]})
        s.call("no markers", "WriteTxnMarkers", version, {"markers": []})
        read(s, "aborted", topic)


@scenario()
def offsets_in_transactions(s):
    coordinator_is_ready(s)
    ready(s, "pending")
    topic_id = s.topic("consumed", 2)
    offset = [("consumed", topic_id, [(0, 7, 0)])]

    def fetch_offsets(label, group):
        for stable in (False, True):
            s.call(f"{label}, require_stable {stable}", "OffsetFetch", 8, offset_fetch(8, group, [("consumed", None, [0, 1])], stable))

    for version in range(7):
        group, end = f"pending-{version}", 5 if version >= 5 else 4
        p = Producer(s, group)
        p.commit_offsets("without AddOffsetsToTxn", version, group, offset)
        p.call("the group", "AddOffsetsToTxn", min(version, 4), p.named(group_id=group))
        p.commit_offsets("an unknown id", version, "other-" + group, offset, transactional_id="nobody")
        p.commit_offsets("another epoch", version, group, offset, producer_epoch=3)
        p.commit_offsets("no group id", version, "", offset)
        if version >= 3:
            p.commit_offsets("an unknown group", version, "unknown-" + group, offset, generation_id_or_member_epoch=1, member_id="m")
        p.commit_offsets("some are wrong", version, group, [("consumed", topic_id, [(0, 8, 1), (1, 8, 5000), (2, 8, 0)]),
                                                            ("nothing", uuid.UUID(int=7), [(0, 1, 0)])])
        fetch_offsets("pending", group)
        p.end("commit", True, end)
        fetch_offsets("committed", group)
        p.call("the group again", "AddOffsetsToTxn", min(version, 4), p.named(group_id=group))
        p.commit_offsets("to be aborted", version, group, offset)
        p.end("abort", False, end)
        fetch_offsets("aborted", group)

    member = s.prepare("JoinGroup", 3, join("members", session=300_000))["member_id"]
    s.prepare("SyncGroup", 3, sync("members", 1, member))
    p = Producer(s, "members")
    for version in (5, 6):
        for label, generation, sender in (("the member", 1, member), ("an old generation", 0, member), ("a stranger", 1, "other"),
                                          ("no member", -1, "")):
            p.commit_offsets(label, version, "members", offset, generation_id_or_member_epoch=generation, member_id=sender)
    p.end("commit", True, 5)
    fetch_offsets("committed", "members")
