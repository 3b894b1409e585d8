"""docs/deploy/configure.md: a key that a dynamic value overrides, or that only the other role reads, is reported."""
import json
import re

from harness.broker import MOLDAU
from harness.cases import case
from harness.cluster import Cluster
from harness.commands import moldau
from harness.processes import run
from harness.waiting import wait_until

CREATION = "enable.under.replicated.topic.creation"


def checked(node):
    done = run([MOLDAU, "config", "check", node.write_properties(), "--format", "json"], check=True)
    return json.loads(done.stdout)["warnings"]


def health_warnings(node):
    return moldau(node, "cluster", "health", "--wait").stderr


def run_suggested(node, message):
    moldau(node, *re.search("`moldau (.*?)`", message)[1].split())


@case()
def overridden_keys_are_reported_with_the_command_that_sets_them(context):
    context.use_kafka_defaults()
    node = context.new_broker(kind="moldau").start()
    moldau(node, "config", "alter", "broker", "1", "--set", "log.retention.ms=1000")
    node.stop()
    node.properties |= {"min.insync.replicas": "2", "log.retention.hours": "1"}
    retention, min_isr = checked(node)
    assert retention.startswith("log.retention.hours=1 has no effect") and min_isr.startswith("min.insync.replicas=2 has no effect")
    node.start()
    assert f"in the file of broker 1, {min_isr}" in health_warnings(node)
    for warning in (retention, min_isr):
        run_suggested(node, warning)
    wait_until(lambda: not checked(node) and "no effect" not in health_warnings(node), 30, "the end of the warnings")
    assert [node.log.read_text().count(f"WARN {warning}") for warning in (retention, min_isr)] == [1, 1], node.log_tail()


@case()
def config_check_says_that_it_cannot_read_the_dynamic_values(context):
    node = context.new_broker(kind="moldau").start()
    node.stop()
    (node.data / "__cluster_metadata-0" / f"{0:020}.log").write_bytes(b"damaged" * 100)
    (warning,) = checked(node)
    assert "the metadata log cannot be read" in warning


@case()
def safety_keys_of_the_other_role_are_reported(context):
    cluster = Cluster(context, ["moldau"], properties={CREATION: "true"},
                      overrides={"auto.leader.rebalance.enable": "false", "log.retention.hours": "1"})
    cluster.controller.properties["log.flush.interval.messages"] = "1"
    broker = cluster.start().brokers[1]
    for node, key, readers in ((broker, CREATION, "controllers"), (cluster.controller, "log.flush.interval.messages", "brokers")):
        (warning,) = checked(node)
        assert warning.startswith(key) and f"only {readers} read it" in warning, warning
        node.process.wait_for_line(f"WARN {key}=", 30)
    refused = moldau(broker, "topic", "create", "t", "--replication-factor", "2", check=False)
    assert refused.returncode == 1 and "Unable to replicate the partition 2 time(s): The target" in refused.stderr, refused
    assert f"{CREATION}=true in the controllers' files" in refused.stderr, refused
    run_suggested(broker, refused.stderr)
    moldau(broker, "topic", "create", "t", "--replication-factor", "2")
    assert not checked(broker)
