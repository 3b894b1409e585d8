"""Figures of the transaction coordinator and the group coordinator. The requests come from the tests' raw client, in one thread."""
import contextlib
import dataclasses
import itertools
import statistics
import time
from collections.abc import Callable, Iterator
from typing import Any

from figures import Figure, Setting, notes, with_cpu
from figures_cluster import NODES, ClusterSubject, _asked_until, _in_turn
from harness.batches import batch
from harness.client import Connection, call
from harness.waiting import wait_until
from subjects import new_subject

Message = dict[str, Any]
Runs = dict[str, list[float]]
GROUP_KEY, TRANSACTION_KEY = 0, 1


def find_coordinator(port: int, key: str, key_type: int) -> int:
    def found() -> Message | None:
        coordinator: Message = call(port, "FindCoordinator", 4, {"key_type": key_type, "coordinator_keys": [key]})["coordinators"][0]
        return None if coordinator["error_code"] else coordinator
    return int(wait_until(found, 120, f"a coordinator for {key}")["port"])


def create_topic(subject: ClusterSubject, name: str, replicas: list[list[int]]) -> None:
    response = call(subject.port, "CreateTopics", 7, {"timeout_ms": 120000, "topics": [
        {"name": name, "num_partitions": -1, "replication_factor": -1,
         "assignments": [{"partition_index": index, "broker_ids": ids} for index, ids in enumerate(replicas)]}]})
    assert response["topics"][0]["error_code"] == 0, response


def rotated(leader: int) -> list[int]:
    return sorted(range(1, NODES + 1), key=lambda node: (node - leader) % NODES)


# ---- transactions

TOPIC = "orders"
RECORDS_BY_PARTITION = (4, 3, 3)
TRANSACTIONAL_IDS = 16
TRANSACTIONAL_BATCH = 0x10
CONCURRENT_TRANSACTIONS = 51
REPLICATED_STATE = {"transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2"}


class Producer:
    """A transactional id at transaction.version 2: a Produce adds its partition, and each commit raises the epoch."""

    def __init__(self, name: str, coordinator: Connection, leaders: list[Connection]) -> None:
        self.name, self.coordinator, self.leaders = name, coordinator, leaders
        self.identity = wait_until(self._init, 120, f"a producer id for {name}")

    def _init(self) -> Message | None:
        response: Message = self.coordinator.call("InitProducerId", 5, {"transactional_id": self.name, "transaction_timeout_ms": 60000})
        return None if response["error_code"] else response

    def commit_one(self) -> float:
        """Seconds from sending the records to the response to EndTxn."""
        ids = {key: self.identity[key] for key in ("producer_id", "producer_epoch")}
        produces = [leader.frame("Produce", 12, self._produce(index, ids)) for index, leader in enumerate(self.leaders)]
        started = time.monotonic()
        for leader, frame in zip(self.leaders, produces, strict=True):
            leader.send_bytes(frame)
        for index, leader in enumerate(self.leaders):
            while (code := leader.receive()["responses"][0]["partition_responses"][0]["error_code"]) == CONCURRENT_TRANSACTIONS:
                leader.send("Produce", 12, self._produce(index, ids))
            assert code == 0, f"Produce failed with error {code}"
        self.identity = self.coordinator.call("EndTxn", 5, {"transactional_id": self.name, "committed": True, **ids})
        assert self.identity["error_code"] == 0, self.identity
        return time.monotonic() - started

    def _produce(self, index: int, ids: Message) -> Message:
        records = batch([b"x" * 100] * RECORDS_BY_PARTITION[index], int(time.time() * 1000), base_sequence=0,
                        attributes=TRANSACTIONAL_BATCH, **ids)
        return {"transactional_id": self.name, "acks": -1, "timeout_ms": 30000,
                "topic_data": [{"name": TOPIC, "partition_data": [{"index": index, "records": records}]}]}


@contextlib.contextmanager
def producers_of(subject: ClusterSubject) -> Iterator[list[Producer]]:
    with contextlib.ExitStack() as stack:
        connections = {broker.port: stack.enter_context(Connection(broker.port)) for broker in subject.brokers}
        names = [f"producer-{n}" for n in range(TRANSACTIONAL_IDS)]
        yield [Producer(name, connections[find_coordinator(subject.port, name, TRANSACTION_KEY)], list(connections.values())) for name in names]


