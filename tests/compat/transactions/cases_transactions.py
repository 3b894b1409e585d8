"""Transactions of Apache Kafka's coordinator in partitions that Moldau replicates and leads: batches, markers, the aborted index."""
import random

from harness import rdkafka
from harness.cases import case
from harness.cluster import Cluster
from harness.kafka_tools import records_in
from harness.rdkafka import read_to_end
from harness.topics import STATE, move_leaders
from harness.waiting import wait_until

KAFKA, MOLDAU = 1, 2
PARTITIONS = 2


class Story:
    """What producers have sent: by partition, the offset and value of each record; what became of them."""

    def __init__(self, topic):
        self.topic = topic
        self.sent = {p: {} for p in range(PARTITIONS)}
        self.aborted = {p: set() for p in range(PARTITIONS)}
        self.undecided = {p: set() for p in range(PARTITIONS)}
        self.markers = {p: 0 for p in range(PARTITIONS)}
        self.number = 0

    def send(self, producer, count, choose):
        """`count` records, all acknowledged; their places."""
        places = []

        def delivered(error, message):
            assert error is None, error
            self.sent[message.partition()][message.offset()] = message.value()
            places.append((message.partition(), message.offset()))
        for _ in range(count):
            value = f"{self.number} ".encode() + choose.randbytes(choose.choice([10, 1000, 20_000]))
            self.number += 1
            producer.produce(self.topic, value=value, partition=choose.randrange(PARTITIONS), on_delivery=delivered)
        assert producer.flush(60) == 0 and len(places) == count
        return places

    def end(self, producer, places, commit):
        if commit:
            producer.commit_transaction(60)
        else:
            producer.abort_transaction(60)
        for partition in range(PARTITIONS):
            offsets = {o for p, o in places if p == partition}
            self.undecided[partition] -= offsets
            self.markers[partition] += bool(offsets)
            if not commit:
                self.aborted[partition] |= offsets

    def log_end(self, partition):
        return len(self.sent[partition]) + self.markers[partition]

    def committed_before(self, partition, end):
        return {o: v for o, v in self.sent[partition].items() if o not in self.aborted[partition] and o < end}

    def last_stable(self, partition):
        """The first record of a transaction that is still open; None: there is none."""
        return min(self.undecided[partition], default=None)


def agree(wanted, found, what):
    missing, strange = sorted(set(wanted) - set(found)), sorted(set(found) - set(wanted))
    assert not missing and not strange, f"{what}: offsets {missing[:5]} are missing, {strange[:5]} are too much"
    assert wanted == found, f"{what}: other values"


def markers_are_written(cluster, story):
    """A transaction ends for its producer when that is decided; the markers come a little later."""
    for partition in range(PARTITIONS):
        wait_until(lambda: read_to_end(cluster, story.topic, partition, "read_uncommitted")[1] >= story.log_end(partition), 60,
                   "the markers")


def readers_get_what_they_should(cluster, story, leader):
    for partition in range(PARTITIONS):
        assert cluster.partitions(story.topic)[partition]["leader_id"] == leader
        everything, end = read_to_end(cluster, story.topic, partition, "read_uncommitted")
        agree(story.sent[partition], everything, f"read_uncommitted, partition {partition}")
        assert end == story.log_end(partition), f"partition {partition} ends at {end}, not at {story.log_end(partition)}"
        stable = story.last_stable(partition)
        if stable is None:
            stable = end
        found, seen_end = read_to_end(cluster, story.topic, partition, "read_committed")
        agree(story.committed_before(partition, stable), found, f"read_committed, partition {partition}")
        assert seen_end == stable, f"read_committed ends at {seen_end} in partition {partition}, not at {stable}"


def led_by(cluster, topic, leader):
    if any(p["leader_id"] != leader for p in cluster.partitions(topic).values()):
        move_leaders(cluster, topic, to=leader)
    cluster.wait_for(topic, lambda p: p["leader_id"] == leader, f"that {leader} leads")


def transactional(cluster, name):
    producer = rdkafka.producer(cluster.brokers[KAFKA], transactional_id=name, transaction_timeout_ms=600_000, log_level=0)
    producer.init_transactions(60)
    return producer


def transact(story, producers, plain, choose, rounds):
    """Transactions that overlap, some committed, some aborted, and records without any between them."""
    for _ in range(rounds):
        places = {p: [] for p in producers}
        for producer in producers:
            producer.begin_transaction()
        for _ in range(3):
            for producer in choose.sample(producers, len(producers)):
                places[producer] += story.send(producer, choose.randrange(1, 6), choose)
            story.send(plain, 2, choose)
        for producer in choose.sample(producers, len(producers)):
            story.end(producer, places[producer], commit=choose.random() < 0.5)


