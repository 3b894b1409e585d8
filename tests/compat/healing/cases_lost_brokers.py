"""Automatic healing (docs/operate/healing.md) on real nodes."""
import json

from harness import rdkafka
from harness.admin_port import get, metrics
from harness.broker import MOLDAU
from harness.cases import case
from harness.cluster import Cluster, kill_together
from harness.commands import moldau, moldau_json
from harness.processes import run
from harness.topics import create, throttled
from harness.waiting import wait_until

VALUE = b"x" * 100_000


def configure(cluster, **keys):
    keys.setdefault("disk_percent", 100)  # this machine's disk may be nearly full
    settings = [f"--set=auto.heal.{key.replace('_', '.')}={value}" for key, value in keys.items()]
    moldau(cluster.any_alive(), "config", "alter", "broker", "default", *settings)


def wait_for_healing(cluster, **expected):
    """The controller's status, once its `healing` has these values."""
    status = {}

    def matches():
        status.update(json.loads(get(cluster.controller, "/controller")[1]))
        return expected.items() <= status.get("healing", {}).items()
    wait_until(matches, 60, lambda: f"healing with {expected}: {status}")
    return status


def fill(cluster, topic, count, partition=0):
    rdkafka.produce_all(cluster, topic, [{"value": VALUE}] * count, partition=partition)


def wait_for_replicas(cluster, topic, replicas):
    cluster.wait_for(topic, lambda p: p["replica_nodes"] == replicas and len(p["isr_nodes"]) == len(replicas), f"replicas {replicas}")


@case()
def auto_heal_replaces_a_lost_broker(context):
    cluster = Cluster(context, ["moldau"] * 4, formatted=False).start()
    topics = {context.topic("isr"): "-1", context.topic("quorum"): "2"}
    for topic, copies in topics.items():
        create(cluster, topic, [1, 2, 3], configs={"quorum.required.acks": copies})
        fill(cluster, topic, 3)
    cluster.brokers[3].kill9()
    cluster.in_sync(topic, 2)
    wait_for_healing(cluster, state="off")
    configure(cluster, enable="true", delay_ms=300)
    wait_for_healing(cluster, state="idle", completed=2, lost_replicas=0)
    for topic in topics:
        wait_for_replicas(cluster, topic, [1, 2, 4])
        assert cluster.brokers[4].log_bytes(topic, 0) == cluster.brokers[1].log_bytes(topic, 0)
    assert metrics(cluster.controller)['moldau_healing_moves_total{result="completed"}'] == 2
    cluster.controller.process.wait_for_line("healing completed a move: broker 4 replaces lost broker 3", 30)


@case(full=True)
def auto_heal_outlasts_the_controller_and_its_first_target(context):
    cluster = Cluster(context, ["moldau"] * 4).start()
    topic, leader = context.topic("t"), cluster.brokers[1]
    create(cluster, topic, [1, 2])
    fill(cluster, topic, 150)
    configure(cluster, enable="true", delay_ms=500, throttle_rate=1)
    cluster.brokers[2].kill9()
    wait_until(lambda: throttled(leader, topic) == "0:1,0:2", 60, "the throttle")

    cluster.controller.kill9()
    cluster.controller.start()
    operations = wait_for_healing(cluster, state="moving")["operations"]
    assert [(o["operation"], o["reason"]) for o in operations] == [("healing", "broker 3 replaces lost broker 2")], operations
    shown = moldau(leader, "controller", "status").stdout
    assert "broker 3 replaces lost broker 2" in shown, shown

    cluster.brokers[3].kill9()
    wait_for_healing(cluster, state="moving", cancelled=1)
    configure(cluster, throttle_rate=10**9)
    wait_for_replicas(cluster, topic, [1, 4])
    wait_until(lambda: not throttled(leader, topic), 60, "the removal of the throttle")
    assert "throttled.rate" not in moldau(leader, "config", "describe", "broker", "1").stdout
    assert cluster.brokers[4].log_bytes(topic, 0) == leader.log_bytes(topic, 0)


@case(full=True)
def auto_heal_copies_from_the_winner_of_an_unclean_election(context):
    cluster = Cluster(context, ["moldau"] * 3, properties={"replica.lag.time.max.ms": "600000"}).start()  # it stays RECOVERING
    topic = context.topic("t")
    create(cluster, topic, [1, 2], configs={"min.insync.replicas": "1"})
    cluster.brokers[2].stop()
    cluster.brokers[1].stop()
    moldau(cluster.brokers[2].start(), "elect", "unclean", topic)
    configure(cluster, enable="true", delay_ms=300)
    wait_for_replicas(cluster, topic, [3, 2])


