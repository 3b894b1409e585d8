"""Brokers that replicate from each other: leaders are killed and moved under load, and nothing acknowledged is lost."""

import json
import os
import re
import shutil
import subprocess

from harness import rdkafka
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster, format_storage
from harness.commands import moldau
from harness.kafka_tools import tool
from harness.load import Load, verify
from harness.topics import alter_configs, create, move_leaders, reassign, replica_logs
from harness.waiting import wait_until

PARTITIONS = 4


def logs_are_equal(cluster, topic):
    """After all have stopped: files of the same bytes, whoever wrote them."""
    for partition in range(PARTITIONS):
        logs = replica_logs(cluster, topic, partition)
        assert all(logs.values()), f"partition {partition}: {({n: len(b) for n, b in logs.items()})}"
        assert len(set(logs.values())) == 1, f"partition {partition}: {({n: len(b) for n, b in logs.items()})}"


def _under_load(cluster, topic, disturb):
    cluster.start()
    rdkafka.create(cluster, topic, PARTITIONS, {"min.insync.replicas": "2" if len(cluster.brokers) > 2 else "1"},
                   replicas=len(cluster.brokers))
    cluster.in_sync(topic, len(cluster.brokers))
    load = Load(cluster, topic, PARTITIONS, enable_idempotence=True)
    try:
        load.wait_for(1000)
        disturb(load)
        load.wait_for(1000)
    finally:
        load.end()
    assert not load.refused, f"{len(load.refused)} were refused: {set(load.refused)}"
    cluster.in_sync(topic, len(cluster.brokers))
    verify(cluster, load, once=True)
    cluster.stop()
    logs_are_equal(cluster, topic)


def _kill_in_turn(cluster, topic, load, numbers):
    for number in numbers:
        broker = cluster.brokers[number]
        broker.kill9()
        cluster.wait_for(topic, lambda p: p["leader_id"] not in (-1, number), "other leaders")
        load.wait_for(500)
        broker.start()
        cluster.in_sync(topic, 3)


@case(within=400)
def replicated_and_leaders_killed(context):
    cluster = Cluster(context, ["moldau"] * 3)
    topic = context.topic()

    _under_load(cluster, topic, lambda load: _kill_in_turn(cluster, topic, load, (1, 2)))


@case(within=400)
def nodes_of_both_roles_killed_in_turn(context):
    """The active controller is among them."""
    cluster = Cluster(context, ["moldau"] * 3, controller=None)
    topic = context.topic()

    _under_load(cluster, topic, lambda load: _kill_in_turn(cluster, topic, load, (1, 2, 3)))


@case(within=400)
def a_rolling_restart_in_order(context):
    """Each node says goodbye: its partitions and the controller have moved before it ends."""
    cluster = Cluster(context, ["moldau"] * 3, controller=None)
    topic = context.topic()

    def disturb(load):
        for broker in cluster.brokers.values():
            broker.stop()
            load.wait_for(300)
            broker.start()
            cluster.in_sync(topic, 3)
    _under_load(cluster, topic, disturb)


@case(full=True, within=400)
def tools_of_kafka_move_replicas(context):
    """kafka-reassign-partitions with a throttle, kafka-leader-election, kafka-metadata-quorum, kafka-topics in a cluster."""
    cluster = Cluster(context, ["moldau"] * 3, controller=None).start()
    server, name = ("--bootstrap-server", cluster.bootstrap), context.topic()
    tool("topics", *server, "--create", "--topic", name, "--partitions", 3, "--replication-factor", 2)
    rdkafka.produce_all(cluster, name, [{"value": f"value-{n}"} for n in range(3000)])
    wanted = {0: [3, 1, 2], 1: [1], 2: [2, 3]}
    plan = context.folder / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [
        {"topic": name, "partition": p, "replicas": r} for p, r in wanted.items()]}))
    shown = tool("reassign-partitions", *server, "--execute", "--reassignment-json-file", plan, "--throttle", 50_000_000)
    assert "Successfully started partition reassignments" in shown, shown
    cluster.wait_for(name, lambda p: sorted(p["isr_nodes"]) == sorted(wanted[p["partition_index"]]), "the new replicas in sync")
    shown = tool("reassign-partitions", *server, "--verify", "--reassignment-json-file", plan)
    assert shown.count("is completed") == 3 and "Clearing topic-level throttles" in shown, shown
    tool("leader-election", *server, "--election-type", "preferred", "--all-topic-partitions")
    cluster.wait_for(name, lambda p: p["leader_id"] == wanted[p["partition_index"]][0], "the preferred leaders")
    assert re.search(r"Partition: 0\s+Leader: 3\s+Replicas: 3,1,2\s", tool("topics", *server, "--describe", "--topic", name))
    assert "CurrentVoters:          [{\"id\": 1" in tool("metadata-quorum", *server, "describe", "--status")
    assert len(rdkafka.read(cluster, name, 3000)) == 3000
    for number, broker in cluster.brokers.items():
        wait_until(lambda: {p.name for p in broker.data.glob(f"{name}-?")} == {f"{name}-{p}" for p, r in wanted.items() if number in r},
                   60, f"the partitions of node {number}")
    cluster.stop()