def begin(story, producer, choose):
    producer.begin_transaction()
    places = story.send(producer, 12, choose)
    for partition, offset in places:
        story.undecided[partition].add(offset)
    return places


def index_bytes(broker, topic, partition):
    return b"".join(p.read_bytes() for p in sorted((broker.data / f"{topic}-{partition}").glob("*.txnindex")))


@case(full=True, within=600)
def s_transactional_batches_markers_and_the_aborted_index_are_carried(context):
    """Apache Kafka coordinates and leads first; then Moldau leads with what it has replicated, also after a kill and alone."""
    cluster = Cluster(context, ["kafka", "moldau"], controller="kafka",
                      properties={"transaction.state.log.num.partitions": "4"})
    # Alone, so that the coordinator's topic is on it only, and clients ask it where the coordinator is: Moldau doesn't know.
    cluster.start([KAFKA])
    first, second = transactional(cluster, "first"), transactional(cluster, "second")
    undecided = {name: transactional(cluster, name) for name in ("to commit", "to abort")}
    state = cluster.partitions(STATE)
    assert state and all(p["replica_nodes"] == [KAFKA] for p in state.values()), state
    cluster.brokers[MOLDAU].start()

    topic, choose = context.topic(), random.Random(1)
    cluster.wait_for(STATE, lambda p: p["leader_id"] == KAFKA, "that both know the brokers")
    new = rdkafka.library_admin().NewTopic(topic, num_partitions=PARTITIONS, replica_assignment=[[KAFKA, MOLDAU]] * PARTITIONS,
                                           config={"segment.bytes": str(1 << 20), "min.insync.replicas": "1"})
    rdkafka.admin(cluster.brokers[KAFKA]).create_topics([new])[topic].result(30)
    cluster.in_sync(topic, 2)

    story = Story(topic)
    plain = rdkafka.producer(cluster.brokers[KAFKA], acks="all", log_level=0)
    transact(story, [first, second], plain, choose, 20)
    places = {name: begin(story, producer, choose) for name, producer in undecided.items()}
    transact(story, [first, second], plain, choose, 10)
    assert all(story.aborted.values()) and all(story.undecided.values()), "too few transactions to say much"
    markers_are_written(cluster, story)
    readers_get_what_they_should(cluster, story, KAFKA)  # is the expectation right?

    led_by(cluster, topic, MOLDAU)
    readers_get_what_they_should(cluster, story, MOLDAU)

    # What it knows of transactions has to be found out from its files: after a kill, and after a clean stop.
    for end in (cluster.brokers[MOLDAU].kill9, cluster.brokers[MOLDAU].stop):
        end()
        cluster.wait_for(topic, lambda p: p["leader_id"] == KAFKA, "that the other one leads")
        transact(story, [first, second], plain, choose, 3)
        markers_are_written(cluster, story)
        cluster.brokers[MOLDAU].start()
        cluster.in_sync(topic, 2)
        led_by(cluster, topic, MOLDAU)
        readers_get_what_they_should(cluster, story, MOLDAU)

    # The open ones end while Kafka leads: their markers are far behind their records.
    led_by(cluster, topic, KAFKA)
    for name, producer in undecided.items():
        story.end(producer, places[name], commit=name == "to commit")
    markers_are_written(cluster, story)
    readers_get_what_they_should(cluster, story, KAFKA)
    cluster.in_sync(topic, 2)
    cluster.brokers[KAFKA].kill9()
    cluster.wait_for(topic, lambda p: p["leader_id"] == MOLDAU, "that Moldau leads alone")
    readers_get_what_they_should(cluster, story, MOLDAU)
    cluster.brokers[KAFKA].start()
    cluster.in_sync(topic, 2)
    cluster.stop()

    for partition in range(PARTITIONS):
        folders = [broker.data / f"{topic}-{partition}" for broker in cluster.brokers.values()]
        logs = [b"".join(p.read_bytes() for p in sorted(folder.glob("*.log"))) for folder in folders]
        assert logs[0] == logs[1], f"partition {partition}: logs of {len(logs[0])} and {len(logs[1])} bytes differ"
        indexes = [index_bytes(broker, topic, partition) for broker in cluster.brokers.values()]
        assert indexes[0] == indexes[1] != b"", f"partition {partition}: aborted indexes {indexes[0].hex()} {indexes[1].hex()}"
        kafka, moldau = [records_in(folder) for folder in folders]
        assert kafka == moldau == story.log_end(partition), f"{kafka} and {moldau} records"
