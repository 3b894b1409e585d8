"""Starts on directories that are wiped, or that another release wrote."""
import os
import shutil

import bodies
from harness.broker import CLUSTER_ID
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster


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
