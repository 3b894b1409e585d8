"""moldau topic restore: a cluster loses all its disks, and a new one gets the topic back from the bucket."""
import json
import shutil

from compat.tiered.mock_cloud import mock_cloud
from compat.tiered.support import (EARLIEST, LATEST, PATIENCE_S, TIERED, bucket, check_records, listed, objects, tiered_cluster, value,
                                   wait_until_remote, write)
from harness import bodies, rdkafka
from harness.acls import CLUSTER, acl, add_users, create_acls
from harness.batches import batch
from harness.broker import MOLDAU
from harness.cases import case
from harness.certificates import write_properties
from harness.commands import lines, moldau
from harness.coordinators import committed
from harness.processes import run
from harness.raw_producer import RawProducer
from harness.topics import create_on, delete_on, topic_metadata
from harness.waiting import wait_until

NOT_LEADER_OR_FOLLOWER = 6


def login_of_alice(context):
    return write_properties(context.folder / "alice.properties", {
        "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
        "sasl.jaas.config": 'org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="secret";'})


def lose_all_disks(cluster):
    for node in cluster.nodes.values():
        if node.alive:
            node.kill9()
        shutil.rmtree(node.data)


def restore(node, *arguments, code=0, bootstrap=None):
    """The report, or None, and the standard error."""
    done = run([MOLDAU, "topic", "restore", *arguments, "--config", node.folder / "server.properties", "-b", bootstrap or node.bootstrap,
                "--format", "json", "--timeout", str(PATIENCE_S)], within=2 * PATIENCE_S)
    assert done.returncode == code, done
    return json.loads(done.stdout or "null"), done.stderr


def ranges(report):
    return [(partition["start_offset"], partition["end_offset"]) for partition in report["partitions"]]


def noted_starts(context):
    return [json.loads(path.read_text())["log_start_offset"] for path in bucket(context).glob("moldau.leaders/*/0/*.json")]


@case()
def restore_brings_a_topic_back_twice(context):
    cluster = tiered_cluster(context).start()
    node = cluster.brokers[1]
    create_on(node, "t", [1], [1], configs=TIERED | {"retention.ms": "3600000"})
    topic_id = topic_metadata(node, "t")["topic_id"]
    write(node, "t", 0, 35)
    wait_until_remote(node, "t", 30)
    trim = {"topics": [{"name": "t", "partitions": [{"partition_index": 0, "offset": 3}]}], "timeout_ms": 30_000}
    assert node.call("DeleteRecords", 2, trim)["topics"][0]["partitions"][0]["error_code"] == 0
    wait_until(lambda: noted_starts(context) == [3], PATIENCE_S, "the log start offset in the bucket")
    assert "in service" in restore(node, "t", "--yes", code=1)[1]
    lose_all_disks(cluster)
    cluster.start()

    assert "no topic other" in restore(node, "other", code=1)[1]
    assert "at least 2" in restore(node, "t", "-p", "1", code=1)[1]
    assert "--yes confirms" in restore(node, "t", code=1)[1]
    restore(node, "t", "--topic-id", "x", code=2)
    plan, _ = restore(node, "t", "--dry-run")
    assert ranges(plan) == [(3, 30), (0, 0)] and topic_metadata(node, "t")["error_code"], plan
    assert "retention.ms=-1" in plan["configs"] and plan["former_retention"] == ["retention.ms=3600000"], plan
    assert restore(node, "t", "--yes")[0] == plan
    assert topic_metadata(node, "t")["topic_id"] == topic_id and listed(node, "t", EARLIEST) == 3
    write(node, "t", 30, 45)
    wait_until_remote(node, "t", 40)
    check_records(node, "t", 3, 45)

    lose_all_disks(cluster)
    objects(context, "t", ".rsm-manifest")[1].write_text("{")
    cluster.start()
    report, error = restore(node, "t", "--yes", code=1)
    assert report["gaps"] == [{"partition": 0, "first_offset": 10, "last_offset": 19}] and "--accept-loss" in error, report
    assert ranges(restore(node, "t", "--yes", "--accept-loss")[0])[0] == (20, 40)
    check_records(node, "t", 20, 40)


