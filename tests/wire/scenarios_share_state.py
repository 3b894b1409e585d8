"""The bytes that a share coordinator stores."""
import re

from harness.batches import read_batches
from harness.share_state import ACKNOWLEDGED, ARCHIVING, AVAILABLE, STATE_TOPIC, call_state, state_batches, state_key, state_request
from recording import scenario

TWO_EQUAL_TIMES = re.compile(rb"(\x00\x00[\x01-\x03].{5})\1", re.DOTALL)


def java_hash(text):
    value = 0
    for character in text:
        value = (31 * value + ord(character)) % (1 << 32)
    return min(value, (1 << 32) - value)


@scenario()
def share_state_records(s):
    group, topic_id = "stored-state", s.topic("share-state-records")
    call_state(s.broker, "InitializeShareGroupState", group, topic_id, state_epoch=1, start_offset=-1)
    s.call("a reset", "InitializeShareGroupState", 0, state_request(group, topic_id, state_epoch=2, start_offset=3))
    s.call("a new leader", "ReadShareGroupState", 0, state_request(group, topic_id, leader_epoch=4))
    for start in range(502):  # past the next snapshot
        s.connection.call("WriteShareGroupState", 1, state_request(
            group, topic_id, state_epoch=2, leader_epoch=4, start_offset=start, delivery_complete_count=start % 3,
            state_batches=state_batches((start + 3, start + 3, (ACKNOWLEDGED, ARCHIVING)[start % 2], 1), (0, start + 5, AVAILABLE, 1))))
    s.call("the state", "ReadShareGroupState", 0, state_request(group, topic_id, leader_epoch=4))
    s.call("the summary", "ReadShareGroupStateSummary", 1, state_request(group, topic_id))
    s.call("the deletion", "DeleteShareGroupState", 0, state_request(group, topic_id))

    log = s.broker.data / f"{STATE_TOPIC}-{java_hash(state_key(group, topic_id)) % 50}" / f"{0:020}.log"
    records = [batch["records"] for batch in read_batches(log.read_bytes()) if group.encode() in batch["records"]]
    s.note("the number of records", len(records))
    for record in records[:8] + records[-8:]:
        from_key = record[record.index(group.encode()) - 4:]
        s.note("a record", TWO_EQUAL_TIMES.sub(b"TIMES", from_key.replace(topic_id.bytes, b"ID")))
