"""Share groups and streams groups for the cases of the commands and the console."""
from .broker import MOLDAU
from .commands import moldau
from .processes import Process
from .waiting import wait_until

SMALL_COORDINATORS = {"offsets.topic.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1",
                      "group.streams.initial.rebalance.delay.ms": "0", "group.share.assignment.interval.ms": "0"}


def node_for_all_groups(context):
    """A started Moldau node with the feature levels of a new cluster."""
    node = context.new_broker(SMALL_COORDINATORS, "moldau")
    node.formatted = False
    return node.start()


def new_queue(at, group, topic):
    """An empty share group at the start of the topic."""
    moldau(at, "group", "reset-offsets", group, "--share", "--topic", topic, "--to-earliest", "--execute")


def share_member(context, at, group, topic, name="member"):
    """A running `moldau consume` that has its assignment."""
    member = Process([MOLDAU, "consume", topic, "--share-group", group, "-b", at.bootstrap], context.folder / f"{name}.log")
    member.wait_for_line(f"assigned {topic}", 60)
    return member


def streams_member(node, group, topic):
    """Returns, once the member has tasks, the function that makes it leave. `node` is the coordinator."""
    names = {"group_id": group, "member_id": "m"}
    body = {**names, "member_epoch": 0, "rebalance_timeout_ms": 60_000, "process_id": "p", "active_tasks": [], "standby_tasks": [],
            "warmup_tasks": [], "topology": {"subtopologies": [{"subtopology_id": "0", "source_topics": [topic]}]}}
    node.call("FindCoordinator", 0, {"key": group})
    wait_until(lambda: node.call("StreamsGroupHeartbeat", 0, body)["active_tasks"], 60, f"tasks in {group}")
    return lambda: node.call("StreamsGroupHeartbeat", 0, {**names, "member_epoch": -1})
