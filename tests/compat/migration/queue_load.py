"""Runs QueueLoad.java, and checks what its share group and its Streams application have done with a topic's committed values."""
from clients import clients
from harness import ROOT, rdkafka
from harness.commands import moldau
from harness.processes import Process
from harness.waiting import wait_until
from kafka import kafka

OUTPUT = "counts"


class QueueLoad:
    """Each value is in each partition once."""

    def __init__(self, context, cluster, topic, partitions):
        self.partitions, self.counts = partitions, []
        moldau(cluster, *"config alter group share --set share.auto.offset.reset=earliest --set share.isolation.level=read_committed".split())
        rdkafka.create(cluster, OUTPUT, replicas=3)
        self.reader = rdkafka.consumer(cluster, isolation_level="read_committed", log_level=0)
        self.reader.assign([rdkafka.library().TopicPartition(OUTPUT, 0, 0)])
        self.file = context.folder / "queue-events"
        self.file.touch()
        self.java = Process([kafka.JAVA, *kafka.TOOL_JVM, "-cp", f"{clients.streams_jars()}/*", ROOT / "tests/compat/java/QueueLoad.java",
                             cluster.bootstrap, self.file, topic, OUTPUT], context.folder / "queue.log")

    def _events(self):
        assert self.java.alive, self.java.output()[-3000:]
        return self.file.read_text().rpartition("\n")[0].splitlines()

    def _expected(self, values):
        return ({f"delivered {partition} {value}" for value in values for partition in range(self.partitions)},
                {f"{value} {count + 1}" for value in values for count in range(self.partitions)})

    def wait_for(self, values):
        deliveries, counts = self._expected(values)

        def missing():
            self.counts += [message.value().decode() for message in self.reader.consume(10_000, 0.2) if not message.error()]
            return sorted(deliveries.difference(self._events()) | counts.difference(self.counts))
        wait_until(lambda: not missing(), 180, lambda: f"{missing()[:10]}: {self.java.output()[-2000:]}")

    def check(self, values):
        self.wait_for(values)
        events, accepted = self._events(), set()
        self.java.kill9()
        rdkafka.close(self.reader)
        deliveries, counts = self._expected(values)
        assert sorted(self.counts) == sorted(counts)
        for event in events:
            kind, record = event.split(" ", 1)
            if kind == "accepted":
                accepted.add(record)
            else:
                assert event in deliveries, f"{event}, which was aborted"
                assert record not in accepted, f"{event} after its acceptance was confirmed"
        assert len(accepted) > len(deliveries) / 2
