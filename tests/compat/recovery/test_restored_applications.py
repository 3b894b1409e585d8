"""An exactly-once application continues in a cluster that was restored from a point under load. (--all)"""
import itertools

import pytest
from compat.pipelines.pipeline import Steady
from compat.recovery.undoing import Store, atomic_points, node, three_nodes, wait_for_points
from compat.transactions.counting import KEYS, CountingRun
from compat.transactions.transactional import PARTITIONS, transactional, values
from harness import rdkafka
from harness.cluster import kill_together
from harness.waiting import wait_until

pytestmark = [pytest.mark.full, pytest.mark.timeout(900)]


def test_kafka_streams_counts_exactly_once_after_a_restore(context):
    cluster, store = three_nodes(context), Store(context)
    rdkafka.create(cluster, "out", PARTITIONS, replicas=3)
    run = context.close_at_end(CountingRun(context, cluster))
    application, backup = run.start("first"), store.start(cluster, "--interval", "1")
    run.catch_up()
    cluster.brokers[2].kill9()
    run.catch_up()
    cluster.brokers[2].start()
    wait_for_points(backup, 3)
    point = atomic_points(backup)[-1]
    run.feeder.stop()
    kill_together(*cluster.brokers.values())
    for process in application, backup:
        process.kill9()

    restored = three_nodes(context, prefix="restored")
    store.call(restored, "restore", f"--at {point}")
    run.move_to(restored)
    run.start("second")
    rounds = run.feeder.rounds
    wait_until(lambda: run.feeder.rounds > rounds + 20, 60, "more input")
    run.feeder.stop()
    given = [key for partition in range(2) for key in values(restored, partition, topic="in")]
    expected = sorted(f"{key} {n + 1}" for key in KEYS for n in range(given.count(key)))

    def output():
        return sorted(itertools.chain.from_iterable(values(restored, partition) for partition in range(PARTITIONS)))
    wait_until(lambda: len(output()) >= len(expected), 240, "all counts")
    assert output() == expected


def test_no_transaction_is_torn_at_100_points_while_brokers_are_killed(context):
    cluster, store = three_nodes(context), Store(context)
    rdkafka.create(cluster, "out", PARTITIONS, replicas=3)
    producers = [transactional(cluster, f"writer-{n}") for n in range(3)]

    def write(producer, name):
        producer.begin_transaction()
        for partition in range(PARTITIONS):
            producer.produce("out", name, partition=partition)
        try:
            producer.commit_transaction(120)
        except rdkafka.library().KafkaException as failure:
            assert failure.args[0].txn_requires_abort(), failure
            producer.abort_transaction(120)
    writers = [context.close_at_end(Steady(lambda step, n=n: write(producers[n], f"{n}-{step}"), 200)) for n in range(3)]
    backup = store.start(cluster, "--interval", "1")
    wait_for_points(backup, 1)
    for broker in itertools.cycle(cluster.brokers.values()):
        if len(atomic_points(backup)) >= 100:
            break
        broker.kill9()
        wait_for_points(backup, 3)
        broker.start()
        cluster.in_sync("out", 3)
        wait_for_points(backup, 7)
    for writer in writers:
        writer.finish()
    backup.kill9()
    kill_together(*cluster.brokers.values())

    target, sizes = node(context, folder="target"), set()
    for number, point in enumerate(atomic_points(backup)):
        store.call(target, "restore", f"--at {point} --topic out --as out-{number}")
        first, *others = (sorted(values(target, partition, topic=f"out-{number}")) for partition in range(PARTITIONS))
        assert others == [first] * len(others), point
        sizes.add(len(first))
    print(f"  {len(atomic_points(backup))} of {backup.output().count('point 2')} points are atomic; up to {max(sizes)} transactions")
    assert len(sizes) > 50
