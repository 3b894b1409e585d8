"""Nodes with as many lanes as a large machine has cores."""
from harness import rdkafka
from harness.admin_port import metrics
from harness.cases import case
from harness.cluster import Cluster, kill_together
from harness.waiting import wait_until

TOPICS = {"plain": {}, "synced": {"flush.messages": "1"}}
# Larger than a lane's share of the cache for recent batches.
LARGE_VALUE = b"x" * 300_000
QUICK_CLIENT = {"log_level": 0, "retry_backoff_ms": 20, "retry_backoff_max_ms": 100}


def write(cluster, partitions, value):
    """Aborts one transaction over all partitions, and commits another. Returns the committed values by topic and partition."""
    committed = {(topic, p): [value, LARGE_VALUE if p == 0 else b"%d" % p] for topic in TOPICS for p in range(partitions)}
    producer = rdkafka.producer(cluster, transactional_id="lanes", **QUICK_CLIENT)
    producer.init_transactions(60)
    for topic in TOPICS:
        producer.list_topics(topic, 60)
    for records, end in ((dict.fromkeys(committed, [b"aborted"]), producer.abort_transaction), (committed, producer.commit_transaction)):
        producer.begin_transaction()
        for (topic, partition), values in records.items():
            for each in values:
                producer.produce(topic, each, partition=partition)
        assert producer.flush(60) == 0
        end(60)
    return committed


def expect_in_group(cluster, group, expected):
    """Reads from the group's offsets, and commits."""
    consumer = rdkafka.library().Consumer(rdkafka.settings(cluster, group_id=group, auto_offset_reset="earliest", enable_auto_commit=False,
                                                           fetch_wait_max_ms=20, **QUICK_CLIENT))
    found = {key: [] for key in expected}

    def has_all():
        for message in consumer.consume(1000, 0.05):
            assert not message.error(), message.error()
            found[message.topic(), message.partition()].append(message.value())
        return all(len(found[key]) >= len(values) for key, values in expected.items())
    try:
        consumer.subscribe(list(TOPICS))
        wait_until(has_all, 60, f"all records for group {group}")
        assert found == expected
        consumer.commit(asynchronous=False)
    finally:
        rdkafka.close(consumer)


def records_and_offsets_survive_kills(context, lanes):
    cluster = Cluster(context, ["moldau"] * 3, formatted=False, properties={
        "moldau.lanes": str(lanes), "group.initial.rebalance.delay.ms": "0", "min.insync.replicas": "2", "offsets.topic.num.partitions": "3",
        "transaction.state.log.num.partitions": "3", "transaction.state.log.replication.factor": "3"}).start()
    brokers = list(cluster.brokers.values())
    for topic, config in TOPICS.items():
        rdkafka.create(cluster, topic, lanes, config, replicas=3)  # one partition on each lane
    before = write(cluster, lanes, b"before")
    expect_in_group(cluster, "resumes", before)
    assert all(metrics(broker)["moldau_lane_hops_total"] > lanes for broker in brokers)

    kill_together(*brokers)
    for broker in brokers:
        broker.launch()
    for broker in brokers:
        broker.start_waiting()
    for topic in (*TOPICS, "__consumer_offsets", "__transaction_state"):
        cluster.in_sync(topic, 3)
    after = write(cluster, lanes, b"after")
    expect_in_group(cluster, "resumes", after)
    expect_in_group(cluster, "new", {key: before[key] + after[key] for key in before})
    wait_until(lambda: all(len({broker.log_bytes(*key) for broker in brokers}) == 1 for key in before), 60, "equal replicas")
    cluster.stop()


@case()
def records_and_offsets_survive_kills_on_16_lanes(context):
    records_and_offsets_survive_kills(context, 16)


@case(full=True)
def records_and_offsets_survive_kills_on_64_lanes(context):
    records_and_offsets_survive_kills(context, 64)
