"""Mistakes in operating a tiered cluster lose no records, and are reported."""
import shutil

from compat.tiered.support import PATIENCE_S, TIERED, bucket, local_bases, tiered_cluster, wait_until_remote, write
from harness.cases import case
from harness.commands import moldau
from harness.topics import alter_configs, create
from harness.waiting import wait_until


def wait_for_problem(node, text, present=True):
    def described():
        result = moldau(node, "tier", "describe", check=False)
        return result.stdout + result.stderr
    wait_until(lambda: (text in described()) == present, PATIENCE_S, described)


@case()
def a_follower_keeps_the_segments_that_its_own_store_lacks(context):
    cluster = tiered_cluster(context, 2, controller="moldau")
    one, two = cluster.brokers.values()
    other = bucket(context).with_name("other")
    other.mkdir()
    two.properties["rsm.config.storage.root"] = str(other)
    create(cluster.start(), "t", [1, 2], configs=TIERED)
    write(one, "t", 0, 35)
    wait_until_remote(one, "t", 30)
    wait_for_problem(two, "t-0 keeps its local segments from offset 0")
    assert local_bases(two, "t")[0] == 0

    # The last segment stays missing, so the next report shows that the others are confirmed.
    alter_configs(two.port, "t", {"local.retention.bytes": "-2"})
    folder = next(bucket(context).glob("t-*"))
    shutil.copytree(folder, other / folder.name, ignore=shutil.ignore_patterns(f"{20:020}-*"))
    wait_for_problem(two, "t-0 keeps its local segments from offset 20")
    other.rename(other.with_name("unmounted"))
    alter_configs(two.port, "t", TIERED)
    wait_until_remote(two, "t", 20)
    assert local_bases(two, "t")[0] == 20
