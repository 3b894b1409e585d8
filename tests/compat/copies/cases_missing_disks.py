"""A broker starts without a disk. Its replicas are rebuilt from a leader, or stay offline until the disk returns or the operator gives it up."""

from compat.copies.nodes import SMALL_FETCHES, end_throttle, filled_topic, mount, new_cluster, throttle, unmount, wait_until_copying
from compat.copies.records import PATIENCE_S, expect_kept, expect_served, served, write, write_many
from compat.copies.two_disks import directories, disk_of, expect_offline, with_two_disks
from harness.cases import case
from harness.cluster import stalled
from harness.commands import moldau
from harness.topics import create, create_on
from harness.waiting import wait_until

REPLICAS = {"three": [1, 2, 3], "two": [2, 3]}
QUICK_COMPACTION = {"cleanup.policy": "compact", "segment.ms": "100", "delete.retention.ms": "100", "min.cleanable.dirty.ratio": "0.01"}


def expect_empty_after(command, cluster, topic, replicas):
    moldau(cluster, *command)
    leader = cluster.brokers[cluster.in_sync(topic, replicas)[0]["leader_id"]]
    expect_served(cluster, topic, [write(leader, topic, b"after the loss")])


def only_replica_without_its_disk(context):
    """Returns the cluster, the unmounted disk, and the records of the topic `orders` on it."""
    cluster = new_cluster(context, 1)
    broker = cluster.brokers[1]
    with_two_disks(broker)
    cluster.start()
    acknowledged = {}
    for topic in ("other", "orders"):
        create(cluster, topic, [1])
        acknowledged[topic] = write_many(broker, topic)
    assert directories(cluster, "orders") != directories(cluster, "other")
    disk = disk_of(broker, "orders")
    broker.stop()
    unmount(disk)
    broker.start()
    expect_served(cluster, "other", [*acknowledged["other"], write(broker, "other", b"on the mounted disk")])
    return cluster, disk, acknowledged["orders"]


@case()
def the_only_replica_is_offline_until_its_disk_is_mounted_again(context):
    cluster, disk, acknowledged = only_replica_without_its_disk(context)
    expect_offline(cluster, "orders")
    broker = cluster.brokers[1]
    broker.stop()
    mount(disk)
    broker.start()
    expect_served(cluster, "orders", [*acknowledged, write(broker, "orders", b"with the disk")])
    moldau(cluster, "cluster", "health", "--wait", "--max-wait", PATIENCE_S)


@case()
def the_only_replica_continues_empty_after_the_operator_gives_up_its_disk(context):
    cluster, _, _ = only_replica_without_its_disk(context)
    expect_empty_after(expect_offline(cluster, "orders"), cluster, "orders", 1)
    moldau(cluster, "cluster", "health", "--wait", "--max-wait", PATIENCE_S)


@case()
def an_only_replica_changes_to_the_log_that_was_given_up_only_on_request(context):
    cluster = new_cluster(context, 1)
    broker, disk = cluster.brokers[1], context.folder / "disk"
    broker.properties |= {"log.dirs": str(disk), "metadata.log.dir": str(broker.data)}
    create(cluster.start(), "orders", [1])
    first = write_many(broker, "orders")
    broker.stop()
    unmount(disk)
    broker.start()
    expect_empty_after(expect_offline(cluster, "orders"), cluster, "orders", 1)
    broker.stop()
    mount(disk)
    broker.start()
    election = expect_offline(cluster, "orders")
    wait_until(lambda: str(len(first)) in moldau(cluster, *election, "--dry-run").stdout.split(), PATIENCE_S, "the log's end in the preview")
    assert "has had another log" in moldau(cluster, *election, "--dry-run").stderr
    moldau(cluster, *election)
    expect_served(cluster, "orders", [*first, write(broker, "orders", b"with the first log")])
    moldau(cluster, "cluster", "health", "--wait", "--max-wait", PATIENCE_S)


def all_brokers_without_their_disks(context):
    """Returns the cluster, and the records of each topic of REPLICAS."""
    cluster = new_cluster(context, 3).start()
    acknowledged = {topic: filled_topic(cluster, topic, replicas) for topic, replicas in REPLICAS.items()}
    for broker in cluster.brokers.values():  # broker 3 is the last leader
        broker.stop()
        unmount(broker.data)
    for number in (3, 1):
        cluster.brokers[number].start()
    with stalled(cluster.brokers[1]):  # so that the last leader is the first to report after all have registered
        cluster.brokers[2].start()
        directories_reported(cluster, [3, 2], "probe-without-1")
    directories_reported(cluster, [1, 2, 3], "probe")
    return cluster, acknowledged


def directories_reported(cluster, replicas, probe):
    """Waits until these brokers have created a new topic's logs, and so have also acted on the earlier metadata."""
    leader = cluster.brokers[replicas[0]]
    create_on(leader, probe, replicas)
    write(leader, probe, b"replicated")


@case(full=True)
def no_empty_log_is_elected_while_all_disks_are_unmounted(context):
    cluster, acknowledged = all_brokers_without_their_disks(context)
    for topic in REPLICAS:
        expect_offline(cluster, topic)
    for broker in cluster.brokers.values():
        broker.stop()
        mount(broker.data)
        broker.start()
    for topic, replicas in REPLICAS.items():
        cluster.in_sync(topic, len(replicas))
        expect_kept(cluster, topic, acknowledged[topic], intact=replicas)


@case()
def replicas_continue_empty_after_the_operator_gives_up_all_disks(context):
    cluster, _ = all_brokers_without_their_disks(context)
    expect_empty_after(expect_offline(cluster, "three"), cluster, "three", 3)


@case()
def a_replica_is_not_eligible_after_its_disk_is_taken_out_of_log_dirs(context):
    cluster = new_cluster(context, 2, SMALL_FETCHES)
    leader, follower = cluster.brokers.values()
    disks = with_two_disks(follower)
    acknowledged = filled_topic(cluster.start(), "orders", [1, 2])
    before = directories(cluster, "orders")
    throttle(follower, "orders")
    follower.stop()
    disks.remove(disk_of(follower, "orders"))
    follower.properties["log.dirs"] = str(disks[0])
    wait_until_copying(follower.start(), "orders", acknowledged)
    wait_until(lambda: directories(cluster, "orders") != before, PATIENCE_S, "the replica's new directory in the metadata")

    leader.stop()
    end_throttle(follower, "orders")
    leader.start()
    cluster.in_sync("orders", 2)
    expect_kept(cluster, "orders", acknowledged, intact=[1])


@case()
def a_disk_that_returns_late_brings_no_deleted_key_back(context):
    cluster = new_cluster(context, 2, {"log.cleaner.backoff.ms": "100", "log.cleaner.dedupe.buffer.size": "2000000"}).start()
    leader, follower = cluster.brokers.values()
    create(cluster, "orders", [1, 2], configs=QUICK_COMPACTION)
    kept = write(leader, "orders", b"value", b"kept")
    write(leader, "orders", b"value", b"deleted")
    follower.stop()
    unmount(follower.data)
    follower.start()
    cluster.in_sync("orders", 2)
    write(leader, "orders", None, b"deleted")

    def without_filler():
        return [record for record in served(cluster, "orders", kept.offset) if record.key != b"filler"]
    wait_until(lambda: write(leader, "orders", b"", b"filler") and without_filler() == [kept], 60, "the removal of the tombstone")

    follower.stop()
    mount(follower.data)
    follower.start()
    cluster.in_sync("orders", 2)
    leader.stop()
    cluster.in_sync("orders", 1)
    assert without_filler() == [kept], "the deleted key is back"
