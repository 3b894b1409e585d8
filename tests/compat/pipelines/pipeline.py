"""What the pipelines share: steady input, a reader of the output, the kills, and the comparison."""
import collections
import concurrent.futures
import itertools
import pathlib
import threading

import pytest

from harness import rdkafka
from harness.commands import moldau
from harness.coordinators import coordinator
from harness.half_dead import wait_until_out
from harness.pauses import paused_repeatedly
from harness.processes import Process, run
from harness.topics import knows
from harness.waiting import wait_until
from kafka import kafka
from user_cache import install_once

MARKS = [pytest.mark.full, pytest.mark.pipeline, pytest.mark.timeout(1200)]  # the first run also installs
PROPERTIES = {"auto.create.topics.enable": "false", "offsets.topic.num.partitions": "6", "transaction.state.log.num.partitions": "6",
              "transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2"}
PATIENCE_S = 180
WHILE_DELETED = ("UNKNOWN_TOPIC_OR_PART", "UNKNOWN_TOPIC_ID", "_UNKNOWN_PARTITION", "_UNKNOWN_TOPIC")


class Application:
    """A Java program of this folder, which is compiled at its first use."""

    def __init__(self, context, name, jars):
        source = pathlib.Path(__file__).with_name(f"{name}.java")
        classes = install_once(f"pipeline-{name}", [source, jars.name], lambda folder: run(
            ["javac", "-parameters", "-proc:none", "-cp", f"{jars}/*", "-d", folder, source], within=600, check=True))
        self._folder, self.log = context.folder, context.folder / f"{name}.log"
        self._command = [kafka.JAVA, *kafka.TOOL_JVM, f"-Djava.io.tmpdir={context.folder}", "-Dorg.slf4j.simpleLogger.showDateTime=true",
                         "-cp", f"{classes}:{jars}/*", f"pipelines.{name}"]
        self.process = None

    def start(self, *arguments):
        self.process = Process([*self._command, *arguments], self.log, cwd=self._folder)

    def check(self):
        assert self.process.alive, f"the application has ended:\n{self.process.output()[-3000:]}"


class Steady:
    """Calls step(0), step(1), ... in a thread, at most `rate` times a second. `count` steps have returned."""

    def __init__(self, step, rate):
        self.count, self._ending = 0, threading.Event()
        self._pool = concurrent.futures.ThreadPoolExecutor(1)
        self._work = self._pool.submit(self._repeat, step, rate)

    def _repeat(self, step, rate):
        while not self._ending.wait(1 / rate):
            step(self.count)
            self.count += 1

    def check(self):
        if self._work.done():
            self._work.result()  # raises its error

    def close(self):
        self._ending.set()
        self._pool.shutdown()

    def finish(self):
        """Returns the final count."""
        self.close()
        self.check()
        return self.count


class Feed(Steady):
    """Produces value(0), value(1), ... Record n goes to partition n % partitions, and has that number as its key."""

    def __init__(self, cluster, topic, partitions, rate, value=str):
        self._producer, self._errors = rdkafka.producer(cluster, enable_idempotence=True, log_level=0), []

        def send(n):
            self._producer.produce(topic, value(n), str(n % partitions), n % partitions, on_delivery=lambda error, _: self._errors.append(error))
            self._producer.poll(0)
        super().__init__(send, rate)

    def finish(self):
        count = super().finish()
        assert self._producer.flush(PATIENCE_S) == 0 and self._errors == [None] * count, set(self._errors)
        return count


Record = collections.namedtuple("Record", "topic partition offset key value")