def _beside_kafka(context, kinds, controller):
    cluster = Cluster(context, kinds, controller=controller)
    topic = context.topic()

    def disturb(load):
        for _ in range(4):
            move_leaders(cluster, topic)
            load.wait_for(500)
    _under_load(cluster, topic, disturb)


@case(full=True, within=500)
def one_moldau_broker_beside_one_kafka_broker(context):
    _beside_kafka(context, ["moldau", "kafka"], "kafka")


@case(full=True, within=500)
def one_kafka_broker_under_a_moldau_controller(context):
    _beside_kafka(context, ["kafka", "moldau"], "moldau")


def alter(cluster, kind, name, values):
    alter_configs((cluster.brokers[int(name)] if kind == 4 else cluster.any_alive()).port, name, values, kind)


@case()
def replicas_that_are_throttled_wait_and_no_others(context):
    """KIP-73, at the leader and at the follower: a replica that is to catch up keeps to the rate, one that isn't listed doesn't."""
    cluster = context.cluster
    for side, held, rate in (("leader", 1, 100_000), ("follower", 2, 100_000)):
        throttled, free = context.topic(f"{side}-throttled"), context.topic(f"{side}-free")
        for name in (throttled, free):
            create(cluster, name, [1], configs={"compression.type": "uncompressed"})
            rdkafka.produce_all(cluster, name, [{"value": "x" * 100_000}] * 40)
        limit, listed = f"{side}.replication.throttled.rate", f"{side}.replication.throttled.replicas"
        alter(cluster, 4, str(held), {limit: str(rate)})
        alter(cluster, 2, throttled, {listed: f"0:{held}"})
        for name in (throttled, free):
            reassign(cluster, name, [1, 2])
        cluster.wait_for(free, lambda p: len(p["isr_nodes"]) == 2, "the replica that isn't throttled")
        assert all(len(p["isr_nodes"]) == 1 for p in cluster.partitions(throttled).values()), f"{side}: 4 MB came at 100 KB a second"
        alter(cluster, 4, str(held), {limit: None})
        cluster.wait_for(throttled, lambda p: len(p["isr_nodes"]) == 2, "the throttled replica, once the rate is lifted")
        assert len(rdkafka.read(cluster, throttled, 40)) == 40


def elect_as_the_log_says(cluster, topic):
    """The active controller names partitions whose leader came back without its log, and the command that elects another one."""
    command = re.compile(r"has no leader and waits for .*: moldau (elect unclean \S+ --partition \d+)")

    def told():
        return next(filter(None, (command.search(b.process.output()) for b in cluster.brokers.values())), None)

    def all_led():
        return all(p["leader_id"] >= 0 for p in cluster.partitions(topic).values())
    wait_until(lambda: told() or all_led(), 60, lambda: f"the election in a log: {cluster.partitions(topic)}")
    if not all_led():
        moldau(cluster, *told()[1].split())


@case(full=True, within=400)
def what_was_acknowledged_outlives_a_stop_of_all_and_one_empty_disk(context):
    """Whoever was fenced last may be the one whose disk is gone: its new log isn't elected. The operator elects one of the others."""
    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties={"min.insync.replicas": "2"}).start()
    for wiped in cluster.brokers.values():
        name = context.topic(f"without-{wiped.properties['node.id']}")
        rdkafka.create(cluster, name, 3, replicas=3)
        cluster.in_sync(name, 3)
        for partition in range(3):
            rdkafka.produce_all(cluster, name, [{"value": str(n)} for n in range(100)], partition, acks="all")
        for node in cluster.brokers.values():
            node.kill9()
        shutil.rmtree(wiped.data)
        format_storage(wiped)
        for node in cluster.brokers.values():
            node.launch()
        for node in cluster.brokers.values():
            node.start_waiting()

        def led():
            partitions = cluster.partitions(name)
            standing = [i for i, p in partitions.items() if p["leader_id"] < 0]
            if standing:
                call(cluster.any_alive().port, "ElectLeaders", 2, {"election_type": 1, "timeout_ms": 30000, "topic_partitions": [
                    {"topic": name, "partitions": standing}]})
            return not standing
        elect_as_the_log_says(cluster, name)
        wait_until(led, 60, lambda: f"leaders: {cluster.partitions(name)}")
        cluster.in_sync(name, 3)
        for partition in range(3):
            assert len(rdkafka.read(cluster, name, 100, partition=partition)) == 100


