"""moldau txn and kafka-transactions, with an open transaction of librdkafka and hanging ones that raw requests leave behind."""
import time

from harness import rdkafka
from harness.batches import TRANSACTIONAL, batch
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import call, new_producer_id
from harness.cluster import Cluster
from harness.commands import moldau, txn
from harness.kafka_tools import format_at_default_levels, tool
from harness.processes import run
from harness.rdkafka import read_to_end
from harness.waiting import wait_until

TOPIC = "orders"
HOUR_MS = 3_600_000


def kafka_transactions(cluster, line):
    """The rows that Kafka's tool prints, by the names of their columns."""
    output = tool("transactions", "--bootstrap-server", cluster.bootstrap, *line.split())
    rows = [[cell.strip() for cell in row.rstrip("\t").split("\t")] for row in output.splitlines()]
    return [dict(zip(rows[0], row, strict=True)) for row in rows[1:]]


def listed(cluster, options=""):
    return [row["transactional_id"] for row in txn(cluster, f"list {options}")[0]]


def hanging(cluster, options=f"--topic {TOPIC}"):
    return [(row["partition"], row["producer_id"], row["start_offset"]) for row in txn(cluster, f"find-hanging {options}")[0]]


def committed(cluster, partition):
    return list(read_to_end(cluster, TOPIC, partition, "read_committed")[0].values())


def export(cluster):
    return moldau(cluster, "consume", TOPIC, "--exit", "--isolation", "read_committed")


class Transactions:
    """Two brokers; broker 1 leads partition 0, and broker 2 partition 1. They have these transactions:

    partition 0, offset 0: open, of the id "billing"
    partition 0, offset 1: hanging; no coordinator knows its producer
    partition 1, offset 0: hanging; the id "archive" wrote it without adding the partition to a transaction
    partition 1, offset 1: hanging; no coordinator knows its producer. Its record is new, and the others are an hour old
    """

    def __init__(self, context, kind):
        # With verification, no transaction could hang.
        self.cluster = cluster = Cluster(context, [kind] * 2, controller=None, only_brokers=1, properties={
            "transaction.partition.verification.enable": "false", "transaction.state.log.num.partitions": "2"})
        for node in cluster.brokers.values():
            node.properties.update({"broker.session.timeout.ms": "60000", "replica.lag.time.max.ms": "60000"})
            if kind == "kafka":
                format_at_default_levels(node)
        cluster.start()
        run([MOLDAU, "cluster", "health", "--wait", "-b", cluster.bootstrap], check=True)
        run([MOLDAU, "topic", "create", TOPIC, "--replica-assignment", "1:2,2:1", "-b", cluster.bootstrap], check=True)
        cluster.in_sync(TOPIC, 2)
        assert listed(cluster) == [] and hanging(cluster) == []

        self.began = int(time.time() * 1000)
        self.billing = rdkafka.producer(cluster, transactional_id="billing", transaction_timeout_ms=600_000, log_level=0)
        self.billing.init_transactions(60)
        self.billing.begin_transaction()
        self.billing.produce(TOPIC, b"billed", partition=0, timestamp=self.began - HOUR_MS)
        assert self.billing.flush(60) == 0
        self.anonymous, self.recent = (new_producer_id(cluster.brokers[1].port) for _ in range(2))
        self.archive = wait_until(lambda: self._init_producer("archive"), 60, "a producer id for archive")["producer_id"]
        self._write(0, "lost", self.anonymous, self.began - HOUR_MS)
        self._write(1, "archive", self.archive, self.began - HOUR_MS)
        self._write(1, "lost too", self.recent, self.began)
        for partition in (0, 1):
            rdkafka.produce_all(cluster, TOPIC, [{"value": b"plain"}], partition=partition)

    def _init_producer(self, name):
        request = {"transactional_id": name, "transaction_timeout_ms": 60_000}
        responses = (call(node.port, "InitProducerId", 4, request) for node in self.cluster.brokers.values())
        return next((response for response in responses if response["error_code"] == 0), None)

    def _write(self, partition, name, producer_id, timestamp):
        """Produce version 11 is the last that does not add the partition to the transaction."""
        records = batch([b"hanging"], timestamp, producer_id=producer_id, producer_epoch=0, base_sequence=0, attributes=TRANSACTIONAL)
        request = {"transactional_id": name, "acks": -1, "timeout_ms": 30_000,
                   "topic_data": [{"name": TOPIC, "partition_data": [{"index": partition, "records": records}]}]}
        response = call(self.cluster.brokers[partition + 1].port, "Produce", 11, request)
        assert response["responses"][0]["partition_responses"][0]["error_code"] == 0, response


