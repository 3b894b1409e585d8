"""Consumer groups (KIP-848): heartbeats, offsets, administration, and conversion from and to the classic protocol."""
import struct

from harness.bodies_groups import beat, commit, fetch, join, joining, leave, owning, subscription, sync
from harness.coordinators import ready
from harness.waiting import wait_until
from recording import scenario

GROUP_RESOURCE = 32


def prepare(s, group, **configs):
    """No result depends on the time between two requests."""
    ready(s, group)
    configs = {"consumer_assignment_interval_ms": "0", **configs}
    s.prepare("IncrementalAlterConfigs", 1, {"resources": [{"resource_type": GROUP_RESOURCE, "resource_name": group, "configs": [
        {"name": name.replace("_", "."), "config_operation": 0, "value": value} for name, value in configs.items()]}]})
    s.until_configured(GROUP_RESOURCE, group, **configs)


def heartbeat(s, label, body, version=1):
    return s.call(label, "ConsumerGroupHeartbeat", version, body)


def describe(s, label, group, version=1):
    return s.call(label, "ConsumerGroupDescribe", version, {"group_ids": [group], "include_authorized_operations": True})


def note_listed(s, label, group, **filters):
    listed = s.prepare("ListGroups", 5, {"states_filter": [], "types_filter": [], **filters})["groups"]
    s.note(label, [row for row in listed if row["group_id"] == group])


def assignment(topic, partitions, user_data=None):
    data = struct.pack(">i", -1) if user_data is None else struct.pack(">i", len(user_data)) + user_data
    return struct.pack(f">hih{len(topic)}si{len(partitions)}i", 1, 1, len(topic), topic.encode(), len(partitions), *partitions) + data


def classic_member(s, group, topic, assigned, protocol_type="consumer"):
    """The id of the only member of a stable classic group at generation 1."""
    member = s.prepare("JoinGroup", 3, join(group, metadata=subscription(topic), protocol_type=protocol_type))["member_id"]
    assert s.prepare("SyncGroup", 3, sync(group, 1, member, [(member, assigned)]))["error_code"] == 0
    return member


@scenario()
def consumer_group_reconciles(s):
    topic = s.topic("reconciled", 4)
    for version, assignor in ((0, "range"), (1, "range"), (1, None)):
        group = f"reconciled-{version}-{assignor}"
        prepare(s, group, consumer_heartbeat_interval_ms="6000")
        for label, body in (
                ("a joins", joining(group, "a", ["reconciled"], server_assignor=assignor, rack_id="r")),
                ("a acknowledges", owning(group, "a", 2, topic, [0, 1, 2, 3])),
                ("b joins, and has to wait", joining(group, "b", ["reconciled"], server_assignor=assignor)),
                ("a is told to revoke", owning(group, "a", 2)),
                ("a has not revoked yet", owning(group, "a", 2, topic, [0, 1, 2])),
                ("b still waits", owning(group, "b", 3)),
                ("a has revoked", owning(group, "a", 2, topic, [0, 1])),
                ("a missed that response", owning(group, "a", 2, topic, [0, 1])),
                ("a repeats all fields", {**joining(group, "a", ["reconciled"]), "member_epoch": 3,
                                          "topic_partitions": [{"topic_id": topic, "partitions": [0, 1]}]}),
                ("the previous epoch with a revoked partition", owning(group, "a", 2, topic, [0, 3])),
                ("the previous epoch without partitions", owning(group, "a", 2)),
                ("an older epoch", owning(group, "a", 1, topic, [0])),
                ("a later epoch", owning(group, "a", 4, topic, [0])),
                ("b gets its partitions", owning(group, "b", 3)),
                ("a rejoins", joining(group, "a", ["reconciled"])),
                ("b unsubscribes", owning(group, "b", 3, topic, [2, 3], subscribed_topic_names=[])),
                ("b leaves", owning(group, "b", -1)),
                ("b is unknown", owning(group, "b", 3)),
                ("a gets everything", owning(group, "a", 3)),
                ("a leaves", owning(group, "a", -1))):
            heartbeat(s, label, body, version)
            describe(s, f"after {label}", group, version)


@scenario()
def consumer_group_errors(s):
    group = "refusing"
    prepare(s, group)
    first = joining(group, "m", ["refusing-absent"])
    for version in (0, 1):
        for label, change in (
                ("no group id", {"group_id": ""}), ("a blank group id", {"group_id": " "}), ("an empty instance id", {"instance_id": ""}),
                ("an empty rack", {"rack_id": ""}), ("no rebalance timeout", {"rebalance_timeout_ms": -1}),
                ("null partitions", {"topic_partitions": None}), ("no subscription", {"subscribed_topic_names": None}),
                ("an unknown assignor", {"server_assignor": "sticky"}), ("epoch -3", {"member_epoch": -3}),
                ("epoch -2 without an instance id", {"member_epoch": -2}), ("an epoch without a group", {"member_epoch": 1}),
                ("leaving no group", {"member_epoch": -1}), ("an epoch without a member id", {"member_epoch": 1, "member_id": ""}),
                ("an unknown assignor and no group", {"member_epoch": 1, "server_assignor": ""})):
            heartbeat(s, label, {**first, **change}, version)
        s.call("of no group", "ConsumerGroupDescribe", version, {"group_ids": [group, "", group]})
    heartbeat(s, "no member id", {**first, "member_id": ""})
    for regex in ("[", "(?=a)", "a{1001}", r"(a)\1"):
        heartbeat(s, f"the expression {regex}", {**first, "subscribed_topic_regex": regex})
    describe(s, "no error has created the group", group)
    joined = s.prepare("ConsumerGroupHeartbeat", 0, {**first, "member_id": ""})
    s.note("version 0 is given an id", {**joined, "member_id": len(joined["member_id"])})
    heartbeat(s, "an unknown member leaves", owning(group, "other", -1))
    heartbeat(s, "an unknown instance", owning(group, joined["member_id"], 2, instance_id="i"))


