"""Producers that run in the background, and the check that no acknowledged record is lost."""
import threading
import time

from . import rdkafka
from .rdkafka import watermarks
from .waiting import NotInTime, wait_until


class Load:
    """Produces numbered values, acks=all, until told to end; keeps what was acknowledged."""
    QUEUE = 2000
    without_offset = frozenset()  # partition and value

    def __init__(self, broker, topic, partitions, **config):
        self.acknowledged, self.without_offset, self.sent, self.refused = set(), set(), 0, []
        self.topic, self.partitions = topic, partitions
        self._ending = threading.Event()
        self._producer = rdkafka.producer(broker, acks="all", queue_buffering_max_messages=self.QUEUE, **config)
        self._thread = threading.Thread(target=self._work)
        self._thread.start()

    def _delivered(self, error, message):
        if error:
            self.refused.append(error.name())
        elif message.offset() is None:
            # Its own answer was lost, but a later batch of the idempotent producer was acknowledged, so this one had been taken.
            self.without_offset.add((message.partition(), int(message.value())))
        else:
            self.acknowledged.add((message.partition(), message.offset(), int(message.value())))

    def _work(self):
        while not self._ending.is_set():
            try:
                self._producer.produce(self.topic, value=str(self.sent), partition=self.sent % self.partitions,
                                       on_delivery=self._delivered)
                self.sent += 1
                self._producer.poll(0)
            except BufferError:
                self._producer.poll(0.01)
        self._left = self._producer.flush(90)

    def wait_for(self, more, within=90):
        """Until `more` further messages are acknowledged."""
        wanted = len(self.acknowledged) + more
        wait_until(lambda: len(self.acknowledged) >= wanted, within,
                   lambda: f"{wanted} acknowledged messages; {len(self.acknowledged)} are, {self.refused[:3]}")

    def wait_at_most(self, more, seconds):
        """Likewise, or that long. While a link is cut librdkafka may keep asking the broker that is cut off; whether that was why a
        run got no further for 90 s wasn't shown, so each such wait is told."""
        try:
            self.wait_for(more, seconds)
        except NotInTime as late:
            print(f"  while a link is cut: {late}", flush=True)

    def end(self):
        self._ending.set()
        self._thread.join()
        assert self._left == 0, f"{self._left} messages are neither acknowledged nor refused"


class SteadyLoad(Load):
    """500 records a second, not as many as it can; and how long each took until it was acknowledged."""
    QUEUE, EVERY_S, EACH = 100_000, 0.01, 5

    def __init__(self, *arguments, **config):
        self.took_ms = []
        super().__init__(*arguments, **config)

    def _delivered(self, error, message):
        super()._delivered(error, message)
        if not error:
            self.took_ms.append(1000 * message.latency())

    def _work(self):
        due = time.monotonic()
        while not self._ending.wait(max(0, due - time.monotonic())):
            due += self.EVERY_S
            for _ in range(self.EACH):
                self._producer.produce(self.topic, value=str(self.sent), partition=self.sent % self.partitions, on_delivery=self._delivered)
                self.sent += 1
            self._producer.poll(0)
        self._left = self._producer.flush(90)


def verify(broker, load, once):
    """Every acknowledged message is there, at its offset if it has been told one; with `once` no value is there twice, and all are in order."""
    by_partition = {}
    for partition, offset, value in load.acknowledged:
        by_partition.setdefault(partition, {})[offset] = value
    for partition, wanted in by_partition.items():
        low, high = watermarks(broker, load.topic, partition)
        assert low == 0 and high > max(wanted), f"partition {partition} ends at {high}, {max(wanted)} was acknowledged"
        there = {m.offset(): int(m.value()) for m in rdkafka.read(broker, load.topic, high, partition=partition)}
        lost = [o for o, v in wanted.items() if there.get(o) != v]
        assert not lost, f"partition {partition}: {len(lost)} acknowledged messages are lost, the first at offset {min(lost)}"
        gone = {v for p, v in load.without_offset if p == partition} - set(there.values())
        assert not gone, f"partition {partition}: {len(gone)} messages acknowledged without an offset are lost, the first {min(gone)}"
        if once:
            values = [there[o] for o in sorted(there)]
            assert values == sorted(set(values)), f"partition {partition}: duplicates or a wrong order"
