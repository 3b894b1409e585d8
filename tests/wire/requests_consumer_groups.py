"""Valid requests of consumer groups (KIP-848), for each kind of member. Each request that changes a group has a group of its own."""
from harness.bodies_groups import commit, joining, owning
from harness.coordinators import ready
from pair import Row
from requests_groups import member_of

# No result depends on the time between two requests.
PROPERTIES = {"group.consumer.assignment.interval.ms": "0", "group.consumer.session.timeout.ms": "900000",
              "group.consumer.max.session.timeout.ms": "900000"}
TOPIC = "sweep-consumed"
VALUES = {
    "group_id": ("", " ", None),  # other names would be the same group in later requests
    "member_id": (" ", "other", "ünïcode", "n" * 250, None),  # version 0 replaces an empty one with a random id
    "member_epoch": (-(1 << 31), -3, -2, -1, 0, 1, 2, 3, (1 << 31) - 1),
    "instance_id": ("", " ", "i", "other", None),
    "server_assignor": ("", " ", "range", "uniform", "Range", None),
    "subscribed_topic_regex": ("[", "", None),  # a valid one is resolved in the background
    "rebalance_timeout_ms": (-1, 600_000, (1 << 31) - 1),  # a short one would remove a member that has to revoke
}
ANY_TIMEOUT = {key: values for key, values in VALUES.items() if key != "rebalance_timeout_ms"}


def prepare(side):
    side.known["topic"] = side.topic(TOPIC, 2)
    ready(side, "sweep")
    join(side, "described", instance_id="i", rack_id="r")
    member_of(side, "described-classic")
    side.prepare("OffsetCommit", 8, commit("described-simple", TOPIC, [(0, 5)]))


def join(side, group, **more):
    """The epoch of the group's only member, `m`, which owns both partitions."""
    response = side.prepare("ConsumerGroupHeartbeat", 1, joining(group, "m", [TOPIC], **more))
    assert response["error_code"] == 0 and response["assignment"]["topic_partitions"], response
    return response["member_epoch"]


def first(side, name):
    return joining(name, "m", [TOPIC])


def second(side, name):
    join(side, name, instance_id="i", server_assignor="range")
    return joining(name, "n", [TOPIC], server_assignor="range")


def member(epoch=None, **more):
    def body(side, name):
        current = join(side, name, **more)
        return owning(name, "m", epoch or current, side.known["topic"], [0, 1], **more)
    return body


def with_classic_group(side, name):
    member_of(side, name)  # its metadata is no subscription, so the group cannot be converted
    return first(side, name)


def described(side, name):
    return {"group_ids": [name]}


HEARTBEATS = {"the second member": second, "a member": member(), "a static member": member(instance_id="i"), "a member leaves": member(-1),
              "a static member leaves": member(-2, instance_id="i"), "a classic group": with_classic_group}
THEN = (("ConsumerGroupDescribe", 1, described),)
ROWS = [
    Row("ConsumerGroupDescribe", lambda side, _: {"group_ids": ["described", "described-classic", "described-simple", "sweep"]}),
    Row("ConsumerGroupHeartbeat", first, ANY_TIMEOUT, again=True, then=THEN),
    *(Row("ConsumerGroupHeartbeat", body, VALUES, again=True, label=label, then=THEN) for label, body in HEARTBEATS.items()),
    Row("ConsumerGroupHeartbeat", lambda side, name: joining(name, "m", None, subscribed_topic_regex="sweep-.*"),
        {key: ANY_TIMEOUT[key] for key in ("group_id", "member_id")}, again=True, label="a regular expression", only=(1,)),
    # Each variation adds a second mistake, which shows the order of the checks.
    Row("ConsumerGroupHeartbeat", lambda side, name: joining(name, "m", [TOPIC], server_assignor="sticky"), ANY_TIMEOUT, again=True,
        label="an unknown assignor"),
    Row("ConsumerGroupHeartbeat", lambda side, name: owning(name, "m", 2, subscribed_topic_regex="["), ANY_TIMEOUT, again=True,
        label="an unknown group and an invalid expression"),
]
