"""The requests of the ACL matrix: at least one for each API. None changes what a later one sees.

The matrix's ACLs are on topics that begin with t-, groups with g- and transactional ids with i-. Names with x- are forbidden.
"""
import dataclasses
import typing
import uuid

import requests_controller
from harness import bodies
from harness import bodies_admin as admin
from harness import bodies_groups as groups
from harness import bodies_streams as streams
from harness.acls import EVERY_ACL, acl
from harness.batches import batch
from harness.bodies_groups import owning
from harness.share_groups import heartbeat_body, reset_body
from harness.share_state import state_request

TOPICS = ("t-real", "t-missing", "x-real")
MISSING_ID = uuid.UUID(int=0x4000 << 64 | 7)
GROUPS = ["g-real", "x-real"]
PRODUCER = {"transactional_id": "i-none", "producer_id": 1 << 40, "producer_epoch": 0}
OTHER_CLUSTER = {"cluster_id": "other"}
RECORDS = batch([b"v"], -1)
TRANSACTIONAL_RECORDS = batch([b"v"], -1, attributes=0x10, producer_id=1 << 40, producer_epoch=0, base_sequence=0)


@dataclasses.dataclass(frozen=True)
class Row:
    """`body` is a request, or a function of a list of (topic name, topic id) that returns one.
    `denials_only`: what an allowed request returns is not compared."""
    api: str
    versions: tuple[int, ...]
    body: typing.Any
    label: str = ""
    topics: tuple[str, ...] = TOPICS
    denials_only: bool = False
    listener: str | None = None  # None: each that has the API


def joined(field, make):
    """The body whose `field` has the entries of make(name, id) for all topics."""
    def body(topics):
        each = [make(name, topic_id) for name, topic_id in topics]
        return {**each[0], field: [entry for one in each for entry in one[field]]}
    return body


def with_topics(make, **rest):
    return lambda topics: {**rest, "topics": [make(name, topic_id) for name, topic_id in topics]}


def offset_fetch(version):
    def body(topics):
        wanted = [(name, topic_id, [0]) for name, topic_id in topics]
        if version < 8:
            return groups.fetch(version, "g-real", wanted)
        return {"groups": [groups.fetch(version, group, wanted)["groups"][0] for group in GROUPS]}
    return body


def old_add_partitions(topics):
    return {f"v3_and_below_{key}": value for key, value in {
        **PRODUCER, "topics": [{"name": name, "partitions": [0]} for name, _ in topics]}.items()}


def share_session(epoch, *batches):
    """A member opens a session with epoch 0, and closes it with -1."""
    return with_topics(lambda _, topic_id: {"topic_id": topic_id, "partitions": [{"partition_index": 7, "acknowledgement_batches": batches}]},
                       group_id="g-none", member_id="m", share_session_epoch=epoch)


def configs_of(make):
    """Rows for each type of resource."""
    others = ((admin.GROUP, "g-real", "consumer.session.timeout.ms", "50000"), (admin.GROUP, "x-real", "consumer.session.timeout.ms", "50000"),
              (admin.BROKER, "1", "log.cleaner.threads", "1"), (admin.METRICS, "m", "interval.ms", "60000"))
    return (("topics", joined("resources", lambda name, _: make(admin.TOPIC, name, "retention.ms", "-1"))),
            ("others", {**make(*others[0]), "resources": [make(*other)["resources"][0] for other in others]}))


def cluster_row(api, version, body, listener=None):
    return Row(api, (version,), body, denials_only=True, listener=listener)


FETCH = joined("topics", lambda name, topic_id: bodies.fetch(name, topic_id=topic_id, max_bytes=1))
COMMIT = joined("topics", lambda name, topic_id: groups.commit("g-real", name, [(0, 0)], topic_id=topic_id))
ON_CLUSTER = {"include_cluster_authorized_operations": True}
ON_TOPICS = {**ON_CLUSTER, "include_topic_authorized_operations": True, "allow_auto_topic_creation": False}
ON_GROUPS = {"include_authorized_operations": True}
QUORUM = [{"topic_name": "__cluster_metadata", "partitions": [{"partition_index": 0}]}]
MARKER = {"producer_id": 1 << 40, "producer_epoch": 0, "transaction_result": False, "coordinator_epoch": 0,
          "topics": [{"name": "t-missing", "partition_indexes": [0]}]}