def check_list_and_describe(scene):
    cluster = scene.cluster
    archive, billing = txn(cluster, "list")[0]
    assert (archive["transactional_id"], archive["state"], archive["producer_id"]) == ("archive", "Empty", scene.archive)
    assert (billing["transactional_id"], billing["state"]) == ("billing", "Ongoing")
    assert {archive["coordinator"], billing["coordinator"]} == {1, 2}
    assert listed(cluster, "--state Ongoing") == ["billing"]
    assert listed(cluster, "--transactional-id-pattern a.*e") == ["archive"]
    assert "billing" in listed(cluster, "--duration-filter 0") and "billing" not in listed(cluster, f"--duration-filter {HOUR_MS}")
    assert "not a transaction state" in txn(cluster, "list --state Going", 2)[1]
    assert "regular expression" in txn(cluster, "list --transactional-id-pattern (", 2)[1]

    (ongoing, empty), errors = txn(cluster, "describe billing nobody archive", 1)
    assert "nobody: TRANSACTIONAL_ID_NOT_FOUND" in errors
    assert billing.items() <= ongoing.items() and archive.items() <= empty.items()
    assert ongoing["timeout_ms"] == 600_000 and ongoing["partitions"] == [{"topic": TOPIC, "partition": 0}]
    assert scene.began <= ongoing["start_time_ms"] <= ongoing["start_time_ms"] + ongoing["duration_ms"] <= time.time() * 1000
    assert (empty["start_time_ms"], empty["duration_ms"], empty["partitions"]) == (None, None, [])
    table = run([MOLDAU, "txn", "list", "-b", cluster.bootstrap], check=True).stdout
    assert table.split()[:5] == ["TRANSACTIONAL-ID", "COORDINATOR", "PRODUCER-ID", "STATE", "archive"]


def check_find_hanging(scene):
    cluster, old = scene.cluster, [(0, scene.anonymous, 1), (1, scene.archive, 0)]
    assert hanging(cluster) == hanging(cluster, "--broker-id 1") == old
    assert hanging(cluster, f"--topic {TOPIC} --partition 1") == old[1:]
    assert hanging(cluster, f"--topic {TOPIC} --max-transaction-timeout 0") == [*old, (1, scene.recent, 1)]
    assert hanging(cluster, f"--topic {TOPIC} --max-transaction-timeout 120") == []
    warnings = moldau(cluster, "cluster", "health").stderr
    assert f"--topic {TOPIC} --partition 0 --start-offset 1`" in warnings and "--partition 0 --start-offset 0" not in warnings
    assert "--topic or --broker-id" in txn(cluster, "find-hanging", 2)[1]
    assert "does not exist" in txn(cluster, "find-hanging --topic other", 1)[1]
    assert "no partition 2" in txn(cluster, f"find-hanging --topic {TOPIC} --partition 2", 1)[1]
    assert "broker 9 is unknown" in txn(cluster, "find-hanging --broker-id 9", 1)[1]


def check_abort(scene):
    cluster, abort = scene.cluster, f"abort --topic {TOPIC}"
    assert "orders-0: reading stops at offset 0 of 3, because a transaction is open" in export(cluster).stderr
    for wrong in ("-p 0", "-p 0 --producer-id 1", "-p 0 --start-offset -1", "-p 0 --start-offset ''", "-p '' --start-offset 0",
                  "-p 0 --start-offset 0 --producer-id 1 --producer-epoch 0 --coordinator-epoch 0"):
        txn(cluster, f"{abort} {wrong}", 2)
    assert "no open transaction starts at offset 2" in txn(cluster, f"{abort} -p 0 --start-offset 2", 1)[1]
    assert "not hanging: transactional id billing" in txn(cluster, f"{abort} -p 0 --start-offset 0 --dry-run")[1]
    assert "was not aborted" in txn(cluster, f"{abort} -p 0 --start-offset 0", 1)[1]
    planned, errors = txn(cluster, f"{abort} -p 0 --start-offset 1 --dry-run")
    assert errors == "moldau txn abort: dry run: nothing was changed\n" and len(hanging(cluster)) == 2

    scene.billing.commit_transaction(60)
    wait_until(lambda: committed(cluster, 0) == [b"billed"], 60, "the commit, and nothing after the hanging transaction")
    assert txn(cluster, f"{abort} -p 0 --start-offset 1") == (planned, "")
    assert committed(cluster, 0) == [b"billed", b"plain"]

    txn(cluster, f"{abort} -p 1 --start-offset 0 --yes")
    assert committed(cluster, 1) == []
    txn(cluster, f"{abort} -p 1 --producer-id {scene.recent} --producer-epoch 0 --coordinator-epoch -1")
    assert committed(cluster, 1) == [b"plain"]
    assert export(cluster).stderr == ""
    assert hanging(cluster, f"--topic {TOPIC} --max-transaction-timeout 0") == []

    with_epoch = f"{abort} -p 1 --producer-id {scene.recent} --coordinator-epoch 0 --producer-epoch"
    txn(cluster, f"{with_epoch} 1")
    assert "INVALID_PRODUCER_EPOCH" in txn(cluster, f"{with_epoch} 0", 1)[1]


