"""Brokers that send heartbeats but cannot work (docs/concepts/failures.md#degraded-brokers)."""
import contextlib

import pytest
from compat.copies.nodes import TWO_IN_SYNC, new_cluster
from compat.copies.records import expect_kept, try_write, write, write_many
from harness import batches, bodies, disks
from harness.bodies_admin import BROKER
from harness.client import Closed, Connection
from harness.cluster import Cluster, stalled
from harness.commands import moldau, moldau_json
from harness.half_dead import DEFAULT_TIMEOUTS, wait_until_out
from harness.processes import run
from harness.stalled_disk import StalledDisk
from harness.topics import alter_configs, create, create_unreplicated
from harness.waiting import wait_until

# No follower leaves the ISR for its lag.
PROPERTIES = {"replica.lag.time.max.ms": "600000", "moldau.lanes": "2"}
NOT_LEADER, TIMED_OUT = 6, 7
SYNCED = TWO_IN_SYNC | {"flush.messages": "1"}


@contextlib.contextmanager
def unanswered_write(leader):
    with Connection(leader.port) as connection:
        connection.send("Produce", 9, bodies.produce("t", batches.batch([b"held"])))
        yield connection


def wait_for_isr(cluster, isr):
    wait_until(lambda: sorted(cluster.partitions("t", cluster.brokers[2])[0]["isr_nodes"]) == isr, 30, f"the ISR {isr}")


def degraded(cluster):
    return [each["broker"] for each in moldau_json(cluster.brokers[2], "controller status")["degraded_brokers"]]


def test_a_leader_whose_writes_hang_is_replaced_and_comes_back(context):
    cluster = new_cluster(context, 3, PROPERTIES)
    hung, other = cluster.brokers[1], cluster.brokers[2]
    disk = StalledDisk(hung, hung.data / "t-0")
    create(cluster.start(), "t", [1, 2, 3], configs=TWO_IN_SYNC)
    records = write_many(hung, "t")
    with disk.stalled(), unanswered_write(hung) as held:
        wait_for_isr(cluster, [2, 3])
        with pytest.raises(Closed):
            held.receive()
        records.append(write(other, "t", b"later"))
        assert degraded(cluster) == [1]
        wait_until(lambda: "node 1: a disk has not responded for" in moldau_json(other, "cluster health", code=1)["reasons"][0]["message"],
                   30, "the cause as the first reason")
        assert moldau(other, "broker", "safe-to-stop", "2", check=False).returncode == 1
    wait_for_isr(cluster, [1, 2, 3])
    expect_kept(cluster, "t", records, intact=[1, 2, 3])


def test_the_progress_of_a_move_names_the_disk_that_holds_it(context):
    cluster = Cluster(context, ["moldau"] * 2, overrides=PROPERTIES)
    leader, target = cluster.brokers.values()
    disk = StalledDisk(target, target.data / "t-")
    create(cluster.start(), "t", [1, 2], configs={"min.insync.replicas": "1"})
    create(cluster, "t-moved", [1])
    write_many(leader, "t")
    with disk.stalled(), unanswered_write(leader):  # an idle broker notices the stall only at its next probe
        moldau_json(leader, "reassign start t-moved --replication-factor 2")
        wait_until(lambda: "broker 2: degraded, because its disk has not responded" in str(moldau_json(leader, "reassign progress")),
                   30, "the cause")


@pytest.mark.full
def test_under_kafkas_controller_a_hung_broker_has_itself_fenced(context):
    cluster = Cluster(context, ["moldau"] * 2, "kafka", PROPERTIES)
    hung = cluster.brokers[1]
    disk = StalledDisk(hung, hung.data / "t-0")
    create(cluster.start(), "t", [1, 2], configs={"min.insync.replicas": "1"})
    records = write_many(hung, "t")
    with disk.stalled(), unanswered_write(hung) as held:
        wait_for_isr(cluster, [2])
        with pytest.raises(Closed):
            held.receive()
        records.append(write(cluster.brokers[2], "t", b"later"))
    wait_for_isr(cluster, [1, 2])
    expect_kept(cluster, "t", records, intact=[1, 2])


@pytest.mark.full
def test_a_held_verdict_leaves_no_partition_with_one_copy(context):
    cluster = new_cluster(context, 2, PROPERTIES)
    cluster.controller.properties["broker.session.timeout.ms"] = "60000"  # the verdict is held for three times as long
    hung = cluster.brokers[1]
    disk = StalledDisk(hung, hung.data / "t-0")
    create(cluster.start(), "t", [1, 2], configs={"min.insync.replicas": "1"})
    write(hung, "t", b"first")
    with disk.stalled(), unanswered_write(hung):
        wait_for_isr(cluster, [2])
    wait_for_isr(cluster, [1, 2])
    assert degraded(cluster) == [1]


