"""Sizes, versions, groups by state, the debug bundle, and the manual's export of a topic."""
import re

from compat.security.users import PASSWORD, add_sasl_listener
from harness.acls import acl, add_users, log_in
from harness.admin_port import metrics
from harness.broker import MOLDAU
from harness.cluster import Cluster
from harness.commands import answer, moldau
from harness.processes import run
from harness.waiting import wait_until


def test_a_trim_frees_what_its_dry_run_says(context):
    cluster = Cluster(context, ["moldau"] * 2, properties={"log.retention.check.interval.ms": "200", "log.initial.task.delay.ms": "0"}).start()
    moldau(cluster, "topic", "create", "a", "large", "-r", "2", "-c", "segment.bytes=1048576")
    for _ in range(3):
        moldau(cluster, "produce", "large", input=b"x" * 400_000)
    before, empty = answer(cluster, "topic", "list", "--sizes")
    assert empty["size"] == 0 and before["size_of_all_replicas"] == 2 * before["size"] > 2_400_000
    assert answer(cluster, "topic", "describe", "large", "--sizes")[0]["partitions"][0]["size"] == before["size"]
    assert "frees no space" in moldau(cluster, "topic", "trim", "large", "--before", "1", "--dry-run").stderr
    freed = answer(cluster, "topic", "trim", "large", "--before", "2", "--dry-run")[0]["freed_bytes"]
    assert freed > 1_600_000
    moldau(cluster, "topic", "trim", "large", "--before", "2")
    wait_until(lambda: answer(cluster, "topic", "list", "--sizes")[0]["size_of_all_replicas"] == 2 * before["size"] - freed, 60, "the space")
    cluster.brokers[2].stop()
    assert answer(cluster.brokers[1], "topic", "list", "--sizes")[0]["size_of_all_replicas"] is None
    version = run([MOLDAU, "--version"]).stdout.strip()
    assert [row["version"] for row in answer(cluster.brokers[1], "cluster", "brokers")] == [version, None]
    assert f"\n{version}\n" in run([MOLDAU, "debug", "bundle", "-b", f"127.0.0.1:{cluster.controller.port}"], check=True).stdout


def test_a_bundle_has_no_secrets_or_records(context):
    node = context.new_broker({"offsets.topic.num.partitions": "1", "group.initial.rebalance.delay.ms": "0", "my.plugin.token": PASSWORD})
    add_sasl_listener(node)
    node.start()
    moldau(node, "config", "alter", "broker-logger", "1", "--set", "root=TRACE")
    moldau(node, "config", "alter", "broker", "1", "--set", f"listener.name.sasl.ssl.key.password={PASSWORD}")
    moldau(node, "topic", "create", "orders")
    moldau(node, "produce", "orders", input=PASSWORD.encode())
    moldau(node, "consume", "orders", "--group", "g", "--exit")
    bundle = moldau(node, "debug", "bundle")
    assert PASSWORD not in bundle.stdout and bundle.stderr == ""
    for text in ("==== moldau controller status", "delegation.token.secret.key=[hidden]", "created topic orders", "\nmoldau_ready 1"):
        assert text in bundle.stdout
    assert "orders" in answer(node, "debug", "bundle")["log of broker 1"]
    assert [count for name, count in metrics(node).items() if re.match('moldau_consumer_groups.*"Empty"', name) and count] == [1]


def test_the_log_and_the_metrics_need_alter_on_the_cluster(context):
    node = add_users(context.new_broker(), ["bob"]).start()
    node.call("CreateAcls", 3, {"creations": [acl("bob", "Describe", "Cluster", "kafka-cluster")]})
    with log_in(node.users_port, "bob") as bob:
        wait_until(lambda: [bob.call("DescribeCluster", 1, {"report": kind})["error_code"] for kind in (9, 10, 11)] == [0, 31, 31], 30, "the ACL")
