"""Flink keeps running totals exactly once, in Avro with the built-in schema registry. (./dev release-check pipelines)"""
import collections
import io
import shutil

import pytest

from clients import clients
from compat.pipelines.pipeline import (MARKS, PATIENCE_S, PROPERTIES, Application, Feed, Reader, assert_same_by_key,
                                       delete_and_undelete, kill_and_restart, slow_down_and_recover, wait_for_offsets)
from compat.recovery.undoing import Store
from harness import topics
from harness.cluster import kill_together
from harness.registry import registry_cluster
from harness.venv import require
from harness.waiting import wait_until

pytestmark = MARKS
ACCOUNTS = 6
RECORDS_PER_SCHEMA = 100
INPUT_SCHEMAS = 200
FLINK = {"execution.checkpointing.interval": "1s", "execution.checkpointing.externalized-checkpoint-retention": "RETAIN_ON_CANCELLATION",
         "restart-strategy.type": "fixed-delay", "restart-strategy.fixed-delay.attempts": 20, "pipeline.max-parallelism": 12,
         "jobmanager.bind-host": "127.0.0.1", "taskmanager.bind-host": "127.0.0.1", "rest.bind-address": "127.0.0.1", "rest.bind-port": 0}


def payments(registry):
    """Returns the function that encodes payment n. Its schema changes with n, so Flink keeps fetching schemas."""
    fields = [{"name": "account", "type": "string"}, {"name": "amount", "type": "long"}]
    schemas = [{"type": "record", "name": "Payment", "fields": [{"name": f"note{n}", "type": "string", "default": ""}, *fields]}
               for n in range(INPUT_SCHEMAS)]
    ids, write = [registry.register("payments-value", schema) for schema in schemas], require("fastavro").schemaless_writer

    def encode(n):
        version, body = n // RECORDS_PER_SCHEMA % INPUT_SCHEMAS, io.BytesIO()
        write(body, schemas[version], {"account": str(n % ACCOUNTS), "amount": n})
        return b"\0" + ids[version].to_bytes(4) + body.getvalue()
    return encode


def totals(count):
    sums = collections.Counter()
    for n in range(count):
        sums[n % ACCOUNTS] += n
        yield n % ACCOUNTS, {"amount": n, "total": sums[n % ACCOUNTS], f"note{n // RECORDS_PER_SCHEMA}": None}


@pytest.mark.parametrize("naming", ["INCREMENTING", "POOLING"])  # a new transactional id for each checkpoint, or a few that are reused
def test_flink_with_avro_survives_kills(context, naming):
    flink = Application(context, "FlinkTotals", clients.flink_jars())
    cluster, registries = registry_cluster(context, controller=None, properties=PROPERTIES)
    topics.create(cluster, "payments", 3, ACCOUNTS)
    topics.create(cluster, "totals", 3, 3)
    checkpoints = context.folder / "checkpoints"

    def last_checkpoint():
        complete = [path.parent for path in checkpoints.glob("*/chk-*/_metadata")]
        return max(complete, key=lambda folder: int(folder.name.removeprefix("chk-")), default=None)

    def start_flink(parallelism):
        settings = FLINK | {"parallelism.default": parallelism, "execution.checkpointing.dir": checkpoints.as_uri()}
        if checkpoint := last_checkpoint():
            settings["execution.state-recovery.path"] = checkpoint.as_uri()
        flink.start(cluster.bootstrap, ",".join(registry.url for registry in registries.values()), naming, RECORDS_PER_SCHEMA,
                    *(f"{key}={value}" for key, value in settings.items()))

    def progress():  # includes a schema that Flink has not registered yet
        output.wait_for(feed.count + RECORDS_PER_SCHEMA + 1, feed.check, flink.check)

    def registry_leader():
        return cluster.brokers[cluster.in_sync("_schemas", 3)[0]["leader_id"]]

    feed = context.close_at_end(Feed(cluster, "payments", ACCOUNTS, 200, payments(registries[1])))
    output = context.close_at_end(Reader(cluster, "totals"))
    start_flink(2)
    progress()
    slow_down_and_recover(cluster, "totals", progress)
    delete_and_undelete(cluster, "totals", output, feed, 600, progress)
    for broker in cluster.brokers.values():
        kill_and_restart(cluster, broker, progress)
    kill_and_restart(cluster, registry_leader(), progress)

    def rescale():
        """Kills Flink as it begins to commit. The next one must finish those transactions, abort the later ones, and fetch its schemas."""
        earlier = last_checkpoint()
        wait_until(lambda: last_checkpoint() not in (earlier, None), PATIENCE_S, "a new checkpoint")
        flink.process.kill9()
        start_flink(next(parallelisms))
        progress()
    parallelisms = iter((3, 1))
    kill_and_restart(cluster, registry_leader(), rescale)

    count = feed.finish()
    wait_for_offsets(cluster, "flink", "payments", count)
    output.wait_for(count, flink.check)
    records = output.confirmed(cluster)
    client = require("confluent_kafka.schema_registry").SchemaRegistryClient({"url": registries[1].url})
    decode = require("confluent_kafka.schema_registry.avro").AvroDeserializer(client)
    where = require("confluent_kafka.serialization").SerializationContext("totals", "value")
    assert_same_by_key([(int(record.key), decode(record.value, where)) for record in records], totals(count))

    assert "RUNNING to FAILED" not in flink.log.read_text(), "a task has failed, and only its restart has hidden that"

    # Each schema has one id and one version, although several tasks have registered it, some of them more than once.
    ids = {int.from_bytes(record.value[1:5]) for record in records}
    assert len(ids) == (count - 1) // RECORDS_PER_SCHEMA + 1
    for registry in registries.values():
        assert registry.call("GET", "subjects", "totals-value", "versions") == list(range(1, len(ids) + 1))
        assert {registry.call("GET", "subjects", "totals-value", "versions", n + 1)["id"] for n in range(len(ids))} == ids