@scenario()
def consumer_group_static_members(s):
    group, topic = "static-consumers", s.topic("static-consumers", 2)
    prepare(s, group)
    for label, body in (
            ("a joins", joining(group, "a", [group], instance_id="i")),
            ("the instance id is in use", joining(group, "b", [group], instance_id="i")),
            ("another member id", owning(group, "b", 2, instance_id="i")),
            ("another member id leaves", owning(group, "b", -2, instance_id="i")),
            ("a leaves for a while", owning(group, "a", -2, instance_id="i")),
            ("a sends its old epoch", owning(group, "a", 2, topic, [0, 1], instance_id="i")),
            ("b takes its place", joining(group, "b", [group], instance_id="i")),
            ("a is fenced", owning(group, "a", 2, instance_id="i")),
            ("c joins", joining(group, "c", [group], instance_id="j", server_assignor="range")),
            ("b leaves for good", owning(group, "b", -1, instance_id="i"))):
        heartbeat(s, label, body)
        describe(s, f"after {label}", group)
    s.call("an administrator removes members", "LeaveGroup", 5, leave(group, ("", "i"), ("x", "j"), ("", "j"), ("x", None)))
    describe(s, "after the removal", group)


@scenario()
def consumer_group_follows_topics(s):
    group = "following"
    prepare(s, group)
    heartbeat(s, "joins before the topic exists", joining(group, "a", ["followed"]))
    topic = s.topic("followed", 1)

    def until_epoch(member, epoch, partitions):
        wait_until(lambda: s.prepare("ConsumerGroupHeartbeat", 1, owning(group, member, epoch - 1, topic, partitions))
                   ["member_epoch"] == epoch, 30, f"epoch {epoch}")
        describe(s, f"at epoch {epoch}", group)
    until_epoch("a", 3, [])
    s.prepare("CreatePartitions", 3, {"topics": [{"name": "followed", "count": 3, "assignments": None}], "timeout_ms": 30000})
    until_epoch("a", 4, [0])
    s.prepare("DeleteTopics", 5, {"topic_names": ["followed"], "timeout_ms": 30000})
    until_epoch("a", 5, [])

    group = "matching"
    prepare(s, group)
    for name in ("matched-1", "matched-2", "not-matched-3"):
        s.topic(name, 1)
    heartbeat(s, "joins with an expression", joining(group, "a", None, subscribed_topic_regex=r"matched-\d"))
    until_epoch("a", 2, [])
    heartbeat(s, "drops the expression", owning(group, "a", 2, subscribed_topic_regex=""))
    describe(s, "without the expression", group)


@scenario()
def consumer_group_offsets(s):
    group, topic, other = "committing", s.topic("committing", 2), s.topic("committing-other", 1)
    prepare(s, group)
    s.call("an administrator commits first", "OffsetCommit", 9, commit(group, "committing-other", [(0, 1)], topic_id=other))
    heartbeat(s, "a joins", joining(group, "a", [group], server_assignor="range"))
    heartbeat(s, "b joins", joining(group, "b", [group]))
    heartbeat(s, "a has only partition 0", owning(group, "a", 2, topic, [0]))
    heartbeat(s, "b gets partition 1", owning(group, "b", 3))
    for version in (2, 8, 9, 10):
        for member, epoch, partitions in (("a", 3, [0, 1]), ("a", 2, [0]), ("a", 2, [0, 1]), ("a", 1, [0]), ("a", 4, [0]), ("b", 2, [1]),
                                          ("x", 3, [0]), ("", -1, [0]), ("a", -1, [0])):
            s.call(f"{member!r} commits {partitions} at {epoch}", "OffsetCommit", version,
                   commit(group, group, [(p, 10 * epoch) for p in partitions], epoch, member, topic_id=topic))
    s.call("anyone fetches", "OffsetFetch", 7, fetch(7, group, [(group, topic, [0, 1])]))
    for version in (9, 10):
        for member, epoch in ((None, -1), ("a", 3), ("a", 2), ("x", 3), ("", -1)):
            body = fetch(version, group, [(group, topic, [0, 1])])
            body["groups"][0] |= {"member_id": member, "member_epoch": epoch}
            s.call(f"{member!r} fetches at {epoch}", "OffsetFetch", version, body)
    for name in (group, "committing-other"):
        s.call(f"deletes offsets of {name}", "OffsetDelete", 0, {"group_id": group, "topics": [
            {"name": name, "partitions": [{"partition_index": 0}]}]})
    for version in (0, 5, 6):
        s.call("is not a classic group", "DescribeGroups", version, {"groups": [group]})
    for filters in ({}, {"types_filter": ["Consumer"]}, {"types_filter": ["classic"]}, {"states_filter": ["stable"]},
                    {"states_filter": ["Reconciling"]}):
        note_listed(s, f"listed with {filters}", group, **filters)
    s.call("has members", "DeleteGroups", 2, {"groups_names": [group]})
    heartbeat(s, "a leaves", owning(group, "a", -1))
    note_listed(s, "listed while it assigns", group, states_filter=["assigning"])
    heartbeat(s, "b leaves", owning(group, "b", -1))
    s.call("an administrator commits", "OffsetCommit", 7, commit(group, group, [(0, 7)]))
    s.call("is empty", "DeleteGroups", 2, {"groups_names": [group]})
    s.call("has no offsets", "OffsetFetch", 7, fetch(7, group, None))
    describe(s, "is gone", group)


