"""Runs StreamsCount.java under load, and checks its counts."""
import threading

from clients import clients
from compat.transactions.transactional import PARTITIONS, values
from harness import ROOT, rdkafka
from harness.processes import Process
from harness.waiting import wait_until
from kafka import kafka

KEYS = "abcde"


class Feeder:
    """Writes all keys to the topic `in`, in rounds, until it is stopped."""

    def __init__(self, cluster, rounds):
        self.producer = rdkafka.producer(cluster, enable_idempotence=True, log_level=0)
        self.rounds, self.errors, self.stopping = rounds, [], threading.Event()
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


class CountingRun:
    """Creates and feeds the topic `in`. The cluster has the topic `out`."""

    def __init__(self, context, cluster):
        self.folder = context.folder
        rdkafka.create(cluster, "in", 2, replicas=3)
        self.jars, self.instances = clients.streams_jars(), []
        self._connect(cluster, 0)

    def move_to(self, cluster):
        """After the feeder has stopped."""
        self.reader.close()
        self._connect(cluster, self.feeder.rounds)

    def _connect(self, cluster, rounds):
        self.cluster, self.received = cluster, 0
        self.reader = rdkafka.consumer(cluster, isolation_level="read_committed", log_level=0)
        self.reader.assign([rdkafka.library().TopicPartition("out", partition, 0) for partition in range(PARTITIONS)])
        self.feeder = Feeder(cluster, rounds)

    def start(self, name, *settings):
        command = ["java", *kafka.TOOL_JVM, "-cp", f"{self.jars}/*", ROOT / "tests/compat/java/StreamsCount.java",
                   self.cluster.bootstrap, "in", "out", self.folder / name, *settings]
        self.instances.append(Process(command, self.folder / f"{name}.log"))
        return self.instances[-1]

    def _wait_for(self, rounds):
        """While the application writes, a reader may never see a partition's end."""
        def arrived():
            self.received += sum(not message.error() for message in self.reader.consume(10_000, 0.2))
            return self.received >= rounds * len(KEYS)
        wait_until(arrived, 180, f"the counts of {rounds} rounds")

    def catch_up(self):
        self._wait_for(self.feeder.rounds + 1)

    def finish(self):
        """Each input record must be counted exactly once."""
        self.feeder.stop()
        self._wait_for(self.feeder.rounds)
        self._kill_instances()
        found = [line for partition in range(PARTITIONS) for line in values(self.cluster, partition)]
        for key in KEYS:
            assert [line for line in found if line.startswith(key)] == [f"{key} {n}" for n in range(1, self.feeder.rounds + 1)]

    def _kill_instances(self):
        for instance in self.instances:
            if instance.alive:
                instance.kill9()

    def close(self):
        self.feeder.stopping.set()
        self._kill_instances()
        self.reader.close()