def check_without_a_coordinator(scene):
    """Each partition of __transaction_state has one replica. Without it, its open transactions must not pass for hanging ones."""
    cluster = scene.cluster
    name = next(row["transactional_id"] for row in txn(cluster, "list")[0] if row["coordinator"] == 2)
    producer = rdkafka.producer(cluster, transactional_id=name, transaction_timeout_ms=600_000, log_level=0)
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce(TOPIC, b"open", partition=0, timestamp=scene.began - HOUR_MS)
    assert producer.flush(60) == 0
    cluster.brokers[2].stop()
    wait_until(lambda: any(p["leader_id"] < 0 for p in cluster.partitions("__transaction_state").values()), 60, "an offline partition")
    rows, errors = txn(cluster.brokers[1], "list --timeout 2", 1)
    assert [row["coordinator"] for row in rows] == [1] and "has no leader" in errors
    assert txn(cluster.brokers[1], f"find-hanging --topic {TOPIC} --timeout 2", 1)[0] is None


def check_all_actions(scene):
    check_list_and_describe(scene)
    check_find_hanging(scene)
    check_abort(scene)
    check_without_a_coordinator(scene)


def check_both_find_the_same(cluster):
    theirs = [list(row.values()) for row in kafka_transactions(cluster, f"find-hanging --topic {TOPIC}")]
    ours = [[str(value) for value in row.values()] for row in txn(cluster, f"find-hanging --topic {TOPIC}")[0]]
    assert len(ours) == 2 and sorted(row[:-1] for row in theirs) == [row[:-1] for row in ours]  # without the minutes, which grow


@case(full=True, within=420)
def tool_transactions(context):
    scene = Transactions(context, context.options.broker)
    cluster = scene.cluster

    def columns(line, *names):
        return sorted(tuple(row[name] for name in names) for row in kafka_transactions(cluster, line))
    archive, billing = ({key: str(value) for key, value in row.items()} for row in txn(cluster, "describe archive billing")[0])
    assert columns("list", "TransactionalId", "Coordinator", "ProducerId", "TransactionState") == [
        ("archive", archive["coordinator"], str(scene.archive), "Empty"), ("billing", billing["coordinator"], billing["producer_id"], "Ongoing")]
    assert columns("describe --transactional-id billing", "ProducerId", "TransactionState", "TransactionTimeoutMs", "CurrentTransactionStartTimeMs",
                   "TopicPartitions") == [(billing["producer_id"], "Ongoing", "600000", billing["start_time_ms"], f"{TOPIC}-0")]
    written = str(scene.began - HOUR_MS)
    assert columns(f"describe-producers --topic {TOPIC} --partition 0", "CurrentTransactionStartOffset", "ProducerId", "LastSequence",
                   "LastTimestamp") == [("0", billing["producer_id"], "0", written), ("1", str(scene.anonymous), "0", written)]
    check_both_find_the_same(cluster)

    kafka_transactions(cluster, f"abort --topic {TOPIC} --partition 0 --start-offset 1")
    assert hanging(cluster) == [(1, scene.archive, 0)] and committed(cluster, 0) == []
    kafka_transactions(cluster, "forceTerminateTransaction --transactionalId billing")
    wait_until(lambda: committed(cluster, 0) == [b"plain"], 60, "the record after both aborted transactions")
    assert rdkafka.refused(lambda: scene.billing.commit_transaction(60)) == "_FENCED"


@case(full=True, within=420)
def txn_command_works_against_kafka(context):
    scene = Transactions(context, "kafka")
    check_both_find_the_same(scene.cluster)
    check_all_actions(scene)


@case(within=180)
def txn_command_lists_describes_finds_and_aborts(context):
    check_all_actions(Transactions(context, context.options.broker))
