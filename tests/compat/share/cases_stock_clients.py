"""Share groups with librdkafka's share consumer and with Kafka's own tools."""
from harness import rdkafka
from harness.cases import case
from harness.cluster import Cluster
from harness.commands import send
from harness.processes import run
from harness.topics import alter_configs
from harness.waiting import wait_until
from kafka import kafka

GROUP_RESOURCE = 32


def queue_with(context, values):
    broker = Cluster(context, [context.options.broker], controller=None).start().brokers[1]
    alter_configs(broker.port, "workers", {"share.auto.offset.reset": "earliest"}, GROUP_RESOURCE)
    rdkafka.create(broker, "jobs")
    send(broker, "jobs", values)
    return broker


@case(full=True)
def librdkafka_accepts_releases_and_rejects_shared_records(context):
    library = rdkafka.library()
    broker = queue_with(context, ["ACCEPT", "RELEASE", "REJECT"])
    deliveries = []
    with library.ShareConsumer({"bootstrap.servers": broker.bootstrap, "group.id": "workers", "share.acknowledgement.mode": "explicit"}) as consumer:
        consumer.subscribe(["jobs"])

        def has_had(count):
            for message in consumer.poll(0.2):
                deliveries.append((message.offset(), message.delivery_count()))
                consumer.acknowledge(message, library.AcknowledgeType[message.value().decode()])
            assert not any(consumer.commit_sync().values())
            return len(deliveries) >= count
        wait_until(lambda: has_had(7), 60, lambda: f"seven deliveries: {deliveries}")
        send(broker, "jobs", ["ACCEPT"])
        wait_until(lambda: has_had(8), 30, "the next record")
    assert sorted(deliveries) == [(0, 1), *((1, count) for count in range(1, 6)), (2, 1), (3, 1)]


@case(full=True, within=240)
def kafkas_share_tools_consume_describe_reset_and_delete(context):
    broker = queue_with(context, ["a", "b"])

    def tool(name, line):
        return run(kafka.java(f"org.apache.kafka.tools.consumer.{name}", ["--bootstrap-server", broker.bootstrap, *line.split()]), check=True).stdout

    def consume():
        return tool("ConsoleShareConsumer", "--group workers --topic jobs --max-messages 2").split()
    groups = "group.ShareGroupCommand"
    assert consume() == ["a", "b"]
    assert tool(groups, "--describe --group workers").split()[-5:] == ["workers", "jobs", "0", "2", "0"]
    tool(groups, "--reset-offsets --group workers --topic jobs --to-earliest --execute")
    assert consume() == ["a", "b"]
    tool(groups, "--delete --group workers")
    assert tool(groups, "--list").split() == []
