"""The records of a partition: as they were acknowledged, as a leader serves them, and as a replica stores them."""
import collections
import contextlib
import io
import time

from harness import bodies
from harness.batches import TRANSACTIONAL, batch, crc32c, read_batches
from harness.client import Closed
from harness.metadata_log import CONTROL_BATCH
from harness.waiting import NotInTime, wait_until

Record = collections.namedtuple("Record", "offset key value")
EARLIEST, READ_COMMITTED = -2, 1
PATIENCE_S = 30


def try_write(leader, topic, value, key=None, partition=0):
    """The record if it is acknowledged with acks=all, otherwise None."""
    response = leader.call("Produce", 9, bodies.produce(topic, batch([value], int(time.time() * 1000), key=key), partition=partition))
    result = response["responses"][0]["partition_responses"][0]
    return None if result["error_code"] else Record(result["base_offset"], key, value)


def write(leader, topic, value, key=None, partition=0):
    return wait_until(lambda: try_write(leader, topic, value, key, partition), PATIENCE_S, f"a write to {topic}-{partition}")


def write_many(leader, topic, count=50, partition=0):
    """One batch for each record."""
    return [write(leader, topic, b"record %d" % n, partition=partition) for n in range(count)]


def _varint(stream):
    number = shift = 0
    while (byte := stream.read(1)[0]) & 0x80:
        number, shift = number | (byte & 0x7F) << shift, shift + 7
    number |= byte << shift
    return (number >> 1) ^ -(number & 1)


def _sized(stream):
    size = _varint(stream)
    return None if size < 0 else stream.read(size)


def _records(header):
    assert crc32c(header["whole"][21:]) == header["crc"], f"the batch at offset {header['base_offset']} has a wrong checksum"
    stream = io.BytesIO(header["records"])
    for _ in range(header["count"]):
        fields = io.BytesIO(_sized(stream)[1:])  # without the attributes
        _time_delta, offset_delta = _varint(fields), _varint(fields)
        yield Record(header["base_offset"] + offset_delta, _sized(fields), _sized(fields))


def _whole_batches(data):
    return [header for header in read_batches(data or b"") if "cut_bytes" not in header]


def _committed(batches, aborted_transactions):
    """Leaves out markers and aborted records, as a consumer does."""
    waiting, aborting = sorted((t["first_offset"], t["producer_id"]) for t in aborted_transactions or ()), set()
    for header in batches:
        while waiting and waiting[0][0] <= header["base_offset"] + header["last_offset_delta"]:
            aborting.add(waiting.pop(0)[1])
        if header["attributes"] & CONTROL_BATCH:
            aborting.discard(header["producer_id"])
        elif not (header["attributes"] & TRANSACTIONAL and header["producer_id"] in aborting):
            yield from _records(header)


def stored(broker, topic):
    """The records in the broker's segment files."""
    return [record for header in _whole_batches(broker.log_bytes(topic)) for record in _records(header)]


class NotServed(Exception):
    pass


def _checked(result):
    if result["error_code"]:
        raise NotServed(f"error {result['error_code']}")
    return result


def _read(cluster, topic, partition):
    leader = cluster.brokers.get(cluster.partitions(topic).get(partition, {}).get("leader_id"))
    if not leader:
        raise NotServed("no leader")
    listed = leader.call("ListOffsets", 7, bodies.list_offsets(topic, EARLIEST, partition=partition))
    offset, records = _checked(listed["topics"][0]["partitions"][0])["offset"], []
    while True:
        response = leader.call("Fetch", 12, bodies.fetch(topic, offset, partitions=[partition], isolation=READ_COMMITTED))
        result = _checked(response["responses"][0]["partitions"][0])
        if offset >= result["last_stable_offset"]:
            return records, offset
        batches = _whole_batches(result["records"])
        if not batches:
            raise NotServed(f"no batch at offset {offset}")
        records += [record for record in _committed(batches, result["aborted_transactions"]) if record.offset >= offset]
        offset = batches[-1]["base_offset"] + batches[-1]["last_offset_delta"] + 1


def served(cluster, topic, through=-1, partition=0):
    """All that a read_committed consumer gets. It retries errors, and gives a new leader time to expose the offset `through`."""
    records = problem = None

    def complete():
        nonlocal records, problem
        try:
            records, end = _read(cluster, topic, partition)
        except (NotServed, OSError, Closed) as error:
            records, problem = None, error
            return False
        return end > through
    with contextlib.suppress(NotInTime):
        wait_until(complete, PATIENCE_S, topic)
    assert records is not None, f"{topic}-{partition} cannot be read: {problem}"
    return records


def expect_served(cluster, topic, acknowledged, partition=0):
    records = served(cluster, topic, acknowledged[-1].offset, partition)
    assert records == acknowledged, f"{topic}-{partition} serves {len(records)} records, and {len(acknowledged)} were acknowledged"


def expect_kept(cluster, topic, acknowledged, intact):
    """The brokers with the ids `intact` still have the records on their disks, and consumers get them."""
    for number in intact:
        records = stored(cluster.brokers[number], topic)
        assert records == acknowledged, f"broker {number} stores {len(records)} records of {topic}, and {len(acknowledged)} were acknowledged"
    expect_served(cluster, topic, acknowledged)
