"""Random damage on three nodes under load. Only the background scrubber and the repair act on it."""
import os
import random
import struct

from harness.cases import case
from harness.cluster import Cluster
from harness.commands import moldau
from harness.load import SteadyLoad, verify
from harness.topics import create, replica_logs
from harness.waiting import wait_until

TOPICS = {"plain": {}, "quorum": {"quorum.required.acks": "2"}}


def batches_of(segment):
    """The base offset, position and size of each batch."""
    data, position = segment.read_bytes(), 0
    while position < len(data):
        base, length = struct.unpack_from(">qi", data, position)
        yield base, position, 12 + length
        position += 12 + length


def overwrite(path, position, length, change):
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), bytes(map(change, os.pread(file.fileno(), length, position))), position)


def damage(dice, broker, topic, damaged):
    """Damages a closed segment, unless that would hit one of the base offsets in `damaged`. Returns what it did."""
    segment = dice.choice(sorted((broker.data / f"{topic}-0").glob("*.log"))[:-2])
    batches = list(batches_of(segment))
    index = dice.randrange(len(batches))
    _, position, size = batches[index]
    bit = 1 << dice.randrange(8)
    kind, hit, apply = dice.choice([
        ("a bit", batches[index:index + 1], lambda: overwrite(segment, position + dice.randrange(size), 1, lambda byte: byte ^ bit)),
        ("a header bit", batches[index:index + 1], lambda: overwrite(segment, position + dice.randrange(17), 1, lambda byte: byte ^ bit)),
        ("zeros", batches[index:index + 2], lambda: overwrite(segment, position + size // 2, size // 2 + 30, lambda byte: 0)),
        ("shortened", batches[index:], lambda: os.truncate(segment, position + dice.randrange(size))),
        ("removed", batches, segment.unlink),
    ])
    offsets = {base for base, _, _ in hit}
    if offsets & damaged:
        return None
    damaged |= offsets
    apply()
    return f"{kind}: {segment} at {position}"


def starts_with(cluster, topic, intact):
    try:
        return all(log.startswith(intact) for log in replica_logs(cluster, topic, 0).values())
    except FileNotFoundError:  # a repair is replacing the file
        return False


@case(full=True, within=400)
def a_hundred_random_damages_under_load_are_all_repaired(context):
    seed = int(os.environ.get("MOLDAU_SEED", "1"))
    dice = random.Random(seed)
    scrubbing = {"log.scrub.interval.ms": "1000", "log.initial.task.delay.ms": "0"}
    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties=scrubbing, formatted=False).start()
    for topic, configs in TOPICS.items():
        create(cluster, topic, 3, configs={"internal.segment.bytes": "4000", "min.insync.replicas": "2", **configs})
    loads = [SteadyLoad(cluster, topic, 1, enable_idempotence=True, batch_size=2000) for topic in TOPICS]
    try:
        for load in loads:
            load.wait_for(2500)
        done = []
        while len(done) < 100:
            # A change of leader may truncate what only some replicas have.
            intact = {topic: os.path.commonprefix(list(replica_logs(cluster, topic, 0).values())) for topic in TOPICS}
            for topic in TOPICS:
                damaged = set()
                done += filter(None, [damage(dice, broker, topic, damaged) for broker in cluster.brokers.values()])
            for topic, logs in intact.items():
                wait_until(lambda t=topic, before=logs: starts_with(cluster, t, before), 60, f"the repair of {done[-6:]}, seed {seed}")
    finally:
        for load in loads:
            load.end()
    for load in loads:
        assert not load.refused
        verify(cluster, load, once=True)
        wait_until(lambda t=load.topic: len(set(replica_logs(cluster, t, 0).values())) == 1, 30, "equal replicas")
    wait_until(lambda: moldau(cluster, "cluster", "health", check=False).returncode == 0, 30, "a healthy cluster")
