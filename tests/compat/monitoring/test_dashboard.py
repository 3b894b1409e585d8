"""The series of ISR changes, lag and errors, and the shipped Grafana dashboard."""
import json
import re
import subprocess

import pytest
from compat.monitoring.alert_rules import commit_offset, prometheus_program, promtool
from harness import ROOT
from harness.admin_port import metrics
from harness.broker import MOLDAU
from harness.cluster import Cluster
from harness.processes import free_port, run
from harness.waiting import wait_until


@pytest.fixture
def cluster(context):
    """Has the topic t with a record, and has refused to create it again."""
    nodes = Cluster(context, ["moldau"] * 2, properties={"offsets.topic.num.partitions": "1", "replica.fetch.max.bytes": "1000"}).start()
    for code in (0, 1):
        assert run([MOLDAU, "topic", "create", "t", "--replica-assignment", "1:2", "-b", nodes.bootstrap]).returncode == code
    run([MOLDAU, "produce", "t", "-b", nodes.bootstrap], input=b"a\n", check=True)
    return nodes


def test_metrics_count_isr_changes_lag_and_errors(context, cluster):
    leader, follower = cluster.brokers.values()
    errors = 'kafka_network_requestmetrics_errors_total{request="CreateTopics",error="TOPIC_ALREADY_EXISTS"}'
    assert sum(metrics(node).get(errors, 0) for node in cluster.nodes.values()) == 1
    assert metrics(leader)["kafka_server_kafkaserver_brokerstate"] == 3

    def alter(words):
        run([MOLDAU, "config", "alter", *words.split(), "-b", leader.bootstrap], check=True)
    follower.stop()
    alter("topic t --set leader.replication.throttled.replicas=*")
    alter("broker 1 --set leader.replication.throttled.rate=10")
    for _ in range(3):
        run([MOLDAU, "produce", "t", "-b", leader.bootstrap], input=b"a" * 5000, check=True)
    follower.start()
    lag = 'kafka_server_replicafetchermanager_maxlag{clientId="Replica"}'
    wait_until(lambda: 1 <= metrics(follower).get(lag, 0) <= 3, 30, "the lag")
    alter("topic t --delete leader.replication.throttled.replicas")
    wait_until(lambda: metrics(leader)["kafka_server_replicamanager_isrexpands_total"] == 1, 60, "the ISR")
    assert metrics(leader)["kafka_server_replicamanager_isrshrinks_total"] == 1
    assert metrics(follower)[lag] == 0


@pytest.mark.full
def test_every_query_of_the_dashboard_has_data_in_prometheus(context, cluster):
    wait_until(lambda: commit_offset(cluster), 60, "a committed offset")
    targets = [f"127.0.0.1:{node.admin_port}" for node in cluster.nodes.values()]
    config, address = context.folder / "prometheus.yml", f"127.0.0.1:{free_port()}"
    aliases = ROOT / "packaging/prometheus-aliases.yml"
    config.write_text(json.dumps({"global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": [str(aliases)],
                                  "scrape_configs": [{"job_name": "shop", "static_configs": [{"targets": targets}]}]}))
    panels = json.loads((ROOT / "packaging/grafana-dashboard.json").read_text())["panels"]
    queries = [target["expr"].replace("$job", "shop").replace("$__rate_interval", "1m") for panel in panels for target in panel["targets"]]
    assert queries
    queries += re.findall(r"record: (\w+)", aliases.read_text())
    with subprocess.Popen([prometheus_program("prometheus"), f"--config.file={config}", f"--web.listen-address={address}",
                           f"--storage.tsdb.path={context.folder}/series"]) as server:
        try:
            for query in queries:
                wait_until(lambda query=query: "=>" in promtool("query", "instant", f"http://{address}", query, check=False).stdout, 60, query)
        finally:
            server.kill()
