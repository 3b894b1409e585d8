"""Quorum acknowledgements (docs/features/quorum-acks.md) on real nodes."""
import contextlib
import itertools
import re
import time

from compat.replication.quorum_acks import INVALID_REQUIRED_ACKS, NOT_ENOUGH_REPLICAS, QUORUM, TIMED_OUT
from compat.replication.quorum_acks import awaited, produce, quorum_topic, start, transitions, wait_for_slack
from compat.replication.traffic import Java, Librdkafka, nothing_is_lost
from harness import rdkafka
from harness.admin_port import metrics
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster, kill_together, stalled
from harness.commands import answer, moldau
from harness.raw_producer import RawProducer
from harness.rdkafka import read_to_end
from harness.topics import STATE, create, move_leaders, reassign, replica_logs
from harness.waiting import wait_until


def elections(cluster):
    samples = metrics(cluster.controller)
    return {kind: samples[f'moldau_quorum_acks_elections_total{{kind="{kind}"}}'] for kind in ("clean", "unclean")}


@case()
def s50_s62_a_stalled_follower_delays_only_producers_that_ask_for_it(context):
    cluster = start(context, session_ms=60000)
    leader, ordinary = cluster.brokers[1], context.topic("ordinary")
    create(cluster, ordinary, [1, 2, 3])
    topic = quorum_topic(context, cluster)
    assert produce(leader, topic, acks=3)["error_code"] == 0
    with stalled(cluster.brokers[3]):
        assert produce(leader, topic)["error_code"] == 0
        assert produce(leader, topic, acks=2)["error_code"] == 0
        assert len(rdkafka.read(leader, topic, 3)) == 3
        assert metrics(leader)[f'moldau_quorum_acks_replica_lag{{topic="{topic}",partition="0",replica="3"}}'] == 2
        for name, more in ((ordinary, {}), (topic, {"acks": 3}), (topic, {"client_id": "a-quorum.required.acks=3-producer"}),
                           (topic, {"client_id": "quorum.required.acks_all"})):
            assert produce(leader, name, timeout_ms=200, **more)["error_code"] == TIMED_OUT, more
        assert sorted(cluster.partitions(topic, leader)[0]["isr_nodes"]) == [1, 2, 3]
    assert answer(leader, "produce", topic, "--quorum-required-acks", "3", input=b"one\n")[0]["records"] == 1


@case()
def s51_no_produce_waits_for_followers_that_stall_in_turn(context):
    """Each stall lasts until more records are acknowledged and read, so a produce that waited for it would never end."""
    cluster = start(context, session_ms=120000)
    topic = quorum_topic(context, cluster)
    with nothing_is_lost(context, cluster, [topic]) as traffic:
        for number in (2, 3, 2, 3):
            with stalled(cluster.brokers[number]):
                traffic.goes_on(more=20)
                assert sorted(cluster.partitions(topic, cluster.brokers[1])[0]["isr_nodes"]) == [1, 2, 3]


class Delivery:
    """One record from librdkafka to the leader. `result` is its offset or the name of its error."""

    def __init__(self, leader, topic, value, acks):
        self.result = None
        self._producer = rdkafka.producer(leader, acks=acks, retries=0, request_timeout_ms=60000)
        self._producer.produce(topic, value, partition=0, on_delivery=self._delivered)

    def _delivered(self, error, message):
        self.result = error.name() if error else message.offset()

    def wait(self, seconds=60):
        self._producer.flush(seconds)
        return self.result


def holders(cluster, topic, value):
    """The brokers that have the value in their files."""
    return [number for number, log in replica_logs(cluster, topic, 0).items() if value in log]


def wait_for_waiting_acks(leader):
    wait_until(lambda: metrics(leader)["moldau_produce_waiting_acks"] == 1, 30, "the produce to wait for replicas")


@case()
def s54_s59_a_record_is_acknowledged_with_its_kth_copy(context):
    cluster = start(context, session_ms=120000)
    leader, topic = cluster.brokers[1], quorum_topic(context, cluster)
    with stalled(cluster.brokers[2]):
        with stalled(cluster.brokers[3]):
            delivery = Delivery(leader, topic, b"the record", "all")
            wait_for_waiting_acks(leader)
            assert delivery.wait(0.5) is None
            assert holders(cluster, topic, b"the record") == [1]
        assert delivery.wait() == 0
        assert holders(cluster, topic, b"the record") == [1, 3]


