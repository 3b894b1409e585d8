"""Every array of every served API gets 100,000 equal and 100,000 distinct entries. The node's CPU time and memory stay
bounded, and it still serves. docs/reference/limits.md has the limits; `--api NAME` selects one API."""
import pathlib
import re
import select
import uuid

from fake_brokers import ALL_FEATURES
from harness.batches import batch
from harness.bodies import create, produce
from harness.bodies_admin import BROKER, GROUP, TOPIC, grow
from harness.bodies_groups import commit, join, sync
from harness.broker import CLUSTER_ID
from harness.cases import case
from harness.client import Closed, Connection, call
from harness.messages import Apis
from harness.metadata_log import MetadataLog
from harness.waiting import wait_until
from large_requests import LargeRequest, arrays

# A quadratic loop over 100,000 entries takes at least 5 s in an optimised build. Slower builds and machines get a multiple
# of what a plain linear request takes there.
MIN_CPU_LIMIT_S = 2
CPU_LIMIT_IN_REFERENCES = 40
MEMORY_LIMIT = 600 << 20
PROPERTIES = {"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "4", "broker.session.timeout.ms": "600000",
              "broker.crash.detection.enable": "false"}  # the requests register made-up addresses
DATA_APIS = {"Produce", "Fetch", "ListOffsets", "OffsetForLeaderEpoch", "DeleteRecords", "DescribeProducers"}
CONFIG_APIS = {"DescribeConfigs", "AlterConfigs", "IncrementalAlterConfigs"}
MEMBER_APIS = {"JoinGroup", "SyncGroup", "LeaveGroup", "DescribeGroups"}
METADATA_TOPIC_APIS = {"Vote", "BeginQuorumEpoch", "EndQuorumEpoch", "DescribeQuorum", "FetchSnapshot"}
POLICY_VIOLATION = 44
OTHER_NODE = 77
DIRECTORY = uuid.UUID(int=77 << 64)
RECORDS = batch([b"v"], 1_700_000_000_000)


def is_about_groups(api):
    return "Group" in api.name or api.name in ("FindCoordinator", "OffsetCommit", "OffsetFetch", "OffsetDelete", "TxnOffsetCommit")


class OverLimit(Exception):
    pass


