"""docs/deploy/mirror.md: mirrors after a restore of the metadata."""
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest
from compat.mirror.mirroring import Mirror, commit, committed, node, now_ms, sources, write
from harness import bodies
from harness.batches import TRANSACTIONAL, batch
from harness.broker import MOLDAU
from harness.cases import Context
from harness.cluster import Cluster
from harness.commands import moldau, receive
from harness.processes import run
from harness.raw_producer import RawProducer
from harness.topics import append, create_on, reassigned
from harness.waiting import wait_until


def backed_up(context, paused=False):
    source = node(context, "source")
    create_on(source, "t", [1])
    write(source, "t", b"theirs")
    mirror = Mirror(context, source).create()
    mirror.partition("t", high_watermark=1)
    if paused:
        mirror.run("pause")
    moldau(mirror.target, "metadata", "backup", context.folder / "backup")
    return source, mirror


def restore(context, target):
    target.stop()
    shutil.rmtree(target.data / "__cluster_metadata-0")
    run([MOLDAU, "metadata", "restore", context.folder / "backup", "--config", target.write_properties()], check=True)
    target.start()


def restore_two_nodes(context, voter, broker):
    for each in (broker, voter):
        each.stop()
        shutil.rmtree(each.data / "__cluster_metadata-0")
    logs = context.folder / "node-2"
    run([MOLDAU, "metadata", "backup", logs, "--config", broker.write_properties()], check=True)
    run([MOLDAU, "metadata", "restore", context.folder / "backup", logs, "--config", voter.write_properties()], check=True)
    voter.start()


def test_a_promoted_topic_is_neither_continued_nor_copied_again(context):
    source, mirror = backed_up(context)
    mirror.run("promote")
    write(mirror.target, "t", b"ours")
    commit(mirror.target, "g", "t", 3)
    write(source, "t", b"late", b"later", b"latest")
    restore(context, mirror.target)
    mirror.partition("t", "the metadata has lost that")
    assert "written here" in mirror.run("recover", "t", "--recopy", "--yes", code=1)
    assert mirror.run("stop", "--yes")[0]["stop_offset"] == 1
    assert receive(mirror.target, "t") == ["0 theirs", "2 ours"]
    assert committed(mirror.target, "g")["t", 0][0] == 3


def test_a_copy_has_no_cleanup_while_the_source_has_paused_its_own(context: Context) -> None:
    def policy() -> str:
        request = {"resources": [{"resource_type": 2, "resource_name": "t", "configuration_keys": ["cleanup.policy"]}]}
        return str(mirror.target.call("DescribeConfigs", 4, request)["results"][0]["configs"][0]["value"])
    source, mirror = backed_up(context)
    for side in (source, mirror.target):  # a pause here must not delay the promotion
        moldau(side, "config", "alter", "broker", "default", "--set", "log.cleanup.paused=true")
    mirror.until(lambda _: policy() == "")
    assert "log.cleanup.paused" in mirror.run("promote", "--max-wait", "4", code=1)
    moldau(source, "config", "alter", "broker", "default", "--set", "log.cleanup.paused=false")
    mirror.run("promote")
    assert policy() == "delete"


def test_the_transactions_of_a_topic_that_the_backup_lacks_can_be_aborted(context):
    source, mirror = backed_up(context)
    create_on(source, "new", [1])
    RawProducer(source, "writer", "new").send(b"open")
    mirror.partition("new", high_watermark=1)
    restore(context, mirror.target)
    abort = ("txn", "abort", "--topic", "new", "--partition", "0", "--start-offset", "0", "--yes")
    wait_until(lambda: moldau(mirror.target, *abort, check=False).returncode == 0, 30, "the abort")
    write(mirror.target, "new", b"ours")
    assert receive(mirror.target, "new", "-X", "isolation.level=read_committed") == ["2 ours"]


def test_a_lost_stop_shows_in_a_paused_mirror(context):
    _, mirror = backed_up(context, paused=True)
    mirror.run("stop", "--yes")
    write(mirror.target, "t", b"ours")
    restore(context, mirror.target)
    mirror.partition("t", "the metadata has lost that")


def test_a_repeated_stop_keeps_the_transactions_of_an_added_partition(context):
    _, mirror = backed_up(context)
    target = mirror.target
    mirror.run("promote")
    moldau(target, "topic", "alter", "t", "--partitions", "2")
    append(target, "t", batch([b"plain"], now_ms()), 1)
    producer = RawProducer(target, "writer", "t")
    producer.send(b"debit")
    credit = batch([b"credit"], now_ms(), attributes=TRANSACTIONAL, base_sequence=0, **producer.ids)
    producer._request("Produce", 12, bodies.produce("t", credit, partition=1, transactional_id="writer"),
                      lambda response: response["responses"][0]["partition_responses"][0])
    restore(context, target)
    mirror.partition("t", "the metadata has lost that")
    mirror.run("stop", "--yes")
    producer.end(True)
    RawProducer(target, "writer", "t")  # waits for the markers
    assert sorted(receive(target, "t", form="%s\\n")) == ["credit", "debit", "plain", "theirs"]


@pytest.mark.parametrize("added", ["in_the_source", "after_the_promotion"])
def test_a_partition_that_the_backup_lacks_is_replicated(context, added):
    source = node(context, "source")
    create_on(source, "t", [1])
    cluster = Cluster(context, ["moldau"] * 2, None, sources(context), only_brokers=1).start()
    first, second = cluster.brokers.values()
    mirror = Mirror(context, source, first).create("-r", "2")
    mirror.until_equal()
    moldau(first, "metadata", "backup", context.folder / "backup")
    if added == "after_the_promotion":
        mirror.run("promote")
    moldau(source if added == "in_the_source" else first, "topic", "alter", "t", "--partitions", "2")
    wait_until(lambda: all((each.data / "t-1" / "partition.metadata").exists() for each in (first, second)), 30, "the new logs")
    restore_two_nodes(context, first, second)
    second.start()
    cluster.in_sync("t", 2)
    mirror.run("stop", "--yes")
    leader = cluster.brokers[cluster.partitions("t")[1]["leader_id"]]
    append(leader, "t", batch([b"ours"], now_ms()), 1)
    cluster.in_sync("t", 2)
    assert first.log_bytes("t", 1) == second.log_bytes("t", 1)


def test_a_repeated_stop_keeps_the_progress_in_a_topic_without_a_leader(context):
    source = node(context, "source")
    create_on(source, "t", [1])
    write(source, "t", b"theirs")
    cluster = Cluster(context, ["moldau"] * 2, None, sources(context), only_brokers=1).start()
    first, late = cluster.brokers.values()
    create_on(first, "__consumer_offsets", [1], [1], [1], configs={"cleanup.policy": "compact"})
    mirror = Mirror(context, source, first).create()
    mirror.partition("t", high_watermark=1)
    reassigned(cluster, "t", [2])
    moldau(first, "metadata", "backup", context.folder / "backup")
    mirror.run("promote")
    write(late, "t", *[b"ours"] * 100)
    commit(first, "g", "t", 102)
    restore_two_nodes(context, first, late)
    wait_until(lambda: committed(first, "g"), 30, "the coordinator")
    with ThreadPoolExecutor() as pool:
        stop = pool.submit(moldau, first, "mirror", "stop", "old", "--yes")
        mirror.partition("t", state="STOPPING")
        late.start()
        stop.result()
    assert committed(first, "g")["t", 0][0] == 102