@case()
def s52_s53_s55_librdkafka_may_ask_for_a_number_of_copies(context):
    cluster = start(context, session_ms=120000)
    leader, topic, ordinary = cluster.brokers[1], quorum_topic(context, cluster), context.topic("ordinary")
    create(cluster, ordinary, [1, 2, 3])
    assert Delivery(leader, topic, b"four", 4).wait() == "INVALID_REQUIRED_ACKS"
    assert Delivery(leader, ordinary, b"three", 3).wait() == "INVALID_REQUIRED_ACKS"
    with stalled(cluster.brokers[3]):
        delivery = Delivery(leader, topic, b"three", 3)
        wait_for_waiting_acks(leader)
        assert Delivery(leader, topic, b"two", 2).wait() == 1
        assert delivery.wait(0.2) is None
    assert delivery.wait() == 0
    assert holders(cluster, topic, b"three") == [1, 2, 3]
    cluster.brokers[3].stop()
    cluster.in_sync(topic, 2)
    assert Delivery(leader, topic, b"refused", 3).wait() == "NOT_ENOUGH_REPLICAS"
    assert [message.value() for message in rdkafka.read(leader, topic, 2)] == [b"three", b"two"]
    assert holders(cluster, topic, b"refused") == []


@case()
def s62_topic_describe_shows_replicas_that_lag_or_do_not_answer(context):
    cluster = start(context, session_ms=120000, detect_crashes=False)
    first, second, third = cluster.brokers.values()
    topic, ordinary = quorum_topic(context, cluster), context.topic("ordinary")
    create(cluster, ordinary, [3, 2, 1])

    def shows(wanted):
        """A healthy broker too may miss the command's second on a loaded machine."""
        def described():
            began = time.monotonic()
            topics = {t["topic"]: t for t in answer(second, "topic", "describe")}
            assert time.monotonic() - began < 10, "the command must not wait for its timeout of 15 s"
            assert "lagging_replicas" not in topics[ordinary]
            return topics[topic]["lagging_replicas"]
        wait_until(lambda: described() == wanted, 30, described)

    def silent(replica):
        return {"partition": 0, "replica": replica, "log_end_offset": None, "lag": None, "state": "does not answer"}

    assert produce(first, topic, acks=3)["error_code"] == 0
    shows([])
    with contextlib.ExitStack() as stack:
        with stalled(third):
            assert [produce(first, topic)["error_code"] for _ in range(5)] == [0] * 5
            shows([silent(3)])
            stack.enter_context(stalled(first))
        # Broker 3 gets at most the response to the one fetch that it had sent.
        def lagging():
            return [r for r in answer(second, "topic", "describe", topic)[0]["lagging_replicas"] if r["state"] == "lags"]
        assert wait_until(lagging, 30, "broker 3 to lag") in (
            [{"partition": 0, "replica": 3, "log_end_offset": end, "lag": 6 - end, "state": "lags"}] for end in (1, 2))
        text = moldau(second, "topic", "describe", topic).stdout
        assert re.search(r"PARTITION +REPLICA +LOG-END-OFFSET +LAG +STATE\n +0 +1 +- +- +does not answer", text), text
    shows([])
    third.kill9()
    shows([silent(3)])


@case()
def s52_s55_quorum_settings_that_cannot_work_are_refused(context):
    cluster = start(context)
    leader, ordinary = cluster.brokers[1], context.topic("ordinary")
    create(cluster, ordinary, [1, 2, 3])
    topic = quorum_topic(context, cluster)
    for name, acks, advice in ((ordinary, 2, "quorum.required.acks=2 and quorum.acks.opt.in=true"), (topic, 4, "replication factor is 3")):
        refused = produce(leader, name, acks=acks)
        assert refused["error_code"] == INVALID_REQUIRED_ACKS and advice in refused["error_message"], refused
    for command in (["config", "alter", "topic", topic, "--set", "quorum.required.acks=4"],
                    ["config", "alter", "topic", topic, "--set", "quorum.required.acks=1"],
                    ["config", "alter", "broker", "1", "--set", "quorum.required.acks=2"],
                    ["features", "disable", "--feature", "quorum.acks.version"]):
        done = moldau(leader, *command, check=False)
        assert done.returncode == 1 and "quorum.required.acks" in done.stdout + done.stderr, (command, done.stdout, done.stderr)
    for number in (2, 3):
        cluster.brokers[number].stop()
    cluster.in_sync(topic, 1)
    assert produce(leader, topic)["error_code"] == NOT_ENOUGH_REPLICAS