def prepare_transactions(subject: ClusterSubject) -> None:
    create_topic(subject, TOPIC, [rotated(node) for node in range(1, NODES + 1)])
    subject.until_served(TOPIC, NODES)
    find_coordinator(subject.port, "any", TRANSACTION_KEY)
    subject.until_served("__transaction_state", 50, within=60)


def commit_for(producers: list[Producer], secs: float) -> list[float]:
    end = time.monotonic() + secs
    return [producer.commit_one() for producer in itertools.takewhile(lambda _: time.monotonic() < end, itertools.cycle(producers))]


_transactions: dict[str, list[dict[str, float]]] = {}


def measure_transactions(setting: Setting) -> dict[str, list[dict[str, float]]]:
    options: Any = setting.options

    def warm(subject: ClusterSubject) -> None:
        prepare_transactions(subject)
        with producers_of(subject) as producers:
            commit_for(producers, options.warmup if subject.name == "kafka" else 1)

    def measure(subject: ClusterSubject) -> dict[str, float]:
        with producers_of(subject) as producers:
            took, cpu = with_cpu(subject.cpu_seconds, lambda: commit_for(producers, options.secs))
        notes.append(f"Transactions, {subject.name}: {len(took):,} samples, p50 {statistics.median(took) * 1000:.2f} ms.")
        return {"p99": statistics.quantiles(took, n=100)[-1] * 1000, "cpu": cpu / len(took) * 1000}

    if not _transactions:
        _transactions.update(_in_turn(setting, warm, measure, REPLICATED_STATE))
    return _transactions


def of_transactions(value: str) -> Callable[[Setting], Runs]:
    return lambda setting: {name: [run[value] for run in runs] for name, runs in measure_transactions(setting).items()}


# ---- a large consumer group

MEMBERS, TOPICS, PARTITIONS = 1000, 10, 1000
CONNECTIONS = 50
JOINS = 4  # in each run
GROUP_TOPICS = [f"many-{n}" for n in range(TOPICS)]


@dataclasses.dataclass
class Member:
    """A member of a consumer group of KIP-848 that takes and gives up partitions at once."""
    id: str
    connection: Connection
    epoch: int = 0
    owned: list[Message] = dataclasses.field(default_factory=list)
    acknowledged: bool = False

    def send_heartbeat(self) -> None:
        request: Message = {"group_id": "large", "member_id": self.id, "member_epoch": self.epoch}
        if self.epoch == 0:
            request |= {"rebalance_timeout_ms": 300000, "subscribed_topic_names": GROUP_TOPICS}
        if not self.acknowledged:
            request["topic_partitions"] = self.owned
        self.connection.send("ConsumerGroupHeartbeat", 1, request)

    def receive(self) -> None:
        response = self.connection.receive()
        assert response["error_code"] == 0, response
        self.epoch, self.acknowledged = response["member_epoch"], not response["assignment"]
        if response["assignment"]:
            self.owned = response["assignment"]["topic_partitions"]

    def heartbeat(self) -> int:
        self.send_heartbeat()
        self.receive()
        return self.epoch

    def partition_count(self) -> int:
        return sum(len(topic["partitions"]) for topic in self.owned)


def heartbeat_until_stable(members: list[Member]) -> None:
    def stable() -> bool:
        for member in members:
            member.send_heartbeat()
        for member in members:
            member.receive()
        counts = [member.partition_count() for member in members]
        return len({member.epoch for member in members}) == 1 and sum(counts) == TOPICS * PARTITIONS and max(counts) - min(counts) <= 1
    wait_until(stable, 300, "a stable group")


def join(members: list[Member], newcomer: Member) -> None:
    """The coordinator may delay the assignment. The others send heartbeats only once it is there, so that a delay costs nothing."""
    wait_until(lambda: newcomer.heartbeat() > members[0].epoch, 60, "a new assignment")
    heartbeat_until_stable([*members, newcomer])


def leave(members: list[Member], leaver: Member) -> None:
    leaver.epoch = -1
    leaver.heartbeat()
    heartbeat_until_stable(members)


def join_cpu_ms(cpu_seconds: Callable[[], float], members: list[Member]) -> float:
    total = 0.0
    for _ in range(JOINS):
        newcomer = Member(f"newcomer-{time.monotonic_ns()}", members[0].connection)
        total += with_cpu(cpu_seconds, lambda member=newcomer: join(members, member))[1]
        leave(members, newcomer)
    return total / JOINS * 1000


