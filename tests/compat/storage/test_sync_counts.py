"""What synced writes cost in syncs, and which syncs an acknowledgement waits for. Syncs are counted or held, never timed."""
import collections
import os
import re
import select
import time

import pytest
from compat.healing.power_loss import SYNCED
from compat.tiered.support import LATEST, listed, local_bases
from harness.batches import batch
from harness.bodies import produce
from harness.client import Connection
from harness.cluster import Cluster, long_timeouts
from harness.counted_syncs import CountedSyncs, matching
from harness.topics import create, create_on
from harness.waiting import NotInTime, wait_until

PARTITIONS = 400
FEW = PARTITIONS // 2  # leaves room for the node's own syncs: checkpoints, the metadata log
PATIENCE_S = 20
NODE = {"moldau.lanes": "2", "moldau.journal.bytes": str(4 << 20)}  # the counts must not depend on the machine's cores
INDEXED = {"index.interval.bytes": "1"}  # so each full flush has an index to sync
JOURNAL = "fdatasync /journal"
SHARED = "syncfs *"
BACKGROUND = (SHARED, "* /many-*index", "* /many-*/manifest")


def record(size=100):
    return batch([b"v" * size], int(time.time() * 1000))


def send(node, topic, records, partitions=1, first=0, acks=-1):
    """One request with the batch for each partition. Returns its connection."""
    body = produce(topic, records, acks=acks) | {"timeout_ms": 2000 * PATIENCE_S}
    body["topic_data"][0]["partition_data"] = [{"index": index, "records": records} for index in range(first, first + partitions)]
    connection = Connection(node.port, PATIENCE_S)
    connection.send("Produce", 9, body)
    return connection


def is_answered(connection, within=0):
    return bool(select.select([connection.socket], [], [], within)[0])


def errors(connection):
    with connection:
        if not is_answered(connection, PATIENCE_S):
            raise NotInTime("the write is not acknowledged")
        return {partition["error_code"] for partition in connection.receive()["responses"][0]["partition_responses"]} - {0}


def write(node, topic, records, partitions=1, **options):
    assert not errors(send(node, topic, records, partitions, **options))


def wait_until_led(node, topic, partitions=1):
    """Writes nothing."""
    wanted = [{"partition_index": index, "timestamp": LATEST} for index in range(partitions)]

    def led():
        response = node.call("ListOffsets", 7, {"replica_id": -1, "topics": [{"name": topic, "partitions": wanted}]})
        return not any(partition["error_code"] for partition in response["topics"][0]["partitions"])
    wait_until(led, PATIENCE_S, f"a leader for each partition of {topic}")


def marked(node, topic):
    """How many partitions can use the journal."""
    return len({mark.parent for mark in node.data.glob(f"{topic}-*/*.journal.cleaned")})


def wait_for_marks(node, topic, partitions):
    wait_until(lambda: marked(node, topic) == partitions, PATIENCE_S, lambda: f"{partitions} marks without a write: {marked(node, topic)}")


def write_until_journaled(leader, syncs, topic, partitions=1):
    """Until a write to all partitions costs this node no sync of their files. A mark is visible before it is durable."""
    def journaled():
        with syncs.counting() as made:
            write(leader, topic, record(), partitions)
        return JOURNAL in made and not matching(made, f"* /{topic}-*", SHARED)
    wait_until(journaled, PATIENCE_S, f"a write to {topic} through the journal")


def add_topic(node, syncs, topic, partitions=1, configs=None):
    create_on(node, topic, *[[1]] * partitions, configs=SYNCED | (configs or {}))
    wait_until_led(node, topic, partitions)
    write_until_journaled(node, syncs, topic, partitions)


def counted_node(context, properties=None):
    node = context.new_broker(NODE | (properties or {}))
    syncs = CountedSyncs(node)
    return node.start(), syncs


def assert_fewer(syncs, limit):
    count, kinds = len(syncs), collections.Counter(re.sub(r"\d+", "N", sync) for sync in syncs)
    assert count < limit, f"{count} syncs: {dict(kinds.most_common(8))}"


def fill_journal(node, times, at_once=PARTITIONS):
    """Writes so many times the journal's size, spread over all partitions of `many`. Returns the number of requests."""
    records = record()
    requests = int(times * int(node.properties["moldau.journal.bytes"]) / (at_once * len(records)))
    for request in range(requests):
        write(node, "many", records, at_once, first=request * at_once % PARTITIONS)
    return requests


