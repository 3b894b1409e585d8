"""What the controller's description asks of brokers that replicate, by its numbers (tests/REQUIREMENTS.md): four
nodes."""
import threading

from harness import rdkafka
from harness.admin_port import metrics
from harness.batches import HEADER
from harness.cases import case
from harness.client import Closed, call
from harness.cluster import quorum_leader
from harness.commands import moldau
from harness.load import Load, SteadyLoad, verify
from harness.topics import PATIENCE_S, create, delete, folders, reassigned, whole
from harness.waiting import wait_until

GONE_AT_ONCE = {"file.delete.delay.ms": "0"}


def produce(cluster, name, count=200, **config):
    return rdkafka.produce_all(cluster, name, [{"value": f"value-{n}-" + "x" * 200} for n in range(count)], acks="all", **config)


def has_the_leaders_log(cluster, number, name):
    leader = cluster.partitions(name)[0]["leader_id"]
    return cluster.brokers[number].log_bytes(name) == cluster.brokers[leader].log_bytes(name) != b""


def active_controllers(cluster):
    return {n: metrics(b).get("kafka_controller_kafkacontroller_activecontrollercount", 0)
            for n, b in cluster.brokers.items() if b.alive}


@case()
def s2_an_under_replicated_topic_serves_producers_and_a_group(context):
    cluster, name = context.cluster, context.topic()
    cluster.brokers[4].stop()
    create(cluster, name, 4)
    assert [r for r in cluster.partitions(name)[0]["replica_nodes"] if r < 0] == [-1]
    produce(cluster, name, 100, enable_idempotence=True)
    member = rdkafka.library().Consumer(rdkafka.settings(cluster, group_id=name, auto_offset_reset="earliest", enable_auto_commit=False))
    member.subscribe([name])
    got = []
    def all_read():
        got.extend(m.value() for m in member.consume(100, 0.2) if not m.error())
        return len(got) >= 100
    wait_until(all_read, PATIENCE_S, lambda: f"100 messages for the group; {len(got)} came")
    member.commit(asynchronous=False)
    cluster.brokers[4].start()
    cluster.wait_for(name, lambda p: 4 in p["isr_nodes"] and len(p["isr_nodes"]) == 4, "the place taken by broker 4")
    produce(cluster, name, 50)
    wait_until(lambda: got.extend(m.value() for m in member.consume(100, 0.2) if not m.error()) or len(got) == 150, PATIENCE_S, "the later ones")
    member.close()
    assert has_the_leaders_log(cluster, 4, name)


def errors(answer):
    """All error codes but 0, wherever they stand."""
    if isinstance(answer, dict):
        return [v for k, v in answer.items() if k == "error_code" and v != 0] + [e for v in answer.values() for e in errors(v)]
    return [e for v in answer for e in errors(v)] if isinstance(answer, list) else []


