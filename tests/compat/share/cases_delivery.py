"""Delivery in share groups, with raw requests, and the example of docs/features/queues.md."""
import collections
import pathlib
import re
import sys
import time

from compat.share.queues import Queue
from harness import rdkafka
from harness.acls import acl, add_users, create_acls, log_in
from harness.admin_port import metrics
from harness.batches import batch, read_batches
from harness.broker import MOLDAU
from harness.cases import case
from harness.cluster import Cluster, stalled
from harness.commands import answer, receive
from harness.processes import run
from harness.raw_producer import RawProducer
from harness.share_consumer import ACCEPT, RECORD_LIMIT, RELEASE, ShareConsumer, create_share_group, deliveries, partitions_of
from harness.topics import append, create_unreplicated, move_leaders, topic_metadata
from harness.waiting import wait_until

THREE = ["moldau"] * 3


def accept_through(member, last):
    """Delivery counts by offset."""
    seen = {}
    while last not in seen:
        taken = member.take()
        assert not taken.keys() & seen.keys(), (taken, seen)
        member.confirm(*((offset, offset, ACCEPT) for offset in sorted(taken)))
        seen |= taken
    return seen


@case()
def share_group_reads_only_committed_records(context):
    queue = Queue(context, {"share.isolation.level": "read_committed"})
    producer, member = RawProducer(queue.leader, "writer", "jobs"), queue.member()
    for commit in (False, True):
        producer.send(b"job")
        producer.end(commit)
    producer.send(b"open")
    queue.add(b"behind the open one")
    assert accept_through(member, 2) == {2: 1}
    assert not deliveries(member.fetch())
    producer.end(False)
    assert accept_through(member, 5) == {5: 1}
    member.fetch()
    queue.wait_for_start_offset(7)


@case()
def share_group_passes_a_released_record_that_was_compacted(context):
    context.use_kafka_defaults()
    queue = Queue(context, topic={"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0"})
    member = queue.member()
    queue.add(b"old", key=b"a", base_time=1000)
    assert member.take() == {0: 1}
    member.confirm((0, 0, RELEASE))
    for n, key in enumerate((b"b", b"a", b"a", b"c"), 2):
        queue.add(b"new", key=key, base_time=1000 * n)
    wait_until(lambda: receive(queue.leader, "jobs", form="%o\\n") == ["1", "3", "4"], 60, "compaction")
    assert accept_through(member, 4) == {1: 1, 3: 1, 4: 1}
    queue.wait_for_start_offset(5)


@case()
def share_backoff_delays_only_the_released_record(context):
    queue = Queue(context, {"share.delivery.backoff.ms": "500"})
    member = queue.member()
    queue.add(b"fails")
    member.take()
    for count, pause_s in ((2, 0.5), (3, 1.0)):
        queue.add(b"works")
        released = time.monotonic()
        assert deliveries(member.fetch((0, 0, RELEASE), max_wait_ms=20000)) == {count - 1: 1}
        assert deliveries(member.fetch(max_wait_ms=20000)) == {0: count}
        assert pause_s <= time.monotonic() - released < 15


@case()
def share_fetch_limits_span_partitions_and_starve_none(context):
    queue = Queue(context, partitions=4)
    for partition in (1, 2):
        queue.add(*[b"job"] * 200, partition=partition)
    member, turns = queue.member(), collections.Counter()
    for _ in range(32):
        response = member.receive(max_records=3, **RECORD_LIMIT)
        (served,) = (p["partition_index"] for p in partitions_of(response) if p["acquired_records"])
        assert len(deliveries(response)) == 3
        turns[served] += 1
    assert min(turns[1], turns[2]) >= 6, turns


@case()
def share_member_that_disconnects_during_a_fetch_releases_its_records(context):
    queue = Queue(context, {"share.record.lock.duration.ms": "60000"})
    queue.add(b"done", b"x" * 200_000)
    first, second = queue.member("a"), queue.member("b")
    first.take()
    first.connection.send("ShareFetch", 2, first.fetch_body((0, 0, ACCEPT), max_wait_ms=600_000))
    first.connection.close()
    response = second.receive()
    assert deliveries(response) == {1: 2}
    assert partitions_of(response)[0]["records"] == read_batches(queue.leader.log_bytes("jobs"))[0]["whole"]
    assert metrics(queue.leader)["kafka_server_sharesessioncache_sharesessionscount"] == 1


@case()
def throttled_share_member_loses_no_delivery(context):
    queue = Queue(context)
    queue.leader.call("AlterClientQuotas", 1, {"entries": [{
        "entity": [{"entity_type": "client-id", "entity_name": "raw"}], "ops": [{"key": "consumer_byte_rate", "value": 10000.0}]}]})
    member = queue.member()
    for offset in range(30):
        queue.add(b"x" * 5000)
        response = member.receive()
        assert deliveries(response) == {offset: 1}
        if response["throttle_time_ms"]:
            break
    assert response["throttle_time_ms"] > 0
    member.confirm((0, offset, ACCEPT))


