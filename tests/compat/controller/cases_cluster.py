"""Several nodes: brokers apart from their controllers, of Moldau and of Apache Kafka, and nodes of both roles."""
import json

from harness import bodies
from harness.broker import CONTROLLER_ID
from harness.cases import case
from harness.client import Connection, call, new_producer_id
from harness.cluster import Cluster, quorum_leader
from harness.commands import kcat, moldau, receive, send
from harness.topics import PATIENCE_S, alter_configs, create_unreplicated, knows
from harness.waiting import wait_until


def described(broker, *options):
    """Of `moldau cluster describe`: the exit code, the controller, and of each broker whether it is marked as that."""
    done = moldau(broker, "cluster", "describe", "--format", "json", *options, check=False)
    assert ("no active controller is known" in done.stderr) == (done.returncode != 0), done
    told = json.loads(done.stdout)
    return done.returncode, told["controller"], [b["controller"] for b in told["brokers"]]


def works(context, broker):
    """What clients do with a broker whose controller is elsewhere."""
    name = context.topic("made")
    create_unreplicated(broker, name, partitions=2)
    again = call(broker.port, "CreateTopics", 7, bodies.create(name))["topics"][0]
    assert again["error_code"] == 36, again  # TOPIC_ALREADY_EXISTS
    lines = [f"line-{n}" for n in range(500)]
    send(broker, name, lines, "-p", "1")
    assert receive(broker, name, "-p", "1", form="%s\\n") == lines
    send(broker, context.topic("by-itself"), lines, "-X", "enable.idempotence=true")  # created for the producer
    assert receive(broker, context.topic("by-itself"), form="%s\\n") == lines
    assert new_producer_id(broker.port) >= 0

    alter_configs(broker.port, name, {"retention.ms": "123456"})
    asked = {"resources": [{"resource_type": 2, "resource_name": name, "configuration_keys": ["retention.ms"]}]}
    wait_until(lambda: call(broker.port, "DescribeConfigs", 4, asked)["results"][0]["configs"][0]["value"] == "123456",
               PATIENCE_S, "the changed configuration")

    growth = {"timeout_ms": 20000, "validate_only": False, "topics": [{"name": name, "count": 3, "assignments": None}]}
    assert call(broker.port, "CreatePartitions", 3, growth)["results"][0]["error_code"] == 0
    gone = call(broker.port, "DeleteTopics", 6, {"timeout_ms": 20000, "topics": [{"name": name}]})["responses"][0]
    assert gone["error_code"] == 0, gone
    wait_until(lambda: not knows(broker, name), PATIENCE_S, "the topic to be gone")

    group = kcat(broker, "-G", "clustered", "-e", "-q", "-X", "auto.offset.reset=earliest", context.topic("by-itself")).stdout
    assert group.splitlines() == lines, group[:200]


def under(context, controller_kind):
    controller, broker = Cluster(context, [context.options.broker], controller_kind).start().nodes.values()
    works(context, broker)
    assert quorum_leader(broker) == CONTROLLER_ID
    return controller, broker


@case(within=300)
def a_broker_apart_from_its_controller(context):
    controller, broker = under(context, context.options.broker)
    # The controller is away for a while: what clients ask meanwhile waits for it.
    with Connection(broker.port, PATIENCE_S) as connection:
        controller.kill9()
        connection.send("CreateTopics", 7, bodies.create(context.topic("waiting")))
        controller.start()
        answer = connection.receive()["topics"][0]
        assert answer["error_code"] == 0, answer
    broker.stop()
    broker.start()
    assert receive(broker, context.topic("by-itself"), form="%s\\n")[:1] == ["line-0"]
    broker.kill9()
    broker.start()
    assert len(receive(broker, context.topic("by-itself"), form="%s\\n")) == 500
    assert described(broker) == (0, CONTROLLER_ID, [False])
    controller.stop()
    assert described(broker, "--timeout", "3") == (1, None, [False])  # the broker itself names some broker as the controller
    controller.start()
    broker.stop()
    controller.stop()


@case(full=True, within=300)
def a_broker_under_a_kafka_controller(context):
    controller, broker = under(context, "kafka")
    broker.stop()
    del broker.properties["controller.quorum.voters"]
    broker.properties["controller.quorum.bootstrap.servers"] = f"127.0.0.1:{controller.port}"
    broker.start()
    assert len(receive(broker, context.topic("by-itself"), form="%s\\n")) == 500
    broker.stop()


@case(within=300)
def three_nodes_of_both_roles(context):
    voters = Cluster(context, [context.options.broker] * 3, controller=None).start().brokers
    nodes = list(voters.values())
    for number, node in enumerate(nodes):
        create_unreplicated(node, context.topic(f"of-{number}"), partitions=3)
        lines = [f"{number}-{n}" for n in range(100)]
        send(node, context.topic(f"of-{number}"), lines, "-p", "0")
        for reader in nodes:
            assert receive(reader, context.topic(f"of-{number}"), "-p", "0", form="%s\\n") == lines
    leader = quorum_leader(nodes[0])
    assert leader in voters and all(quorum_leader(node) == leader for node in nodes)

    nodes[leader - 1].kill9()
    rest = [node for node in nodes if node.alive]
    wait_until(lambda: quorum_leader(rest[0]) not in (-1, leader), PATIENCE_S, "another leader of the quorum")
    create_unreplicated(rest[0], context.topic("after"))
    wait_until(lambda: knows(rest[1], context.topic("after")), PATIENCE_S, "the topic at the other node")
    nodes[leader - 1].start()
    wait_until(lambda: knows(nodes[leader - 1], context.topic("after")), PATIENCE_S, "the topic at the node that is back")
    for node in nodes:
        node.stop()


@case()
def one_of_several_makes_up_no_id(context):
    """Each would found a cluster of its own: it waits, says for whom, and can be stopped."""
    node = context.new_broker(kind="moldau")
    node.formatted = False
    node.properties["controller.quorum.voters"] += ",2@127.0.0.1:1"
    node.launch()
    node.process.wait_for_line("no response from 2@127.0.0.1:1", 30)
    assert "Start the missing voters" in node.log_tail(), node.log_tail()
    assert "version=2" in (node.data / "meta.properties").read_text()
    node.stop()
