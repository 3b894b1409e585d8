"""docs/concepts/quorum.md: a static quorum does not grow by a longer controller.quorum.voters."""
from harness.cases import case
from harness.cluster import Cluster, quorum_leader
from harness.topics import create_on, topic_metadata
from harness.waiting import wait_until

VOTERS = "controller.quorum.voters"


@case()
def voters_with_a_longer_list_than_the_leaders_do_not_join(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False)
    old, *new = cluster.brokers.values()
    longer = old.properties[VOTERS]
    former = longer.split(",")[0]
    old.properties |= {VOTERS: former, "metadata.log.max.record.bytes.between.snapshots": "1"}
    create_on(old.start(), "orders", [1])
    wait_until(lambda: any(old.data.glob("__cluster_metadata-0/*-0000000001.checkpoint")), 30, "a snapshot, which names no static voters")
    for _ in range(2):  # a restart changes nothing
        for node in new:
            node.launch()
        for node in new:
            assert node.process.wait(30) != 0
            assert "its voters are 1, but this node's controller.quorum.voters has 1,2,3" in node.log_tail()
    assert quorum_leader(old) == 1

    old.stop()
    old.properties[VOTERS] = longer
    old.launch()
    assert old.process.wait(30) != 0
    assert "First stop every controller that runs with the new list" in old.log_tail()

    old.properties[VOTERS] = former
    old.start()
    for node in new:  # as advised, and with the same directories
        node.properties |= {VOTERS: former, "process.roles": "broker", "listeners": f"PLAINTEXT://{node.bootstrap}"}
        assert topic_metadata(node.start(), "orders")["error_code"] == 0
