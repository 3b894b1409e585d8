"""Brokers with two log directories, and what health says when one is missing."""
import re

from compat.copies.records import PATIENCE_S, try_write
from harness.client import Connection
from harness.commands import moldau
from harness.metadata_log import UNASSIGNED, MetadataLog
from harness.waiting import wait_until

OFFER = re.compile(r"moldau (elect unclean(?:\s+(?:orders|three|two|--all|(?:--partition|-p)\s+\d+))+)")


def with_two_disks(broker):
    """The metadata log is on neither."""
    disks = [broker.folder / name for name in ("disk-a", "disk-b")]
    broker.properties |= {"log.dirs": ",".join(map(str, disks)), "metadata.log.dir": str(broker.data)}
    return disks


def disk_of(broker, topic):
    return next(broker.folder.glob(f"disk-?/{topic}-0")).parent


def directories(cluster, topic):
    """The directory id of each replica, once the metadata names them all."""
    with Connection(cluster.controller.port) as connection:
        log = MetadataLog(connection)

        def named():
            log.follow()
            found = log.image.partition(topic, 0).directories
            return UNASSIGNED not in found and found
        return wait_until(named, PATIENCE_S, f"the directories of {topic} in the metadata")


def expect_offline(cluster, topic):
    """Returns the arguments of the command that `cluster health` offers."""
    for number, broker in cluster.brokers.items():
        assert not try_write(broker, topic, b"refused"), f"broker {number} takes writes to {topic} without its log"
    cluster.wait_for(topic, lambda p: p["leader_id"] == -1, f"that {topic} is offline", PATIENCE_S)
    health = None

    def offered():
        nonlocal health
        health = moldau(cluster, "cluster", "health", check=False)
        commands = [command.split() for command in OFFER.findall(health.stdout)]
        return health.returncode != 0 and next((words for words in commands if topic in words or "--all" in words), None)
    return wait_until(offered, PATIENCE_S, lambda: f"a failed health check that offers an unclean election of {topic}: {health}")