def test_flink_resumes_in_a_restored_cluster_from_an_older_checkpoint(context):
    flink, store = Application(context, "FlinkTotals", clients.flink_jars()), Store(context)
    cluster, registries = registry_cluster(context, controller=None, properties=PROPERTIES)
    topics.create(cluster, "payments", 3, ACCOUNTS)
    topics.create(cluster, "totals", 3, 3)
    checkpoints = context.folder / "checkpoints"

    def start_flink(*more):
        settings = FLINK | {"parallelism.default": 2, "execution.checkpointing.dir": checkpoints.as_uri(),
                            "execution.checkpointing.num-retained": 1000}
        flink.start(cluster.bootstrap, ",".join(registry.url for registry in registries.values()), "INCREMENTING", RECORDS_PER_SCHEMA,
                    *(f"{key}={value}" for key, value in settings.items()), *more)
    feed = context.close_at_end(Feed(cluster, "payments", ACCOUNTS, 200, payments(registries[1])))
    output = context.close_at_end(Reader(cluster, "totals"))
    start_flink()
    output.wait_for(1, feed.check, flink.check)
    output.wait_for(feed.count, feed.check, flink.check)
    older = max(checkpoints.glob("*/chk-*/_metadata"), key=lambda path: int(path.parent.name.removeprefix("chk-"))).parent
    output.wait_for(feed.count + 200, feed.check, flink.check)
    count = feed.finish()
    assert store.take(cluster)["atomic"]
    flink.process.kill9()
    kill_together(*cluster.brokers.values())
    for broker in cluster.brokers.values():
        shutil.rmtree(broker.data)

    cluster, registries = registry_cluster(context, controller=None, properties=PROPERTIES, formatted=False, prefix="restored")
    store.call(cluster, "restore")
    output = context.close_at_end(Reader(cluster, "totals"))
    start_flink(f"execution.state-recovery.path={older.as_uri()}")
    client = require("confluent_kafka.schema_registry").SchemaRegistryClient({"url": registries[1].url})
    decode = require("confluent_kafka.schema_registry.avro").AvroDeserializer(client)
    where = require("confluent_kafka.serialization").SerializationContext("totals", "value")
    expected, seen = {(total["amount"], total["total"]) for _, total in totals(count)}, []

    def has_resumed():
        """What Flink wrote between the checkpoint and the point comes twice, with the same totals."""
        flink.check()
        output.poll()
        seen.extend((row["amount"], row["total"]) for row in (decode(record.value, where) for record in output.records[len(seen):]))
        assert set(seen) <= expected
        return len(seen) > len(set(seen)) == count
    wait_until(has_resumed, 90, lambda: f"{count} totals; there are {len(set(seen))}\n{flink.process.output()[-3000:]}")