def test_a_follower_with_a_full_disk_holds_up_no_write(context):
    cluster = new_cluster(context, 3, PROPERTIES).start()
    create(cluster, "t", [2, 3, 1], configs=TWO_IN_SYNC)
    records = write_many(cluster.brokers[2], "t")
    alter_configs(cluster.brokers[1].port, "1", {"moldau.disk.reserve.bytes": str(1 << 60)}, BROKER)
    wait_for_isr(cluster, [2, 3])
    records += write_many(cluster.brokers[2], "t")
    alter_configs(cluster.brokers[1].port, "1", {"moldau.disk.reserve.bytes": None}, BROKER)
    wait_for_isr(cluster, [1, 2, 3])
    expect_kept(cluster, "t", records, intact=[1, 2, 3])


@pytest.mark.full
def test_a_follower_whose_syncs_hang_holds_up_neither_writes_nor_a_stop(context):
    cluster = new_cluster(context, 4, PROPERTIES)
    disk = StalledDisk(cluster.brokers[1], cluster.brokers[1].data)
    create(cluster.start(), "t", [4, 1, 2, 3], configs=SYNCED)
    with disk.stalled(syncs_only=True):
        write(cluster.brokers[4], "t", b"first")
        wait_for_isr(cluster, [2, 3, 4])
        cluster.brokers[4].stop()
        wait_for_isr(cluster, [2, 3])
        write(cluster.brokers[2], "t", b"second")


@pytest.mark.full
def test_nothing_moves_if_all_disks_hang(context):
    cluster = new_cluster(context, 3, PROPERTIES)
    cluster.controller.properties["broker.session.timeout.ms"] = "6000"  # a verdict outlasts the memory of a stall
    disks = [StalledDisk(node, node.data) for node in cluster.brokers.values()]
    create(cluster.start(), "t", [1, 2, 3])
    with contextlib.ExitStack() as stack:
        for disk in disks:
            stack.enter_context(disk.stalled(syncs_only=True))
        alter_configs(cluster.controller.port, "t", {"retention.ms": "-1"})
        wait_until(lambda: cluster.controller.log.read_text().count("is degraded: ") == 3, 30, "three verdicts")
    wait_until(lambda: not degraded(cluster), 30, "the recovery")
    assert "is degraded (" not in cluster.controller.log.read_text()
    assert cluster.partitions("t")[0]["leader_epoch"] == 0


def error_with_one_ack(broker, topic):
    response = broker.call("Produce", 9, bodies.produce(topic, batches.batch([b"x"]), acks=1))
    return response["responses"][0]["partition_responses"][0]["error_code"]


def test_without_a_controller_only_a_leader_that_has_lost_its_followers_stops(context):
    cluster = new_cluster(context, 3, PROPERTIES).start()
    leader = cluster.brokers[1]
    for topic, replicas in ("alone", [1]), ("followed", [1, 2]), ("deserted", [1, 3]):
        create(cluster, topic, replicas)
    write(leader, "deserted", b"committed")
    cluster.controller.kill9()
    with stalled(cluster.brokers[3]):
        wait_until(lambda: error_with_one_ack(leader, "deserted") == NOT_LEADER, 30, "the refusal")
        assert error_with_one_ack(leader, "alone") == error_with_one_ack(leader, "followed") == 0
        old, new = (leader.call("Fetch", 12, bodies.fetch("deserted", offset))["responses"][0]["partitions"][0] for offset in (0, 1))
        assert b"committed" in old["records"] and new["error_code"] == NOT_LEADER
        with Connection(leader.port) as connection, pytest.raises(Closed):
            for _ in range(1000):
                connection.call("Metadata", 1, {"topics": []})
    write(leader, "deserted", b"again")


@pytest.mark.full
def test_a_leader_with_stalled_metadata_is_replaced_and_knows_it(context):
    context.use_kafka_defaults()
    cluster = new_cluster(context, 3, PROPERTIES)
    hung = cluster.brokers[1]
    disk = StalledDisk(hung, hung.data)
    create(cluster.start(), "t", [1, 2, 3], configs=TWO_IN_SYNC)
    create(cluster, "alone", [1])
    with disk.stalled(syncs_only=True):
        wait_for_isr(cluster, [2, 3])
        wait_until(lambda: "closing all client connections" in hung.log.read_text(), 30, "the hang-up")
        assert (error_with_one_ack(hung, "t"), error_with_one_ack(hung, "alone")) == (NOT_LEADER, 0)
    wait_for_isr(cluster, [1, 2, 3])


@pytest.mark.full
@pytest.mark.parametrize("below", ["", "t-0"], ids=["control_lane", "only_data_lane"])
def test_a_broker_that_can_serve_no_connection_lets_its_clients_go(context, below):
    cluster = new_cluster(context, 3, PROPERTIES | {"moldau.lanes": "1"})
    disk = StalledDisk(cluster.brokers[1], cluster.brokers[1].data / below)
    create(cluster.start(), "t", [1, 2, 3], configs=TWO_IN_SYNC)
    with Connection(cluster.brokers[1].port) as connection:
        connection.call("Metadata", 1, {"topics": []})
        with disk.stalled():
            alter_configs(cluster.controller.port, "t", {"retention.ms": "-1"})
            with pytest.raises(Closed):
                connection.call("Produce", 9, bodies.produce("t", batches.batch([b"held"])))
            with pytest.raises((Closed, ConnectionError)):
                cluster.brokers[1].call("Metadata", 1, {"topics": []})
    wait_for_isr(cluster, [1, 2, 3])


