"""Replicas move between the log directories of a broker."""
import json
import shutil
from concurrent.futures import ThreadPoolExecutor

from harness import rdkafka
from harness.bodies_admin import BROKER
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster
from harness.commands import answer, moldau, written
from harness.kafka_tools import tool
from harness.topics import alter_configs
from harness.waiting import wait_until

RATE = "replica.alter.log.dirs.io.max.bytes.per.second"
REPLICA_NOT_AVAILABLE = 9


def with_two_directories(broker):
    broker.directories = [str(broker.data), str(broker.folder / "data2")]
    broker.properties["log.dirs"] = ",".join(broker.directories)
    return broker


def located(broker, topic):
    """{directory: whether it holds a future replica} of partition 0."""
    dirs = call(broker.port, "DescribeLogDirs", 4, {"topics": [{"topic": topic, "partitions": [0]}]})["results"]
    return {d["log_dir"]: p["is_future_key"] for d in dirs for t in d["topics"] for p in t["partitions"]}


def other_directory(broker, topic):
    return next(d for d in broker.directories if d not in located(broker, topic))


def wait_until_in(broker, topic, directory):
    wait_until(lambda: located(broker, topic) == {directory: False}, 60, lambda: f"{directory}, not {located(broker, topic)}")


def alter(broker, topic, directory):
    request = {"dirs": [{"path": directory, "topics": [{"name": topic, "partitions": [0]}]}]}
    return call(broker.port, "AlterReplicaLogDirs", 2, request)["results"][0]["partitions"][0]["error_code"]


def plan(topic, directories):
    """`directories` by broker id."""
    return {"version": 1, "partitions": [
        {"topic": topic, "partition": 0, "replicas": list(directories), "log_dirs": list(directories.values())}]}


def values(first, count):
    return [{"value": f"{n:01000}"} for n in range(first, first + count)]


def check_values(broker, topic, count):
    assert [int(m.value()) for m in rdkafka.read(broker, topic, count)] == list(range(count))


@case()
def log_dirs_of_a_leader_and_a_follower_change_under_load(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None)
    for broker in cluster.brokers.values():
        with_two_directories(broker)
    cluster.start()
    topic = context.topic()
    rdkafka.create(cluster, topic, replicas=2)
    replicas = cluster.partitions(topic)[0]["replica_nodes"]
    count = 0
    for _ in range(3):
        targets = {n: other_directory(cluster.brokers[n], topic) for n in replicas}
        assert [alter(cluster.brokers[n], topic, d) for n, d in targets.items()] == [0, 0]
        while any(located(cluster.brokers[n], topic) != {d: False} for n, d in targets.items()):
            rdkafka.produce_all(cluster, topic, values(count, 200), retries=0)
            count += 200
    cluster.in_sync(topic, 2)
    third = next(n for n in cluster.brokers if n not in replicas)
    wanted = cluster.brokers[third].directories[1]
    assert alter(cluster.brokers[third], topic, wanted) == REPLICA_NOT_AVAILABLE
    cluster.brokers[replicas[0]].kill9()
    answer(cluster, "reassign", "start", "--file", "-", input=json.dumps(plan(topic, {third: "any"})).encode())
    wait_until(lambda: located(cluster.brokers[third], topic), 60, "the new replica")
    assert located(cluster.brokers[third], topic) == {wanted: False}
    check_values(cluster, topic, count)


@case()
def log_dirs_change_with_moldau_reassign(context):
    broker = with_two_directories(context.new_broker()).start()
    topic = context.topic()
    rdkafka.create(broker, topic)
    rdkafka.produce_all(broker, topic, values(0, 300))
    (source,), target = located(broker, topic), other_directory(broker, topic)
    there = str(written(context, "there.json", plan(topic, {1: target})))
    nowhere = written(context, "nowhere.json", plan(topic, {1: "/nowhere"}))
    refused = moldau(broker, "reassign", "start", "--file", str(nowhere), check=False)
    assert refused.returncode == 1 and "LOG_DIR_NOT_FOUND" in refused.stderr, refused.stderr
    assert source in refused.stderr and target in refused.stderr, refused.stderr

    alter_configs(broker.port, "1", {RATE: "1"}, BROKER)
    answer(broker, "reassign", "start", "--file", there)
    assert located(broker, topic) == {source: False, target: True}
    assert answer(broker, "reassign", "progress", "--file", there)[0]["state"] == "running"
    answer(broker, "reassign", "cancel", "--file", there)
    assert located(broker, topic) == {source: False}
    assert answer(broker, "reassign", "progress", "--file", there)[0]["state"] == "not running"

    with ThreadPoolExecutor(1) as pool:  # a move that ends in the source directory fails the command that waits for it
        waiting = pool.submit(moldau, broker, "reassign", "start", "--file", there, "--throttle", "1", check=False)
        wait_until(lambda: len(located(broker, topic)) == 2, 30, "the move")
        assert alter(broker, topic, source) == 0
        ended = waiting.result()
    assert ended.returncode == 1 and f"still in {source}" in ended.stderr, ended.stderr

    answer(broker, "reassign", "start", "--file", there, "--throttle", "500000")
    assert located(broker, topic) == {target: False}
    assert answer(broker, "reassign", "progress", "--file", there)[0]["state"] == "complete"
    broker.kill9()
    check_values(broker.start(), topic, 300)


@case()
def log_dirs_move_that_kafka_began_is_completed(context):
    """Kafka's future directory holds a prefix of the records, in segments of its own."""
    broker = with_two_directories(context.new_broker()).start()
    topic = context.topic()
    rdkafka.create(broker, topic)
    rdkafka.produce_all(broker, topic, values(0, 100))
    (source,), target = located(broker, topic), other_directory(broker, topic)
    shutil.copytree(f"{source}/{topic}-0", f"{target}/{topic}-0.{'a' * 32}-future")
    rdkafka.produce_all(broker, topic, values(100, 100))
    broker.stop()
    wait_until_in(broker.start(), topic, target)
    check_values(broker, topic, 200)


@case(full=True, within=300)
def log_dirs_change_with_kafkas_tool(context):
    broker = with_two_directories(context.new_broker()).start()
    topic = context.topic()
    rdkafka.create(broker, topic)
    rdkafka.produce_all(broker, topic, values(0, 300))
    target = other_directory(broker, topic)
    arguments = ("--bootstrap-server", broker.bootstrap, "--reassignment-json-file", written(context, "plan.json", plan(topic, {1: target})))
    shown = tool("reassign-partitions", *arguments, "--execute", "--replica-alter-log-dirs-throttle", "200000")
    assert "Successfully started moving log directory" in shown, shown
    wait_until_in(broker, topic, target)
    shown = tool("reassign-partitions", *arguments, "--verify")
    assert f"Reassignment of replica {topic}-0-1 completed successfully" in shown, shown
    check_values(broker, topic, 300)