class Client:
    """Raw requests to whichever node runs; what passes by itself is asked again, as clients do."""
    PASSES = {3, 5, 6, 7, 14, 15, 16, 41, 78}  # what moves: a leader, coordinator, controller; what is new: a topic, a leader

    def __init__(self, cluster):
        self.cluster, self.asked = cluster, set()

    def ask(self, api, version, body, of=None, fine=()):
        """`of`: gives the node to ask; `fine`: codes that aren't errors here. The first answer without errors."""
        self.asked.add(api)
        last = []

        def answered():
            try:
                node = of() if of else self.cluster.any_alive()
                answer = node and call(node.port, api, version, body)
            except (OSError, Closed) as e:
                last[:] = [e]
                return None
            if not answer:
                return None
            found = [e for e in errors(answer) if e not in fine]
            assert all(e in self.PASSES for e in found), f"{api}: {answer}"
            last[:] = [answer]
            return None if found else answer
        return wait_until(answered, PATIENCE_S, lambda: f"{api} to be served: {last}")

    def leader(self, name):
        def of():
            return self.cluster.brokers.get(self.cluster.partitions(name)[0]["leader_id"])
        return of

    def coordinator(self, group):
        def of():
            answer = call(self.cluster.any_alive().port, "FindCoordinator", 4, {"key_type": 0, "coordinator_keys": [group]})
            return self.cluster.brokers.get(answer["coordinators"][0]["node_id"])
        return of

    def everything(self, name, standing):
        """Each API once, or more: a topic lives from its creation to its deletion; `standing` is one with records."""
        ask, topics = self.ask, [{"name": name}]
        ask("CreateTopics", 7, {"topics": [{"name": name, "num_partitions": 1, "replication_factor": 4, "assignments": [], "configs": []}],
                                "timeout_ms": 30000, "validate_only": False}, fine=(36,))
        ask("Metadata", 12, {"topics": topics, "allow_auto_topic_creation": False})
        ask("DescribeTopicPartitions", 0, {"topics": topics, "response_partition_limit": 100, "cursor": None})
        ask("CreatePartitions", 3, {"topics": [{"name": name, "count": 2, "assignments": None}], "timeout_ms": 30000, "validate_only": False}, fine=(37,))
        ask("DescribeConfigs", 4, {"resources": [{"resource_type": 2, "resource_name": name, "configuration_keys": None}],
                                   "include_synonyms": False, "include_documentation": False})
        ask("IncrementalAlterConfigs", 1, {"validate_only": False, "resources": [{"resource_type": 2, "resource_name": name, "configs": [
            {"name": "retention.ms", "config_operation": 0, "value": "100000"}]}]})
        ask("ListOffsets", 8, {"replica_id": -1, "isolation_level": 0, "topics": [{"name": standing, "partitions": [
            {"partition_index": 0, "current_leader_epoch": -1, "timestamp": -1}]}]}, of=self.leader(standing))
        ask("DeleteRecords", 2, {"topics": [{"name": standing, "partitions": [{"partition_index": 0, "offset": 1}]}], "timeout_ms": 30000},
            of=self.leader(standing))
        ask("InitProducerId", 4, {"transactional_id": None, "transaction_timeout_ms": 1000, "producer_id": -1, "producer_epoch": -1})
        ask("OffsetCommit", 9, {"group_id": name, "generation_id_or_member_epoch": -1, "member_id": "", "group_instance_id": None, "topics": [
            {"name": standing, "partitions": [{"partition_index": 0, "committed_offset": 1, "committed_leader_epoch": -1, "committed_metadata": ""}]}]},
            of=self.coordinator(name))
        ask("OffsetFetch", 9, {"require_stable": False, "groups": [{"group_id": name, "member_id": None, "member_epoch": -1, "topics": None}]},
            of=self.coordinator(name))
        ask("DescribeGroups", 5, {"groups": [name], "include_authorized_operations": False}, of=self.coordinator(name))
        ask("ListGroups", 4, {"states_filter": []})
        ask("DeleteGroups", 2, {"groups_names": [name]}, of=self.coordinator(name), fine=(69,))
        ask("ElectLeaders", 2, {"election_type": 0, "topic_partitions": [{"topic": standing, "partitions": [0]}], "timeout_ms": 30000}, fine=(80, 84))
        ask("ListPartitionReassignments", 0, {"timeout_ms": 30000, "topics": None})
        ask("DescribeLogDirs", 4, {"topics": None})
        ask("DescribeCluster", 1, {"include_cluster_authorized_operations": False, "endpoint_type": 1})
        ask("DescribeQuorum", 2, {"topics": [{"topic_name": "__cluster_metadata", "partitions": [{"partition_index": 0}]}]})
        ask("DeleteTopics", 5, {"topic_names": [name], "timeout_ms": 30000}, fine=(3,))


class Passes(threading.Thread):
    """Asks for everything again and again, until it is told to end."""

    def __init__(self, client, prefix, standing):
        super().__init__(daemon=True)
        self.client, self.prefix, self.standing = client, prefix, standing
        self.done, self.failure, self._ending = 0, None, threading.Event()
        self.start()

    def run(self):
        try:
            while not self._ending.is_set():
                self.client.everything(f"{self.prefix}-{self.done}", self.standing)
                self.done += 1
        except Exception as e:  # told by more() and end()
            self.failure = e

    def more(self):
        """Until another pass has begun and ended."""
        wanted = self.done + 2
        wait_until(lambda: self.done >= wanted or self.failure, 2 * PATIENCE_S, "every API to be served once more")
        assert not self.failure, self.failure

    def end(self):
        self._ending.set()
        self.join()
        assert not self.failure, self.failure


@case(full=True, within=400)
def s7_everything_stays_available_over_five_rolling_restarts(context):
    cluster, name = context.cluster, context.topic()
    create(cluster, name, 3, configs={"min.insync.replicas": "2"})
    client = Client(cluster)
    load = SteadyLoad(cluster, name, 1, enable_idempotence=True)
    try:
        load.wait_for(20)
        passes = Passes(client, context.topic("made"), name)
        for _ in range(5):
            for broker in cluster.brokers.values():
                broker.stop()
                load.wait_for(20)
                broker.start()
                cluster.in_sync(name, 3)
            passes.more()
        passes.end()
    finally:
        load.end()
    assert not load.refused, f"{len(load.refused)} were refused: {set(load.refused)}"
    assert len(client.asked) == 20, sorted(client.asked)
    for node in cluster.brokers.values():  # who stops hands the quorum over before nobody reaches it any more
        for incarnation in node.log.read_text(errors="replace").split("NOT_RUNNING to STARTING"):
            assert "sent no heartbeat" not in incarnation.partition("to SHUTTING_DOWN")[2], node.log
    load.acknowledged = {a for a in load.acknowledged if a[1] > 0}  # DeleteRecords took the first
    there = {m.offset(): int(m.value()) for m in rdkafka.read(cluster, name, max(o for _, o, _ in load.acknowledged), offset=1)}
    lost = [a for a in load.acknowledged if there.get(a[1]) != a[2]]
    assert not lost, f"{len(lost)} acknowledged messages are lost: {lost[:3]}"
    whole(cluster)