@pytest.mark.full
def test_a_leader_without_inodes_is_replaced(context):
    if problem := disks.why_not():
        pytest.skip(problem)
    cluster = Cluster(context, ["moldau"] * 3, disks=True).start()
    create(cluster, "t", [1, 2, 3], configs=TWO_IN_SYNC)
    folder = cluster.brokers[1].disk.folder
    run(["mount", "-o", "remount,nr_inodes=1000", folder], check=True)
    with pytest.raises(OSError, match="No space"):
        for number in range(1000):
            (folder / str(number)).touch()
    wait_until(lambda: try_write(cluster.brokers[2], "t", b"x"), 30, "a write to the next leader")


@pytest.mark.full
def test_neither_a_description_nor_a_stop_nor_a_start_waits_for_a_stalled_directory(context):
    broker = context.new_broker({"moldau.lanes": "2"})
    hung = broker.folder / "hung"
    broker.properties["log.dirs"] = f"{broker.data},{hung}"
    disk = StalledDisk(broker, hung)
    create_unreplicated(broker.start(), "t", 2)
    bad = int((hung / "t-1").exists())
    for partition in 0, 1:
        write(broker, "t", b"first", partition=partition)
    with disk.stalled(), Connection(broker.port) as connection:
        connection.send("Produce", 9, bodies.produce("t", batches.batch([b"held"]), partition=bad))
        wait_until(lambda: "is stalled by the disk" in broker.log.read_text(), 30, "the stall")
        assert broker.call("DescribeLogDirs", 4, {"topics": None})["results"][1]["error_code"] == TIMED_OUT
        assert broker.process.terminate(30)[0] == 1
        assert write(broker.start(), "t", b"second", partition=1 - bad).offset == 1
        assert broker.process.terminate(30)[0] == 1
    assert write(broker.start(), "t", b"second", partition=bad).offset == 1


def test_a_demoted_broker_leads_only_if_no_other_can(context):
    cluster = new_cluster(context, 3).start()
    first, second = cluster.brokers[1], cluster.brokers[2]
    create(cluster, "t", [1, 2])
    create(cluster, "quorum", [1, 2, 3], configs={"quorum.required.acks": "2"})
    assert "is not registered" in moldau(second, "broker", "demote", "7", check=False).stderr
    moldau(second, "broker", "demote", "1")
    assert moldau_json(second, "controller status")["demoted_brokers"] == [1]
    moldau(second, "elect", "preferred", "--all", check=False)
    for topic in "t", "quorum":
        cluster.wait_for(topic, lambda p: p["leader_id"] > 1 and 1 in p["isr_nodes"], "broker 1 as a follower")
    second.stop()
    write(first, "t", b"x")
    assert "still leads" in moldau(first, "broker", "demote", "1", "--timeout", "2", check=False).stderr
    write(second.start(), "t", b"y")
    moldau(second, "broker", "promote", "1")
    moldau(second, "elect", "preferred", "t")
    write(first, "t", b"z")


def test_a_segment_rolls_while_flushes_occupy_the_pool(context):
    context.use_kafka_defaults()
    broker = context.new_broker({"log.segment.bytes": str(1 << 20)})
    disk = StalledDisk(broker, broker.data / "t-")
    create_unreplicated(broker.start(), "t", 24)
    for partition in range(24):
        write(broker, "t", bytes(600_000), partition=partition)
    with disk.stalled(syncs_only=True):
        for partition in range(24):
            write(broker, "t", bytes(600_000), partition=partition)
        assert len(list(broker.data.glob("t-*/*.log"))) == 48


@pytest.mark.full
def test_an_active_controller_whose_disk_hangs_hands_over_and_still_reports(context):
    cluster = Cluster(context, ["moldau"] * 3, None, DEFAULT_TIMEOUTS | PROPERTIES)
    stalled_disks = {number: StalledDisk(node, node.data) for number, node in cluster.brokers.items()}
    active = moldau_json(cluster.start().brokers[1], "controller status")["node_id"]
    second, third = set(cluster.brokers) - {active}
    hung, other = cluster.brokers[active], cluster.brokers[second]
    create(cluster, "t", [active, second, third], configs=TWO_IN_SYNC)
    records = write_many(hung, "t")
    with stalled_disks[active].stalled(), unanswered_write(hung):
        wait_until_out(cluster, "t", active, seen_by=second)
        records.append(write(other, "t", b"later"))
        assert [each["broker"] for each in moldau_json(other, "controller status")["degraded_brokers"]] == [active]
        assert hung.process.terminate(40)[0] == 1
    hung.start()
    wait_for_isr(cluster, [1, 2, 3])
    expect_kept(cluster, "t", records, intact=[1, 2, 3])