@scenario()
def consumer_group_converts(s):
    group, topic = "converted", s.topic("converted", 2)
    prepare(s, group)
    old = classic_member(s, group, group, assignment(group, [0, 1]))
    metadata = subscription(group)
    describe(s, "is a classic group", group)
    heartbeat(s, "an epoch for a classic group", owning(group, "new", 1))
    heartbeat(s, "upgrades the group", joining(group, "new", [group], server_assignor="range", instance_id="i"))
    describe(s, "with both protocols", group)
    s.call("has to rejoin", "Heartbeat", 4, beat(group, 1, old))
    s.call("a wrong generation", "Heartbeat", 4, beat(group, 2, old))
    s.call("is not classic", "Heartbeat", 4, beat(group, 2, "new"))
    s.call("syncs too late", "SyncGroup", 5, sync(group, 1, old))
    s.call("commits before it rejoins", "OffsetCommit", 7, commit(group, group, [(0, 3)], 1, old))
    s.call("commits with a later generation", "OffsetCommit", 7, commit(group, group, [(0, 3)], 2, old))
    s.call("another protocol", "JoinGroup", 9, join(group, old, protocols=("sticky",), metadata=metadata))
    s.call("another protocol type", "JoinGroup", 5, join(group, old, protocol_type="connect", metadata=metadata))
    s.call("a malformed subscription", "JoinGroup", 9, join(group, old, metadata=b"\0"))
    asked = s.prepare("JoinGroup", 9, join(group, metadata=metadata))
    s.note("a new member is given an id", {**asked, "member_id": len(asked["member_id"])})
    s.call("rejoins", "JoinGroup", 9, join(group, old, metadata=metadata))
    s.call("syncs with another protocol", "SyncGroup", 5, sync(group, 2, old, protocol="sticky"))
    s.call("syncs", "SyncGroup", 5, sync(group, 2, old))
    s.call("is up to date", "Heartbeat", 4, beat(group, 2, old))
    heartbeat(s, "gets the released partition", owning(group, "new", 2, topic, [], instance_id="i"))
    describe(s, "is stable", group)
    heartbeat(s, "downgrades the group", owning(group, "new", -1, instance_id="i"))
    note_listed(s, "is classic again", group)
    s.call("has to rejoin again", "Heartbeat", 4, beat(group, 2, old))
    s.call("leads", "JoinGroup", 9, join(group, old, metadata=metadata))
    s.call("leaves", "LeaveGroup", 5, leave(group, (old, None)))
    heartbeat(s, "replaces the empty classic group", joining(group, "new", [group]))
    heartbeat(s, "leaves it empty", owning(group, "new", -1))
    s.call("replaces the empty consumer group", "JoinGroup", 3, join(group, metadata=metadata))
    s.call("has kept its offsets", "OffsetFetch", 7, fetch(7, group, None))

    prepare(s, "returning")
    heartbeat(s, "a static member joins", joining("returning", "new", [group], instance_id="i"))
    heartbeat(s, "and leaves", owning("returning", "new", -2, instance_id="i"))
    back = s.prepare("JoinGroup", 9, join("returning", instance="i", metadata=metadata))
    s.note("returns with the classic protocol", {**back, "member_id": len(back["member_id"])})
    s.call("has its partitions", "SyncGroup", 5, sync("returning", back["generation_id"], back["member_id"], instance="i"))
    note_listed(s, "has downgraded the group", "returning")

    for name, assigned, protocol_type in (("connect", b"", "connect"), ("malformed", b"\0", "consumer"),
                                          ("user-data", assignment(group, [0], b"x"), "consumer")):
        classic_member(s, f"unconverted-{name}", group, assigned, protocol_type)
        heartbeat(s, f"cannot upgrade: {name}", joining(f"unconverted-{name}", "new", [group]))