@case()
def s63_the_sum_of_active_controllers_is_one(context):
    cluster = context.cluster
    wait_until(lambda: sum(active_controllers(cluster).values()) == 1, PATIENCE_S, lambda: active_controllers(cluster))
    first = next(n for n, count in active_controllers(cluster).items() if count)
    assert quorum_leader(cluster.any_alive()) == first
    cluster.brokers[first].kill9()
    def one_again():
        now = active_controllers(cluster)
        assert sum(now.values()) <= 1, now
        return sum(now.values()) == 1
    wait_until(one_again, PATIENCE_S, "another active controller")
    cluster.brokers[first].start()
    counts = active_controllers(cluster)
    assert sum(counts.values()) == 1 and counts[first] == 0 and counts[4] == 0, counts
    whole(cluster)


@case()
def s76_an_offline_replica_is_told_by_the_other_brokers(context):
    cluster, name = context.cluster, context.topic()
    create(cluster, name, [1, 4])
    def offline(number):
        answer = call(cluster.brokers[number].port, "Metadata", 12, {"topics": [{"name": name}], "allow_auto_topic_creation": False})
        return answer["topics"][0]["partitions"][0]["offline_replicas"]
    assert offline(1) == []
    cluster.brokers[4].kill9()
    for number in (1, 2, 3):
        wait_until(lambda: offline(number) == [4], PATIENCE_S, lambda: f"node {number} to tell it: {offline(number)}")
    cluster.brokers[4].start()
    for number in (1, 2, 3, 4):
        wait_until(lambda: offline(number) == [], PATIENCE_S, lambda: f"node {number} to tell that it is back: {offline(number)}")
    whole(cluster)


@case()
def s77_the_directory_of_a_deleted_replica_is_gone(context):
    cluster, name = context.cluster, context.topic()
    create(cluster, name, [2, 3, 4], configs=GONE_AT_ONCE)
    produce(cluster, name)
    assert all(folders(cluster.brokers[n], name) == [f"{name}-0"] for n in (2, 3, 4))
    moldau(cluster, "topic", "delete", name, "--purge")
    for number in (2, 3, 4):
        wait_until(lambda: folders(cluster.brokers[number], name) == [], PATIENCE_S, lambda: folders(cluster.brokers[number], name))


@case()
def s78_a_new_replica_fetches_from_the_leader(context):
    cluster, name = context.cluster, context.topic()
    create(cluster, name, [1, 2])
    produce(cluster, name)
    reassigned(cluster, name, [1, 2, 4])
    assert has_the_leaders_log(cluster, 4, name)
    produce(cluster, name)
    assert has_the_leaders_log(cluster, 4, name), "it goes on: acks=all waited for it"


def epochs(data):
    """The leader epoch of each batch of a log."""
    found, at = [], 0
    while at < len(data):
        header = HEADER.unpack_from(data, at)
        found.append(header[2])
        at += 12 + header[1]
    return found


@case()
def s80_a_restarted_follower_goes_on_in_the_current_epoch(context):
    context.use_kafka_defaults()
    cluster, name = context.cluster, context.topic()
    create(cluster, name, [1, 2, 4])
    produce(cluster, name)
    cluster.brokers[4].kill9()
    cluster.brokers[1].stop()  # while the follower is away, another one leads, in another epoch
    cluster.wait_for(name, lambda p: p["leader_id"] == 2, "broker 2 to lead")
    produce(cluster, name)
    for number in (4, 1):
        cluster.brokers[number].start()
    partition = cluster.in_sync(name, 3)[0]
    produce(cluster, name)
    for number in (1, 4):
        wait_until(lambda: has_the_leaders_log(cluster, number, name), PATIENCE_S, f"broker {number} to have what the leader has")
        written = epochs(cluster.brokers[number].log_bytes(name))
        assert written == sorted(written) and len(set(written)) == 2, written
        assert written[0] < written[-1] == partition["leader_epoch"], (written, partition)
    whole(cluster)