class Target:
    """A node, and the topics and groups that requests name."""

    def __init__(self, context, number):
        self.memory_limit = MEMORY_LIMIT * (4 if context.sanitized else 1)
        self.node = context.new_broker(PROPERTIES, kind="moldau", folder=f"node-{number}").start()
        self.names = (f"name-{n}" for n in range(1 << 30))
        self.topic, self.topic_id = self.new_topic()
        self.probe_topic, _ = self.new_topic()
        self.add_producers(200)
        self.call("FindCoordinator", 3, {"key": "g"})
        wait_until(lambda: not any(g["error_code"] for g in self.call("DescribeGroups", 0, {"groups": list("abcd")})["groups"]),
                   60, "the coordinators of all partitions")
        with Connection(self.node.controller_port) as connection:
            log = MetadataLog(connection)
            log.follow()
            self.broker_epoch = log.image.brokers[1]["epoch"]

    def call(self, name, version, value):
        return call(self.node.port, name, version, value)

    def new_topic(self):
        name = next(self.names)
        created = self.call("CreateTopics", 7, create(name, 4))["topics"][0]
        assert created["error_code"] == 0, created
        return name, created["topic_id"]

    def add_producers(self, count):
        """So that a DescribeProducers response that repeats the partition is huge."""
        with Connection(self.node.port) as connection:
            for producer in range(count):
                records = batch([b"v"], 1_700_000_000_000, producer_id=producer, producer_epoch=0, base_sequence=0)
                written = connection.call("Produce", 9, produce(self.topic, records))
                assert written["responses"][0]["partition_responses"][0]["error_code"] == 0, written

    def new_group(self, api):
        """(group, member id). The group is large, so that a response that repeats it is huge."""
        group = next(self.names)
        if api.name not in MEMBER_APIS:
            self.call("OffsetCommit", 8, commit(group, self.topic, [(p, 1) for p in range(4)], metadata="m" * 4096))
            return group, ""
        member = self.call("JoinGroup", 3, join(group, metadata=bytes(20_000), session=600_000))["member_id"]
        if api.name != "SyncGroup":
            assert self.call("SyncGroup", 3, sync(group, 1, member))["error_code"] == 0
        return group, member

    def values(self, api, existing, resource_type):
        """Field values that take a request as deep into the node as possible."""
        topic, topic_id = (self.topic, self.topic_id) if existing else (next(self.names), uuid.uuid4())
        group, member = self.new_group(api) if existing and is_about_groups(api) else (next(self.names), "")
        if existing and api.name in METADATA_TOPIC_APIS:
            topic = "__cluster_metadata"
        resource, key = {TOPIC: (topic, "retention.ms"), BROKER: ("1" if existing else "2", "log.retention.ms"),
                         GROUP: (group, "consumer.session.timeout.ms")}[resource_type]
        registers = api.name in ("BrokerRegistration", "ControllerRegistration")
        return {
            **dict.fromkeys(("name", "topic", "topic_name", "topic_names", "subscribed_topic_names"), topic),
            "topic_id": uuid.UUID(int=0) if api.name in ("Metadata", "DeleteTopics") else topic_id,
            **dict.fromkeys(("partitions", "partition_indexes"), 0),
            **dict.fromkeys(("group_id", "group_ids", "groups", "groups_names", "key", "coordinator_keys"), group),
            "transactional_id": group, "transactional_ids": group, "transaction_timeout_ms": 60_000,
            **dict.fromkeys(("source_topics", "source_topic_regex", "repartition_sink_topics", "stores", "successors"), topic),
            **{f"copartition_groups.{name}": 0 for name in ("source_topics", "source_topic_regex", "repartition_source_topics")},
            "acknowledge_types": 1,
            "state_filters": "Ongoing", "producer_id_filters": 1,
            "member_id": member, "generation_id": 1, "protocol_type": "consumer", "protocol_name": "range", "protocols.name": "range",
            "session_timeout_ms": 600_000, "rebalance_timeout_ms": 1000, "states_filter": "Stable", "types_filter": "classic",
            "acks": 1, "records": RECORDS, "timeout_ms": 600_000, "partition_max_bytes": 1 << 20, "timestamp": 0,
            "replica_id": -1, "response_partition_limit": 2000,
            "num_partitions": -1, "replication_factor": -1, "count": 5, "path": str(self.node.data),
            **dict.fromkeys(("broker_ids", "replicas", "new_isr", "preferred_successors"), 1),
            "resource_type": resource_type, "resource_types": TOPIC, "resource_name": resource, "include_synonyms": True,
            "configs.name": key, "configs.value": "50000", **({} if resource_type != TOPIC else {"configuration_keys": key}),
            "entity_type": "user", "entity_name": "u", "match": "u", "ops.key": "producer_byte_rate", "ops.value": 1000.0,
            **dict.fromkeys(("resource_type_filter", "resource_pattern_type", "pattern_type_filter", "operation", "permission_type"), 3),
            "feature": "metadata.version", "max_version_level": 33, "upgrade_type": 1,
            "features.name": "other.version", "features+": ALL_FEATURES, "max_supported_version": 33,
            "cluster_id": CLUSTER_ID, "broker_id": OTHER_NODE if registers else 1, "broker_epoch": self.broker_epoch if existing else -5,
            "controller_id": OTHER_NODE, "voter_id": 1, "leader_id": 1, "current_metadata_offset": 1 << 40,
            "listeners.name": "CONTROLLER", "leader_endpoints.name": "CONTROLLER", "host": "127.0.0.1", "port": self.node.controller_port,
            "reached_leaders": 1, "unread_from": 0,
            **dict.fromkeys(("incarnation_id", "id", "log_dirs", "offline_log_dirs", "cordoned_log_dirs", "voter_directory_id",
                             "synced_incarnations"), DIRECTORY),
        }

    def peak_memory(self):
        status = pathlib.Path(f"/proc/{self.node.process.pid}/status").read_text()
        return max((int(kb) << 10 for kb in re.findall(r"Vm(?:HWM|RSS):\s*(\d+)", status)), default=0)

    def send(self, port, api, request, cpu_limit):
        """(the node's CPU seconds, whether it responded). Raises OverLimit as soon as the node exceeds a limit."""
        body = request.encode(api.request)
        before = self.node.process.cpu_seconds()

        def used():
            seconds, memory = self.node.process.cpu_seconds() - before, self.peak_memory()
            if seconds > cpu_limit or memory > self.memory_limit:
                raise OverLimit(f"{seconds:.1f} s of CPU (limit {cpu_limit:.1f}), {memory >> 20} MiB (limit {self.memory_limit >> 20})")
            return seconds

        with Connection(port, 300) as connection:
            connection.send(api.name, request.version, body)
            while not select.select([connection.socket], [], [], 0.02)[0]:
                used()
            try:
                responded = bool(connection.receive_frame())
            except Closed:
                responded = False
        assert self.node.alive, "the node ended"
        return used(), responded

    def reference_cpu_seconds(self):
        values = {"name": "", "allow_auto_topic_creation": False}
        return self.send(self.node.port, Apis.get("Metadata"), LargeRequest(("topics",), 9, True, values), 60)[0]

    def check_serves(self):
        written = self.call("Produce", 9, produce(self.probe_topic, RECORDS))
        assert written["responses"][0]["partition_responses"][0]["error_code"] == 0, written


