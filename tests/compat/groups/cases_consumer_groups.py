"""Consumer groups (KIP-848) with real clients, over restarts and upgrades, and in directories that Apache Kafka wrote or reads."""
import contextlib

from clients.clients import CLIENTS
from compat.clients.programs import assert_read, perform, records
from harness import rdkafka
from harness.admin_port import group_series
from harness.bodies_groups import join, joining, owning, subscription, sync
from harness.cases import case
from harness.client import call
from harness.commands import answer, moldau
from harness.coordinators import committed, coordinator
from harness.processes import run
from harness.waiting import wait_until

QUICK = {"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "1", "group.consumer.assignment.interval.ms": "0",
         "group.consumer.min.heartbeat.interval.ms": "100", "group.consumer.heartbeat.interval.ms": "100"}
COORDINATOR_ERRORS = (14, 15, 16)
UNSUPPORTED_VERSION = 35


class Members(contextlib.ExitStack):
    """librdkafka consumers of the group "g". Their callbacks check that no partition has two owners."""

    def __init__(self, broker):
        super().__init__()
        self.broker, self.consumers, self.owners, self.conflicts, self.read = broker, {}, {}, [], []

    def add(self, name, topic, protocol, **more):
        def assigned(_, partitions):
            for p in partitions:
                if self.owners.setdefault((p.topic, p.partition), name) != name:
                    self.conflicts.append((name, p))

        def revoked(_, partitions):
            for p in partitions:
                self.owners.pop((p.topic, p.partition), None)
        if protocol == "classic":
            more["heartbeat_interval_ms"] = 100
        self.consumers[name] = rdkafka.library().Consumer(rdkafka.settings(
            self.broker, group_id="g", group_protocol=protocol, auto_offset_reset="earliest", reconnect_backoff_max_ms=200, **more))
        self.consumers[name].subscribe([topic], on_assign=assigned, on_revoke=revoked)
        self.callback(self.remove, name)

    def remove(self, name):
        if name in self.consumers:
            rdkafka.close(self.consumers.pop(name))

    def poll_until(self, condition, what):
        def reached():
            for consumer in self.consumers.values():
                self.read += [m.value() for m in consumer.consume(100, 0.01) if not m.error()]
            assert not self.conflicts, self.conflicts
            return condition()
        wait_until(reached, 60, lambda: f"{what}: {self.owners}")

    def until_shares(self, **counts):
        self.poll_until(lambda: sorted(self.owners.values()) == sorted(n for n, count in counts.items() for _ in range(count)), counts)


def ask(broker, api, version, body, error_of=lambda response: response["error_code"]):
    """The response of the loaded coordinator of the group "g"."""
    coordinator(broker, "g")

    def loaded():
        response = call(broker.port, api, version, body)
        return None if error_of(response) in COORDINATOR_ERRORS else response
    return wait_until(loaded, 60, "the loaded coordinator")


def heartbeat(broker, body):
    return ask(broker, "ConsumerGroupHeartbeat", 1, body)


def described(broker, group="g"):
    found = ask(broker, "ConsumerGroupDescribe", 1, {"group_ids": [group]}, lambda response: response["groups"][0]["error_code"])["groups"][0]
    found["members"].sort(key=lambda member: member["member_id"])
    return found


def group_types(broker):
    return {row["group_id"]: row["group_type"] for row in ask(broker, "ListGroups", 5, {"states_filter": [], "types_filter": []})["groups"]}


