"""Streams groups (KIP-1071): reconciliation, offsets, administration, and the partition counts of internal topics."""
import random

from harness import bodies_groups as groups
from harness.bodies_streams import MISSING_INTERNAL_TOPICS, WITHOUT_DELAYS, beat, join, subtopology
from harness.coordinators import coordinator_is_ready, ready
from harness.waiting import wait_until
from recording import scenario

PROPERTIES = WITHOUT_DELAYS | {"group.streams.num.standby.replicas": "1", "offsets.topic.num.partitions": "1",
                               "transaction.state.log.num.partitions": "1", "group.initial.rebalance.delay.ms": "0"}


def note_group(s, label, topic_id, producer):
    s.call(f"after {label}", "StreamsGroupDescribe", 1, {"group_ids": ["g"], "include_authorized_operations": True})
    s.call(f"after {label}", "ListGroups", 5, {"types_filter": ["streams"]})
    for member, epoch in (("", -1), ("a", 2), ("a", 3), ("b", 2), ("b", 3), ("c", 1)):
        for version, partition in ((8, 0), (9, 0), (9, 1)):
            body = groups.commit("g", "in", [(partition, 5)], epoch, member, topic_id=topic_id)
            what = f"after {label}, {member} at {epoch} commits {partition}"
            s.call(what, "OffsetCommit", version, body)
            del body["retention_time_ms"]
            s.call(what, "TxnOffsetCommit", {8: 5, 9: 6}[version], body | producer)
        s.call(f"after {label}, {member} at {epoch}", "OffsetFetch", 9, {"groups": [
            {"group_id": "g", "member_id": member or None, "member_epoch": epoch, "topics": [{"name": "in", "partition_indexes": [0, 1]}]}]})
    s.call(f"after {label}", "OffsetDelete", 0, {"group_id": "g", "topics": [{"name": "in", "partitions": [{"partition_index": 0}]}]})
    s.call(f"after {label}", "ConsumerGroupHeartbeat", 1, groups.joining("g", "m", ["in"]))


def note_heartbeat(s, label, body):
    s.call(label, "StreamsGroupHeartbeat", 0, body)


def note_without_repeated_tasks(s, label, body):
    """Moldau repeats the assignment with a new member epoch (docs/reference/differences.md)."""
    answer = s.connection.call("StreamsGroupHeartbeat", 0, body)
    assert answer["active_tasks"] in (None, body["active_tasks"]) and answer["standby_tasks"] in (None, body["standby_tasks"]), answer
    s.note(f"{label} (StreamsGroupHeartbeat v0)", answer | dict.fromkeys(("active_tasks", "standby_tasks", "warmup_tasks")))


@scenario(properties=PROPERTIES)
def streams_group_reconciles(s):
    topic_id = s.topic("in", 2)
    s.topic("log", 2)
    coordinator_is_ready(s)
    given = s.prepare("InitProducerId", 5, {"transactional_id": "t", "transaction_timeout_ms": 900_000})
    producer = {"transactional_id": "t", "producer_id": given["producer_id"], "producer_epoch": given["producer_epoch"]}
    ready(s, "g")
    counting = subtopology(["in"], "log")
    s.call("a joins", "StreamsGroupHeartbeat", 0, join("g", "a", counting))
    for label, body in (
            ("b joins, and gets only a standby task", join("g", "b", counting, instance_id="i")),
            ("a is told to revoke", beat("g", "a", 2)),
            ("b still waits", beat("g", "b", 3, [], [0])),
            ("a has revoked", beat("g", "a", 2, [0], [1])),
            ("a missed that response", beat("g", "a", 2, [0], [1])),
            ("the previous epoch with a revoked task", beat("g", "a", 2, [0, 1])),
            ("b gets its task", beat("g", "b", 3)),
            ("b leaves for a restart", beat("g", "b", -2, instance_id="i")),
            ("c takes its place", join("g", "c", counting, instance_id="i", process_id="process-b")),
            ("b is fenced", beat("g", "b", 3, instance_id="i")),
            ("a leaves with a fatal error", beat("g", "a", -1, shutdown_application=True)),
            ("the standby task of c is promoted", beat("g", "c", 3)),
            ("c leaves", beat("g", "c", -1)),
            ("another topology", join("g", "d", subtopology(["in"]))),
            ("d starts afresh", join("g", "d", counting))):
        (note_without_repeated_tasks if label in ("a has revoked", "a missed that response") else note_heartbeat)(s, label, body)
        note_group(s, label, topic_id, producer)
    s.call("with a member", "JoinGroup", 3, groups.join("g"))
    s.call("with a member", "DeleteGroups", 2, {"groups_names": ["g"]})
    s.call("d leaves", "StreamsGroupHeartbeat", 0, beat("g", "d", -1))
    s.call("without members", "JoinGroup", 3, groups.join("g"))
    s.call("the offsets stay", "OffsetFetch", 7, groups.fetch(7, "g", None))


def random_topology(group, rng):
    """Each subtopology reads a source topic, or what some earlier ones write, or both. The ids are not in that order."""
    ids = [str(n) for n in range(rng.choice((3, 5, 14)))]
    rng.shuffle(ids)
    out = []
    for name in ids:
        writers = rng.sample(out, min(len(out), rng.choice((0, 1, 1, 2))))
        sources = rng.sample(["in-1", "in-2", "in-3"], rng.choice((0, 1) if writers else (1, 1, 2)))
        inputs = [{"name": f"{group}-{writer['subtopology_id']}-{name}", "partitions": 2 if rng.random() < 0.1 else 0} for writer in writers]
        for writer, topic in zip(writers, inputs, strict=True):
            writer["repartition_sink_topics"].append(topic["name"])
        everything = {"source_topics": list(range(len(sources))), "repartition_source_topics": list(range(len(inputs)))}
        out.append(subtopology(sources, f"{group}-{name}-log" if rng.random() < 0.3 else None, subtopology_id=name, repartition_sink_topics=[],
                               repartition_source_topics=inputs, copartition_groups=[everything] if rng.random() < 0.3 else []))
    return out


@scenario(properties=PROPERTIES)
def streams_internal_topics_get_kafkas_partition_counts(s):
    for partitions in (1, 2, 3):
        s.topic(f"in-{partitions}", partitions)
    ready(s, "g")
    for seed in range(20):
        group = f"g{seed}"
        request = join(group, "m", *random_topology(group, random.Random(seed)))

        def settled(request=request):
            response = s.prepare("StreamsGroupHeartbeat", 0, request)
            return all(status["status_code"] != MISSING_INTERNAL_TOPICS for status in response["status"]) and response
        response = wait_until(settled, 60, "the internal topics")
        s.note(group, {"error_code": response["error_code"], "status": response["status"],
                       "tasks": {tasks["subtopology_id"]: tasks["partitions"] for tasks in response["active_tasks"]},
                       "topology": s.prepare("StreamsGroupDescribe", 0, {"group_ids": [group]})["groups"][0]["topology"]})
