"""Streams groups (KIP-1071) with scripted members."""
from harness import rdkafka
from harness.acls import acl, add_users, create_acls, log_in
from harness.admin_port import metrics
from harness.bodies_streams import MISSING_INTERNAL_TOPICS, WITHOUT_DELAYS, beat, description, join, subtopology
from harness.cases import case
from harness.cluster import Cluster
from harness.coordinators import committed, coordinator
from harness.topics import topic_metadata
from harness.waiting import wait_until

PROPERTIES = WITHOUT_DELAYS | {"offsets.topic.num.partitions": "1", "offsets.topic.replication.factor": "1"}
COUNTING = subtopology(["in"], "log")
UNSUPPORTED_VERSION, GROUP_ID_NOT_FOUND, MISSING_CLIENT_TAGS = 35, 69, 6


def start(node, topics=("in", "log")):
    node.start()
    for topic in topics:
        rdkafka.create(node, topic, 2)
    committed(node, "g", "in", 2)
    return node


def send(target, body):
    response = target.call("StreamsGroupHeartbeat", 1, body)
    assert response["error_code"] == 0, response
    return response


def describe(node, **more):
    def loaded():
        group = node.call("StreamsGroupDescribe", 1, {"group_ids": ["g"], **more})["groups"][0]
        group["members"].sort(key=lambda member: member["member_id"])
        return group["error_code"] in (0, GROUP_ID_NOT_FOUND) and group
    return wait_until(loaded, 60, "the coordinator to load")


def missing_topics(response):
    return "".join(status["status_detail"] for status in response["status"] if status["status_code"] == MISSING_INTERNAL_TOPICS)


@case()
def streams_internal_topics_need_the_clients_permission(context):
    node = start(add_users(context.new_broker(PROPERTIES), ["reader", "creator"]), ["in"])
    create_acls([node.port], [acl("creator", "Create", "Topic", "log", prefixed=True),
                              *(acl(user, "Read", kind, "*") for user in ("reader", "creator") for kind in ("Topic", "Group"))])
    changelog = {"name": "log", "topic_configs": [{"key": "cleanup.policy", "value": "compact"}]}
    request = join("g", "a", subtopology(["in"], state_changelog_topics=[changelog]))
    with log_in(node.users_port, "reader") as reader, log_in(node.users_port, "creator") as creator:
        assert "Unauthorized to CREATE" in missing_topics(send(reader, request))
        impossible = join("other", "a", subtopology(["in"], state_changelog_topics=[{"name": "log-2", "replication_factor": 5}]))
        wait_until(lambda: "Creation failed: log-2" in missing_topics(send(creator, impossible)), 30, "the controller's error")
        assert not topic_metadata(node, "log")["partitions"]
        wait_until(lambda: send(creator, request)["active_tasks"], 30, "tasks")
    assert len(topic_metadata(node, "log")["partitions"]) == 2
    configs = node.call("DescribeConfigs", 4, {"resources": [{"resource_type": 2, "resource_name": "log", "configuration_keys": ["cleanup.policy"]}]})
    assert configs["results"][0]["configs"][0]["value"] == "compact"


@case()
def streams_group_follows_its_configuration(context):
    node = start(context.new_broker(PROPERTIES, "moldau"))
    send(node, join("g", "a", COUNTING))
    assert not send(node, join("g", "b", COUNTING))["standby_tasks"]
    settings = {"num.standby.replicas": "1", "heartbeat.interval.ms": "6000", "task.offset.interval.ms": "20000",
                "acceptable.recovery.lag": "7", "rack.aware.assignment.tags": "zone"}
    node.call("IncrementalAlterConfigs", 1, {"resources": [{"resource_type": 32, "resource_name": "g", "configs": [
        {"name": f"streams.{key}", "config_operation": 0, "value": value} for key, value in settings.items()]}]})
    wait_until(lambda: send(node, beat("g", "b", 3))["standby_tasks"], 30, "a standby task")
    response = send(node, beat("g", "b", 4))
    assert (response["heartbeat_interval_ms"], response["task_offset_interval_ms"], response["acceptable_recovery_lag"]) == (6000, 20000, 7)
    assert [status["status_code"] for status in response["status"]] == [MISSING_CLIENT_TAGS]
    expected = {'moldau_streams_groups{state="Reconciling"}': 1, 'moldau_streams_groups{state="Stable"}': 0,
                'moldau_streams_tasks{role="active"}': 2, 'moldau_streams_tasks{role="standby"}': 1}
    assert expected.items() <= metrics(node).items()