def measure_join(setting: Setting) -> Runs:
    """One server after the other, because the members of a group that waits for its turn would expire."""
    options: Any = setting.options
    out: Runs = {}
    for name in setting.brokers():
        subject = new_subject(name, setting.folder / name).start()
        with contextlib.ExitStack() as stack:
            stack.callback(subject.stop)
            for topic in GROUP_TOPICS:
                subject.create(topic, PARTITIONS)
            wait_until_loaded(find_coordinator(subject.port, "large", GROUP_KEY), "large")
            connections = [stack.enter_context(Connection(subject.port, 120)) for _ in range(CONNECTIONS)]
            members = [Member(f"member-{n}", connections[n % CONNECTIONS]) for n in range(MEMBERS)]
            heartbeat_until_stable(members)
            warm_until = time.monotonic() + (options.warmup if name == "kafka" else 0)
            while time.monotonic() < warm_until:
                join_cpu_ms(subject.cpu_seconds, members)
            out[name] = [join_cpu_ms(subject.cpu_seconds, members) for _ in range(options.runs)]
    return out


# ---- loading offsets

GROUPS, OFFSETS_IN_GROUP = 10_000, 100
OFFSETS_TOPIC = "__consumer_offsets"


def wait_until_loaded(port: int, group: str) -> int:
    """Returns how many offsets the group has."""
    def loaded() -> Message | None:
        response: Message = call(port, "OffsetFetch", 8, {"groups": [{"group_id": group, "topics": None}]})["groups"][0]
        return None if response["error_code"] else response
    return sum(len(topic["partitions"]) for topic in _asked_until(loaded, 120)["topics"])


def commit_offsets(subject: ClusterSubject) -> None:
    create_topic(subject, TOPIC, [rotated(1)] * OFFSETS_IN_GROUP)
    subject.until_served(TOPIC, OFFSETS_IN_GROUP)
    port = find_coordinator(subject.port, "any", GROUP_KEY)
    wait_until_loaded(port, "any")
    topics = [{"name": TOPIC, "partitions": [{"partition_index": p, "committed_offset": 1000 + p} for p in range(OFFSETS_IN_GROUP)]}]
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(Connection(port, 120)) for _ in range(CONNECTIONS)]
        for first in range(0, GROUPS, CONNECTIONS):
            for n, connection in enumerate(connections, first):
                connection.send("OffsetCommit", 8, {"group_id": f"group-{n}", "topics": topics})
            for connection in connections:
                response = connection.receive()
                assert not any(partition["error_code"] for partition in response["topics"][0]["partitions"]), response


def move_coordinator(subject: ClusterSubject) -> float:
    """Makes the next node the coordinator. Milliseconds from the election's request until that node serves the last group."""
    node = subject.cluster.in_sync(OFFSETS_TOPIC, NODES)[0]["leader_id"] % NODES + 1
    response = call(subject.port, "AlterPartitionReassignments", 0, {"timeout_ms": 60000, "topics": [
        {"name": OFFSETS_TOPIC, "partitions": [{"partition_index": 0, "replicas": rotated(node)}]}]})
    assert response["responses"][0]["partitions"][0]["error_code"] == 0, response
    subject.cluster.wait_for(OFFSETS_TOPIC, lambda partition: partition["replica_nodes"] == rotated(node), "the new order of replicas")
    started = time.monotonic()
    call(subject.port, "ElectLeaders", 2, {"timeout_ms": 60000, "topic_partitions": [{"topic": OFFSETS_TOPIC, "partitions": [0]}]})
    assert wait_until_loaded(subject.cluster.brokers[node].port, f"group-{GROUPS - 1}") == OFFSETS_IN_GROUP
    return (time.monotonic() - started) * 1000


def measure_load(setting: Setting) -> Runs:
    def warm(subject: ClusterSubject) -> None:
        commit_offsets(subject)
        for _ in range(NODES):
            move_coordinator(subject)
    runs: Runs = _in_turn(setting, warm, move_coordinator, {"offsets.topic.num.partitions": "1"})
    return runs


FIGURES = [
    Figure("txn", "three nodes: transactions of 10 records over 3 partitions, RF 3: commit p99", "ms", of_transactions("p99"),
           share_of_kafka=1 / 2),
    Figure("txn-cpu", "the same: CPU of all nodes for a transaction", "ms", of_transactions("cpu"), share_of_kafka=1 / 3),
    Figure("group-join", "1,000 members over 10,000 partitions: from one join to a stable group, CPU", "ms", measure_join,
           share_of_kafka=1 / 3),
    Figure("offsets-load", "three nodes: a new coordinator loads 1,000,000 offsets", "ms", measure_load, share_of_kafka=1 / 3),
]