@case()
def s61_a_cluster_without_the_feature_gets_quorum_acks_by_an_upgrade_and_can_go_back(context):
    cluster = start(context, formatted=True)
    broker, topic = cluster.brokers[1], context.topic()
    create(cluster, topic, [1, 2, 3])
    set_default = ["config", "alter", "broker", "default", "--set", "quorum.required.acks=2"]
    refused = moldau(broker, *set_default, check=False)
    assert refused.returncode == 1 and "features upgrade" in refused.stderr, refused.stderr
    with nothing_is_lost(context, cluster, [topic]):
        apis = call(broker.port, "ApiVersions", 0, {})["api_keys"]
        moldau(broker, "features", "upgrade", "--feature", "quorum.acks.version=1")
        assert "quorum_required_acks" not in answer(broker, "topic", "describe", topic)[0]
        moldau(broker, *set_default)
        wait_for_slack(cluster, topic, 1)
        assert answer(broker, "topic", "describe", topic)[0]["quorum_required_acks"] == 2
        assert call(broker.port, "ApiVersions", 0, {})["api_keys"] == apis
        moldau(broker, "config", "alter", "topic", topic, "--set", "min.insync.replicas=5")
        wait_until(lambda: answer(broker, "topic", "describe", topic)[0]["quorum_required_acks"] == 3, 30, "the k in force")
        moldau(broker, "config", "alter", "topic", topic, "--delete", "min.insync.replicas")
        moldau(broker, "config", "alter", "broker", "default", "--delete", "quorum.required.acks")
        wait_for_slack(cluster, topic, 0)
        moldau(broker, "features", "disable", "--feature", "quorum.acks.version")


def leader_dies_beside_a_stalled_follower(context, clients):
    """Broker 3 is stalled while broker 1 dies, so only broker 2 has all that was acknowledged."""
    cluster = start(context, session_ms=6000)
    orders = list(itertools.permutations((1, 2, 3)))
    topics = [quorum_topic(context, cluster, f"order-{n}", order) for n, order in enumerate(orders)]
    for topic, order in zip(topics, orders, strict=True):  # broker 1 leads, wherever it stands in the order
        move_leaders(cluster, topic, to=1)
        reassign(cluster, topic, list(order))
        cluster.wait_for(topic, lambda p, order=order: (p["leader_id"], tuple(p["replica_nodes"])) == (1, order), "the order")
        wait_for_slack(cluster, topic, 1)
    with nothing_is_lost(context, cluster, topics, clients) as traffic:
        with stalled(cluster.brokers[3]):
            for _ in range(2):  # more than the response to broker 3's last fetch can hold
                traffic.goes_on(without=["java3"])
            cluster.brokers[1].kill9()
        for topic in topics:
            cluster.wait_for(topic, lambda p: p["leader_id"] == 2, "broker 2 to lead")
        traffic.goes_on(without=["java3"])
        cluster.brokers[1].start()
    for topic in topics:
        cluster.in_sync(topic, 3)
        wait_until(lambda topic=topic: len(set(replica_logs(cluster, topic, 0).values())) == 1, 30, "equal logs")
    assert elections(cluster)["clean"] >= len(topics) and elections(cluster)["unclean"] == 0


def rolling_restart_and_reassignment(context, clients):
    cluster = start(context, brokers=4)
    topic = quorum_topic(context, cluster)
    with nothing_is_lost(context, cluster, [topic], clients) as traffic:
        for number in (1, 2, 3):
            cluster.brokers[number].stop()
            traffic.goes_on(without=["java3"])
            cluster.brokers[number].start()
            cluster.in_sync(topic, 3)
        move_leaders(cluster, topic, to=3)
        traffic.goes_on()
        reassign(cluster, topic, [4, 1, 2])
        cluster.wait_for(topic, lambda p: p["replica_nodes"] == [4, 1, 2], "the new replicas")
        wait_for_slack(cluster, topic, 1)
    assert elections(cluster) == {"clean": 0, "unclean": 0}


def all_brokers_are_killed(context, clients):
    cluster = start(context)
    topic = quorum_topic(context, cluster)
    with nothing_is_lost(context, cluster, [topic], clients):
        kill_together(*cluster.brokers.values())
        for broker in cluster.brokers.values():
            broker.make_crash_unclean()
        for number in (2, 3):
            cluster.brokers[number].start()
        wait_until(lambda: awaited(cluster, topic) == [["the log end of broker 1, which is fenced"]], 30, "broker 1 to be awaited")
        assert metrics(cluster.controller)["moldau_quorum_acks_leaderless_partitions"] == 1
        cluster.brokers[1].start()
    assert elections(cluster) == {"clean": 0, "unclean": 1}


