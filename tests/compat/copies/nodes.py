"""Clusters for the cases in which one copy is faulty, and what happens to their nodes."""
import shutil
from pathlib import Path

from compat.copies.records import PATIENCE_S, write_many
from harness.bodies_admin import BROKER
from harness.broker import READY
from harness.cluster import Cluster
from harness.topics import alter_configs, create
from harness.waiting import wait_until

TWO_IN_SYNC = {"min.insync.replicas": "2"}
SMALL_FETCHES = {"replica.fetch.max.bytes": "1"}
THROTTLE, THROTTLED_REPLICAS = "follower.replication.throttled.rate", "follower.replication.throttled.replicas"


def new_cluster(context, brokers, properties=None):
    """Not started. The controller is a node of its own. No node is formatted, so a node also accepts an empty directory later."""
    return Cluster(context, ["moldau"] * brokers, properties={"replica.fetch.backoff.ms": "100", **(properties or {})}, formatted=False)


def filled_topic(cluster, topic, replicas):
    """Returns the acknowledged records."""
    create(cluster, topic, replicas, configs=TWO_IN_SYNC)
    return write_many(cluster.brokers[replicas[0]], topic)


def try_start(node):
    """False if the node exits instead of getting ready."""
    node.launch()
    wait_until(lambda: READY in node.process.output() or not node.alive, PATIENCE_S, lambda: f"a start or an exit:\n{node.log_tail()}")
    return node.alive


def unmount(directory):
    """Leaves an empty mount point."""
    directory.rename(directory.with_suffix(".unmounted"))
    directory.mkdir()


def mount(directory):
    """Hides whatever was written to the mount point."""
    shutil.rmtree(directory)
    directory.with_suffix(".unmounted").rename(directory)


def throttle(broker, topic):
    """Once the broker has to catch up with the topic, it copies only one batch every few seconds. Needs SMALL_FETCHES."""
    number = broker.properties["node.id"]
    alter_configs(broker.port, number, {THROTTLE: "1"}, BROKER)
    alter_configs(broker.port, topic, {THROTTLED_REPLICAS: f"0:{number}"})


def end_throttle(broker, topic):
    alter_configs(broker.port, topic, {THROTTLED_REPLICAS: None})


def wait_until_copying(broker, topic, acknowledged):
    def segments():
        return [path for directory in broker.properties["log.dirs"].split(",") for path in Path(directory).glob(f"{topic}-0/*.log")]
    wait_until(lambda: any(path.stat().st_size for path in segments()), PATIENCE_S, "the first copied batch")
    assert not any(acknowledged[-1].value in path.read_bytes() for path in segments()), "the throttle has no effect"