@case()
def librdkafka_shares_partitions_with_the_consumer_protocol(context):
    broker = context.new_broker(QUICK).start()
    rdkafka.create(broker, "t", 6)
    rdkafka.produce_all(broker, "t", [{"value": b"%d" % n} for n in range(20)])
    with Members(broker) as members:
        members.add("a", "t", "consumer")
        members.poll_until(lambda: len(members.read) == 20, "all records")
        members.consumers["a"].commit(asynchronous=False)
        members.add("b", "t", "consumer")
        members.add("c", "^t.*", "consumer")
        members.until_shares(a=2, b=2, c=2)
        members.poll_until(lambda: described(broker)["group_state"] == "Stable", "a stable group")
        if broker.kind == "moldau":
            shown = answer(broker, "group", "describe", "g")
            shown = shown[0] if isinstance(shown, list) else shown
            assert (shown["type"], shown["state"], shown["assignor"], len(shown["members"])) == ("consumer", "Stable", "uniform", 3), shown
            series = group_series(broker)
            assert series['kafka_consumergroup_members{consumergroup="g"}'] == 3, series
            assert series['kafka_consumergroup_lag{consumergroup="g",partition="0",topic="t"}'] == 0, series
            broker.process.wait_for_line('has 3 members, assignor "uniform"', 30)
        before = described(broker)
        broker.kill9()
        broker.start()
        assert described(broker) == before
        rdkafka.create(broker, "t2", 1)
        members.poll_until(lambda: members.owners.get(("t2", 0)) == "c", "the new topic that matches")
        members.remove("c")
        members.until_shares(a=3, b=3)
        assert len(members.read) == 20, members.read
    assert committed(broker, "g", "t", 1) == {0: 20}


@case()
def librdkafka_moves_a_live_group_to_the_consumer_protocol_and_back(context):
    broker = context.new_broker(QUICK).start()
    rdkafka.create(broker, "t", 6)
    eager = {"partition_assignment_strategy": "roundrobin"}
    with Members(broker) as members:
        members.add("old1", "t", "classic", **eager)
        members.until_shares(old1=6)
        members.add("new", "t", "consumer")
        members.until_shares(old1=3, new=3)
        assert group_types(broker) == {"g": "consumer"}
        members.add("old2", "t", "classic", **eager)
        members.until_shares(old1=2, old2=2, new=2)
        members.remove("new")
        members.until_shares(old1=3, old2=3)
        assert group_types(broker) == {"g": "classic"}


@case()
def consumer_group_keys_take_effect(context):
    broker = context.new_broker({**QUICK, "group.consumer.max.size": "1", "group.consumer.assignors": "range",
                                 "group.consumer.migration.policy": "DISABLED"}).start()
    assert heartbeat(broker, joining("g", "a", ["t"], server_assignor="uniform"))["error_code"] == 112
    assert heartbeat(broker, joining("g", "a", ["t"]))["heartbeat_interval_ms"] == 100
    assert heartbeat(broker, joining("g", "b", ["t"]))["error_code"] == 81
    assert call(broker.port, "JoinGroup", 5, join("g", metadata=subscription("t")))["error_code"] == 23
    assert described(broker)["assignor_name"] == "range"
    broker.stop()
    broker.properties["group.coordinator.rebalance.protocols"] = "classic"
    broker.start()
    assert heartbeat(broker, owning("g", "a", 2))["error_code"] == described(broker)["error_code"] == UNSUPPORTED_VERSION


@case(full=True, within=900)
def franz_go_resumes_with_the_consumer_protocol(context):
    broker, topic = context.new_broker(QUICK).start(), context.topic()
    franz = next(client for client in CLIENTS if client.name == "franz_go")
    rdkafka.create(broker, topic, 2)
    perform(franz, broker, f"produce,{topic},300,default")
    read = []
    for _ in range(2):
        read += records(run(["env", "GROUP_PROTOCOL=consumer", *franz.ready(), broker.bootstrap, f"consume,{topic},g,150"],
                            within=100, check=True).stdout.splitlines())
    assert_read(read, 300)
    assert group_types(broker) == {"g": "consumer"}