def test_small_appends_share_a_sync_of_the_journal(context):
    node, syncs = counted_node(context)
    add_topic(node, syncs, "many", PARTITIONS)
    with syncs.counting() as made:
        write(node, "many", record())
    assert matching(made, JOURNAL, SHARED, "* /many-*") == [JOURNAL]
    with syncs.counting() as made:
        write(node, "many", record(), PARTITIONS)
    assert set(matching(made, JOURNAL, SHARED, "* /many-*")) == {JOURNAL}
    assert_fewer(matching(made, JOURNAL), 10)


@pytest.mark.parametrize("size", [140_000, 512 << 10])
def test_a_large_append_costs_one_sync_of_its_segment(context, size):
    node, syncs = counted_node(context)
    add_topic(node, syncs, "large")
    records = record(size)
    with syncs.counting() as made:
        for _ in range(5):
            write(node, "large", records)
    assert matching(made, JOURNAL, SHARED, "* /large-*") == [f"fdatasync /large-0/{0:020}.log"] * 5


@pytest.mark.parametrize("size, sync", [(100, JOURNAL), (140_000, "fdatasync /synced-0/*.log")], ids=["small", "large"])
def test_an_append_waits_for_its_sync(context, size, sync):
    context.use_kafka_defaults()
    node, syncs = counted_node(context)
    create_on(node, "unsynced", [1])
    wait_until_led(node, "unsynced")
    add_topic(node, syncs, "synced")
    with syncs.holding(sync):
        waiting = send(node, "synced", record(size))
        syncs.wait_until_held()
        write(node, "unsynced", record())
        assert not is_answered(waiting)
    assert not errors(waiting)


def test_small_appends_do_not_wait_for_the_flush_of_a_roll(context):
    node, syncs = counted_node(context)
    add_topic(node, syncs, "rolling", configs={"segment.bytes": str(1 << 20)})
    records = record(16_000)
    with syncs.holding(SHARED, "* /rolling-0/*"):
        while len(local_bases(node, "rolling")) == 1:
            write(node, "rolling", records)
        syncs.wait_until_held()
        with syncs.counting() as made:
            for _ in range(5):
                write(node, "rolling", record())
    assert made.count(JOURNAL) == 5


def test_a_full_half_of_the_journal_is_freed_with_few_syncs(context):
    node, syncs = counted_node(context)
    add_topic(node, syncs, "many", PARTITIONS)
    with syncs.counting() as made:
        requests = fill_journal(node, 1.5)
    assert_fewer([sync for sync in made if sync != JOURNAL], FEW)
    assert matching(made, SHARED) and made.count(JOURNAL) >= requests


def test_writes_go_on_while_a_full_journal_cannot_be_freed(context):
    node, syncs = counted_node(context, {"moldau.journal.bytes": str(1 << 20)})
    add_topic(node, syncs, "other")
    add_topic(node, syncs, "many", PARTITIONS, INDEXED)
    with syncs.holding(*BACKGROUND):
        fill_journal(node, 0.6)
        syncs.wait_until_held()
        fill_journal(node, 0.6, at_once=40)  # more would share a syncfs of their own, which would be held too
        with syncs.counting() as made:
            write(node, "other", record())
        assert matching(made, JOURNAL, "fdatasync /other-0/*.log"), "the write was acknowledged without a sync"
    write_until_journaled(node, syncs, "many", PARTITIONS)


def is_flushed(node, topic):
    """Whether each partition's recovery point is at the end of partition 0."""
    checkpoint = node.data / "recovery-point-offset-checkpoint"
    at_end = rf"^{topic} \d+ {listed(node, topic, LATEST)}$"
    return checkpoint.exists() and len(re.findall(at_end, checkpoint.read_text(), re.MULTILINE)) == PARTITIONS


def test_full_flushes_share_their_syncs(context):
    node, syncs = counted_node(context, {"log.flush.offset.checkpoint.interval.ms": "100"})
    add_topic(node, syncs, "many", PARTITIONS, INDEXED | {"flush.ms": "500"})
    wait_until(lambda: is_flushed(node, "many"), PATIENCE_S, "the flushes of the first writes")
    with syncs.counting() as made:
        write(node, "many", record(), PARTITIONS)
        wait_until(lambda: is_flushed(node, "many"), PATIENCE_S, "the flushes")
    assert_fewer(matching(made, JOURNAL, SHARED, "* /many-*"), FEW)
    assert matching(made, SHARED)


def test_no_write_waits_for_full_flushes(context):
    node, syncs = counted_node(context)
    add_topic(node, syncs, "other")
    add_topic(node, syncs, "many", PARTITIONS, INDEXED | {"flush.ms": "500"})
    large = record(200_000)
    with syncs.holding(*BACKGROUND):
        write(node, "many", record(), PARTITIONS)
        syncs.wait_until_held()
        write(node, "many", record(), PARTITIONS)
        write(node, "other", record())
        write(node, "other", large)
        write(node, "many", large)


