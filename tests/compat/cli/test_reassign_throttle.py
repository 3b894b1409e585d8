"""The throttle of `moldau reassign start`, while the cluster changes."""
import concurrent.futures
import json

import pytest
from harness.batches import batch
from harness.cluster import Cluster
from harness.commands import at_terminal, moldau, moldau_json
from harness.topics import append, create_on
from harness.waiting import wait_until


@pytest.mark.parametrize("is_replaced", [False, True])
def test_a_balance_whose_move_is_undone_fails_only_if_it_is_still_needed(context, is_replaced):
    broker = Cluster(context, ["moldau"] * 2, overrides={"replica.fetch.max.bytes": "1024"}).start().brokers[1]
    create_on(broker, "t", [1], [1])
    for partition in (0, 1) * 20:
        append(broker, "t", batch([b"x" * 50_000]), partition)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        balance = pool.submit(moldau, broker, "reassign", "start", "--balance", "--throttle", "1000", check=False)
        moving = wait_until(lambda: moldau_json(broker, "reassign list"), 30, "the move")[0]["partition"]
        plan = [{"topic": "t", "partition": moving, "replicas": [1]}] + [{"topic": "t", "partition": 1 - moving, "replicas": [2]}] * is_replaced
        moldau(broker, "reassign", "start", "--file", "-", input=json.dumps({"partitions": plan}).encode())
        assert balance.result().returncode == (0 if is_replaced else 1), balance.result()


def test_a_repeated_start_sets_its_rate_and_fails_if_the_move_is_cancelled(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    broker = cluster.brokers[1]
    create_on(broker, "t", [1])
    cluster.brokers[2].stop()
    plan = b'{"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}'
    with concurrent.futures.ThreadPoolExecutor() as pool:
        first = pool.submit(moldau, broker, "reassign", "start", "--file", "-", "--throttle", "1000", input=plan, check=False)
        wait_until(lambda: moldau_json(broker, "reassign list"), 30, "the move")
        assert "still run" in moldau(broker, "reassign", "plan", "--from", "1").stdout
        second = pool.submit(moldau, broker, "reassign", "start", "--from", "1", "--throttle", "424242", check=False)
        wait_until(lambda: "424242" in str(moldau_json(broker, "config describe broker 1")), 30, "the new rate")
        moldau_json(broker, "reassign cancel --all")
        for done in (first.result(), second.result()):
            assert done.returncode == 1 and "cancelled or replaced" in done.stderr, done


def is_throttled(broker, resource: str) -> bool:
    return "replication.throttled" in str(moldau_json(broker, f"config describe {resource}"))


def test_a_broker_that_dies_during_the_move_keeps_no_throttle(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    broker = cluster.brokers[1]
    create_on(broker, "t", [1])
    moldau(broker, "produce", "t", input=(b"x" * 100_000 + b"\n") * 40)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        start = pool.submit(moldau, broker, "reassign", "start", "--from", "1", "--throttle", "1024", check=False)
        waits = wait_until(lambda: [p["waits_for"] for p in moldau_json(broker, "reassign progress")], 30, "the move")
        assert waits == [["broker 2: catches up", "the throttle of 1.0 KiB/s"]]
        cluster.brokers[2].kill9()
        assert at_terminal(broker, "reassign cancel --all") == "Cancelled the reassignment of 1 partition.\n"
        assert start.result().returncode == 1
    cluster.brokers[2].start()
    assert not any(is_throttled(cluster.brokers[2], resource) for resource in ("broker 1", "broker 2", "topic t"))


def test_a_start_ends_with_one_sentence_at_a_terminal(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    create_on(cluster.brokers[1], "t", [1])
    assert at_terminal(cluster, "reassign start --from 1 --throttle 1GB") == "Reassigned 1 partition and removed the throttle.\n"
    assert at_terminal(cluster, "reassign start --from 1") == "Nothing has to move.\n"
    assert at_terminal(cluster, "reassign start --from 2").startswith("Started to reassign 1 partition; `moldau reassign wait`")
    assert at_terminal(cluster, "reassign wait") == "No reassignment is running, and no throttle is set.\n"
