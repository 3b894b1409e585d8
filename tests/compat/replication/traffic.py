"""Idempotent producers and a consumer that go on during faults, and the check of all they saw against the final logs.

Every topic has one partition. A value is a producer's name and a number, as in java-17.
"""
import collections
import contextlib
import pathlib
import threading

from harness import ROOT, rdkafka
from harness.processes import Process
from harness.rdkafka import watermarks
from harness.waiting import wait_until
from kafka import kafka

# `kind` is acknowledged, read or refused. `offset` is None if the client was told none, or the error of a refusal.
Event = collections.namedtuple("Event", "kind topic offset value")


class Librdkafka:
    """One producer that sends 100 records a second to each topic, and one consumer."""
    producers = ("librdkafka",)

    def __init__(self, _context, cluster, topics):
        self._events, self._topics, self._ending = [], topics, threading.Event()
        self._producer = rdkafka.producer(cluster, enable_idempotence=True, reconnect_backoff_max_ms=500)
        self._consumer = rdkafka.consumer(cluster, auto_offset_reset="error", reconnect_backoff_max_ms=500)
        self._consumer.assign([rdkafka.library().TopicPartition(topic, 0, 0) for topic in topics])
        self._thread = threading.Thread(target=self._work)
        self._thread.start()

    def _note(self, kind, error, message):
        if error:
            self._events.append(Event("refused", message.topic(), error.name(), kind))
        else:
            self._events.append(Event(kind, message.topic(), message.offset(), message.value().decode()))

    def _work(self):
        number = 0
        while not self._ending.wait(0.01):
            for topic in self._topics:
                self._producer.produce(topic, f"librdkafka-{number}", partition=0,
                                       on_delivery=lambda error, message: self._note("acknowledged", error, message))
            number += 1
            self._producer.poll(0)
            for message in self._consumer.consume(1000, 0):
                self._note("read", message.error(), message)

    def events(self):
        return list(self._events)

    def end(self):
        self._ending.set()
        self._thread.join()
        left = self._producer.flush(90)
        rdkafka.close(self._consumer)
        assert left == 0, f"{left} records are neither acknowledged nor refused"


class Java:
    """One JVM with two producers and a consumer. The second producer asks for three copies in its client id."""
    producers, program = ("java", "java3"), ROOT / "tests/compat/java/QuorumLoad.java"

    def __init__(self, context, cluster, topics):
        self._file, self._events, self._position = context.folder / "java-events", [], 0
        self._file.touch()
        self._process = Process(kafka.java(str(self.program), [cluster.bootstrap, self._file, *topics]), context.folder / "java.log")

    def events(self):
        assert self._process.exit_code in (None, 0), self._process.output()[-3000:]
        with self._file.open("rb") as file:
            file.seek(self._position)
            lines, newline, _ = file.read().rpartition(b"\n")
        self._position += len(lines + newline)
        for kind, topic, offset, value in map(str.split, lines.decode().splitlines()):
            known = offset if kind == "refused" else None if offset == "-1" else int(offset)
            self._events.append(Event(kind, topic, known, value))
        return self._events

    def end(self):
        pathlib.Path(f"{self._file}.stop").touch()
        assert self._process.wait(150) == 0, self._process.output()[-3000:]


def producer_of(value):
    return value.rpartition("-")[0]


class Traffic:
    def __init__(self, clients, topics):
        self.clients, self.topics = clients, topics

    def events(self):
        return [event for client in self.clients for event in client.events()]

    def counts(self):
        """By client, kind of event, topic and producer."""
        return collections.Counter((client, e.kind, e.topic, producer_of(e.value)) for client in self.clients for e in client.events())

    def goes_on(self, more=5, without=()):
        """Waits until each producer, but those named, has `more` further records acknowledged and read in each topic."""
        before = self.counts()
        wanted = [(client, kind, topic, producer) for client in self.clients for producer in client.producers if producer not in without
                  for kind in ("acknowledged", "read") for topic in self.topics]

        def missing():
            now = self.counts()
            return [key[1:] for key in wanted if now[key] < before[key] + more]
        wait_until(lambda: not missing(), 90, lambda: f"{missing()}; refused: {self.refused()[:3]}")

    def refused(self):
        return [event for event in self.events() if event.kind == "refused"]

    def check(self, cluster):
        assert not self.refused(), self.refused()[:3]
        events = self.events()
        for topic in self.topics:
            _, end = watermarks(cluster, topic, 0)
            log = {message.offset(): message.value().decode() for message in rdkafka.read(cluster, topic, end)}
            values = set(log.values())
            own = [event for event in events if event.topic == topic]
            lost = [e for e in own if (e.value not in values if e.offset is None else log.get(e.offset) != e.value)]
            assert not lost, f"{len(lost)} records are not in the final log at their offsets, the first: {lost[0]}"
            for producer, count in collections.Counter(producer_of(e.value) for e in own if e.kind == "acknowledged").items():
                written = [value for value in log.values() if producer_of(value) == producer]
                assert written == [f"{producer}-{n}" for n in range(count)], f"{topic}: records of {producer} are doubled or out of order"
            for client in self.clients:
                offsets = [e.offset for e in client.events() if e.kind == "read" and e.topic == topic]
                assert offsets == list(range(len(offsets))), f"{topic}: a consumer has skipped or repeated an offset"


@contextlib.contextmanager
def nothing_is_lost(context, cluster, topics, kinds=(Librdkafka,)):
    """The clients run during the block, and must make progress before and after it."""
    with contextlib.ExitStack() as stack:
        traffic = Traffic([], topics)
        for kind in kinds:
            traffic.clients.append(kind(context, cluster, topics))
            stack.callback(traffic.clients[-1].end)
        traffic.goes_on()
        yield traffic
        traffic.goes_on()
    traffic.check(cluster)