@case(within=240)
def s56_s60_the_follower_with_the_longest_log_is_elected_for_every_order_of_replicas(context):
    leader_dies_beside_a_stalled_follower(context, [Librdkafka])


@case(full=True, within=300)
def s56_s60_java_clients_outlive_the_leader_of_a_quorum_topic_for_every_order_of_replicas(context):
    leader_dies_beside_a_stalled_follower(context, [Java])


@case(full=True, within=240)
def transactions_on_a_quorum_topic_outlive_a_stalled_follower_and_the_leader(context):
    """Broker 1 is the leader and the coordinator. Broker 3 is the next replica in order, and misses the transactions."""
    cluster = start(context, session_ms=10000)
    first, second, third = cluster.brokers.values()
    topic = quorum_topic(context, cluster, replicas=(1, 3, 2))
    create(cluster, STATE, [1, 3, 2], configs={**QUORUM, "cleanup.policy": "compact"})
    wait_for_slack(cluster, STATE, 1)
    to_commit, to_abort = (RawProducer(first, name, topic) for name in ("to-commit", "to-abort"))

    def values(isolation):
        return list(read_to_end(second, topic, 0, isolation)[0].values())
    with stalled(third):
        for value in (b"committed 1", b"aborted", b"committed 2"):
            to_commit.send(value)
            to_commit.end(commit=value != b"aborted")
        to_abort.send(b"aborted later")
        to_commit.send(b"committed later")
        assert all(len(cluster.partitions(name, first)[0]["isr_nodes"]) == 3 for name in (topic, STATE)), "a request waited for broker 3"
        first.kill9()
    for name in (topic, STATE):
        cluster.wait_for(name, lambda p: p["leader_id"] == 2, "broker 2 to lead")
    wait_until(lambda: len(values("read_uncommitted")) == 5, 60, lambda: values("read_uncommitted"))
    assert values("read_committed") == [b"committed 1", b"committed 2"]

    for producer in (to_commit, to_abort):
        producer.broker = second
        producer.end(commit=producer is to_commit)
    wanted = [b"committed 1", b"committed 2", b"committed later"]
    wait_until(lambda: values("read_committed") == wanted, 60, lambda: values("read_committed"))
    assert elections(cluster) == {"clean": 2, "unclean": 0}


@case(within=240)
def planned_moves_of_a_quorum_topic_need_no_election_from_log_ends(context):
    rolling_restart_and_reassignment(context, [Librdkafka])


@case(full=True, within=300)
def java_clients_outlive_planned_moves_of_a_quorum_topic(context):
    rolling_restart_and_reassignment(context, [Java])


@case(within=240)
def s57_after_all_brokers_are_killed_the_election_waits_for_every_member(context):
    all_brokers_are_killed(context, [Librdkafka])


@case(full=True, within=300)
def s57_java_clients_outlive_the_kill_of_all_brokers_of_a_quorum_topic(context):
    all_brokers_are_killed(context, [Java])


@case(within=240)
def s58_a_topic_without_k_loses_nothing_with_its_leader_in_a_cluster_with_the_feature(context):
    cluster, topic = start(context), context.topic()
    create(cluster, topic, [1, 2, 3], configs={"min.insync.replicas": "2"})
    with nothing_is_lost(context, cluster, [topic]):
        cluster.brokers[1].kill9()
        cluster.wait_for(topic, lambda p: p["leader_id"] == 2, "the next replica to lead")
    assert all(t["after"]["leader"] != -1 for t in transitions(cluster, topic))
    assert elections(cluster) == {"clean": 0, "unclean": 0}


