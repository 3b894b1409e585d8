"""sasl_round_trip.py SETTINGS: librdkafka writes for longer than a session of 2 s lasts, and reads the records back."""
import json
import sys
import time

from confluent_kafka import Consumer, Producer, TopicPartition


def main(settings):
    topic, errors, sent = "librdkafka-" + settings["sasl.mechanism"], [], 0
    producer = Producer({**settings, "linger.ms": 20})
    end = time.monotonic() + 3
    while time.monotonic() < end:
        producer.produce(topic, str(sent), on_delivery=lambda error, _: error and errors.append(error))
        sent += 1
        producer.poll(30)
    assert producer.flush(30) == 0 and not errors, errors
    consumer = Consumer({**settings, "group.id": topic})
    consumer.assign([TopicPartition(topic, 0, 0)])
    assert [int(record.value()) for record in consumer.consume(sent, 30)] == list(range(sent))
    consumer.close()


if __name__ == "__main__":
    main({"security.protocol": "SASL_PLAINTEXT", **json.loads(sys.argv[1])})