def first_writes(node):
    """In small requests, so that one which comes before the last marks are durable costs little."""
    wait_for_marks(node, "many", PARTITIONS)
    wait_until_led(node, "many", PARTITIONS)
    for first in range(0, PARTITIONS, 20):
        write(node, "many", record(), 20, first=first)


def test_new_partitions_and_their_first_writes_share_their_syncs(context):
    node, syncs = counted_node(context)
    with syncs.counting() as made:
        create_on(node, "many", *[[1]] * PARTITIONS, configs=SYNCED)
        first_writes(node)
    assert_fewer(made, FEW)


def test_a_clean_stop_shares_its_syncs(context):
    node, syncs = counted_node(context)
    add_topic(node, syncs, "many", PARTITIONS, INDEXED)
    with syncs.counting() as made:
        node.stop()
    assert_fewer(made, FEW)
    assert not (node.data / "journal").exists() and not marked(node, "many")


def test_the_first_writes_after_a_restart_share_their_syncs(context):
    node, syncs = counted_node(context)
    add_topic(node, syncs, "many", PARTITIONS, INDEXED)
    node.stop()
    with syncs.counting() as made:
        first_writes(node.start())
    assert_fewer(made, FEW)


def test_a_replay_shares_its_syncs(context):
    node, syncs = counted_node(context)
    add_topic(node, syncs, "many", PARTITIONS, INDEXED)
    sizes = {segment: segment.stat().st_size for segment in node.data.glob("many-*/*.log")}
    write(node, "many", record(), PARTITIONS)
    node.kill9()
    acknowledged = {segment: segment.read_bytes() for segment in sizes}
    for segment, size in sizes.items():
        os.truncate(segment, size)
    with syncs.counting() as made:
        node.start()
        wait_until_led(node, "many", PARTITIONS)
    assert [segment for segment, content in acknowledged.items() if segment.read_bytes() != content] == []
    assert_fewer(made, FEW)
    with syncs.counting() as made:
        first_writes(node)
    assert_fewer(made, FEW)


def counted_follower(context, properties=None):
    """Broker 1 leads `synced`. Broker 2 follows, and stays in the ISR while it runs."""
    cluster = Cluster(context, ["moldau"] * 2, properties=NODE | (properties or {}), overrides=long_timeouts(120_000))
    leader, follower = cluster.brokers.values()
    CountedSyncs(leader)  # only to leave out its syncs
    syncs = CountedSyncs(follower)
    create(cluster.start(), "synced", [1, 2], configs=SYNCED)
    wait_until_led(leader, "synced")
    write_until_journaled(leader, syncs, "synced")
    return cluster, syncs


def test_a_follower_goes_on_fetching_while_it_syncs(context):
    context.use_kafka_defaults()
    cluster, syncs = counted_follower(context)
    leader, follower = cluster.brokers.values()
    create(cluster, "unsynced", [1, 2], configs={"min.insync.replicas": "2"})
    wait_until_led(leader, "unsynced")
    write(leader, "unsynced", record())
    durable = listed(leader, "synced", LATEST)
    with syncs.holding(JOURNAL, SHARED, "* /synced-0*"):
        waiting = send(leader, "synced", record())
        syncs.wait_until_held()
        for _ in range(3):
            write(leader, "unsynced", record())
            write(leader, "synced", record(), acks=1)
            wait_until(lambda: follower.log_bytes("synced") == leader.log_bytes("synced"), PATIENCE_S, "the follower's next fetch")
        assert not is_answered(waiting)
        assert listed(leader, "synced", LATEST) == durable
    assert not errors(waiting)
    wait_until(lambda: listed(leader, "synced", LATEST) == durable + 4, PATIENCE_S, "a high watermark at the log's end")


def test_a_replica_catches_up_with_few_syncs(context):
    fetches, records = 200, record(4000)
    cluster, syncs = counted_follower(context, {"replica.fetch.max.bytes": str(len(records))})
    leader, follower = cluster.brokers.values()
    follower.stop()
    cluster.in_sync("synced", 1)
    for _ in range(fetches):
        write(leader, "synced", records)
    with syncs.counting() as made:
        follower.start()
        cluster.in_sync("synced", 2)
    assert follower.log_bytes("synced") == leader.log_bytes("synced")
    assert_fewer(matching(made, JOURNAL, SHARED, "* /synced-0*"), fetches // 5)
    assert matching(made, JOURNAL, SHARED, "* /synced-0/*.log"), "the replica has joined the ISR without a sync"