@case()
def a_share_member_over_its_quota_acquires_nothing(context):
    queue = Queue(context)
    first, second = queue.member(), queue.member()
    queue.leader.call("AlterClientQuotas", 1, {"entries": [{
        "entity": [{"entity_type": "client-id", "entity_name": "raw"}], "ops": [{"key": "consumer_byte_rate", "value": 1000.0}]}]})

    def is_throttled():
        queue.add(b"x" * 100_000)
        return first.receive()["throttle_time_ms"]
    wait_until(is_throttled, 30, "the quota")
    queue.add(b"job")
    response = second.fetch()
    assert 0 < response["throttle_time_ms"] <= 500 and not deliveries(response)


@case()
def revoked_topic_access_applies_to_an_open_share_session(context):
    node = add_users(context.new_broker({"group.share.assignment.interval.ms": "0"}), ["worker"]).start()
    create_unreplicated(node, "jobs")
    create_share_group([node], "workers", "jobs")
    create_acls([node.port], [acl("worker", "Read", "Group", "workers"), acl("worker", "Read", "Topic", "jobs")])
    member = ShareConsumer(node, "workers", topic_metadata(node, "jobs")["topic_id"])
    member.connection = log_in(node.users_port, "worker")
    append(node, "jobs", batch([b"job"]))
    assert member.take() == {0: 1}
    create_acls([node.port], [acl("worker", "Read", "Topic", "jobs", deny=True)])
    append(node, "jobs", batch([b"secret"]))
    assert [(p["error_code"], p["records"]) for p in partitions_of(member.fetch(topics=[]))] == [(29, b"")]
    assert [p["error_code"] for p in partitions_of(member.acknowledge((0, 0, ACCEPT)))] == [29]


@case(full=True)
def share_fetch_names_the_new_leader(context):
    queue = Queue(context, kinds=THREE)
    member = queue.member()
    queue.add(b"job")
    member.take()
    member.connection.send("ShareFetch", 2, member.fetch_body(max_wait_ms=600_000))
    move_leaders(queue.cluster, "jobs", to=2)
    assert partitions_of(member.connection.receive())[0]["error_code"] == 6
    response = member.fetch(share_session_epoch=member.epoch + 1)
    assert partitions_of(response)[0]["current_leader"]["leader_id"] == 2
    assert [node["port"] for node in response["node_endpoints"]] == [queue.cluster.brokers[2].port]


def check_failover(queue):
    queue.add(*[b"job"] * 5)
    member = queue.member()
    member.take()
    member.confirm((0, 1, ACCEPT, RELEASE), (3, 3, ACCEPT))
    queue.kill_leader()
    assert accept_through(queue.member(), 4) == {1: 2, 2: 1, 4: 1}
    queue.wait_for_start_offset(5)


@case()
def share_acceptances_survive_a_killed_leader(context):
    check_failover(Queue(context, kinds=THREE))


@case(full=True)
def share_acceptances_survive_a_killed_leader_of_a_quorum_topic(context):
    check_failover(Queue(context, topic={"quorum.required.acks": "2"}, kinds=THREE))


@case(full=True)
def share_group_on_a_quorum_topic_ignores_a_stalled_follower(context):
    queue = Queue(context, topic={"quorum.required.acks": "2"}, kinds=THREE)
    member = queue.member()
    queue.add(b"first")
    member.take()
    with stalled(queue.cluster.brokers[3]):
        queue.add(b"second")
        assert member.take() == {1: 1}
        assert len(queue.cluster.partitions("jobs")[0]["isr_nodes"]) == 3


@case()
def example_of_the_queues_page_works(context):
    node = Cluster(context, ["moldau"], controller=None).start().brokers[1]
    page = (pathlib.Path(__file__).parents[3] / "docs/features/queues.md").read_text().replace("localhost:9092", node.bootstrap)
    packages = str(pathlib.Path(rdkafka.library().__file__).parents[1])

    def follow(language, code):
        if language == "sh":
            return run(["bash", "-ec", f'moldau() {{ "{MOLDAU}" "$@" -b {node.bootstrap}; }}\n{code}'], check=True).stdout
        return run([sys.executable, "-c", f"import sys; sys.path.insert(0, {packages!r})\n{code}"], check=True).stdout
    _, consumed, worked, inspected = (follow(*block) for block in re.findall(r"```(\w+)\n(.*?)```", page, re.DOTALL))
    assert (consumed, worked) == ("10\n", "done 20\ndone 40\n")
    assert inspected.startswith("thirty\t") and "Offset rejected by client." in inspected
    wait_until(lambda: [row["lag"] for row in answer(node, "group", "describe", "workers")[0]["offsets"]] == [0], 30, "a lag of 0")
