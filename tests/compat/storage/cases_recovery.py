"""Starts on directories that are wiped, or that another release wrote."""
import os
import shutil
import tarfile

from harness import ROOT, bodies
from harness.broker import CLUSTER_ID, MOLDAU
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster
from harness.processes import run
from harness.waiting import wait_until


@case(within=180)
def wiped_voters_with_a_cluster_id_variable_wait_for_the_intact_one(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False)
    nodes = intact, *wiped = list(cluster.brokers.values())
    for node in nodes:
        node.environment = {**os.environ, "CLUSTER_ID": CLUSTER_ID}
    cluster.start()
    assert call(intact.port, "CreateTopics", 5, bodies.create("t"))["topics"][0]["error_code"] == 0
    cluster.in_sync("t", 1)
    for node in nodes:
        node.kill9()
    for node in wiped:
        shutil.rmtree(node.data)
        node.launch()
    wiped[0].process.wait_for_line("waits for a leader of the metadata quorum", 30)
    intact.launch()
    for node in nodes:
        assert cluster.partitions("t", node.start_waiting())


@case()
def a_removed_metadata_log_is_noticed_beside_the_bootstrap_file_of_an_older_kafka(context):
    node = Cluster(context, ["moldau"] * 3, controller=None).start(numbers=[]).brokers[1]
    log = node.data / "__cluster_metadata-0"
    next(log.glob("*.checkpoint")).rename(node.data / "bootstrap.checkpoint")
    shutil.rmtree(log)
    node.launch()
    node.process.wait_for_line("doesn't vote until it has caught up", 30)


def check_format_2(broker):
    def words(command):
        return run([MOLDAU, *command.split(), "-b", broker.bootstrap], check=True).stdout.split()

    def transaction_state():
        return call(broker.port, "DescribeTransactions", 0, {"transactional_ids": ["shop"]})["transaction_states"][0]["transaction_state"]

    def offsets():
        response = call(broker.port, "OffsetFetch", 5, {"group_id": "billing", "topics": [{"name": "orders", "partition_indexes": [0]}]})
        return response["error_code"] == 0 and response["topics"][0]["partitions"]
    assert words("consume orders --exit") == [f"o{n}" for n in range(100)]
    assert words("consume payments --exit --isolation read_uncommitted") == ["first", "aborted", "second"]
    assert words("consume payments --exit --isolation read_committed") == ["first", "second"]
    assert wait_until(transaction_state, 30, "the transactional id") == "CompleteCommit"
    assert wait_until(offsets, 30, "the group's offsets")[0]["committed_offset"] == 100
    assert "group billing type consumer" in " ".join(words("group describe billing"))
    for resource in ("topic audit", "broker default"):
        assert "quorum.required.acks 2" in " ".join(words(f"config describe {resource}"))
    assert words("user list")[-2:] == ["alice", "SCRAM-SHA-256,SCRAM-SHA-512"]
    assert words("acl list").count("User:alice") == 3
    assert words("quota list")[-2:] == ["producer_byte_rate", "1000000"]


@case()
def a_directory_of_format_2_opens_whole(context):
    """released/format-2.tar.gz was written by commit 747cadc; released/README.md says how."""
    with tarfile.open(ROOT / "tests" / "compat" / "released" / "format-2.tar.gz") as archive:
        archive.extractall(context.folder / "released")
    for stop in ("clean", "killed"):
        broker = context.new_broker({
            "log.dirs": str(context.folder / "released" / stop), "log.retention.ms": "-1", "offsets.retention.minutes": str(2**31 - 1),
            "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1", "super.users": "User:ANONYMOUS",
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}, folder=stop)
        broker.formatted = False
        check_format_2(broker.start())
        if stop == "clean":  # after a crash, the election waits for the other replicas
            assert run([MOLDAU, "consume", "audit", "--exit", "-b", broker.bootstrap], check=True).stdout.split() == ["a", "b"]
        broker.stop()