def variants(api, versions):
    """(path, version, distinct, existing, long names, resource type) of each request."""
    for path, having in arrays(api.request.root, versions):
        for resource_type in (TOPIC, BROKER, GROUP) if api.name in CONFIG_APIS and len(path) == 1 else (TOPIC,):
            for distinct in (False, True):
                yield path, having[-1], distinct, True, False, resource_type
                yield path, having[0], distinct, False, False, resource_type
        if len(path) > 1:
            yield path, having[0], False, False, True, TOPIC


def sweep(context, listener, selected):
    target, failures, sent = Target(context, 0), [], 0
    cpu_limit = max(MIN_CPU_LIMIT_S, CPU_LIMIT_IN_REFERENCES * target.reference_cpu_seconds()) * (2 if context.sanitized else 1)
    by_key = {api.key: api for api in Apis.all()}
    for served in call(getattr(target.node, listener), "ApiVersions", 0, {})["api_keys"]:
        api = by_key[served["api_key"]]
        if not selected(api) or context.options.api not in (None, api.name):
            continue
        versions = [v for v in range(served["min_version"], served["max_version"] + 1) if v in api.versions]
        for path, version, distinct, existing, long_names, resource_type in variants(api, versions):
            label = (f"{api.name} v{version} {'.'.join(path)}: {'distinct' if distinct else 'equal'} entries, "
                     f"{'long' if long_names else 'existing' if existing else 'missing'} names"
                     + (f", resource type {resource_type}" if api.name in CONFIG_APIS else ""))
            request = LargeRequest(path, version, distinct, target.values(api, existing, resource_type), long_names)
            sent += 1
            try:
                seconds, responded = target.send(getattr(target.node, listener), api, request, cpu_limit)
                assert responded or long_names, "the node closed the connection"
                target.check_serves()
                if context.options.api or seconds > cpu_limit / 4:
                    print(f"  {label}: {seconds:.2f} s of CPU, peak {target.peak_memory() >> 20} MiB", flush=True)
            except (OverLimit, AssertionError) as e:
                failures.append(f"{label}: {e}")
                print(f"  FAILED {failures[-1]}", flush=True)
                target.node.kill9()
                target = Target(context, len(failures))
    print(f"  {sent} requests", flush=True)
    assert sent or context.options.api, "no API was selected"
    assert not failures, f"{len(failures)} of {sent} requests, the first: {failures[0]}"


@case(full=True, within=900)
def large_requests_about_records(context):
    sweep(context, "port", lambda api: api.name in DATA_APIS)


@case(full=True, within=900)
def large_requests_about_groups(context):
    sweep(context, "port", is_about_groups)


@case(full=True, within=900)
def large_requests_of_administrators(context):
    sweep(context, "port", lambda api: api.name not in DATA_APIS and not is_about_groups(api))


@case(full=True, within=900)
def large_requests_to_the_controller(context):
    """APIs that both listeners serve have one handler, which the other cases test; only Fetch has two."""
    sweep(context, "controller_port", lambda api: "broker" not in api.listeners or api.name == "Fetch")


@case()
def placeholder_replicas_of_one_request_are_limited(context):
    node = context.new_broker({"enable.under.replicated.topic.creation": "true"}, kind="moldau").start()
    assert call(node.port, "CreateTopics", 7, create("huge", 9000, 32767))["topics"][0]["error_code"] == POLICY_VIOLATION
    assert call(node.port, "CreateTopics", 7, create("wide", 1, 200))["topics"][0]["error_code"] == 0
    assert call(node.port, "CreatePartitions", 3, grow("wide", 9000))["results"][0]["error_code"] == POLICY_VIOLATION
