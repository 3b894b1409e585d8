"""Valid requests of streams groups (KIP-1071). Each request that changes a group has a group of its own."""
from harness.bodies_groups import commit
from harness.bodies_streams import beat, description, join, subtopology
from harness.coordinators import ready
from pair import Row
from requests_groups import member_of

SOURCE, CHANGELOG, REPARTITION = "streams-source", "streams-changelog", "streams-repartition"
SIMPLE = subtopology([SOURCE], CHANGELOG)
JOINED = (subtopology([SOURCE], CHANGELOG, repartition_source_topics=[{"name": REPARTITION, "topic_configs": [{"key": "k", "value": "v"}]}],
                      copartition_groups=[{"source_topics": [0], "repartition_source_topics": [0]}]),
          subtopology([SOURCE], subtopology_id="1", repartition_sink_topics=[REPARTITION]))
OFFSETS = [{"subtopology_id": "0", "partition": 0, "offset": 5}]
DETAILS = {"rack_id": "r", "user_endpoint": {"host": "h", "port": 80}, "client_tags": [{"key": "k", "value": "v"}],
           "task_offsets": OFFSETS, "task_end_offsets": OFFSETS}
VALUES = {
    "group_id": ("", " ", None),  # other names would be the same group in later requests
    "member_epoch": (-(1 << 31), -3, -2, -1, 0, 1, 2, 3, (1 << 31) - 1),
    "instance_id": ("", " ", "i", "other", None),
    "name": ("", "..", "with space", "__consumer_offsets", None),  # a valid one would be created in the background
    "subtopology_id": ("", "1", "ünïcode", None),
    "endpoint_information_epoch": (-1, 0),
}
# The epoch is opaque to clients. Kafka wants a description only if it has a plugin.
UNEQUAL = {"endpoint_information_epoch", "topology_description_required"}


def prepare(side):
    for topic in (SOURCE, CHANGELOG, REPARTITION):
        side.topic(topic, 2)
    ready(side, "sweep")
    side.prepare("StreamsGroupHeartbeat", 0, member(instance_id="i")(side, "described") | DETAILS)
    member_of(side, "described-classic")


def joined(side, group, **more):
    """The epoch of the group's only member, `m`, which has both tasks."""
    response = side.prepare("StreamsGroupHeartbeat", 0, join(group, "m", SIMPLE, epoch=1, **more))
    assert response["error_code"] == 0 and response["active_tasks"], response
    return response["member_epoch"]


def second(side, name):
    joined(side, name, instance_id="i")
    return join(name, "n", SIMPLE, epoch=1)


def member(epoch=None, **more):
    def body(side, name):
        current = joined(side, name, **more)
        return beat(name, "m", epoch or current, [0, 1], **more)
    return body


def with_classic_member(side, name):
    member_of(side, name)
    return join(name, "m", SIMPLE)


def with_offsets(side, name):
    side.prepare("OffsetCommit", 8, commit(name, SOURCE, [(0, 5)]))
    return join(name, "m", SIMPLE)


def heartbeat(label, body, **more):
    then = (("StreamsGroupDescribe", 1, lambda side, name: {"group_ids": [name]}),)
    return Row("StreamsGroupHeartbeat", body, VALUES, again=True, label=label, then=then, unequal=UNEQUAL, **more)


ROWS = [
    Row("StreamsGroupDescribe", lambda side, _: {"group_ids": ["described", "described-classic", "sweep"]}),
    heartbeat("the first member", lambda side, name: join(name, "m", *JOINED)),
    heartbeat("a pattern", lambda side, name: join(name, "m", SIMPLE | {"source_topic_regex": ["a.*"]}), plain=True),
    heartbeat("a member", lambda side, name: member()(side, name) | DETAILS),
    heartbeat("the second member", second, only=(1,)),
    heartbeat("a static member", member(instance_id="i"), only=(1,)),
    heartbeat("a member leaves", member(-1), only=(1,)),
    heartbeat("a static member leaves", member(-2, instance_id="i"), only=(1,)),
    heartbeat("a classic group", with_classic_member, plain=True),
    heartbeat("a group with offsets only", with_offsets, plain=True),
    Row("StreamsGroupTopologyDescriptionUpdate", lambda side, _: description("described", "m", SOURCE) | {"topology_epoch": 1}),
]