NEW_PRODUCER = {"transactional_id": None, "transaction_timeout_ms": 60000, "producer_id": -1, "producer_epoch": -1}
VOTER = {**OTHER_CLUSTER, "voter_id": 77, "voter_directory_id": MISSING_ID}

ROWS = [
    Row("Produce", (3, 12, 13), joined("topic_data", lambda name, topic_id: bodies.produce(name, RECORDS, topic_id=topic_id))),
    Row("Produce", (11,), joined("topic_data", lambda name, _: bodies.produce(name, TRANSACTIONAL_RECORDS, transactional_id="i-none")),
        "in a transaction"),
    Row("Produce", (11,), joined("topic_data", lambda name, _: bodies.produce(name, RECORDS, transactional_id="i-none")),
        "with an id, outside a transaction"),
    Row("Fetch", (4, 12, 17), FETCH, listener="broker"),
    Row("Fetch", (12, 17), lambda topics: {**FETCH(topics), "replica_id": 7, "replica_state": {"replica_id": 7, "replica_epoch": 1}},
        "of a follower", denials_only=True, listener="broker"),
    Row("ListOffsets", (1, 10), joined("topics", lambda name, _: bodies.list_offsets(name, -1))),
    Row("OffsetForLeaderEpoch", (4,), joined("topics", lambda name, _: bodies.epoch_end(name, 0))),
    Row("Metadata", (4, 10, 13), with_topics(lambda name, _: {"name": name}, **ON_TOPICS)),
    Row("Metadata", (13,), with_topics(lambda _, topic_id: {"name": None, "topic_id": topic_id}, **ON_TOPICS), "by id"),
    Row("Metadata", (1,), {"topics": None}, "all"),
    Row("Metadata", (13,), {"topics": [{"name": "t-not legal"}], "allow_auto_topic_creation": True}, "creation"),
    Row("DescribeTopicPartitions", (0,), with_topics(lambda name, _: {"name": name}, response_partition_limit=100, cursor=None)),
    Row("DescribeTopicPartitions", (0,), {"topics": [], "response_partition_limit": 1,
                                          "cursor": {"topic_name": "t-real", "partition_index": 0}}, "all"),
    Row("DescribeCluster", (2,), {**ON_CLUSTER, "endpoint_type": 1}, listener="broker"),
    Row("DescribeCluster", (2,), {**ON_CLUSTER, "endpoint_type": 2}, listener="controller"),
    Row("DescribeProducers", (0,), with_topics(lambda name, _: {"name": name, "partition_indexes": [0]})),
    Row("DeleteRecords", (2,), joined("topics", lambda name, _: admin.delete_records(name, (0, 0)))),
    Row("ApiVersions", (3,), {"client_software_name": "raw", "client_software_version": "1"}, denials_only=True),

    *(Row("FindCoordinator", (0, 3, 6)[kind:], {"key": key, "key_type": kind, "coordinator_keys": [key, "x-real"]}, key)
      for kind, key in enumerate(("g-real", "i-open"))),
    Row("FindCoordinator", (6,), {"key_type": 2, "coordinator_keys": ["share"]}, "share", denials_only=True),
    Row("JoinGroup", (0, 9), groups.join("g-none", "m")),
    Row("SyncGroup", (5,), groups.sync("g-none", 1, "m")),
    Row("Heartbeat", (4,), groups.beat("g-none", 1, "m")),
    Row("LeaveGroup", (0, 5), groups.leave("g-none", ("m", None))),
    Row("OffsetCommit", (2, 9, 10), COMMIT),
    *(Row("OffsetFetch", (version,), offset_fetch(version)) for version in (1, 7, 9, 10)),
    *(Row("OffsetFetch", (version,), groups.fetch(version, "g-real", None), "all") for version in (7, 9, 10)),
    Row("OffsetDelete", (0,), with_topics(lambda name, _: {"name": name, "partitions": [{"partition_index": 9}]}, group_id="g-real")),
    Row("DescribeGroups", (0, 6), {"groups": GROUPS, **ON_GROUPS}),
    Row("ListGroups", (5,), {}),
    Row("DeleteGroups", (2,), {"groups_names": ["g-none", "x-none"]}),
    Row("ConsumerGroupHeartbeat", (1,), lambda topics: owning("g-none", "m", 5, subscribed_topic_names=[name for name, _ in topics]),
        topics=("t-real",)),
    Row("ShareFetch", (1, 2), share_session(0), topics=("t-real", "x-real")),  # Kafka fails to authorize an unknown topic id
    Row("ShareAcknowledge", (2,), share_session(-1, {"acknowledge_types": [1]}), topics=("t-real", "x-real")),
    Row("ConsumerGroupDescribe", (1,), {"group_ids": ["g-consumer", "x-none"], **ON_GROUPS}),
    # Only a joining member may send a topology, so an allowed request changes nothing.
    Row("StreamsGroupHeartbeat", (1,), lambda topics: streams.join("g-none", "m", streams.subtopology([topics[0][0]]), member_epoch=5)),
    Row("StreamsGroupDescribe", (1,), {"group_ids": ["g-streams", "x-none"], **ON_GROUPS}),
    Row("StreamsGroupTopologyDescriptionUpdate", (0,), streams.description("g-none", "m", "t-real"), denials_only=True),
    Row("ShareGroupHeartbeat", (1,), lambda topics: heartbeat_body("g-none", 5, [name for name, _ in topics]), topics=("t-real",)),
    Row("ShareGroupDescribe", (1,), {"group_ids": ["g-members", "x-none"], **ON_GROUPS}),
    Row("DescribeShareGroupOffsets", (1,), {"groups": [{"group_id": group, "topics": None} for group in ("g-members", "x-none")]}, "all"),
    Row("DescribeShareGroupOffsets", (1,), lambda topics: {"groups": [
        {"group_id": "g-members", "topics": [{"topic_name": name, "partitions": [0]} for name, _ in topics]}]}),
    Row("AlterShareGroupOffsets", (0,), joined("topics", lambda name, _: reset_body("g-reset", name, {0: 0}))),
    Row("DeleteShareGroupOffsets", (0,), joined("topics", lambda name, _: {"group_id": "g-reset", "topics": [{"topic_name": name}]}),
        topics=("t-missing", "x-none")),

    Row("InitProducerId", (5,), NEW_PRODUCER),
    Row("InitProducerId", (5,), {**NEW_PRODUCER, "transactional_id": "i-idle"}, "transactional"),
    Row("AddPartitionsToTxn", (3,), old_add_partitions),
    Row("AddPartitionsToTxn", (3,), old_add_partitions, "one topic", topics=("t-real",)),
    Row("AddPartitionsToTxn", (5,), {"transactions": [{**PRODUCER, "verify_only": True, "topics": [{"name": "x-real", "partitions": [0]}]}]}),
    Row("AddOffsetsToTxn", (4,), {**PRODUCER, "group_id": "g-real"}),
    Row("EndTxn", (5,), {**PRODUCER, "committed": True}),
    Row("TxnOffsetCommit", (4,), lambda topics: {"group_id": "g-real", "topics": COMMIT(topics)["topics"], **PRODUCER}),
    Row("WriteTxnMarkers", (1,), {"markers": [MARKER]}),
    Row("DescribeTransactions", (0,), {"transactional_ids": ["i-open", "x-none"]}),
    Row("ListTransactions", (1,), {"duration_filter": -1}),

    Row("CreateTopics", (7,), joined("topics", lambda name, _: bodies.create(name, validate_only=True))),
    Row("CreatePartitions", (3,), joined("topics", lambda name, _: admin.grow(name, 3, validate_only=True))),
    Row("DeleteTopics", (1, 6), lambda topics: {"timeout_ms": 30000, "topic_names": [name for name, _ in topics],
                                                "topics": [{"name": name} for name, _ in topics]}, topics=("t-missing", "x-missing")),
    Row("DeleteTopics", (6,), with_topics(lambda name, _: {"name": name}, timeout_ms=30000), "existing", ("t-doomed-name",), listener="broker"),
    Row("DeleteTopics", (6,), with_topics(lambda _, topic_id: {"name": None, "topic_id": topic_id}, timeout_ms=30000), "by id",
        ("t-doomed-id",), listener="broker"),
    *(Row("DescribeConfigs", (4,), body, label) for label, body in configs_of(lambda kind, name, key, _: admin.describe(kind, name, [key]))),
    *(Row("AlterConfigs", (2,), body, label)
      for label, body in configs_of(lambda kind, name, key, value: admin.replace(kind, name, (key, value), validate_only=True))),
    *(Row("IncrementalAlterConfigs", (1,), body, label)
      for label, body in configs_of(lambda kind, name, key, value: admin.alter(kind, name, (admin.SET, key, value), validate_only=True))),
    Row("DescribeConfigs", (4,), admin.describe(admin.LOGGER, "1", ["root"]), "loggers"),
    Row("IncrementalAlterConfigs", (1,), admin.alter(admin.LOGGER, "1", (admin.SET, "root", "INFO"), validate_only=True), "loggers"),

    Row("DescribeDelegationToken", (3,), {"owners": [{"principal_type": "User", "principal_name": "holder"}]}, listener="broker"),
    cluster_row("CreateDelegationToken", 3, {"owner_principal_type": "User", "owner_principal_name": "other", "max_lifetime_ms": -1}),
    Row("RenewDelegationToken", (2,), {"hmac": b"none", "renew_period_ms": -1}),
    Row("ExpireDelegationToken", (2,), {"hmac": b"none", "expiry_time_period_ms": -1}),

    cluster_row("DescribeAcls", 3, {**EVERY_ACL, "principal_filter": "User:unknown"}),
    cluster_row("CreateAcls", 3, {"creations": [acl("other", "Read", "Topic", "other")]}),
    cluster_row("DeleteAcls", 3, {"filters": [{**EVERY_ACL, "principal_filter": "User:unknown"}]}),
    cluster_row("AlterReplicaLogDirs", 2, {"dirs": [{"path": "/nowhere", "topics": [{"name": "t-real", "partitions": [0]}]}]}),
    cluster_row("DescribeLogDirs", 4, {"topics": []}),
    cluster_row("ElectLeaders", 2, admin.elect(0, ("t-real", [0]))),
    cluster_row("AlterPartitionReassignments", 1, admin.reassign("t-real", (0, None))),
    cluster_row("ListPartitionReassignments", 0, {"timeout_ms": 30000, "topics": None}),
    cluster_row("DescribeClientQuotas", 1, {"components": []}),
    cluster_row("AlterClientQuotas", 1, {"validate_only": True, "entries": [{
        "entity": [{"entity_type": "user", "entity_name": "u"}], "ops": [{"key": "producer_byte_rate", "value": 1000.0}]}]}),
    cluster_row("DescribeUserScramCredentials", 0, {"users": [{"name": "u"}]}, "broker"),
    cluster_row("AlterUserScramCredentials", 0, {"deletions": [{"name": "u", "mechanism": 1}]}),
    cluster_row("ListConfigResources", 1, {"resource_types": [16]}),
    *(cluster_row(api, 0, state_request("g-real", MISSING_ID)) for api in (
        "InitializeShareGroupState", "ReadShareGroupState", "WriteShareGroupState", "DeleteShareGroupState", "ReadShareGroupStateSummary")),
    cluster_row("DescribeQuorum", 2, {"topics": QUORUM}),
    cluster_row("UpdateFeatures", 2, requests_controller.update(("no.such.version", 1, 1))),
    cluster_row("UnregisterBroker", 0, {"broker_id": 99}),
    cluster_row("UnregisterController", 0, {"controller_id": 99}),
    cluster_row("AddRaftVoter", 0, {**VOTER, "timeout_ms": 1000}),
    cluster_row("RemoveRaftVoter", 0, VOTER),
    cluster_row("UpdateRaftVoter", 0, VOTER),
    cluster_row("Fetch", 17, OTHER_CLUSTER, "controller"),
    cluster_row("FetchSnapshot", 1, OTHER_CLUSTER),
    cluster_row("Vote", 1, OTHER_CLUSTER),
    cluster_row("BeginQuorumEpoch", 1, OTHER_CLUSTER),
    cluster_row("EndQuorumEpoch", 1, OTHER_CLUSTER),
    cluster_row("BrokerRegistration", 4, {**OTHER_CLUSTER, "broker_id": 99}),
    cluster_row("BrokerHeartbeat", 1, {"broker_id": 99}),
    cluster_row("ControllerRegistration", 0, requests_controller.controller(None, None)),
    cluster_row("AlterPartition", 3, {"broker_id": 99}),
    cluster_row("AllocateProducerIds", 0, {"broker_id": 99}),
    cluster_row("AssignReplicasToDirs", 0, {"broker_id": 99}),
    cluster_row("Envelope", 0, {"request_data": b"", "request_principal": b"", "client_host_address": b""}),
]