@case(full=True)
def auto_heal_pauses_while_two_brokers_are_down(context):
    cluster = Cluster(context, ["moldau"] * 5).start()
    topic = context.topic("t")
    create(cluster, topic, [1, 2, 3])
    kill_together(cluster.brokers[2], cluster.brokers[3])
    cluster.in_sync(topic, 1)
    configure(cluster, enable="true", delay_ms=100)
    status = wait_for_healing(cluster, state="paused", lost_replicas=2, moves=0)
    assert "are down (2, 3)" in status["healing"]["waits_for"][0], status
    assert metrics(cluster.controller)["moldau_healing_paused"] == 1
    configure(cluster, max_down_brokers=2)
    wait_for_replicas(cluster, topic, [1, 4, 5])


@case(full=True)
def auto_heal_uses_a_new_rack_but_not_a_drained_broker(context):
    cluster = Cluster(context, ["moldau"] * 3)
    for number, broker in cluster.brokers.items():
        broker.properties["broker.rack"] = "b" if number == 3 else "a"
    cluster.start([1, 2])
    topic, first = context.topic("t"), cluster.brokers[1]
    create(cluster, topic, [1, 2], partitions=4)
    configure(cluster, enable="true", delay_ms=300)
    cluster.brokers[3].start()
    cluster.wait_for(topic, lambda p: 3 in p["isr_nodes"] and len(p["replica_nodes"]) == 2, "a replica in each rack")
    wait_for_healing(cluster, state="idle", completed=4)

    assert moldau_json(first, "broker decommission 3 --drain-only")["result"] == "drained"
    assert "cordoned.log.dirs" in moldau(first, "config", "describe", "broker", "3").stdout
    cluster.brokers[3].stop()
    assert moldau_json(first, "broker decommission 3")["result"] == "unregistered"
    wait_for_healing(cluster, state="idle", completed=4, cancelled=0)
    cluster.brokers[3].start()
    wait_for_healing(cluster, state="idle", completed=8)


@case(full=True)
def auto_heal_gives_a_new_broker_its_share(context):
    cluster = Cluster(context, ["moldau"] * 3).start([1, 2])
    topic = context.topic("t")
    create(cluster, topic, 2, partitions=6)
    configure(cluster, enable="true", delay_ms=300, max_moves=2)
    cluster.brokers[3].start()
    wait_for_healing(cluster, state="idle", completed=4)
    wait_until(lambda: sorted(n for p in cluster.partitions(topic).values() for n in p["replica_nodes"]) == sorted([1, 2, 3] * 4),
               30, "four replicas on each broker")


@case(full=True)
def auto_heal_moves_the_largest_replica_off_a_filling_disk(context):
    cluster = Cluster(context, ["moldau"] * 2, disks=True, overrides={"log.segment.delete.delay.ms": "0"}).start()
    large, small = context.topic("large"), context.topic("small")
    for topic, broker, count in ((large, 1, 300), (small, 1, 1), (context.topic("other"), 2, 1)):
        create(cluster, topic, [broker])
        fill(cluster, topic, count)
    cluster.brokers[1].disk.fill(20_000_000)
    configure(cluster, enable="true", delay_ms=8000, disk_percent=50)
    wait_for_replicas(cluster, large, [2])
    wait_for_healing(cluster, state="idle", completed=1)
    assert [m.value() for m in rdkafka.messages_to_end(cluster, large)] == [VALUE] * 300


@case()
def auto_heal_keys_are_only_cluster_defaults(context):
    node = Cluster(context, ["moldau"], controller=None).start().brokers[1]
    for name, setting, error in (("1", "enable=true", "can't be set for one broker"), ("default", "max.moves=0", "at least 1"),
                                 ("default", "excluded.brokers=one", "list of broker ids")):
        done = moldau(node, "config", "alter", "broker", name, "--set", f"auto.heal.{setting}", check=False)
        assert done.returncode == 1 and error in done.stdout + done.stderr, done
    node.properties["auto.heal.enable"] = "true"
    done = run([MOLDAU, "config", "check", node.write_properties()])
    assert done.returncode == 1 and "dynamic default" in done.stdout + done.stderr, done
