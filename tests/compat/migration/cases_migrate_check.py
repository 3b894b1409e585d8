"""moldau migrate check: what it finds, and that its commands lead to a node on which Moldau starts."""

from compat.migration.migrate_check import checks, migrate_check, run_suggested_commands, wait_for_blockers
from harness import ROOT, rdkafka
from harness.acls import AUTHORIZER
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import call
from harness.cluster import replacement_for
from harness.kafka_tools import format_at_default_levels
from harness.processes import free_port, run
from harness.waiting import wait_until
from kafka import kafka

NO_REMOTE_STORAGE = ROOT / "tests/compat/java/NoRemoteStorage.java"
MEMBER = "bWVtYmVyLW9mLWEtZ3JvdQ"


def messages(findings):
    return "\n".join(finding["message"] for finding in findings)


def set_quota(node):
    entry = {"entity": [{"entity_type": "client-id", "entity_name": "loud"}], "ops": [{"key": "producer_byte_rate", "value": 1e6}]}
    assert call(node.port, "AlterClientQuotas", 1, {"entries": [entry]})["entries"][0]["error_code"] == 0


@case()
def migrate_check_reads_the_cluster_and_the_file(context):
    node = context.new_broker({"num.io.threads": "3"}, kind="moldau").start()
    set_quota(node)
    report = migrate_check(node)
    assert report["ready"] and checks(report["warnings"]) == {"configuration", "defaults"}, report
    assert "server.properties, broker 1: num.io.threads=3 has no effect" in messages(report["warnings"])

    command = [MOLDAU, "migrate", "check", "-b", node.bootstrap]
    done = run(command, check=True)
    assert "warning: broker 1: num.io.threads=3" in done.stdout, done
    assert "--config FILE" in done.stderr, done

    other = context.folder / "other.properties"
    other.write_text((node.folder / "server.properties").read_text().replace(str(node.data), str(context.folder / "elsewhere")) +
                     "authorizer.class.name=Strict\nzookeeper.metadata.migration.enable=true\n")
    done = run([*command, "--config", other])
    assert done.returncode == 1 and "2 blockers" in done.stderr, done
    assert f"blocker: {other}: authorizer.class.name=Strict" in done.stdout and "has no readable metadata log" in done.stdout, done

    done = run([*command, "--config", context.folder / "missing"])
    assert done.returncode == 1 and "cannot read" in done.stdout, done
    assert run([*command, "--config", ""]).returncode == 2
    done = run([MOLDAU, "migrate", "check", "-b", f"127.0.0.1:{free_port()}"])
    assert done.returncode == 1 and not done.stdout and "--bootstrap-server" in done.stderr, done


def settings_that_moldau_refuses(context):
    plugin = context.folder / "plugin"
    plugin.mkdir(parents=True)
    run(["javac", "-proc:none", "-cp", f"{kafka.fetch()}/*", "-d", plugin, NO_REMOTE_STORAGE], check=True)
    return {"remote.log.storage.system.enable": "true",
            "remote.log.storage.manager.class.name": "NoRemoteStorage",
            "remote.log.storage.manager.class.path": str(plugin),
            "remote.log.metadata.manager.listener.name": "PLAINTEXT",
            "rlmm.config.remote.log.metadata.topic.replication.factor": "1",
            "rlmm.config.remote.log.metadata.topic.min.isr": "1",
            "rlmm.config.remote.log.metadata.topic.num.partitions": "1"}


def add_acls_and_a_scram_user(node):
    allow = {"principal": "User:alice", "host": "*", "operation": 2, "permission_type": 3}
    acls = [{"resource_type": 2, "resource_name": "orders", "resource_pattern_type": 4, **allow},
            {"resource_type": 4, "resource_name": "kafka-cluster", "resource_pattern_type": 3, **allow}]
    user = {"name": "alice o'neill", "mechanism": 2, "iterations": 4096, "salt": b"salt", "salted_password": b"x" * 64}
    for api, version, request in (("CreateAcls", 3, {"creations": acls}), ("AlterUserScramCredentials", 0, {"upsertions": [user]})):
        response = call(node.port, api, version, request)
        assert {result["error_code"] for result in response["results"]} == {0}, response


def heartbeat_of_both_groups(node, epoch):
    """Epoch 0 joins a share group and a streams group, and -1 leaves them."""
    streams = {"rebalance_timeout_ms": 60_000, "process_id": "process", "active_tasks": [], "standby_tasks": [], "warmup_tasks": [],
               "topology": {"epoch": 0, "subtopologies": [{"subtopology_id": "0", "source_topics": ["orders"]}]}}
    call(node.port, "FindCoordinator", 3, {"key": "queue"})  # creates __consumer_offsets

    def send(api, version, group, joining):
        def accepted():
            request = {"group_id": group, "member_id": MEMBER, "member_epoch": epoch, **(joining if epoch == 0 else {})}
            response = call(node.port, api, version, request)
            assert response["error_code"] in (0, 14, 15, 16), response
            return response["error_code"] == 0
        wait_until(accepted, 60, f"the coordinator of {group}")
    send("ShareGroupHeartbeat", 1, "queue", {"subscribed_topic_names": ["orders"]})
    send("StreamsGroupHeartbeat", 0, "counter", streams)


@case(full=True, within=420)
def migrate_check_leads_a_kafka_node_to_moldau(context):
    refused = settings_that_moldau_refuses(context)
    node = context.new_broker({**refused, **AUTHORIZER, "super.users": "User:ANONYMOUS",
                               "offsets.topic.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1"}, kind="kafka")
    format_at_default_levels(node)
    node.start()
    rdkafka.create(node, "orders")
    rdkafka.create(node, "archive", config={"remote.storage.enable": "true"})
    add_acls_and_a_scram_user(node)
    set_quota(node)
    subscription = {"resource_type": 16, "resource_name": "everything", "configs": [{"name": "metrics", "config_operation": 0, "value": "*"}]}
    assert call(node.port, "IncrementalAlterConfigs", 1, {"resources": [subscription]})["responses"][0]["error_code"] == 0
    heartbeat_of_both_groups(node, 0)

    in_cluster = {"tiered_topics", "configuration"}
    report = wait_for_blockers(node, in_cluster)
    without_file = migrate_check(node, with_file=False)
    assert checks(without_file["blockers"]) == in_cluster
    settings = [finding["message"].partition("=")[0] for finding in without_file["blockers"] if finding["check"] == "configuration"]
    assert settings == ["broker 1: remote.log.storage.manager.class.name"]

    heartbeat_of_both_groups(node, -1)
    run_suggested_commands(report)
    report = wait_for_blockers(node, {"configuration"})
    assert checks(report["warnings"]) == {"configuration", "client_telemetry", "defaults"}
    node.stop()

    for key in refused:
        del node.properties[key]
    moldau = replacement_for(context, node, "moldau").start()
    assert len(call(moldau.port, "DescribeUserScramCredentials", 0, {"users": None})["results"]) == 1
    assert migrate_check(moldau)["ready"]
    moldau.stop()