@case()
def an_operator_can_elect_the_last_replica_of_a_quorum_topic(context):
    context.use_kafka_defaults()
    cluster = start(context)
    topic = quorum_topic(context, cluster)
    assert produce(cluster.brokers[1], topic, acks=3)["error_code"] == 0
    kill_together(cluster.brokers[1], cluster.brokers[2])
    cluster.wait_for(topic, lambda p: p["leader_id"] == -1, "no leader")
    longest = {"partition": 0, "replica": 3, "log_end_offset": 1, "lag": 0, "state": "longest log"}
    wait_until(lambda: longest in answer(cluster.brokers[3], "topic", "describe", topic)[0]["lagging_replicas"], 30, "the log end of broker 3")

    def elected():
        response = call(cluster.brokers[3].port, "ElectLeaders", 2, {"election_type": 1, "timeout_ms": 30000,
                                                                     "topic_partitions": [{"topic": topic, "partitions": [0]}]})
        return response["replica_election_results"][0]["partition_result"][0]["error_code"] == 0
    wait_until(elected, 30, "the unclean election")
    cluster.wait_for(topic, lambda p: p["leader_id"] == 3, "the last replica to lead")
    moldau(cluster.brokers[3], "config", "alter", "topic", topic, "--delete", "quorum.required.acks")
    assert len(rdkafka.read(cluster.brokers[3], topic, 1)) == 1
    assert re.search(f"WARN .*unclean election of broker 3 for {topic}-0: .*broker 1 did not report.*broker 3 reported log end 1",
                     cluster.controller.log.read_text())
    assert elections(cluster) == {"clean": 0, "unclean": 1}


@case(full=True)
def lowering_k_beside_a_lone_leader_keeps_the_other_replicas_electable(context):
    context.use_kafka_defaults()
    cluster = start(context)
    leader, topic = cluster.brokers[1], context.topic()
    create(cluster, topic, [1, 2, 3], configs={"quorum.required.acks": "3"})
    assert produce(leader, topic)["error_code"] == 0
    for number in (2, 3):
        cluster.brokers[number].stop()
    cluster.in_sync(topic, 1)
    moldau(leader, "config", "alter", "topic", topic, "--set", "quorum.required.acks=2")
    refused = moldau(leader, "config", "alter", "topic", topic, "--delete", "quorum.required.acks", check=False)
    assert refused.returncode == 1 and "min.insync.replicas=1" in refused.stderr, refused.stderr
    leader.kill9()
    [segment] = leader.folder.glob(f"**/{topic}-0/*.log")
    segment.write_bytes(b"")  # as after a power loss
    leader.start()
    cluster.brokers[2].start()
    cluster.in_sync(topic, 2)
    assert len(rdkafka.read(cluster, topic, 1)) == 1


@case()
def a_member_whose_directory_was_removed_does_not_count_for_the_election(context):
    """Broker 2 registers as cleanly stopped, with an empty log. Broker 3 alone must not be elected."""
    cluster = Cluster(context, ["moldau"] * 3, formatted=False)
    cluster.controller.properties["broker.crash.detection.enable"] = "false"  # broker 2 must stop before broker 1 is fenced
    second = cluster.brokers[2]
    directories = [second.folder / name for name in ("a", "b")]
    second.properties.update({"log.dirs": ",".join(map(str, directories)), "metadata.log.dir": str(second.folder / "metadata")})
    cluster.start()
    topic = quorum_topic(context, cluster)
    assert produce(cluster.brokers[1], topic, acks=3)["error_code"] == 0
    cluster.brokers[1].kill9()
    second.stop()
    cluster.wait_for(topic, lambda p: p["leader_id"] == -1, "no leader")
    second.properties["log.dirs"] = next(str(d) for d in directories if not (d / f"{topic}-0").exists())
    second.start()
    wait_until(lambda: awaited(cluster, topic) == [["the log end of broker 1, which is fenced"]], 30,
               lambda: f"broker 1 to be awaited: {transitions(cluster, topic)}")
    assert any(t["data"].get("lastKnownElr") == [2] for t in transitions(cluster, topic) if "data" in t)
    cluster.brokers[1].start()
    cluster.in_sync(topic, 3)
    assert len(rdkafka.read(cluster, topic, 1)) == 1


@case()
def with_unclean_elections_enabled_the_last_replica_leads_after_a_session_timeout(context):
    cluster = start(context)
    topic = quorum_topic(context, cluster)
    moldau(cluster.brokers[3], "config", "alter", "topic", topic, "--set", "unclean.leader.election.enable=true")
    kill_together(cluster.brokers[1], cluster.brokers[2])
    cluster.wait_for(topic, lambda p: p["leader_id"] == 3, "the last replica to lead")
    history = transitions(cluster, topic)
    fenced = next(t["at_ms"] for t in history if t["after"]["leader"] == -1)
    elected = next(t["at_ms"] for t in history if t["after"]["leader"] == 3)
    assert elected - fenced >= 2900, "the session timeout is 3 s"
