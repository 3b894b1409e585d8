"""ShareFetch and ShareAcknowledge (KIP-932)."""
import uuid

from harness import rdkafka
from harness.batches import batch
from harness.bodies_admin import TOPIC, describe
from harness.share_consumer import (
    ACCEPT, CLOSE, GAP, ONLY_RENEW, RECORD_LIMIT, REJECT, RELEASE, RENEW, ShareConsumer, create_share_group, deliveries, partitions_of)
from harness.topics import append, knows
from harness.waiting import wait_until
from recording import scenario

PROPERTIES = {"offsets.topic.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1", "group.share.assignment.interval.ms": "0",
              "group.share.min.record.lock.duration.ms": "1000", "group.share.max.share.sessions": "3", "group.share.max.size": "3",
              "errors.deadletterqueue.auto.create.topics.enable": "true"}


def queue(s, name, batch_sizes, values=None):
    """Two members of a new group, on a topic with batches of these sizes."""
    topic_id = s.topic(name)
    for size in batch_sizes:
        append(s.broker, name, batch([b"job %d" % n for n in range(size)], s.base_time, key=b"key"))
    create_share_group([s.broker], name, name, values)
    return [ShareConsumer(s.broker, name, topic_id, member) for member in "ab"]


def outcome(response):
    """Whether Kafka lists a partition without records or errors depends on timing."""
    codes = [[p["error_code"], p.get("acknowledge_error_code", 0)] for p in partitions_of(response)]
    return {"error_code": response["error_code"], "partitions": sorted(filter(any, codes))}


def acknowledgement_types(s):
    a, b = queue(s, "types", [3, 3])
    s.note("the first batch", a.receive(max_records=3))
    s.note("another member gets the second", b.receive())
    s.note("nothing is left", deliveries(b.fetch()))
    s.note("records of another member", a.acknowledge((3, 5, ACCEPT)))
    s.note("one type for each offset", a.acknowledge((0, 2, ACCEPT, RELEASE, REJECT)))
    s.note("a finished record", a.acknowledge((2, 2, ACCEPT)))
    s.note("below the start offset", a.acknowledge((0, 0, RELEASE)))
    s.note("the released record comes in its whole batch", b.fetch((3, 4, ACCEPT, GAP), max_wait_ms=10000))
    s.note("closing", b.acknowledge((1, 1, ACCEPT), share_session_epoch=CLOSE))
    s.note("a closed session has released the rest", a.take())
    a.connection.close()
    s.note("and so has a closed connection", b.take())
    return a, b


def session_epochs(s):
    a, b = queue(s, "sessions", [1])
    for epoch in (CLOSE, 0, 1):
        s.note(f"ShareAcknowledge with epoch {epoch} and no session", a.acknowledge((0, 0, ACCEPT), share_session_epoch=epoch))
        s.note(f"ShareFetch with epoch {epoch} and no session", a.fetch((0, 0, ACCEPT), share_session_epoch=epoch))
    s.note("opened", a.take())
    s.note("a later epoch", a.fetch(share_session_epoch=a.epoch + 1))
    s.note("opened again", deliveries(a.fetch(share_session_epoch=0)))
    s.note("its record, on another connection", b.call("ShareAcknowledge", a.acknowledge_body((0, 0, RELEASE)), 1))
    forgotten = [{"topic_id": a.topic_id, "partitions": [0]}]
    s.note("a forgotten partition", a.fetch(share_session_epoch=2, topics=[], forgotten_topics_data=forgotten))
    unknown = [{"topic_id": topic_id, "partitions": [{"partition_index": 7}]} for topic_id in (a.topic_id, uuid.UUID(int=77))]
    s.note("unknown partitions", outcome(a.fetch(topics=unknown)))
    s.note("they stay in the session", outcome(a.fetch(topics=[])))
    for member in "bcd":
        s.note(f"a session for {member}", b.fetch(member_id=member, share_session_epoch=0, topics=[]))
    s.note("closed by a fetch", b.fetch(member_id="c", share_session_epoch=CLOSE))
    return a, b


