"""Clusters and topics with quorum acknowledgements."""
import json
import time

from harness.batches import batch
from harness.broker import MOLDAU
from harness.client import Connection
from harness.cluster import Cluster, long_timeouts
from harness.processes import run
from harness.topics import create
from harness.waiting import wait_until

QUORUM = {"quorum.required.acks": "2"}
TIMED_OUT, NOT_ENOUGH_REPLICAS, INVALID_REQUIRED_ACKS = 7, 19, 21


def start(context, brokers=3, formatted=False, session_ms=None, detect_crashes=True):
    """The controller is a node of its own, so that any two brokers may be away. A stalled broker stays in the ISR for `session_ms`."""
    cluster = Cluster(context, ["moldau"] * brokers, formatted=formatted, overrides=session_ms and long_timeouts(session_ms))
    cluster.controller.properties["broker.crash.detection.enable"] = str(detect_crashes).lower()
    return cluster.start()


def produce(broker, topic, acks=-1, client_id="raw", timeout_ms=20000):
    with Connection(broker.port) as connection:
        response = connection.call("Produce", 9, {"transactional_id": None, "acks": acks, "timeout_ms": timeout_ms, "topic_data": [
            {"name": topic, "partition_data": [{"index": 0, "records": batch([b"x"], int(time.time() * 1000))}]}]}, client_id)
    return response["responses"][0]["partition_responses"][0]


def ask_controller(cluster, *arguments):
    admin = f"127.0.0.1:{cluster.controller.admin_port}"
    return json.loads(run([MOLDAU, "controller", *arguments, "--admin", admin, "--format", "json"], check=True).stdout)


def transitions(cluster, topic, partition=0):
    return ask_controller(cluster, "partition", topic, str(partition))["transitions"]


def awaited(cluster, topic):
    return [o["waits_for"] for o in ask_controller(cluster, "status")["operations"] if o.get("topic") == topic]


def wait_for_slack(cluster, topic, slack, partition=0):
    def current():
        stated = [t["data"].get("slack", -1) for t in transitions(cluster, topic, partition) if "data" in t]
        return [0, *(s for s in stated if s >= 0)][-1]
    wait_until(lambda: current() == slack, 30, lambda: f"slack {slack}: {transitions(cluster, topic, partition)}")


def quorum_topic(context, cluster, name="quorum", replicas=(1, 2, 3)):
    topic = context.topic(name)
    create(cluster, topic, list(replicas), configs=QUORUM)
    wait_for_slack(cluster, topic, 1)
    return topic