class Reader:
    """Reads the committed records of whole topics from their start."""

    def __init__(self, cluster, *topics):
        self.records, self.expected_errors = [], ()
        self._consumer = rdkafka.consumer(cluster, isolation_level="read_committed", enable_partition_eof=True, auto_offset_reset="error",
                                          fetch_wait_max_ms=100, log_level=0)
        self._unfinished = {(topic, index) for topic in topics for index in cluster.partitions(topic)}
        self._consumer.assign([rdkafka.library().TopicPartition(topic, index, 0) for topic, index in self._unfinished])

    def poll(self):
        """Returns how many records it has now."""
        for message in self._consumer.consume(10_000, 0.2):
            if not message.error():
                self.records.append(Record(message.topic(), message.partition(), message.offset(), message.key(), message.value()))
            elif message.error().name() not in self.expected_errors:
                assert message.error().name() == "_PARTITION_EOF", message.error()
                self._unfinished.discard((message.topic(), message.partition()))
        return len(self.records)

    def wait_for(self, count, *checks):
        """Each of `checks` raises if waiting has become pointless."""
        def enough():
            for check in checks:
                check()
            return self.poll() >= count
        wait_until(enough, PATIENCE_S, lambda: f"{count} records of output; there are {len(self.records)}")

    def confirmed(self, cluster):
        """All records, as a new reader gets them. They must include, at the same offsets, what this reader got during the kills."""
        again = Reader(cluster, *{record.topic for record in self.records})
        try:
            wait_until(lambda: again.poll() and not again._unfinished, PATIENCE_S, lambda: f"the ends of {again._unfinished}")
        finally:
            again.close()
        assert len(set(self.records)) == len(self.records), "an offset was delivered twice"
        vanished = sorted(set(self.records) - set(again.records))
        assert not vanished, f"{len(vanished)} records were read, and are gone or have changed: {vanished[:3]}"
        return again.records

    def close(self):
        rdkafka.close(self._consumer)


def wait_until_whole(cluster):
    for topic in cluster.any_alive().call("Metadata", 12, {"topics": None})["topics"]:
        cluster.in_sync(topic["name"], 3)


def kill_and_restart(cluster, broker, progress):
    """`progress` waits for the output of new input. It must come while the node is dead, and again after its return."""
    assert cluster.alive
    broker.kill9()
    progress()
    broker.start()
    wait_until_whole(cluster)
    progress()
    assert cluster.alive


def slow_down_and_recover(cluster, topic, progress):
    """Pauses a leader of `topic` again and again, until it is degraded. Afterwards it leads again."""
    slow = cluster.in_sync(topic, 3)[0]["leader_id"]
    with paused_repeatedly(cluster.brokers[slow]):
        wait_until_out(cluster, topic, slow, PATIENCE_S, seen_by=slow % 3 + 1)
        progress()
    assert any(f"broker {slow} is degraded" in broker.log.read_text() for broker in cluster.brokers.values())

    def leads_again():
        moldau(cluster, "elect", "preferred", topic, check=False)
        return any(partition["leader_id"] == slow for partition in cluster.partitions(topic).values())
    wait_until(leads_again, PATIENCE_S, f"broker {slow} to lead again")
    wait_until_whole(cluster)
    progress()


def delete_and_undelete(cluster, topic, reader, source, steps, progress):
    """The application's output topic, which `reader` follows, is gone while the Steady `source` makes `steps` steps."""
    reader.expected_errors = WHILE_DELETED
    moldau(cluster, "topic", "delete", topic)
    until = source.count + steps
    wait_until(lambda: source.count >= until and not any(knows(broker, topic) for broker in cluster.brokers.values()), PATIENCE_S, "the deletion")
    moldau(cluster, "topic", "undelete", topic)
    wait_until_whole(cluster)
    progress()
    reader.expected_errors = ()


def wait_for_offsets(cluster, group, topic, count):
    """Until the group has committed its offsets behind all `count` records of the topic."""
    indexes = list(cluster.partitions(topic))

    def total():
        answer = cluster.brokers[coordinator(cluster.any_alive(), group)].call("OffsetFetch", 7, {
            "group_id": group, "topics": [{"name": topic, "partition_indexes": indexes}], "require_stable": True})
        return sum(partition["committed_offset"] for found in answer["topics"] for partition in found["partitions"])
    wait_until(lambda: total() == count, PATIENCE_S, lambda: f"offsets of {group} that add up to {count}, not to {total()}")


def assert_same_by_key(found, expected):
    """Both are pairs of a key and a value. Each key must have exactly the expected values, in their order."""
    values = collections.defaultdict(lambda: ([], []))
    for side, pairs in enumerate((found, expected)):
        for key, value in pairs:
            values[key][side].append(value)
    assert values
    for key, (got, wanted) in values.items():
        for position, (one, other) in enumerate(itertools.zip_longest(got, wanted, fillvalue="no record")):
            assert one == other, f"record {position} of key {key!r}; it has {len(got)} records, and should have {len(wanted)}"
    print(f"  {sum(len(got) for got, _ in values.values())} records are as expected")
