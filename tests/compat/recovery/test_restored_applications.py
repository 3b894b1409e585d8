"""An exactly-once application continues in a cluster that was restored from a point under load. (--all)"""
import itertools

import pytest
from compat.recovery.undoing import Store, three_nodes, wait_for_points
from compat.transactions.counting import KEYS, CountingRun
from compat.transactions.transactional import PARTITIONS, values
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
    point = [line.split()[1].rstrip(":") for line in backup.output().splitlines() if line.endswith("; atomic")][-1]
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
