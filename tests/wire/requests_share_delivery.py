"""Valid ShareFetch and ShareAcknowledge requests. Each has a group of its own, whose member holds offsets 0 to 2 of 6."""
from harness.batches import batch
from harness.share_consumer import ACCEPT, ShareConsumer, create_share_group
from harness.topics import append
from pair import Row

PROPERTIES = {"group.share.assignment.interval.ms": "0", "offsets.topic.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1"}
TOPIC = "sweep-shared"
VALUES = {"max_wait_ms": (1000, (1 << 31) - 1), "min_bytes": (-1, 0, 2)}  # with others, the result depends on timing


def prepare(side):
    side.known["topic"] = side.topic(TOPIC)
    for _ in range(2):
        append(side.broker, TOPIC, batch([b"a", b"b", b"c"], side.base_time))


def holder(side, name):
    create_share_group([side.broker], name, TOPIC)
    if previous := side.known.get("holder"):
        previous.connection.close()
    member = side.known["holder"] = ShareConsumer(side.broker, name, side.known["topic"])
    member.take(max_records=3)
    member.fetch(share_session_epoch=0, max_records=0)  # the next epoch is 1, however many fetches that took
    return member


ROWS = [
    Row("ShareFetch", lambda side, name: holder(side, name).fetch_body((0, 2, ACCEPT), max_wait_ms=1000), VALUES, again=True),
    Row("ShareAcknowledge", lambda side, name: holder(side, name).acknowledge_body((0, 2, ACCEPT)), again=True),
]