def malformed_acknowledgements(s):
    a, b = queue(s, "malformed", [6])
    a.take()
    for bad in ((4, 3, ACCEPT), (0, 3, ACCEPT), (1, 3, ACCEPT), (2, 3), (2, 4, ACCEPT, ACCEPT), (2, 2, 5), (2, 2, -1), (2, 2, RENEW),
                (2, 6, ACCEPT), (7, 8, ACCEPT), (2, (1 << 63) - 1, ACCEPT)):
        s.note(f"ShareAcknowledge with {bad}", a.acknowledge((0, 1, ACCEPT), bad))
        s.note(f"ShareFetch with {bad}", outcome(a.fetch((0, 1, ACCEPT), bad, max_records=0)))
    s.note("a renewal in version 1", a.call("ShareAcknowledge", a.acknowledge_body((0, 0, RENEW)), 1))
    s.note("a renewal that also fetches", a.fetch((0, 0, RENEW), is_renew_ack=True))
    s.note("the member still holds all", a.acknowledge((0, 5, RELEASE)))
    s.note("none was accepted", b.take())
    return a, b


def locks(s):
    a, b = queue(s, "locks", [1, 1], {"share.record.lock.duration.ms": "2000"})
    a.take()
    s.note("renewed by a fetch", a.fetch((0, 0, RENEW), **ONLY_RENEW))

    def renew_and_fetch():
        a.confirm((0, 0, RENEW), is_renew_ack=True)
        return deliveries(b.fetch())
    s.note("only the other lock expires", wait_until(renew_and_fetch, 30, "an expired lock"))
    s.note("too late", a.acknowledge((1, 1, ACCEPT)))
    s.note("in time", a.acknowledge((0, 0, ACCEPT)))
    return a, b


def limits(s):
    a, b = queue(s, "limits", [10] * 12, {"share.partition.max.record.locks": "100", "share.renew.acknowledge.enable": "false"})
    s.note("max_records completes a batch", a.receive(max_records=11))
    s.note("max_bytes allows one batch", a.receive(max_bytes=1))
    s.note("a record limit", a.receive(max_records=4, **RECORD_LIMIT))
    s.note("the rest of that batch", a.receive(max_records=6, **RECORD_LIMIT))
    s.note("up to the limit of locks, in ranges of batch_size", a.receive(batch_size=20))
    s.note("renewals are disabled", a.acknowledge((0, 0, RENEW), is_renew_ack=True))
    a.confirm((10, 99, ACCEPT))
    s.note("the oldest records hold the window", deliveries(b.fetch()))
    a.confirm((0, 9, ACCEPT))
    s.note("it has moved", b.take())
    return a, b


def dead_letters(s):
    a, b = queue(s, "failing", [2], {"errors.deadletterqueue.topic.name": "dlq.failing", "errors.deadletterqueue.copy.record.enable": "true",
                                     "share.delivery.count.limit": "2"})
    a.take()
    a.confirm((0, 1, REJECT, RELEASE))
    wait_until(lambda: knows(s.broker, "dlq.failing"), 30, "the dead-letter topic")
    s.note("the last delivery", a.take())
    a.confirm((1, 1, RELEASE))
    letters = rdkafka.read(s.broker, "dlq.failing", 2)
    s.note("the letters", sorted(repr((letter.key(), letter.value(), letter.headers())) for letter in letters))
    configs = s.prepare("DescribeConfigs", 4, describe(TOPIC, "dlq.failing"))["results"][0]["configs"]
    s.note("the created topic", {config["name"]: config["value"] for config in configs if config["config_source"] == 1})
    s.note("no third delivery", deliveries(a.fetch()))
    return a, b


@scenario(properties=PROPERTIES)
def share_delivery(s):
    for part in (session_epochs, acknowledgement_types, malformed_acknowledgements, locks, limits, dead_letters):
        for member in part(s):
            s.prepare("ShareAcknowledge", 2, member.acknowledge_body(share_session_epoch=CLOSE))
