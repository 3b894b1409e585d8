"""docs/runbooks/lost-quorum.md: after a restore of the metadata, each partition waits for all its replicas."""
from harness.broker import MOLDAU
from harness.cases import case
from harness.cluster import Cluster, kill_together
from harness.commands import moldau
from harness.processes import run
from harness.topics import create

UNCLEAN = "unclean.leader.election.enable"


def on_stopped(node, *arguments):
    return run([MOLDAU, "metadata", *arguments, "--config", node.write_properties()], check=True).stdout


@case()
def metadata_restore_elects_no_stale_replica_despite_unclean_elections(context):
    cluster = Cluster(context, ["moldau"] * 2)
    cluster.controller.properties |= {UNCLEAN: "true", "unclean.leader.election.interval.ms": "100"}
    stale, current = cluster.start().brokers.values()
    topics = {"own": {UNCLEAN: "true"}, "inherited": {}}
    for topic, configs in (topics | {"control": {}}).items():
        create(cluster, topic, [1, 2], configs=configs)
    moldau(stale, "config", "alter", "broker", "default", "--set", f"{UNCLEAN}=true")
    stale.stop()
    for topic in topics:
        moldau(current, "produce", topic, input=b"a\n")
    backup = current.folder / "old.backup"
    moldau(current, "metadata", "backup", backup)
    kill_together(cluster.controller, current)
    for node in (stale, current):
        on_stopped(node, "backup", node.folder / "node.backup")
    notes = on_stopped(cluster.controller, "restore", backup, stale.folder / "node.backup", current.folder / "node.backup")
    cluster.controller.launch()
    stale.start()
    # An unclean election of the other topics would be due at the same time as this one.
    moldau(stale, "config", "alter", "topic", "control", "--set", f"{UNCLEAN}=true")
    cluster.wait_for("control", lambda p: p["leader_id"] == 1, "an unclean election")
    assert [cluster.partitions(topic)[0]["leader_id"] for topic in topics] == [-1, -1]
    current.start()
    for topic in topics:
        cluster.in_sync(topic, 2)
        assert moldau(current, "consume", topic, "--exit").stdout == "a\n"
    assert f"topic own had {UNCLEAN}=true" in notes and f"broker default had {UNCLEAN}=true" in notes, notes