@case()
def s82_files_of_a_reassigned_replica_vanish(context):
    cluster, name = context.cluster, context.topic()
    create(cluster, name, [3, 4], configs=GONE_AT_ONCE)
    produce(cluster, name)
    assert folders(cluster.brokers[4], name) == [f"{name}-0"]
    reassigned(cluster, name, [3, 2])
    wait_until(lambda: folders(cluster.brokers[4], name) == [], PATIENCE_S, lambda: folders(cluster.brokers[4], name))
    assert len(rdkafka.read(cluster, name, 200)) == 200


@case()
def s83_a_log_that_was_deleted_while_its_broker_was_down_is_removed(context):
    cluster, name = context.cluster, context.topic()
    create(cluster, name, [3, 4], configs=GONE_AT_ONCE)
    produce(cluster, name)
    cluster.brokers[4].kill9()
    delete(cluster, name)
    create(cluster, name, [3])  # the name is free at once, and isn't mistaken for the former one
    cluster.brokers[4].start()
    wait_until(lambda: all(folder.endswith("-delete") for folder in folders(cluster.brokers[4], name)), PATIENCE_S,
               lambda: folders(cluster.brokers[4], name))
    whole(cluster)


@case()
def s89_a_broker_answers_when_it_has_caught_up(context):
    cluster, node = context.cluster, context.cluster.brokers[4]
    node.stop()
    names = [context.topic(f"{n}") for n in range(40)]
    answer = call(cluster.brokers[1].port, "CreateTopics", 7, {"topics": [
        {"name": n, "num_partitions": 5, "replication_factor": 2, "assignments": [], "configs": []} for n in names],
        "timeout_ms": 30000, "validate_only": False})
    assert {t["error_code"] for t in answer["topics"]} == {0}
    node.launch()

    def first_answer():
        try:
            return call(node.port, "Metadata", 12, {"topics": None, "allow_auto_topic_creation": False})
        except (OSError, Closed):
            return None
    told = wait_until(first_answer, PATIENCE_S, "its first answer")
    assert set(names) <= {t["name"] for t in told["topics"]}, "it spoke before it had the metadata"
    node.start_waiting()
    call(node.port, "DeleteTopics", 5, {"topic_names": names, "timeout_ms": 30000})
    whole(cluster)


@case()
def s101_directories_of_the_old_replicas_are_gone(context):
    """All of them are replaced; the leader too."""
    cluster, name = context.cluster, context.topic()
    create(cluster, name, [1, 2], configs=GONE_AT_ONCE)
    produce(cluster, name)
    reassigned(cluster, name, [3, 4])
    for number in (1, 2):
        wait_until(lambda: folders(cluster.brokers[number], name) == [], PATIENCE_S, lambda: folders(cluster.brokers[number], name))
    assert all(folders(cluster.brokers[n], name) == [f"{name}-0"] for n in (3, 4))
    assert len(rdkafka.read(cluster, name, 200)) == 200


@case()
def s104_metadata_of_every_broker_has_the_new_replicas(context):
    cluster, name = context.cluster, context.topic()
    create(cluster, name, [1, 2])
    produce(cluster, name)
    reassigned(cluster, name, [4, 3])
    def told(number):
        answer = call(cluster.brokers[number].port, "Metadata", 12, {"topics": [{"name": name}], "allow_auto_topic_creation": False})
        p = answer["topics"][0]["partitions"][0]
        return p["leader_id"], p["replica_nodes"], sorted(p["isr_nodes"]), p["offline_replicas"]
    for number in cluster.brokers:
        wait_until(lambda: told(number) == (4, [4, 3], [3, 4], []), PATIENCE_S, lambda: f"node {number}: {told(number)}")


@case()
def s108_producers_see_no_error_while_the_controller_is_killed(context):
    """Partitions on the other nodes: nothing of theirs moves, so nothing has to be sent again."""
    cluster, name = context.cluster, context.topic()
    active = quorum_leader(cluster.any_alive())
    others = [n for n in cluster.brokers if n != active]
    create(cluster, name, others, partitions=3, configs={"min.insync.replicas": "2"})
    cluster.in_sync(name, 3)
    load = Load(cluster, name, 3, retries=0, enable_idempotence=False, message_timeout_ms=10000)
    try:
        load.wait_for(500)
        cluster.brokers[active].kill9()
        wait_until(lambda: quorum_leader(cluster.any_alive()) in others, PATIENCE_S, "another active controller")
        load.wait_for(500)
        cluster.brokers[active].start()
        load.wait_for(100)
    finally:
        load.end()
    assert not load.refused, f"{len(load.refused)} were refused: {set(load.refused)}"
    verify(cluster, load, once=True)
    whole(cluster)