@case()
def restore_continues_after_a_refusal_and_aborts_open_transactions(context):
    cluster = tiered_cluster(context, properties={"transaction.state.log.num.partitions": "1"})
    node = add_users(cluster.brokers[1], ["alice"])
    cluster.start()
    create_on(node, "t", [1], configs=TIERED | {"retention.ms": "-1", "segment.ms": str(2 ** 62)})  # RawProducer's timestamps are 0
    write(node, "t", 0, 5)
    producer = RawProducer(node, "old", "t")
    for offset in range(5, 12):
        producer.send(value(offset))
    producer.end(commit=True)  # the marker is never uploaded
    wait_until_remote(node, "t", 10)
    wait_until(lambda: noted_starts(context), PATIENCE_S, "the leader's note")
    lose_all_disks(cluster)
    cluster.start()

    login = login_of_alice(context)

    def refusal_with(*acls):
        create_acls([node.port], list(acls))
        return restore(node, "t", "--yes", "--command-config", login, code=1, bootstrap=f"127.0.0.1:{node.users_port}")[1]
    assert "ALTER on the cluster" in refusal_with(acl("alice", "All", "Topic", "t"), acl("alice", "Read", "Topic", "__remote_log_metadata"))
    error = refusal_with(acl("alice", "Alter", "Cluster", CLUSTER))
    assert "starting replicas: 1 of 1" in error and "TOPIC_AUTHORIZATION_FAILED" in error, error
    delete_on(node, "t")  # cancels the restore
    assert "starting replicas: 1 of 1" in refusal_with(acl("alice", "Describe", "Cluster", CLUSTER))
    node.kill9()
    node.start()
    refused = node.call("Produce", 9, bodies.produce("t", batch([b"early"])))["responses"][0]["partition_responses"][0]
    assert refused["error_code"] == NOT_LEADER_OR_FOLLOWER, refused
    assert "being restored" in moldau(node, "config", "alter", "topic", "t", "--delete", "moldau.restoring", check=False).stderr

    report, notes = restore(node, "t", "--yes")
    assert report["partitions"][0]["aborted_transactions"] == 1 and "continuing" in notes, (report, notes)
    successor = RawProducer(node, "new", "t")
    assert successor.ids["producer_id"] >= 1_000_000
    write(node, "t", 11, 12)
    assert rdkafka.read_to_end(node, "t", 0, "read_committed") == ({offset: value(offset) for offset in (0, 1, 2, 3, 4, 11)}, 12)


@case()
def a_restored_topic_grows_with_the_cluster(context):
    cluster = tiered_cluster(context, 2, {"rlmm.config.remote.log.metadata.topic.replication.factor": "1"}, controller="moldau").start()
    first = cluster.brokers[1]
    create_on(first, "t", [1], configs=TIERED)
    write(first, "t", 0, 25)
    wait_until_remote(first, "t", 20)
    wait_until(lambda: noted_starts(context), PATIENCE_S, "the leader's note")
    lose_all_disks(cluster)
    cluster.start([1])
    restore(first, "t", "--yes")
    cluster.brokers[2].start()
    cluster.in_sync("t", 2)


@case(full=True, within=240)
def restored_replicas_survive_a_failover_and_fill_a_placeholder(context):
    context.use_kafka_defaults()
    cluster = tiered_cluster(context, 3, controller="moldau", overrides={"enable.under.replicated.topic.creation": "true"}).start()
    first = cluster.brokers[1]
    create_on(first, "t", [1, 2, 3], configs=TIERED)
    write(first, "t", 0, 25)
    wait_until_remote(first, "t", 20)
    wait_until(lambda: noted_starts(context), PATIENCE_S, "the leader's note")
    lose_all_disks(cluster)
    cluster.start([1, 2])
    assert ranges(restore(first, "t", "--yes")[0]) == [(0, 20)]
    cluster.brokers[3].start()
    for topic in ("t", "__remote_log_metadata"):
        cluster.in_sync(topic, 3)
    for number in (1, 2):
        cluster.brokers[number].kill9()
        leader = cluster.brokers[cluster.wait_for("t", lambda p, n=number: p["leader_id"] > n, "a running leader")[0]["leader_id"]]
        assert listed(leader, "t", LATEST) == 19 + number
        write(leader, "t", 19 + number, 20 + number)
        check_records(leader, "t", 0, 20 + number)


