"""docs/runbooks/lost-quorum.md: the only controller leads with an empty disk, and its broker keeps the committed metadata."""
import shutil

from harness.broker import MOLDAU
from harness.cases import case
from harness.cluster import Cluster
from harness.commands import moldau
from harness.metadata_log import DESCRIBE_QUORUM
from harness.processes import run
from harness.topics import create_on
from harness.waiting import wait_until

METADATA = "__cluster_metadata-0"
BROKER_RESOURCE = 4


def metadata_files(node):
    return {path.name: path.read_bytes() for path in (node.data / METADATA).iterdir() if path.suffix in (".log", ".checkpoint")}


def log_end(controller):
    return controller.call("DescribeQuorum", 2, DESCRIBE_QUORUM)["topics"][0]["partitions"][0]["high_watermark"]


def grow_log(controller, beyond):
    while (end := log_end(controller)) <= beyond:
        config = {"name": "log.retention.ms", "config_operation": 0, "value": str(10**9 + end)}
        controller.call("IncrementalAlterConfigs", 1, {"resources": [{"resource_type": BROKER_RESOURCE, "resource_name": "", "configs": [config]}]})


def assert_refuses(broker, evidence):
    assert broker.process.wait(30) != 0
    last = [line for line in broker.log_tail(20000).splitlines() if "refusing to follow" in line][-1]
    assert evidence in last and "moldau quorum recover" in last, last


def stop_and_replace_disk(context):
    """Both nodes are stopped, and the controller's disk is in `former`. The harness formats it again at its next start."""
    cluster = Cluster(context, ["moldau"]).start()
    controller, broker = cluster.nodes.values()
    create_on(broker, "orders", [1], configs={"retention.ms": "123456789"})
    moldau(broker, "produce", "orders", input=b"a\n")
    grow_log(controller, 40)
    create_on(broker, "last", [1])
    broker.kill9()
    end = log_end(controller)
    controller.kill9()
    controller.data.rename(controller.folder / "former")
    return controller, broker, end


def assert_topic_is_whole(broker):
    assert moldau(broker, "consume", "orders", "--exit").stdout.split() == ["a"]
    assert "123456789" in moldau(broker, "topic", "describe", "orders").stdout


def recover_from(broker, controller):
    backup = broker.folder / "node.backup"
    run([MOLDAU, "metadata", "backup", backup, "--config", broker.write_properties()], check=True)
    run([MOLDAU, "quorum", "recover", backup, "--config", controller.write_properties()], check=True)
    controller.launch()
    assert_topic_is_whole(broker.start())


@case()
def a_wiped_controller_cannot_truncate_extend_or_replace_a_brokers_metadata(context):
    controller, broker, end = stop_and_replace_disk(context)
    before = metadata_files(broker)
    controller.start()
    broker.launch()
    assert_refuses(broker, "diverges")

    grow_log(controller, end)  # in the same epoch, so the broker's log looks like a prefix
    broker.launch()
    assert_refuses(broker, "another record")

    controller.kill9()
    controller.properties["metadata.log.max.record.bytes.between.snapshots"] = "1"
    controller.launch()
    wait_until(lambda: any((controller.data / METADATA).glob("*-0000000002.checkpoint")), 30, "a snapshot of the second epoch")
    broker.launch()
    assert_refuses(broker, "snapshot")
    assert metadata_files(broker) == before

    controller.kill9()
    shutil.move(controller.data / METADATA, controller.folder)
    recover_from(broker, controller)


@case()
def a_broker_follows_a_wiped_controller_again_when_its_disk_returns(context):
    controller, broker, _ = stop_and_replace_disk(context)
    controller.start()
    broker.launch()
    assert_refuses(broker, "diverges")
    controller.kill9()
    shutil.rmtree(controller.data)
    (controller.folder / "former").rename(controller.data)
    controller.start()
    assert_topic_is_whole(broker.start())


@case()
def a_broker_that_returns_late_does_not_extend_its_log_from_a_wiped_controller(context):
    controller, broker, end = stop_and_replace_disk(context)
    before = metadata_files(broker)
    grow_log(controller.start(), end)
    broker.launch()
    assert_refuses(broker, "another record")
    assert metadata_files(broker) == before


@case()
def a_controller_without_a_log_directory_is_recovered_from_a_broker(context):
    controller, broker, _ = stop_and_replace_disk(context)
    recover_from(broker, controller)