@case()
def a_consumer_reads_from_the_follower_of_its_rack(context):
    """KIP-392; also what comes while it waits there."""
    cluster = Cluster(context, ["moldau"] * 2, properties={"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector"})
    for number, broker in cluster.brokers.items():
        broker.properties["broker.rack"] = f"rack-{number}"
    cluster.start()
    name = context.topic()
    create(cluster, name, [1, 2])
    rdkafka.produce_all(cluster, name, [{"value": "first"}])

    def fetched(number, rack):
        answer = call(cluster.brokers[number].port, "Fetch", 12, {"replica_id": -1, "session_epoch": -1, "rack_id": rack, "topics": [
            {"topic": name, "partitions": [{"partition": 0, "fetch_offset": 0, "partition_max_bytes": 1000}]}]})["responses"][0]["partitions"][0]
        return answer["error_code"], answer["preferred_read_replica"], bool(answer["records"])
    wait_until(lambda: fetched(1, "rack-2") == (0, 2, False), 30, "the leader to name the follower")
    wait_until(lambda: fetched(2, "rack-2") == (0, -1, True), 30, "the follower to serve")
    assert fetched(1, "rack-1") == fetched(1, "elsewhere") == (0, -1, True)
    consumer = rdkafka.consumer(cluster, client_rack="rack-2")
    try:
        consumer.assign([rdkafka.library().TopicPartition(name, 0, 0)])
        assert consumer.poll(30).value() == b"first"
        rdkafka.produce_all(cluster, name, [{"value": "second"}])
        assert consumer.poll(30).value() == b"second"
    finally:
        rdkafka.close(consumer)


@case()
def a_replica_whose_log_is_gone_or_cut_short_is_not_elected(context):
    """It was the last to stop, cleanly, and is the first to come back, on the disk that it had."""
    cluster = Cluster(context, ["moldau"] * 2).start()
    last, other = cluster.brokers.values()
    gone, short, intact = names = [context.topic(name) for name in ("gone", "short", "intact")]
    for name in names:
        create(cluster, name, [1, 2], configs={"min.insync.replicas": "2"})
        rdkafka.produce_all(cluster, name, [{"value": str(n)} for n in range(100)], acks="all")
    other.stop()
    last.stop()
    shutil.rmtree(last.data / f"{gone}-0")
    os.truncate(next((last.data / f"{short}-0").glob("*.log")), 100)
    last.start()
    cluster.wait_for(intact, lambda p: p["leader_id"] == 1, "that it leads what it has kept")
    assert [cluster.partitions(name)[0]["leader_id"] for name in (gone, short)] == [-1, -1]
    assert last.process.output().count("had committed records up to offset 100") == 2
    other.start()
    for name in names:
        cluster.wait_for(name, lambda p: len(p["isr_nodes"]) == 2 and not p["offline_replicas"], "both in sync")
    other.stop()
    for name in names:
        assert len(rdkafka.read(last, name, 100)) == 100


@case()
def a_partition_that_cannot_be_followed_holds_up_no_other(context):
    """One fetcher has both partitions. A bit of one has turned in the leader's file while the follower was away."""
    cluster = Cluster(context, ["moldau"] * 2, properties={"num.replica.fetchers": "1"}).start()
    leader, follower = cluster.brokers.values()
    damaged, intact = names = [context.topic(name) for name in ("damaged", "intact")]
    for name in names:
        create(cluster, name, [1, 2])
    follower.stop()
    for name in names:
        # The leader would serve a small batch from its cache, undamaged.
        rdkafka.produce_all(cluster, name, [{"value": "precious".ljust(20_000)}], acks="all")
    # A new access or modification time would make the leader verify the batch itself.
    with open(os.open(next((leader.data / f"{damaged}-0").glob("*.log")), os.O_RDWR | os.O_NOATIME), "r+b") as segment:
        before = os.stat(segment.fileno())
        os.pwrite(segment.fileno(), b"q", segment.read().index(b"precious"))
        os.utime(segment.fileno(), ns=(before.st_atime_ns, before.st_mtime_ns))
    follower.start()
    cluster.in_sync(intact, 2)
    rdkafka.produce_all(cluster, intact, [{"value": str(n)} for n in range(100)], acks="all")
    assert len(set(replica_logs(cluster, intact, 0).values())) == 1
    assert replica_logs(cluster, damaged, 0)[2] == b"" and cluster.partitions(damaged)[0]["isr_nodes"] == [1]
    follower.process.wait_for_line(f"{damaged}-0: the records fetched at offset 0 are damaged", 30)
    leader.process.wait_for_line(f"{damaged}-0: offsets 0 to 0 are damaged, and no replica has an intact copy", 10)


@case()
def a_follower_has_as_many_fetchers_as_configured_also_on_few_cores(context):
    fetchers = 2 * os.cpu_count() + 1
    cluster = Cluster(context, ["moldau"] * 2, properties={"num.replica.fetchers": str(fetchers)}).start()
    leader, follower = cluster.brokers.values()
    topic = context.topic("many")
    create(cluster, topic, [1, 2], partitions=6 * fetchers)

    def connections():
        sockets = subprocess.check_output(["ss", "-Htnp", "state", "established", f"dport = {leader.port}"], text=True)
        return sockets.count(f"pid={follower.process.pid},")

    wait_until(lambda: connections() == fetchers, 30, f"{fetchers} connections to the leader")
