"""Quorum acknowledgements (docs/QUORUM_ACKS.md) on real nodes."""
import contextlib
import itertools
import json
import signal
import time

import rdkafka
from cases_admin import metrics
from cases_cli import answer, moldau
from cases_durability import SteadyLoad, verify
from cases_replication import move_leaders, records
from cases_requirements import create, reassign
from harness.batches import batch
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import Connection, call
from harness.cluster import Cluster
from harness.processes import run
from harness.waiting import wait_until

QUORUM = {"quorum.required.acks": "2"}
TIMED_OUT, NOT_ENOUGH_REPLICAS, INVALID_REQUIRED_ACKS = 7, 19, 21


def start(context, brokers=3, formatted=False):
    """The controller is a node of its own, so that any two brokers may be away."""
    return Cluster(context, ["moldau"] * brokers, formatted=formatted).start()


def produce(broker, topic, acks=-1, client_id="raw", timeout_ms=20000):
    with Connection(broker.port) as connection:
        response = connection.call("Produce", 9, {"transactional_id": None, "acks": acks, "timeout_ms": timeout_ms, "topic_data": [
            {"name": topic, "partition_data": [{"index": 0, "records": batch([b"x"], int(time.time() * 1000))}]}]}, client_id)
    return response["responses"][0]["partition_responses"][0]


def ask_controller(cluster, *arguments):
    admin = f"127.0.0.1:{cluster.controller.admin_port}"
    return json.loads(run([MOLDAU, "controller", *arguments, "--admin", admin, "--format", "json"], check=True).stdout)


def transitions(cluster, topic, partition=0):
    return ask_controller(cluster, "partition", topic, str(partition))["transitions"]


def awaited(cluster, topic):
    return [o["waits_for"] for o in ask_controller(cluster, "status")["operations"] if o.get("topic") == topic]


def wait_for_slack(cluster, topic, slack, partition=0):
    def current():
        stated = [t["data"].get("slack", -1) for t in transitions(cluster, topic, partition) if "data" in t]
        return [0, *(s for s in stated if s >= 0)][-1]
    wait_until(lambda: current() == slack, 30, lambda: f"slack {slack}: {transitions(cluster, topic, partition)}")


def quorum_topic(context, cluster, name="quorum", replicas=(1, 2, 3)):
    topic = context.topic(name)
    create(cluster, topic, list(replicas), configs=QUORUM)
    wait_for_slack(cluster, topic, 1)
    return topic


@contextlib.contextmanager
def stalled(broker):
    broker.process.signal(signal.SIGSTOP)
    try:
        yield
    finally:
        broker.process.signal(signal.SIGCONT)


@contextlib.contextmanager
def nothing_is_lost(cluster, topic):
    load = SteadyLoad(cluster, topic, 1, enable_idempotence=True)
    try:
        load.wait_for(50)
        yield load
        load.wait_for(50)
    finally:
        load.end()
    assert not load.refused
    verify(cluster, load, once=True)


def elections(cluster):
    samples = metrics(cluster.controller)
    return {kind: samples[f'moldau_quorum_acks_elections_total{{kind="{kind}"}}'] for kind in ("clean", "unclean")}


@case()
def a_stalled_follower_delays_only_producers_that_ask_for_it(context):
    cluster = Cluster(context, ["moldau"] * 3, formatted=False)
    for node in (cluster.controller, *cluster.brokers.values()):
        node.properties.update({"broker.session.timeout.ms": "60000", "replica.lag.time.max.ms": "60000"})
    cluster.start()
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
        assert cluster.partitions(topic, leader)[0]["isr_nodes"] == [1, 2, 3]
    assert answer(leader, "produce", topic, "--quorum-required-acks", "3", input=b"one\n")[0]["records"] == 1


@case()
def quorum_settings_that_cannot_work_are_refused(context):
    cluster = start(context)
    leader, ordinary = cluster.brokers[1], context.topic("ordinary")
    create(cluster, ordinary, [1, 2, 3])
    topic = quorum_topic(context, cluster)
    for name, acks, advice in ((ordinary, 2, "quorum.required.acks"), (topic, 4, "replication factor is 3")):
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
def a_cluster_without_the_feature_gets_quorum_acks_by_an_upgrade_and_can_go_back(context):
    cluster = start(context, formatted=True)
    broker, topic = cluster.brokers[1], context.topic()
    create(cluster, topic, [1, 2, 3])
    set_default = ["config", "alter", "broker", "default", "--set", "quorum.required.acks=2"]
    refused = moldau(broker, *set_default, check=False)
    assert refused.returncode == 1 and "features upgrade" in refused.stderr, refused.stderr
    with nothing_is_lost(cluster, topic):
        moldau(broker, "features", "upgrade", "--feature", "quorum.acks.version=1")
        moldau(broker, *set_default)
        wait_for_slack(cluster, topic, 1)
        assert answer(broker, "topic", "describe", topic)[0]["quorum_required_acks"] == 2
        moldau(broker, "config", "alter", "broker", "default", "--delete", "quorum.required.acks")
        wait_for_slack(cluster, topic, 0)
        moldau(broker, "features", "disable", "--feature", "quorum.acks.version")


