"""Controllers of Moldau and of Apache Kafka in one quorum: each leads in turn, and has what the others committed. Snapshots."""
import contextlib
import shutil

from compat.controller.quorum import Quorum
from harness.cases import case
from harness.cluster import format_storage
from harness.metadata_log import TOPIC
from harness.topics import PATIENCE_S, create_unreplicated
from harness.waiting import wait_until


def metadata_files(node, pattern):
    """The bytes of those that are still there when they are read."""
    for path in (node.data / f"{TOPIC}-0").glob(pattern):
        with contextlib.suppress(FileNotFoundError):
            yield path.read_bytes()


def leaders_in_turn(context, kinds):
    quorum = Quorum(context, kinds)
    leader = quorum.start().active()
    for turn in range(5):
        for _ in range(20):
            quorum.change(leader)
        quorum.has_all(leader)
        former = leader
        if turn % 2:
            quorum.nodes[former].kill9()
        else:  # it names its successors, the first of those that have everything first
            quorum.nodes[former].stop()
        leader = quorum.active(but=former)
        quorum.change(leader)
        quorum.has_all(leader)
        quorum.nodes[former].launch()
        quorum.caught_up(former, leader)
    hand_over(quorum, leader)
    return quorum


def hand_over(quorum, leader):
    """To a node of the other kind, so that both kinds have led. It must win, because the only other voter that runs lacks a record."""
    other = next(n for n, node in quorum.nodes.items() if node.kind != quorum.nodes[leader].kind)
    third = next(n for n in quorum.nodes if n not in (leader, other))
    quorum.caught_up(other, leader)
    quorum.nodes[third].kill9()
    quorum.change(leader)
    quorum.nodes[leader].kill9()
    quorum.nodes[third].launch()
    assert quorum.active(but=leader) == other
    quorum.has_all(other)
    quorum.change(other)
    quorum.nodes[leader].launch()
    for follower in (leader, third):
        quorum.caught_up(follower, other)


def snapshots_travel(quorum):
    """Node 1, the only one of its kind, loses all that it has. It gets a snapshot that the other kind has made, and what follows."""
    lone, early = quorum.nodes[1], "log.retention.bytes"
    lone.kill9()
    shutil.rmtree(lone.data)
    leader = quorum.active(but=1)
    quorum.change(leader, early)
    value = quorum.values

    def has_snapshot(node):
        return any(early.encode() in data for data in metadata_files(node, "*.checkpoint"))
    for _ in range(100):
        quorum.change(leader)
    wait_until(lambda: all(has_snapshot(quorum.nodes[n]) for n in (2, 3)), PATIENCE_S, f"snapshots with {early}")
    format_storage(lone)
    lone.launch()
    quorum.caught_up(1, leader)
    wait_until(lambda: quorum.shows(1, early, value) and quorum.shows(1, "log.retention.ms", quorum.values), PATIENCE_S,
               "node 1 to show what the snapshot has, and what follows")
    assert not any(early.encode() in data for data in metadata_files(lone, "*.log")), "it came by the log"
    for node in quorum.nodes.values():
        node.stop()


@case(full=True, within=420)
def two_controllers_beside_one_of_kafka(context):
    snapshots_travel(leaders_in_turn(context, ["kafka", "moldau", "moldau"]))


@case(full=True, within=420)
def a_controller_beside_two_of_kafka(context):
    snapshots_travel(leaders_in_turn(context, ["moldau", "kafka", "kafka"]))


@case()
def a_snapshot_is_made_when_the_last_one_is_old(context):
    """Far fewer bytes are committed than make one by size, and then nothing more."""
    node, name = context.new_broker({"metadata.log.max.snapshot.interval.ms": "3000"}).start(), context.topic()
    create_unreplicated(node, name)
    wait_until(lambda: any(name.encode() in data for data in metadata_files(node, "*.checkpoint")), PATIENCE_S, f"a snapshot with {name}")
