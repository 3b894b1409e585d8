"""An application's load with confluent-kafka and its default settings. AppLoad.java is the same with Kafka's Java clients.

  app_load.py BOOTSTRAP TOPIC RATE CONSUMERS

An idempotent producer sends RATE keyed JSON records of about 300 bytes a second. Each consumer reads every partition from its end.
The program prints "ready" when the load runs, and stops at the end of standard input. It then prints a line for each record and
consumer: the time of sending and the wait until the record was consumed, in seconds. Without consumers, the wait ends with the
acknowledgement. It fails if a record is not acknowledged or not consumed. $APP_SETTINGS may have more client settings, as JSON.
"""
import itertools
import json
import multiprocessing
import os
import random
import sys
import threading
import time
from multiprocessing.connection import Connection

from confluent_kafka import Consumer, KafkaError, Message, Producer, TopicPartition

TIMEOUT_S = 60
STAMP_BYTES = 17  # a value starts with the time of sending
BURST = 10  # records between two pauses of the producer
SETTINGS = json.loads(os.environ.get("APP_SETTINGS", "{}"))
CONSUMERS_BOOTSTRAP = SETTINGS.pop("consumer.bootstrap.servers", None)
# In hexadecimal digits: what stands before and behind the time of sending, for values of another format.
FRAME = [bytes.fromhex(part) for part in SETTINGS.pop("value.frame", "").split(",")]
Sample = tuple[float, float]


def sample(message: Message, now: float) -> Sample:
    sent = float((message.value() or b"")[len(FRAME[0]):len(FRAME[0]) + STAMP_BYTES])
    return sent, now - sent


def consume(bootstrap: str, topic: str, group: str, parent: Connection) -> None:
    """Runs in its own process. Tells `parent` when it is at the end of the topic, and returns its samples when told their number."""
    parent_pid = os.getppid()
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group, "enable.auto.commit": False, **SETTINGS})
    partitions = consumer.list_topics(topic, TIMEOUT_S).topics[topic].partitions
    consumer.assign(consumer.offsets_for_times([TopicPartition(topic, partition, -1) for partition in partitions], TIMEOUT_S))
    parent.send(None)
    samples: list[Sample] = []
    total = None
    while total is None or len(samples) < total:
        messages = consumer.consume(500, 0.005)
        now = time.time()
        samples += [sample(message, now) for message in messages if not message.error()]
        if os.getppid() != parent_pid:
            return
        if not messages and parent.poll():
            total = parent.recv()
    parent.send(samples)


def start_consumer(bootstrap: str, topic: str, group: str) -> Connection:
    ours, theirs = multiprocessing.Pipe()
    multiprocessing.Process(target=consume, args=(bootstrap, topic, group, theirs), daemon=True).start()
    theirs.close()
    return ours


def produce(bootstrap: str, topic: str, rate: int, acknowledged: list[Sample] | None) -> int:
    """Sends until standard input ends, and returns the number of records."""
    failures: list[KafkaError] = []

    def delivered(error: KafkaError | None, message: Message) -> None:
        if error:
            failures.append(error)
        elif acknowledged is not None:
            acknowledged.append(sample(message, time.time()))

    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "on_delivery": delivered, **SETTINGS})
    producer.list_topics(topic, TIMEOUT_S)
    random.seed(1)
    words = [f"{random.getrandbits(30):x}" for _ in range(200)]
    bodies = itertools.cycle(FRAME[1:] or [json.dumps({"id": n, "tags": random.sample(words, 22)}).encode() for n in range(1000)])
    reader = threading.Thread(target=sys.stdin.read, daemon=True)
    reader.start()
    print("ready", flush=True)
    sent, started = 0, time.monotonic()
    while reader.is_alive():
        for _ in range(BURST):
            producer.produce(topic, FRAME[0] + b"%017.6f" % time.time() + next(bodies), b"%d" % random.getrandbits(20))
        sent += BURST
        producer.poll(0)
        while acknowledged is not None and (left := started + sent / rate - time.monotonic()) > 0.001:
            producer.poll(left)  # the wait of a record ends in its callback
        time.sleep(max(0, started + sent / rate - time.monotonic()))
    if unsent := producer.flush(TIMEOUT_S) + len(failures):
        sys.exit(f"{unsent} of {sent} records were not acknowledged: {failures[:1]}")
    return sent


def main(bootstrap: str, topic: str, rate: str, consumer_count: str) -> None:
    consumers = [start_consumer(CONSUMERS_BOOTSTRAP or bootstrap, topic, f"app{n}") for n in range(int(consumer_count))]
    for consumer in consumers:
        consumer.recv()
    samples: list[Sample] = []
    total = produce(bootstrap, topic, int(rate), None if consumers else samples)
    for consumer in consumers:
        consumer.send(total)
        if not consumer.poll(TIMEOUT_S):
            sys.exit(f"a consumer did not get all {total} records")
        samples += consumer.recv()
    if len(samples) != total * max(1, len(consumers)):
        sys.exit(f"{len(samples)} samples for {total} records and {len(consumers)} consumers")
    sys.stdout.writelines(f"{sent:.6f} {wait:.6f}\n" for sent, wait in samples)


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    main(*sys.argv[1:])