@case()
def streams_group_survives_a_crash_and_requests_its_description_again(context):
    node = start(context.new_broker(PROPERTIES, "moldau"))
    send(node, join("g", "a", COUNTING))
    before, update = describe(node), description("g", "a", "in")
    for _ in range(2):
        assert describe(node, include_topology_description=True)["topology_description"] is None
        assert send(node, beat("g", "a", 2))["topology_description_required"]
        for mistake, error in (({"member_id": "b"}, 25), ({"topology_epoch": 1}, 42), ({"group_id": "other"}, GROUP_ID_NOT_FOUND), ({}, 0)):
            assert node.call("StreamsGroupTopologyDescriptionUpdate", 0, update | mistake)["error_code"] == error
        assert describe(node, include_topology_description=True)["topology_description"] == update["topology_description"]
        node.kill9()
        assert describe(node.start()) == before


@case()
def streams_groups_can_be_switched_off(context):
    def is_off(node):
        return node.call("StreamsGroupHeartbeat", 1, join("g", "a", COUNTING))["error_code"] == UNSUPPORTED_VERSION
    assert is_off(context.new_broker({"group.coordinator.rebalance.protocols": "classic,consumer"}, folder="by-key").start())
    node = context.new_broker().start()
    assert not is_off(node)
    node.call("UpdateFeatures", 1, {"feature_updates": [{"feature": "streams.version", "max_version_level": 0, "upgrade_type": 2}]})
    wait_until(lambda: is_off(node), 30, "streams.version 0")


@case(full=True, within=300)
def streams_group_moves_between_kafka_and_moldau_at_each_step(context):
    cluster = Cluster(context, ["moldau", "kafka"], properties=PROPERTIES | {"group.streams.num.standby.replicas": "1"}).start()
    for topic in ("in", "log"):
        rdkafka.create(cluster, topic, 2)
        cluster.in_sync(topic, 1)
    number = coordinator(cluster.brokers[1], "g")

    def state():
        group = describe(cluster.brokers[number])
        for part in group["topology"]["subtopologies"] if group["topology"] else ():
            del part["state_changelog_topics"][0]["partitions"]  # Kafka computes it at the first heartbeat
        return group | {"error_message": None}

    def move():
        nonlocal number
        before, number = state(), 3 - number
        cluster.brokers[1].call("AlterPartitionReassignments", 0, {"topics": [
            {"name": "__consumer_offsets", "partitions": [{"partition_index": 0, "replicas": [number]}]}]})
        cluster.wait_for("__consumer_offsets", lambda p: p["replica_nodes"] == [number], "the new coordinator")
        assert state() == before

    # Each has the member epoch of its response. A coordinator that computed another hash of the topics would raise it.
    steps = ((join("g", "a", COUNTING, user_endpoint={"host": "h", "port": 80}, client_tags=[{"key": "k", "value": "v"}]), 2),
             (join("g", "b", COUNTING, instance_id="i"), 3), (beat("g", "a", 2), 2), (beat("g", "a", 2, [0], [1]), 3), (beat("g", "b", 3), 3),
             (beat("g", "b", -2, instance_id="i"), -2), (join("g", "c", COUNTING, instance_id="i", process_id="process-b"), 3),
             (beat("g", "a", -1), -1), (beat("g", "c", 3), 4), (beat("g", "c", -1), -1))
    state()
    for _ in range(2):  # an odd number of moves, so each system takes each step once
        for body, epoch in steps:
            assert send(cluster.brokers[number], body)["member_epoch"] == epoch, body
            move()
        assert cluster.brokers[number].call("DeleteGroups", 2, {"groups_names": ["g"]})["results"][0]["error_code"] == 0
        move()
