"""Links that are cut while all nodes run, with default timeouts (docs/concepts/failures.md#degraded-brokers)."""
import concurrent.futures

import pytest
from compat.copies.records import served, write
from harness import rdkafka
from harness.commands import moldau, moldau_json
from harness.half_dead import create_topic, cut_off, hosts, wait_until_out
from harness.waiting import wait_until

pytestmark = pytest.mark.full


def test_a_leader_that_reaches_only_the_controller_is_replaced(context):
    cluster = hosts(context, 4).start()
    create_topic(cluster, "t", "2:3:4")
    write(cluster.brokers[2], "t", b"before")
    cut_off(cluster, 2, [3, 4])
    wait_until_out(cluster, "t", 2)
    assert write(cluster.brokers[3], "t", b"after").offset == 1


def test_a_follower_that_cannot_reach_its_leader_leaves_the_isr(context):
    cluster = hosts(context, 4).start()
    create_topic(cluster, "t", "2:3:4")
    write(cluster.brokers[2], "t", b"before")
    cut_off(cluster, 2, [4])
    assert wait_until_out(cluster, "t", 4)[0]["leader_id"] == 2
    assert "it cannot fetch from broker 2" in moldau_json(cluster.brokers[1], "cluster health", code=1)["reasons"][0]["message"]


def test_a_leader_that_cannot_reach_the_transaction_coordinator_is_replaced(context):
    cluster = hosts(context, 4)
    for node in cluster.brokers.values():
        node.properties["transaction.state.log.num.partitions"] = "1"
    create_topic(cluster.start(), "t", "2:1:3")
    create_topic(cluster, "__transaction_state", "4:1:3")
    producer = rdkafka.producer(cluster.brokers[1], transactional_id="p")
    producer.init_transactions(30)
    cut_off(cluster, 2, [4])
    producer.begin_transaction()
    producer.produce("t", b"x")
    wait_until_out(cluster, "t", 2)
    producer.commit_transaction(60)


def test_a_coordinator_that_cannot_reach_an_only_replica_is_replaced(context):
    cluster = hosts(context, 4, overrides={"transaction.state.log.num.partitions": "1"})
    create_topic(cluster.start(), "t", "2", "min.insync.replicas=1")
    create_topic(cluster, "__transaction_state", "4:1:3")
    producer = rdkafka.producer(cluster.brokers[1], transactional_id="p")
    producer.init_transactions(30)
    producer.begin_transaction()
    producer.produce("t", b"x")
    assert producer.flush(30) == 0
    cut_off(cluster, 2, [4])
    producer.commit_transaction(60)
    wait_until_out(cluster, "__transaction_state", 4)
    wait_until(lambda: len(served(cluster, "t")) == 1, 30, "the committed record")


def test_uploads_go_on_without_a_link_to_the_leader_of_their_metadata(context, tmp_path):
    cluster = hosts(context, 4, overrides={"remote.log.storage.system.enable": "true", "rsm.config.storage.root": str(tmp_path),
                                           "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
                                           "remote.log.manager.task.interval.ms": "1000"}).start()
    create_topic(cluster, "__remote_log_metadata", "4:1:3", "retention.ms=-1")
    create_topic(cluster, "t", "2:1:3", "remote.storage.enable=true", "segment.bytes=1048576")

    def upload():
        closed, _ = rdkafka.produce_all(cluster, "t", [{"value": bytes(600_000)}] * 2)
        wait_until(lambda: moldau_json(cluster.brokers[1], "tier describe t")["partitions"][0]["last_tiered"] == closed, 60, "the upload")
    upload()
    cut_off(cluster, 2, [4])
    upload()


def test_the_clients_of_a_leader_that_is_cut_off_find_the_new_one(context):
    cluster = hosts(context, 4).start()
    create_topic(cluster, "t", "2:3:4")
    producer, consumer = rdkafka.producer(cluster.brokers[2], acks=1), rdkafka.consumer(cluster.brokers[2])
    consumer.assign([rdkafka.library().TopicPartition("t", 0, 0)])

    def pass_through(value):
        producer.produce("t", value)
        assert producer.flush(30) == 0
        wait_until(lambda: (message := consumer.poll(1)) and message.value() == value, 30, f"the record {value}")
    pass_through(b"before")
    cut_off(cluster, 2, [1, 3, 4])
    wait_until_out(cluster, "t", 2)
    pass_through(b"after")
    rdkafka.close(consumer)


def test_a_controller_that_a_live_broker_cannot_reach_resigns(context):
    cluster = hosts(context, 6, voters=3).start()

    def active():
        return moldau_json(cluster.brokers[1], "controller status")["node_id"]
    first = active()
    create_topic(cluster, "t", "4:5:6")
    cut_off(cluster, first, [4])
    wait_until(lambda: active() != first, 30, "another controller")
    write(cluster.brokers[4], "t", b"after")


def test_healing_gives_up_a_target_that_cannot_copy(context):
    cluster = hosts(context, 5).start()
    create_topic(cluster, "t", "2:1:3,2:1:3")
    cut_off(cluster, 2, [4])
    cluster.brokers[3].kill9()
    moldau(cluster.brokers[1], "config", "alter", "broker", "default", "--set", "auto.heal.enable=true", "--set", "auto.heal.delay.ms=3000",
           "--set", "auto.heal.disk.percent=100")
    cluster.wait_for("t", lambda p: sorted(p["isr_nodes"]) == [1, 2, 5], "replicas on broker 5")
    assert "that broker is degraded" in cluster.brokers[1].log.read_text()


def test_the_replica_that_still_fetches_succeeds_an_end_of_a_broken_link(context):
    cluster = hosts(context, 3).start()
    create_topic(cluster, "t", "2:3:1,3:2:1")
    cut_off(cluster, 2, [3])
    moved = cluster.wait_for("t", lambda p: len(p["isr_nodes"]) == 2, "smaller ISRs", 25, [1])
    assert 1 in {partition["leader_id"] for partition in moved.values()}


def test_transactions_leave_a_broker_that_is_cut_off_before_any_request_times_out(context):
    cluster = hosts(context, 3, overrides={"transaction.state.log.num.partitions": "3", "transaction.state.log.replication.factor": "3",
                                           "request.timeout.ms": "120000"}).start()
    create_topic(cluster, "t", "2:3:1")
    producers = [rdkafka.producer(cluster, transactional_id=name) for name in "abc"]  # one for each coordinator

    def commit(producer):
        producer.begin_transaction()
        producer.produce("t", b"x")
        producer.commit_transaction(28)
    for producer in producers:
        producer.init_transactions(30)
        commit(producer)
    cut_off(cluster, 2, [1, 3])
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(commit, producers))
    wait_until(lambda: len(served(cluster, "t")) == 6, 30, "six committed records")
