"""A topic with known batches, and damage at a known offset."""
import os
import pathlib
import time

from harness.batches import batch
from harness.topics import append, create_on

BATCHES, RECORDS, PER_SEGMENT = 7, 5, 3


def records():
    return batch([b"x" * 100] * RECORDS, int(time.time() * 1000))


def fill(leader, replicas, topic="t"):
    """Two closed segments, and offsets 30-34 in the active one."""
    create_on(leader, topic, replicas, configs={"internal.segment.bytes": str(PER_SEGMENT * len(records()))})
    for _ in range(BATCHES):
        append(leader, topic, records())


def flip_bit(path: pathlib.Path, position: int) -> None:
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, position)[0] ^ 1]), position)


def damage_at(broker, offset, topic="t"):
    segment, index = divmod(offset // RECORDS, PER_SEGMENT)
    flip_bit(broker.data / f"{topic}-0" / f"{segment * PER_SEGMENT * RECORDS:020}.log", index * len(records()) + 100)
