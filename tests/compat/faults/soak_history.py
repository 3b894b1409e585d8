"""Records what librdkafka's producers and consumers see, for the simulator's history checker (src/sim/history/history_text.h)."""
import concurrent.futures
import itertools
import os
import subprocess
import threading

from harness import ROOT, rdkafka
from harness.rdkafka import watermarks
from harness.waiting import wait_until

CHECKER = os.environ.get("MOLDAU_SIM", ROOT / "build/release/moldau_sim_run")
CLIENT_CONFIG = {"socket_timeout_ms": 5000, "topic_metadata_refresh_interval_ms": 1000, "log_level": 0}
RECORDS_PER_PRODUCER = 300  # then a new one starts, so that faults also meet first batches
PAUSE_S = 0.005
PATIENCE_S = 180


class RecordedClients:
    """Two idempotent producers and one consumer of `partitions`, a list of (topic, partition). They run inside a `with` block."""

    def __init__(self, cluster, partitions):
        self._cluster, self._partitions = cluster, partitions
        self._events = []  # in real-time order: a request is added before it is sent, and a result after it has arrived
        self._numbers = itertools.count(1)  # of operations; a record's value is the number of its send
        self._stop_producing, self._stop_consuming = threading.Event(), threading.Event()
        self._positions = {}
        self._pool = concurrent.futures.ThreadPoolExecutor(4)

    def __enter__(self):
        self._producers = [self._pool.submit(self._produce, name) for name in ("P1", "P2")]
        self._consumers = [self._pool.submit(self._consume, "during")]
        return self

    def __exit__(self, *_):
        self._stop_producing.set()
        self._stop_consuming.set()
        self._pool.shutdown()

    def _produce(self, name):
        while not self._stop_producing.is_set():
            producer = rdkafka.producer(self._cluster, enable_idempotence=True, message_timeout_ms=0, request_timeout_ms=3000, **CLIENT_CONFIG)
            for index in itertools.islice(itertools.cycle(range(len(self._partitions))), RECORDS_PER_PRODUCER):
                topic, partition = self._partitions[index]
                number = next(self._numbers)
                self._events.append(f"{name} send#{number} ={number} /{index}")
                producer.produce(topic, str(number), partition=partition, on_delivery=self._on_delivery)
                producer.poll(0)
                self._stop_producing.wait(PAUSE_S)
            assert producer.flush(PATIENCE_S) == 0, f"producer {name} has records without a result"

    def _on_delivery(self, error, message):
        number = int(message.value())
        if error:
            self._events.append(f"P forbidden {error.name()}")  # it retries without a time limit
        elif message.offset() is None:
            self._events.append(f"P delivered#{number}")
        else:
            self._events.append(f"P ok#{number} @{message.offset()}")

    def _consume(self, name):
        positions = self._positions[name] = [0] * len(self._partitions)
        consumer = rdkafka.consumer(self._cluster, auto_offset_reset="error", **CLIENT_CONFIG)
        consumer.assign([rdkafka.library().TopicPartition(topic, partition, 0) for topic, partition in self._partitions])
        while not self._stop_consuming.is_set():
            for message in consumer.consume(1000, 0.2):
                if message.error() is None:
                    index, number = self._partitions.index((message.topic(), message.partition())), next(self._numbers)
                    self._events.append(f"{name} poll#{number} @{positions[index]} /{index}")
                    self._events.append(f"{name} got#{number} {message.offset()}={int(message.value())}")
                    positions[index] = message.offset() + 1
                elif message.error().name() == "_AUTO_OFFSET_RESET":
                    self._events.append(f"{name} forbidden OFFSET_OUT_OF_RANGE")
        rdkafka.close(consumer)

    def check(self, path):
        """After the faults. A second consumer reads everything again, and the history goes to `path`. Returns the checker's summary."""
        self._stop_producing.set()
        for producer in self._producers:
            producer.result()
        ends = [watermarks(self._cluster, topic, partition)[1] for topic, partition in self._partitions]
        self._consumers.append(self._pool.submit(self._consume, "after"))
        wait_until(lambda: self._positions.get("after") == ends, PATIENCE_S, lambda: f"a consumer at {ends}, not {self._positions}")
        self._stop_consuming.set()
        for consumer in self._consumers:
            consumer.result()
        path.write_text("\n".join(["== good: soak", *self._events, *(f"- end @{end} /{index}" for index, end in enumerate(ends))]))
        checked = subprocess.run([CHECKER, f"HISTORY={path}"], capture_output=True, text=True, check=False)
        assert checked.returncode == 0, checked.stdout + checked.stderr
        return checked.stdout.strip()
