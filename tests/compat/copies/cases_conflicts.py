"""A leader lacks committed records, and nothing on its own disk shows that. Its follower keeps them."""
import shutil

from compat.copies.nodes import new_cluster
from compat.copies.records import PATIENCE_S, expect_kept, expect_served, stored, write, write_many
from harness.cases import case
from harness.commands import moldau
from harness.broker import MOLDAU
from harness.processes import run
from harness.topics import create, move_leaders
from harness.waiting import wait_until

CLEAN_SHUTDOWN = ".kafka_cleanshutdown"


def leader_with_an_old_copy(context):
    """Broker 1 leads with the `early` records. Broker 2 is stopped, and also has the `late` ones."""
    cluster = new_cluster(context, 2).start()
    leader, follower = cluster.brokers.values()
    create(cluster, "orders", [1, 2])
    early = write_many(leader, "orders", 5)
    leader.stop()
    old = shutil.copytree(leader.data, context.folder / "old", ignore=shutil.ignore_patterns("__cluster_metadata-0", CLEAN_SHUTDOWN))
    leader.start()
    cluster.in_sync("orders", 2)
    move_leaders(cluster, "orders", 1)
    late = write_many(leader, "orders", 20)
    follower.stop()
    leader.stop()
    shutil.rmtree(leader.data / "orders-0")
    shutil.copytree(old, leader.data, dirs_exist_ok=True)
    leader.start()
    expect_served(cluster, "orders", early)
    return cluster, early, late


@case()
def a_follower_that_returns_takes_over_from_a_leader_that_lacks_its_records(context):
    cluster, early, late = leader_with_an_old_copy(context)
    cluster.brokers[2].start()
    cluster.in_sync("orders", 2)
    expect_kept(cluster, "orders", early + late, intact=(1, 2))


@case()
def a_second_history_replaces_committed_records_only_on_request(context):
    cluster, early, late = leader_with_an_old_copy(context)
    leader, follower = cluster.brokers.values()
    other = write(leader, "orders", b"other")
    follower.start()
    command = "moldau elect unclean orders --partition 0"
    wait_until(lambda: command in moldau(cluster, "cluster", "health", check=False).stdout, PATIENCE_S, "the conflict in the health check")
    assert stored(follower, "orders") == early + late
    expect_served(cluster, "orders", [*early, other])
    assert "broker 2 would give up" in moldau(cluster, *command.split()[1:], "--dry-run").stderr

    moldau(cluster, *command.split()[1:])
    cluster.in_sync("orders", 2)
    expect_kept(cluster, "orders", [*early, other], intact=(1, 2))
    removed = run([MOLDAU, "storage", "removed", follower.data / "orders-0", "--records"]).stdout
    assert removed.splitlines() == [record.value.decode() for record in late]
    moldau(cluster, "cluster", "health", "--wait")
