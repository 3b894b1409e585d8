"""What the log and the metrics say about requests and the changes that they make."""
import re

from harness.admin_port import metrics
from harness.cases import case
from harness.client import Connection
from harness.cluster import Cluster
from harness.waiting import wait_until

TOPIC, BROKER, BROKER_LOGGER = 2, 4, 8


def expect_line(node, pattern):
    wait_until(lambda: re.search(pattern, node.log.read_text()), 30, lambda: f"{pattern} in\n{node.log_tail()}")


def set_config(connection, kind, resource, key, value):
    resources = [{"resource_type": kind, "resource_name": resource, "configs": [{"name": key, "config_operation": 0, "value": value}]}]
    response = connection.call("IncrementalAlterConfigs", 1, {"resources": resources}, client_id="ops")
    assert response["responses"][0]["error_code"] == 0, response


@case()
def the_controller_logs_changes_with_client_and_cause(context):
    """The requests reach the controller in Envelopes."""
    cluster = Cluster(context, ["moldau", "moldau"])
    cluster.start()
    controller, (first, second) = cluster.controller, cluster.brokers.values()
    client = r' request from client "ops" at 127\.0\.0\.1'
    expect_line(controller, r"registered broker 2 with epoch \d+; cause: BrokerRegistration request from broker 2")
    expect_line(controller, "unfenced broker 2; cause: BrokerHeartbeat request from broker 2")
    with Connection(first.port) as connection:
        topic = {"name": "orders", "num_partitions": 2, "replication_factor": 2, "configs": [{"name": "retention.ms", "value": "5000"}]}
        connection.call("CreateTopics", 7, {"topics": [topic], "timeout_ms": 30000}, client_id="ops")
        expect_line(controller, r'created topic orders \(id \S+\) with 2 partitions, replication factor 2, '
                                'retention.ms="5000"; cause: CreateTopics' + client)
        grown = {"name": "orders", "count": 3, "assignments": None}
        connection.call("CreatePartitions", 3, {"topics": [grown], "timeout_ms": 30000}, client_id="ops")
        expect_line(controller, "added 1 partition to topic orders; cause: CreatePartitions" + client)
        set_config(connection, TOPIC, "orders", "retention.ms", "7000")
        expect_line(controller, 'changed the configuration of topic orders: retention.ms="7000"; cause: IncrementalAlterConfigs' + client)
        set_config(connection, BROKER, "1", "listener.name.plaintext.ssl.key.password", "swordfish")
        expect_line(controller, r'ssl.key.password"=\[hidden\]')
        second.kill9()
        for change in ("fenced broker 2", "elected a new leader for .*", "shrank the ISR of 3 partitions: .*"):
            expect_line(controller, f" {change}; cause: broker 2 crashed")
        connection.call("UnregisterBroker", 0, {"broker_id": 2}, client_id="ops")
        expect_line(controller, "unregistered broker 2; cause: UnregisterBroker" + client)
        connection.call("DeleteTopics", 5, {"topic_names": ["orders"], "timeout_ms": 30000}, client_id="ops")
        expect_line(controller, r"deleted topic orders \(id \S+\) with 3 partitions; cause: DeleteTopics" + client)
    assert "swordfish" not in controller.log.read_text() + first.log.read_text()
    assert metrics(controller)['kafka_network_requestmetrics_remotetimems_sum{request="FetchFollower"}'] > 0


@case()
def debug_shows_requests_while_it_is_on(context):
    broker = context.new_broker(kind="moldau").start()
    with Connection(broker.port) as connection:
        connection.call("Metadata", 12, {"topics": []}, client_id="before")
        set_config(connection, BROKER_LOGGER, "1", "api", "DEBUG")
        connection.call("Metadata", 12, {"topics": []}, client_id="during\n")
        set_config(connection, BROKER_LOGGER, "1", "api", "INFO")
        connection.call("Metadata", 12, {"topics": []}, client_id="after")
        set_config(connection, BROKER_LOGGER, "1", "api", "WARN")
    expect_line(broker, 'set the level of logger api to WARN; cause: IncrementalAlterConfigs request from client "ops"')
    expect_line(broker, r'DEBUG .*completed Metadata v12 request \(correlation id \d+\) from client "during\\n" at 127\.0\.0\.1:\d+ .* in \d+ us')
    assert not re.search('"before"|"after"', broker.log.read_text())
    seen = metrics(broker)
    times = [seen[f'kafka_network_requestmetrics_{phase}timems_sum{{request="Metadata"}}']
             for phase in ("total", "requestqueue", "local", "remote", "responsequeue", "responsesend")]
    assert times[0] > 0 and abs(times[0] - sum(times[1:])) < 0.05, times
