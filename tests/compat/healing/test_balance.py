"""Balancing: docs/operate/reassign.md and docs/operate/healing.md."""
import concurrent.futures
import json

import pytest
from harness import bodies
from harness.cluster import Cluster
from harness.commands import answer, lines, moldau
from harness.waiting import wait_until

KILOBYTES = [90, 80, 70, 60, 50, 40, 30, 20, 10] + [1] * 9


@pytest.fixture
def skewed(context):
    """Even by count, but brokers 1 and 2 have nearly all bytes."""
    cluster = Cluster(context, ["moldau"] * 4).start()
    moldau(cluster, "topic", "create", "t", "--replica-assignment", ",".join(["1:2"] * 9 + ["3:4"] * 9))
    for partition, size in enumerate(KILOBYTES):
        moldau(cluster, "produce", "t", "--partition", str(partition), input=b"x" * 1000 * size)
    return cluster


def is_even(cluster):
    partitions = answer(cluster, "topic", "describe", "t")[0]["partitions"]
    sizes = [sum(KILOBYTES[p["partition"]] for p in partitions if broker in p["replicas"]) for broker in cluster.brokers]
    return sum(sizes) == 2 * sum(KILOBYTES) and all(abs(4 * size / sum(sizes) - 1) < 0.105 for size in sizes)


def test_a_plan_by_size_evens_out_and_respects_the_disks(skewed):
    by_size = ["--balance", "--by", "size", "--max-disk-percent"]
    assert "copies 0 replica(s), 0 B" in moldau(skewed, "reassign", "plan", "--balance").stdout
    full = moldau(skewed, "reassign", "plan", *by_size, "1")
    assert "nothing has to move" in full.stdout and "1, 2, 3, 4 stays more than 10 %" in full.stderr
    moldau(skewed, "reassign", "start", *by_size, "100", "--throttle", "50MB")
    wait_until(lambda: is_even(skewed), 30, "even sizes")
    assert answer(skewed, "reassign", "plan", *by_size, "100")["partitions"] == []
    assert len(lines(skewed, "t", "--exit")) == len(KILOBYTES)


def test_demoted_and_cordoned_brokers_get_no_replicas(skewed):
    moldau(skewed, "broker", "demote", "3")
    moldau(skewed, "config", "alter", "broker", "4", "--set", "cordoned.log.dirs=*")
    plan = ["reassign", "plan", "--balance", "--by", "size", "--max-disk-percent", "100"]
    wait_until(lambda: answer(skewed, *plan)["partitions"] == [], 30, "an empty plan")


def test_healing_evens_out_sizes(skewed):
    keys = ("enable=true", "balance.enable=true", "balance.min.bytes=1", "delay.ms=3000", "disk.percent=100")
    moldau(skewed, "config", "alter", "broker", "default", *(f"--set=auto.heal.{key}" for key in keys))
    wait_until(lambda: is_even(skewed), 120, "even sizes")


def test_a_plan_by_traffic_moves_only_leaders_if_that_suffices(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    for topic, replicas in {"a": "1:2", "b": "1:2", "idle": "2:1,2:1"}.items():
        moldau(cluster, "topic", "create", topic, "--replica-assignment", replicas)
        moldau(cluster, "produce", topic, input=b"x" * 500_000)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        plan = pool.submit(moldau, cluster, "reassign", "plan", "--balance", "--by", "traffic", "--sample", "2", "--format", "json")
        while not plan.done():
            for topic in "ab":
                cluster.brokers[1].call("Fetch", 12, bodies.fetch(topic))
    (move,) = json.loads(plan.result().stdout)["partitions"]
    assert move["topic"] != "idle" and move["replicas"] == [2, 1]


def test_a_trickle_of_traffic_moves_nothing(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    moldau(cluster, "topic", "create", "t", "--replica-assignment", "1,1,2,2")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        plan = pool.submit(moldau, cluster, "reassign", "plan", "--balance", "--by", "size,traffic", "--sample", "1", "--max-disk-percent", "100")
        while not plan.done():
            for partition in "01":
                moldau(cluster, "produce", "t", "--partition", partition, input=b"x" * 100)
    assert "nothing has to move" in plan.result().stdout and "from the mean" not in plan.result().stderr


def test_a_balance_evens_out_the_leaders_of_each_topic(context):
    cluster = Cluster(context, ["moldau"] * 3).start()
    moldau(cluster, "topic", "create", "even", "--replica-assignment", "1:2:3,2:3:1,3:1:2")
    moldau(cluster, "topic", "create", "skewed", "--replica-assignment", ",".join(["1:2:3", "2:1:3"] * 3))
    moldau(cluster, "reassign", "start", "--balance")
    assert answer(cluster, "reassign", "plan", "--balance")["partitions"] == []
    for topic, leaders in {"even": [1, 2, 3], "skewed": [1, 1, 2, 2, 3, 3]}.items():
        assert sorted(p["replicas"][0] for p in answer(cluster, "topic", "describe", topic)[0]["partitions"]) == leaders
