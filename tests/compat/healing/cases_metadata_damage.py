"""The procedures of docs/runbooks/damaged-log.md."""
import shutil

from harness.cases import case
from harness.cluster import Cluster, kill_together
from harness.commands import moldau_json
from harness.topics import create, create_unreplicated, delete, knows, reassigned
from harness.waiting import wait_until

METADATA = "__cluster_metadata-0"
TOPICS = ["first-topic", "second-topic", "third-topic"]
REPAIRED = "the metadata log is repaired"


def damage_topic_record(node, topic, pattern="*.log"):
    path = max(p for p in (node.data / METADATA).glob(pattern) if topic.encode() in p.read_bytes())
    with open(path, "r+b") as file:
        file.seek(file.read().index(topic.encode()))
        file.write(b"?")


def sole_controller(context):
    node = context.new_broker().start()
    for topic in TOPICS:
        create_unreplicated(node, topic)
    return node


@case()
def metadata_damage_stops_a_sole_controller_before_it_changes_anything(context):
    node = sole_controller(context)
    node.stop()
    damage_topic_record(node, TOPICS[0])

    def files():
        return {p: p.read_bytes() for p in node.data.rglob("*") if p.is_file() and p.stat().st_size < 1 << 20 and p.name != ".lock"}
    for _ in range(2):
        before = files()
        node.launch()
        assert node.process.wait(30) == 1
        assert "moldau quorum recover" in node.process.output()
        assert files() == before
        (node.data / METADATA / "flushed-end").unlink(missing_ok=True)  # as in a directory of Kafka or an older release


@case(full=True)
def metadata_damage_on_a_running_sole_controller_heals_from_memory(context):
    node = sole_controller(context)
    for count, pattern in enumerate(["*.log", "*.checkpoint", None], 1):
        if pattern:
            damage_topic_record(node, TOPICS[0], pattern)
        else:
            max((node.data / METADATA).glob("*.log")).unlink()
        moldau_json(node, "storage scrub")
        wait_until(lambda n=count: node.process.output().count(REPAIRED) == n, 30, "the repair")
        node.process.wait_for_line(f"the active controller in epoch {count + 1}", 30)
        create_unreplicated(node, f"after-{count}")
    node.kill9()
    node.start()
    assert all(knows(node, topic) for topic in [*TOPICS, "after-2", "after-3"])


@case(full=True)
def metadata_damage_that_differs_on_all_voters_heals(context):
    cluster = Cluster(context, ["moldau"] * 4, controller=None, only_brokers=1).start()
    for topic in TOPICS:
        create(cluster, topic, 3)
    nodes = list(cluster.brokers.values())
    kill_together(*nodes)
    for node, topic in zip(nodes, TOPICS * 2, strict=False):
        damage_topic_record(node, topic)
        node.launch()
    for node in nodes:
        node.start_waiting().process.wait_for_line(REPAIRED, 30)
        wait_until(lambda n=node: all(knows(n, topic) for topic in TOPICS), 30, "a leader for each topic")
        assert not list(node.data.glob("*-stray"))
    assert not moldau_json(cluster, "storage scrub")["damage"]


@case(full=True)
def a_returning_broker_removes_only_proven_replicas_also_after_a_snapshot(context):
    short_log = {"metadata.log.max.record.bytes.between.snapshots": "1", "metadata.max.retention.bytes": "0"}
    cluster = Cluster(context, ["moldau"] * 2, controller=None, only_brokers=1, properties={"log.segment.delete.delay.ms": "0"},
                      overrides=short_log).start()
    one, two = cluster.brokers.values()
    for topic in ("deleted", "moved", "kept"):
        create(cluster, topic, [1, 2])
    create(cluster, "copied", [1])
    two.stop()
    delete(cluster, "deleted")
    reassigned(cluster, "moved", [1])
    shutil.copytree(one.data / "copied-0", two.data / "copied-0")
    two.start()
    assert "fetching the leader's snapshot" in two.process.output()
    wait_until(lambda: not [*two.data.glob("deleted-*"), *two.data.glob("moved-*")], 30, "the removal")
    assert (two.data / "kept-0").exists()

    def unknown():
        return [(log["path"], log["bytes"]) for log in moldau_json(cluster, "storage damage")["unknown_logs"]]
    listed = wait_until(unknown, 30, "the unknown log")
    (stray,) = two.data.glob("copied-0.*-stray")
    assert listed == [(str(stray), sum(p.stat().st_size for p in stray.iterdir()))]
    shutil.rmtree(stray)
    wait_until(lambda: not unknown(), 30, "an empty list")
