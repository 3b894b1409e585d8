"""docs/runbooks/failed-disk.md: replaced disks, a damaged checkpoint, and the copy of a whole cluster."""
import shutil

from harness import rdkafka
from harness.cases import case
from harness.cluster import Cluster
from harness.commands import moldau
from harness.topics import create, create_on
from harness.waiting import wait_until


def with_two_records(cluster):
    create(cluster.start(), "orders", [1, 2])
    moldau(cluster, "produce", "orders", input=b"a\nb\n")
    return cluster.brokers.values()


@case(full=True)
def a_broker_copies_its_replicas_to_a_replaced_directory_and_to_an_empty_disk(context):
    cluster = Cluster(context, ["moldau"] * 2)
    disk = cluster.brokers[1].data
    other = disk.with_name("other")
    cluster.brokers[1].properties |= {"log.dirs": f"{disk},{other}", "metadata.log.dir": str(disk.with_name("metadata"))}
    first, second = with_two_records(cluster)
    records = second.log_bytes("orders")
    failed = next(first.folder.glob("*/orders-0")).parent
    shutil.move(failed, context.folder / "failed")
    wait_until(lambda: "offline_log_dir" in moldau(second, "cluster", "health", check=False).stdout, 60, "the offline directory")
    first.stop()
    first.start()
    cluster.in_sync("orders", 2)
    second.stop()
    shutil.rmtree(second.data)
    second.start()
    cluster.in_sync("orders", 2)
    assert records and second.log_bytes("orders") == records


@case(full=True)
def a_stopped_cluster_returns_to_its_file_copy(context):
    cluster = Cluster(context, ["moldau"] * 2)
    with_two_records(cluster)
    cluster.stop()
    for node in cluster.nodes.values():
        shutil.copytree(node.data, node.folder / "copy")
    moldau(cluster.start(), "produce", "orders", input=b"later\n")
    cluster.stop()
    for node in cluster.nodes.values():
        shutil.rmtree(node.data)
        shutil.copytree(node.folder / "copy", node.data)
    cluster.start().in_sync("orders", 2)
    assert moldau(cluster, "consume", "orders", "--exit").stdout.split() == ["a", "b"]


@case()
def a_trim_is_repeated_after_its_checkpoint_is_damaged(context):
    node = context.new_broker().start()
    create_on(node, "orders", [1])
    moldau(node, "produce", "orders", input=b"a\nb\n")
    trim = ("topic", "trim", "orders", "--before", "1")
    moldau(node, *trim)
    node.stop()
    (node.data / "log-start-offset-checkpoint").write_text("damaged")
    moldau(node.start(), *trim)
    assert rdkafka.watermarks(node, "orders", 0) == (1, 2)


@case()
def deleted_indexes_are_rebuilt_at_the_start(context):
    node = context.new_broker().start()
    create_on(node, "orders", [1], configs={"index.interval.bytes": "1"})
    for value in (b"a", b"b", b"c"):
        moldau(node, "produce", "orders", input=value)
    node.stop()
    indexes = {path: path.read_bytes() for path in (node.data / "orders-0").glob("*index")}
    for path in indexes:
        path.unlink()
    node.start().stop()
    assert len(indexes) == 2 and all(content and path.read_bytes() == content for path, content in indexes.items())


@case()
def batches_behind_an_invalid_unflushed_one_stay_readable(context):
    node = context.new_broker().start()
    create_on(node, "orders", [1])
    for value in (b"first", b"second", b"third"):
        moldau(node, "produce", "orders", input=value)
    node.kill9()
    node.make_crash_unclean()
    node.tear_second_batch("orders")
    assert moldau(node.start(), "consume", "orders", "--exit").stdout.split() == ["first"]
    assert b"third" in b"".join(path.read_bytes() for path in (node.data / "orders-0").glob("removed-*.batches"))