@case()
def deleting_the_catalog_topic_warns(context):
    node = context.new_broker().start()
    warning = moldau(node, "topic", "delete", "__remote_log_metadata", "--if-exists", "--yes").stderr
    assert "loses the list of all uploaded segments" in warning


@case()
def commits_are_stored_after_a_repeated_restore(context):
    cluster = tiered_cluster(context, properties={"offsets.topic.num.partitions": "1", "group.initial.rebalance.delay.ms": "0"})
    node = add_users(cluster.brokers[1], ["alice"])
    cluster.start()
    create_on(node, "t", [1], configs=TIERED)
    write(node, "t", 0, 15)
    wait_until_remote(node, "t", 10)
    wait_until(lambda: noted_starts(context), PATIENCE_S, "the leader's note")
    lose_all_disks(cluster)
    cluster.start()
    committed(node, "other", "t", 1)  # loads the coordinator
    login = login_of_alice(context)
    create_acls([node.port], [acl("alice", "All", "Topic", "t"), acl("alice", "Read", "Topic", "__remote_log_metadata"),
                              acl("alice", "Alter", "Cluster", CLUSTER)])
    restore(node, "t", "--yes", "--command-config", login, code=1, bootstrap=f"127.0.0.1:{node.users_port}")  # stops half way
    delete_on(node, "t")
    restore(node, "t", "--yes")
    counts = [len(lines(node, "t", "--group", "g", "--exit")) for _ in range(3)]
    assert (counts, committed(node, "g", "t", 1)) == ([10, 0, 0], {0: 10})


@case()
def restore_has_the_records_before_an_unclean_election_inside_a_segment(context):
    cluster = tiered_cluster(context, 3).start()
    one, two, three = cluster.brokers.values()
    create_on(one, "t", [2, 3], configs=TIERED | {"unclean.leader.election.enable": "true"})
    cluster.in_sync("t", 2)
    write(two, "t", 0, 15)
    wait_until_remote(two, "t", 10)
    three.stop()
    write(two, "t", 115, 125)  # these are discarded
    wait_until_remote(two, "t", 20)
    two.stop()
    three.start()
    cluster.wait_for("t", lambda p: p["leader_id"] == 3, "the unclean election")
    moldau(three, "config", "alter", "topic", "t", "--set", "local.retention.ms=1")
    wait_until_remote(three, "t", 15)
    lose_all_disks(cluster)
    cluster.start()
    assert ranges(restore(one, "t", "--yes")[0]) == [(0, 15)]
    leader = cluster.brokers[cluster.in_sync("t", 3)[0]["leader_id"]]
    assert listed(leader, "t", LATEST) == 15
    write(leader, "t", 15, 30)
    wait_until_remote(leader, "t", 20)
    check_records(leader, "t", 0, 30)


@case()
def restore_slows_down_while_the_store_throttles_it(context):
    with mock_cloud() as cloud:
        cluster = tiered_cluster(context, store=cloud.store | cloud.keys).start()
        node = cluster.brokers[1]
        create_on(node, "t", [1], configs=TIERED)
        write(node, "t", 0, 35)
        wait_until_remote(node, "t", 30)
        lose_all_disks(cluster)
        cluster.start()
        refusals = [429] * 5  # more than the attempts for other errors
        cloud.refuses = lambda _, url, __: url.path.endswith("manifest") and f"{0:020}" in url.path and refusals and refusals.pop()
        assert ranges(restore(node, "t", "--yes")[0]) == [(0, 30)] and not refusals