@case(full=True, within=600)
def consumer_groups_move_between_kafka_and_moldau(context):
    """Each takes over the other's directory in the middle of a rebalance, and starts none of its own."""
    first = context.new_broker({**QUICK, "broker.rack": "r1", "group.consumer.session.timeout.ms": "600000",
                                "group.consumer.max.session.timeout.ms": "600000"}, kind="kafka")
    before, topic = None, None
    for number, kind in enumerate(("kafka", "moldau", "kafka")):
        broker = context.new_broker(kind=kind)
        broker.properties, broker.data, broker.port, broker.controller_port = first.properties, first.data, first.port, first.controller_port
        broker.start()
        if number == 0:
            rdkafka.create(broker, "t", 12)
            topic = call(broker.port, "Metadata", 12, {"topics": [{"name": "t"}]})["topics"][0]["topic_id"]
        else:
            assert described(broker) == before, kind
            assert group_types(broker) == {"g": "consumer", f"downgraded{number - 1}": "classic"}, kind
            finish_rebalance(broker, topic)
            assert described(broker)["group_epoch"] == before["group_epoch"], f"{kind} computes another metadata hash"
            assert heartbeat(broker, joining("g", f"returned{number}", ["t"], instance_id=f"i{number - 1}"))["error_code"] == 0
            remove_classic_group(broker, f"downgraded{number - 1}")
        leave_tombstones(broker, number)
        heartbeat(broker, joining("g", f"static{number}", ["t"], instance_id=f"i{number}"))
        finish_rebalance(broker, topic)
        heartbeat(broker, owning("g", f"static{number}", -2, instance_id=f"i{number}"))
        heartbeat(broker, joining("g", f"named{number}", ["t"], subscribed_topic_regex="absent-.*"))
        before = described(broker)
        assert before["group_state"] == "Reconciling", before
        broker.stop()


def finish_rebalance(broker, topic):
    """Each member that has not left reports the part of its target that it owns."""
    for _ in range(3):
        for member in described(broker)["members"]:
            owned, target = ({p for t in member[side]["topic_partitions"] for p in t["partitions"]} for side in ("assignment", "target_assignment"))
            if member["member_epoch"] > 0:
                body = owning("g", member["member_id"], member["member_epoch"], topic, sorted(owned & target), instance_id=member["instance_id"])
                assert heartbeat(broker, body)["error_code"] == 0


def leave_tombstones(broker, number):
    """A deleted group that had a regular expression, and a group that was downgraded."""
    heartbeat(broker, joining("deleted", "a", None, subscribed_topic_regex="t"))
    wait_until(lambda: described(broker, "deleted")["group_epoch"] == 2, 30, "the expression's topics")
    heartbeat(broker, owning("deleted", "a", -1))
    assert call(broker.port, "DeleteGroups", 2, {"groups_names": ["deleted"]})["results"][0]["error_code"] == 0
    group = f"downgraded{number}"
    heartbeat(broker, joining(group, "a", ["t"]))
    assert call(broker.port, "JoinGroup", 3, join(group, metadata=subscription("t"), session=600000, rebalance=600000))["error_code"] == 0
    heartbeat(broker, owning(group, "a", -1))


def remove_classic_group(broker, group):
    members = call(broker.port, "DescribeGroups", 5, {"groups": [group]})["groups"][0]["members"]
    call(broker.port, "LeaveGroup", 4, {"group_id": group, "members": [{"member_id": m["member_id"]} for m in members]})
    assert call(broker.port, "DeleteGroups", 2, {"groups_names": [group]})["results"][0]["error_code"] == 0


@case()
def moldau_consume_joins_a_consumer_group(context):
    broker = context.new_broker(QUICK).start()
    rdkafka.create(broker, "t", 1)
    rdkafka.produce_all(broker, "t", [{"value": b"one"}])
    heartbeat(broker, joining("g", "other", ["absent"]))
    assert moldau(broker, "consume", "t", "--group", "g", "--max-messages", "1").stdout == "one\n"
    assert committed(broker, "g", "t", 1) == {0: 1}
    assert group_types(broker) == {"g": "consumer"}


@case()
def the_longest_instance_id_gets_a_usable_member_id(context):
    broker, instance = context.new_broker(QUICK).start(), "i" * 32767
    committed(broker, "g", "t", 1)
    joined = call(broker.port, "JoinGroup", 9, join("g", instance=instance))
    assert call(broker.port, "SyncGroup", 5, sync("g", joined["generation_id"], joined["member_id"], instance=instance))["error_code"] == 0
