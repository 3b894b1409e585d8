"""Kafka Streams with exactly_once_v2, while brokers and the application are killed. (--all)"""
import threading

from clients import clients
from compat.transactions.transactional import PARTITIONS, coordinator, replicated_cluster, values
from harness import ROOT, rdkafka
from harness.cases import case
from harness.processes import Process
from harness.waiting import wait_until
from kafka import kafka

KEYS = "abcde"


class Feeder:
    """Writes all keys to the topic `in`, in rounds, until it is stopped."""

    def __init__(self, cluster):
        self.producer = rdkafka.producer(cluster, enable_idempotence=True, log_level=0)
        self.rounds, self.errors, self.stopping = 0, [], threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.stopping.wait(0.05):
            for key in KEYS:
                self.producer.produce("in", value=key.encode(), on_delivery=lambda error, _: error and self.errors.append(error))
            self.producer.poll(0)
            self.rounds += 1

    def stop(self):
        self.stopping.set()
        self.thread.join(60)
        assert self.producer.flush(120) == 0 and not self.errors, self.errors


@case(full=True, within=900)
def streams_counts_exactly_once_while_brokers_and_the_application_are_killed(context):
    cluster = replicated_cluster(context)
    rdkafka.create(cluster, "in", 2, replicas=3)
    command = ["java", *kafka.TOOL_JVM, "-cp", f"{clients.streams_jars()}/*", ROOT / "tests/compat/java/StreamsCount.java",
               cluster.bootstrap, "in", "out", context.folder / "state"]

    reader, counts = rdkafka.consumer(cluster, isolation_level="read_committed", log_level=0), []
    reader.assign([rdkafka.library().TopicPartition("out", partition, 0) for partition in range(PARTITIONS)])

    def output():
        """What has arrived so far. While the application writes, a reader may never see a partition's end."""
        counts.extend(message.value().decode() for message in reader.consume(10_000, 0.2) if not message.error())
        return counts

    def catches_up():
        wanted = (feeder.rounds + 1) * len(KEYS)
        wait_until(lambda: len(output()) >= wanted, 180, f"{wanted} counts")

    feeder, application = Feeder(cluster), Process(command, context.folder / "streams.log")
    try:
        catches_up()
        for kills_application in (False, True):
            victim = coordinator(cluster)
            victim.kill9()
            if kills_application:
                application.kill9()
                application = Process(command, context.folder / "streams.log")
            catches_up()
            victim.start()
            cluster.in_sync("out", 3)
        feeder.stop()
        wait_until(lambda: len(output()) >= feeder.rounds * len(KEYS), 180, "all counts")
    finally:
        feeder.stopping.set()
        application.kill9()
        reader.close()
    found = [line for partition in range(PARTITIONS) for line in values(cluster, partition)]
    for key in KEYS:
        assert [line for line in found if line.startswith(key)] == [f"{key} {n}" for n in range(1, feeder.rounds + 1)]
    cluster.stop()
