"""share.version and streams.version in a new cluster that has nodes of an older release."""
import shutil

from harness import released
from harness.broker import MOLDAU
from harness.cases import case
from harness.cluster import Cluster, quorum_leader
from harness.processes import run
from harness.waiting import wait_until


def levels(node):
    response = node.call("ApiVersions", 4, {"client_software_name": "test", "client_software_version": "1"})
    found = {feature["name"]: feature["max_version_level"] for feature in response["finalized_features"]}
    return found.get("share.version", 0), found.get("streams.version", 0)


@case(full=True, within=1200)
def a_new_mixed_quorum_gets_the_levels_by_an_upgrade(context):
    cluster = Cluster(context, ["moldau"] * 2, controller=None)
    new, old = cluster.brokers.values()
    new.format_arguments = ("--feature", "group.version=0", "--feature", "transaction.version=0")
    old.program, old.format_arguments = released.program(), released.FORMAT_ARGUMENTS
    old.properties["controller.quorum.election.timeout.ms"] = "60000"
    cluster.start()
    for _ in range(10):  # a new quorum's first election does not wait for that timeout, so either node may win it
        if quorum_leader(new) == 1:
            break
        for node in (new, old):
            node.kill9()
            shutil.rmtree(node.data)
        cluster.start()
    assert (quorum_leader(new), levels(new)) == (1, (0, 0))

    upgrade = [MOLDAU, "features", "upgrade", "-b", new.bootstrap, "--feature", "share.version=2", "--feature", "streams.version=1"]
    assert run(upgrade).returncode == 1
    old.stop()
    old.program = new.program
    old.start()
    wait_until(lambda: run(upgrade).returncode == 0, 30, "the upgrade")
    wait_until(lambda: levels(old) == (2, 1), 30, "the new levels")
    run([MOLDAU, "features", "downgrade", "-b", new.bootstrap, "--feature", "share.version=1", "--feature", "streams.version=0"], check=True)
    wait_until(lambda: levels(old) == (1, 0), 30, "the lowered levels")