@case(within=240)
def the_follower_with_the_longest_log_is_elected_for_every_order_of_replicas(context):
    """Broker 3 is stalled while broker 1 dies, so only broker 2 has all that was acknowledged."""
    cluster = start(context)
    topics = [quorum_topic(context, cluster, f"order-{n}", order) for n, order in enumerate(itertools.permutations((1, 2, 3)))]
    led = [topic for topic in topics if cluster.partitions(topic)[0]["leader_id"] == 1]
    with contextlib.ExitStack() as stack:
        loads = [stack.enter_context(nothing_is_lost(cluster, topic)) for topic in topics]
        with stalled(cluster.brokers[3]):
            for load in loads[:len(led)]:
                load.wait_for(100)
            cluster.brokers[1].kill9()
        for topic in led:
            cluster.wait_for(topic, lambda p: p["leader_id"] in (2, 3), "a new leader")
    assert elections(cluster)["clean"] >= len(led) == 2 and elections(cluster)["unclean"] == 0
    cluster.brokers[1].start()
    for topic in topics:
        cluster.in_sync(topic, 3)
        wait_until(lambda topic=topic: len(set(records(cluster, topic, 0).values())) == 1, 30, "equal logs")


@case(within=240)
def planned_moves_of_a_quorum_topic_need_no_election_from_log_ends(context):
    cluster = start(context, brokers=4)
    topic = quorum_topic(context, cluster)
    with nothing_is_lost(cluster, topic) as load:
        for number in (1, 2, 3):
            cluster.brokers[number].stop()
            load.wait_for(50)
            cluster.brokers[number].start()
            cluster.in_sync(topic, 3)
        move_leaders(cluster, topic, to=3)
        reassign(cluster, topic, [4, 1, 2])
        cluster.wait_for(topic, lambda p: p["replica_nodes"] == [4, 1, 2], "the new replicas")
        wait_for_slack(cluster, topic, 1)
    assert elections(cluster) == {"clean": 0, "unclean": 0}


@case(within=240)
def after_all_brokers_are_killed_the_election_waits_for_every_member(context):
    cluster = start(context)
    topic = quorum_topic(context, cluster)
    with nothing_is_lost(cluster, topic):
        for broker in cluster.brokers.values():
            broker.kill9()
        for number in (2, 3):
            cluster.brokers[number].start()
        wait_until(lambda: awaited(cluster, topic) == [["the log end of broker 1, which is fenced"]], 30, "broker 1 to be awaited")
        assert metrics(cluster.controller)["moldau_quorum_acks_leaderless_partitions"] == 1
        cluster.brokers[1].start()
    assert elections(cluster) == {"clean": 0, "unclean": 1}


@case()
def an_operator_can_elect_the_last_replica_of_a_quorum_topic(context):
    cluster = start(context)
    topic = quorum_topic(context, cluster)
    assert produce(cluster.brokers[1], topic, acks=3)["error_code"] == 0
    for number in (1, 2):
        cluster.brokers[number].kill9()
    cluster.wait_for(topic, lambda p: p["leader_id"] == -1, "no leader")

    def elected():
        response = call(cluster.brokers[3].port, "ElectLeaders", 2, {"election_type": 1, "timeout_ms": 30000,
                                                                     "topic_partitions": [{"topic": topic, "partitions": [0]}]})
        return response["replica_election_results"][0]["partition_result"][0]["error_code"] == 0
    wait_until(elected, 30, "the unclean election")
    cluster.wait_for(topic, lambda p: p["leader_id"] == 3, "the last replica to lead")
    moldau(cluster.brokers[3], "config", "alter", "topic", topic, "--delete", "quorum.required.acks")
    assert len(rdkafka.read(cluster.brokers[3], topic, 1)) == 1
    assert elections(cluster) == {"clean": 0, "unclean": 1}


@case()
def a_member_whose_directory_was_removed_does_not_count_for_the_election(context):
    """Broker 2 registers as cleanly stopped, with an empty log. Broker 3 alone must not be elected."""
    cluster = Cluster(context, ["moldau"] * 3, formatted=False)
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
    for number in (1, 2):
        cluster.brokers[number].kill9()
    cluster.wait_for(topic, lambda p: p["leader_id"] == 3, "the last replica to lead")
    history = transitions(cluster, topic)
    fenced = next(t["at_ms"] for t in history if t["after"]["leader"] == -1)
    elected = next(t["at_ms"] for t in history if t["after"]["leader"] == 3)
    assert elected - fenced >= 2900, "the session timeout is 3 s"
