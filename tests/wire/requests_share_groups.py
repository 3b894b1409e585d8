"""Valid requests about the members, offsets and configuration of share groups. Each request that changes a group has its own."""
from harness import share_groups as share
from harness.bodies_admin import SET, alter
from harness.bodies_groups import commit, join, joining
from harness.coordinators import ready
from harness.share_consumer import GROUP_RESOURCE
from pair import Row

TOPIC, OTHER = "sweep-shared", "sweep-unshared"
VALUES = {"group_id": ("", "of-consumers", None), "member_id": ("", " ", "other", "ü" * 36, "n" * 37, None),
          "member_epoch": (-(1 << 31), -2, -1, 0, 1, 2, 3, 4, (1 << 31) - 1), "topic_name": ("", "missing", OTHER, None),
          "start_offset": (-2, -1, 0, 3, (1 << 63) - 1)}
CONFIGS = {
    "share.auto.offset.reset": ("earliest", "Latest", "none", *(f"by_duration{end}" for end in ("", ":", ":PT1H", ":pt1s", ":Px", ":-P1D"))),
    "share.isolation.level": ("read_committed", "READ_COMMITTED"), "share.renew.acknowledge.enable": ("FALSE", "no"),
    "share.delivery.count.limit": (1, 2, 10, 11), "share.partition.max.record.locks": (99, 100, 4000, 4001),
    "share.record.lock.duration.ms": (14999, 15000, 60000, 60001), "share.session.timeout.ms": (44999, 45000, 900001),
    "share.heartbeat.interval.ms": (4999, 15000, 15001), "share.assignment.interval.ms": (-1, 0, 15001),
    "errors.deadletterqueue.topic.name": ("", "dlq.a", "no prefix", "__a", " __a"), "errors.deadletterqueue.copy.record.enable": ("true", 1),
}


def prepare(side):
    side.topic(TOPIC, 2)
    side.topic(OTHER, 1)
    ready(side, "sweep")
    side.prepare("OffsetCommit", 8, commit("of-consumers", TOPIC, [(0, 5)]))
    share.join(side.broker, "stable", TOPIC, 2)
    share.reset(side.broker, "empty", TOPIC, {0: 0, 1: 7})
    for epoch in (0, -1):
        share.heartbeat(side.broker, "stateless", epoch, ["missing"])


def with_member(epoch=None, **more):
    def body(side, name):
        current = share.join(side.broker, name, TOPIC, 2)
        return share.heartbeat_body(name, current if epoch is None else epoch, **more)
    return body


def with_offsets(make):
    def body(side, name):
        share.reset(side.broker, name, TOPIC, {0: 0, 1: 7})
        return make(name)
    return body


def deletion(group):
    return {"group_id": group, "topics": [{"topic_name": TOPIC}]}


def offsets_of(*groups, named=True):
    return {"groups": [{"group_id": group, "topics": [{"topic_name": TOPIC, "partitions": [0, 1]}] if named else None} for group in groups]}


def plain(api, version, body, label):
    return Row(api, lambda *_: body, label=label, only=(version,), plain=True)


GROUPS = ["empty", "stable", "stateless", "of-consumers", "unknown"]
THEN_MEMBERS = (("ShareGroupDescribe", 1, lambda _, name: {"group_ids": [name]}),)
THEN_OFFSETS = (("DescribeShareGroupOffsets", 1, lambda _, name: offsets_of(name)),
                ("DescribeShareGroupOffsets", 1, lambda _, name: offsets_of(name, named=False)))
HEARTBEATS = {"the first member": lambda _, name: share.heartbeat_body(name, 0, [TOPIC]), "a member": with_member(),
              "a member leaves": with_member(-1), "another subscription": with_member(topics=[OTHER])}
ROWS = [
    plain("ListGroups", 5, {"types_filter": ["Share"], "states_filter": ["stable"]}, "share groups"),
    Row("ShareGroupDescribe", lambda *_: {"group_ids": GROUPS}),
    Row("DescribeShareGroupOffsets", lambda *_: offsets_of(*GROUPS), VALUES),
    Row("DescribeShareGroupOffsets", lambda *_: offsets_of(*GROUPS, named=False), VALUES, label="all topics"),
    *(Row("ShareGroupHeartbeat", body, VALUES, again=True, label=label, then=THEN_MEMBERS) for label, body in HEARTBEATS.items()),
    Row("AlterShareGroupOffsets", lambda _, name: share.reset_body(name, TOPIC, {0: 0}), VALUES, again=True, then=THEN_OFFSETS),
    Row("AlterShareGroupOffsets", with_offsets(lambda name: share.reset_body(name, TOPIC, {1: 0})), plain=True, label="again", then=THEN_OFFSETS),
    plain("AlterShareGroupOffsets", 0, share.reset_body("stable", TOPIC, {0: 0}), "with members"),
    Row("DeleteShareGroupOffsets", with_offsets(deletion), VALUES, again=True, then=THEN_OFFSETS),
    *(plain("DeleteShareGroupOffsets", 0, deletion(group), group) for group in GROUPS[1:]),
    Row("DeleteGroups", with_offsets(lambda name: {"groups_names": [name]}), plain=True, only=(2,), then=THEN_OFFSETS + THEN_MEMBERS),
    plain("DeleteGroups", 2, {"groups_names": ["stable"]}, "with members"),
    *(plain(*request, "a share group") for request in (
        ("OffsetCommit", 8, commit("empty", TOPIC, [(0, 5)])), ("OffsetFetch", 7, {"group_id": "empty", "topics": None}),
        ("OffsetDelete", 0, {"group_id": "empty"}), ("DescribeGroups", 6, {"groups": ["empty"]}), ("JoinGroup", 5, join("empty")),
        ("Heartbeat", 4, {"group_id": "stable", "member_id": "m"}), ("ConsumerGroupHeartbeat", 1, joining("empty", "m", [TOPIC])))),
    *(plain("IncrementalAlterConfigs", 1, alter(GROUP_RESOURCE, "configured", (SET, key, str(value)), validate_only=True), f"{key}={value}")
      for key, values in CONFIGS.items() for value in values),
]
