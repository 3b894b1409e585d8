"""librdkafka through its Python client, in the few shapes that the cases use."""
import threading

from .cluster import Cluster
from .venv import require
from .waiting import wait_until


def library():
    return require("confluent_kafka")


def settings(broker, **more):
    named = {k if k == "log_level" else k.replace("_", "."): v for k, v in more.items()}  # the one name that has no dot
    return {"bootstrap.servers": broker.bootstrap, "allow.auto.create.topics": True, **named}


def producer(broker, **more):
    """Default settings, but for what is given."""
    config = settings(broker, **more)
    del config["allow.auto.create.topics"]
    return library().Producer(config)


def consumer(broker, **more):
    """Reads by assignment: no group takes part, so nothing is committed."""
    return library().Consumer(settings(broker, group_id="by-assignment", enable_auto_commit=False, **more))


def admin(broker):
    """One client a node, kept: results are lost with the client that they were asked of."""
    if not hasattr(broker, "admin_client"):
        broker.admin_client = library_admin().AdminClient({"bootstrap.servers": broker.bootstrap})
    return broker.admin_client


def create(broker, name, partitions=1, config=None, replicas=1):
    new = library_admin().NewTopic(name, num_partitions=partitions, replication_factor=replicas, config=config or {})
    admin(broker).create_topics([new])[name].result(30)

    def led():  # brokers hear of a topic a little after its creation is acknowledged
        topic = admin(broker).list_topics(timeout=30).topics.get(name)  # of all topics: asking for one could create it
        return topic and topic.error is None and len([p for p in topic.partitions.values() if p.leader >= 0]) == partitions
    wait_until(led, 30, f"leaders for {name}")
    if isinstance(broker, Cluster):
        broker.wait_for(name, lambda p: p["leader_id"] >= 0, "that every broker knows of it")


def library_admin():
    require("confluent_kafka.admin")
    return library().admin


def produce_all(broker, topic, messages, partition=0, **config):
    """Each message is a dictionary for Producer.produce. Returns the offsets, in order; any refusal is raised."""
    done = []

    def delivered(error, message):
        done.append(error or message.offset())
    p = producer(broker, **config)
    for message in messages:
        p.produce(topic, partition=partition, on_delivery=delivered, **message)
        p.poll(0)
    left = p.flush(60)
    assert left == 0, f"{left} messages are not answered within 60 s"
    errors = [e for e in done if not isinstance(e, int)]
    if errors:
        raise library().KafkaException(errors[0])
    return done


def close(consumer):
    """A case once stood still after its checks began, maybe in here, which wasn't shown. If it is, the run says so and goes on."""
    closing = threading.Thread(target=consumer.close, daemon=True)
    closing.start()
    closing.join(60)
    if closing.is_alive():
        print("  a consumer of librdkafka doesn't close; it is left alone", flush=True)


def read(broker, topic, count, offset=0, partition=0, within=60, **config):
    """`count` messages from `offset` on, and the assertion that they come without a gap."""
    c = consumer(broker, **config)
    try:
        c.assign([library().TopicPartition(topic, partition, offset)])
        out = []

        def enough():
            while messages := c.consume(min(count - len(out), 1000) or 1, 0.2):
                for message in messages:
                    if message.error():
                        raise library().KafkaException(message.error())
                    out.append(message)
                if len(out) >= count:
                    break
            return len(out) >= count
        wait_until(enough, within + count // 20_000, lambda: f"{count} messages of {topic} from {offset}; {len(out)} came")
        return out
    finally:
        close(c)


def code_of(exception):
    """The name of the error in a KafkaException."""
    return exception.args[0].name()


def refused(call):
    """The name of the error that `call` raises."""
    try:
        call()
    except library().KafkaException as e:
        return code_of(e)
    raise AssertionError("nothing was refused")


def watermarks(broker, topic, partition):
    """This call of the client doesn't retry by itself; right after a start a partition may have no leader yet."""
    c = consumer(broker)

    def answered():
        try:
            return c.get_watermark_offsets(library().TopicPartition(topic, partition), timeout=60)
        except library().KafkaException as e:
            if not e.args[0].retriable() and code_of(e) != "NOT_LEADER_FOR_PARTITION":
                raise
            return None
    try:
        return wait_until(answered, 60, "the watermarks")
    finally:
        close(c)


def _read_all(broker, topic, partition, **config):
    c = consumer(broker, enable_partition_eof=True, **config)
    found, ends = {}, []

    def at_end():
        for message in c.consume(1000, 0.2):
            if message.error() is None:
                assert message.offset() not in found, f"offset {message.offset()} came twice"
                found[message.offset()] = message
            elif message.error().code() == library().KafkaError._PARTITION_EOF:
                ends.append(message.offset())
            else:
                raise library().KafkaException(message.error())
        return ends
    try:
        c.assign([library().TopicPartition(topic, partition, 0)])
        wait_until(at_end, 60, f"the end of {topic}-{partition} for a reader with {config}")
    finally:
        c.close()
    return found, ends[-1]


def messages_to_end(broker, topic):
    """Every message up to the high watermark: a compacted topic has fewer than its offsets."""
    return list(_read_all(broker, topic, 0)[0].values())


def read_to_end(cluster, topic, partition, isolation):
    """The records by offset, and where the partition ends for such a reader."""
    found, end = _read_all(cluster, topic, partition, isolation_level=isolation, log_level=0)
    return {offset: message.value() for offset, message in found.items()}, end
