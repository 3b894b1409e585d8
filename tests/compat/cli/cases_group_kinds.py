"""`moldau group` with share groups and streams groups, and `moldau consume --share-group`."""
import subprocess

from harness import rdkafka, topics
from harness.broker import MOLDAU
from harness.cases import case
from harness.cluster import Cluster
from harness.commands import moldau, moldau_json, send
from harness.group_kinds import SMALL_COORDINATORS, new_queue, node_for_all_groups, share_member, streams_member
from harness.share_consumer import ShareConsumer
from harness.waiting import wait_until


def node_with_jobs(context):
    node = node_for_all_groups(context)
    rdkafka.create(node, "jobs")
    send(node, "jobs", range(10))
    return node


def take(node, *options):
    return [int(line) for line in moldau(node, "consume", "jobs", "--share-group", "q", *options).stdout.split()]


def described(at, group):
    return moldau_json(at, f"group describe {group}")[0]


@case()
def consume_accepts_only_what_it_has_written(context):
    context.use_kafka_defaults()
    node = node_with_jobs(context)
    moldau(node, "config", "alter", "group", "q", "--set", "share.auto.offset.reset=earliest")
    assert take(node, "-n", "3") == [0, 1, 2]
    with open("/dev/full", "w") as full:
        failed = subprocess.run([MOLDAU, "consume", "jobs", "--share-group", "q", "-n", "2", "-b", node.bootstrap],
                                stdout=full, stderr=subprocess.PIPE, text=True, timeout=60, check=False)
    assert failed.returncode == 1 and "cannot write" in failed.stderr, failed
    group = described(node, "q")
    assert (group["state"], group["lag"]) == ("Empty", 7)
    other = ShareConsumer(node, "q", topics.topic_metadata(node, "jobs")["topic_id"])
    assert other.take() == {3: 2, 4: 2} | dict.fromkeys(range(5, 10), 1)

    for wrong in ("--group g", "--from 3", "--from-beginning", "--partition 0", "--isolation read_committed"):
        assert "excludes" in moldau_json(node, f"consume jobs --share-group q {wrong}", 2)
    assert "whole topics" in moldau_json(node, "consume jobs:0 --share-group q", 2)


@case()
def consume_in_a_share_group_passes_markers_and_aborted_records(context):
    node = node_with_jobs(context)
    moldau(node, "config", "alter", "group", "q", "--set", "share.isolation.level=read_committed")
    new_queue(node, "q", "jobs")
    producer = rdkafka.producer(node, transactional_id="t")
    producer.init_transactions(30)
    for value, end in (("99", producer.abort_transaction), ("10", producer.commit_transaction)):
        producer.begin_transaction()
        producer.produce("jobs", value)
        producer.flush(30)
        end(30)
    assert take(node, "--exit") == list(range(11))
    assert described(node, "q")["lag"] == 0


@case()
def group_commands_manage_a_share_group(context):
    node = node_with_jobs(context)
    new_queue(node, "q", "jobs")
    offsets = described(node, "q")["offsets"]
    assert offsets[0].pop("oldest_unread_age_ms") != 0
    assert offsets == [{"topic": "jobs", "partition": 0, "start_offset": 0, "end_offset": 10, "lag": 10, "members": 0}]
    member = share_member(context, node, "q", "jobs")
    wait_until(lambda: described(node, "q")["lag"] == 0, 30, "ten accepted records")
    (group,) = moldau_json(node, "group describe")
    assert (group["type"], group["members"][0]["partitions"], group["offsets"][0]["members"]) == ("share", ["jobs-0"], 1)
    for line in ("delete q", "delete-offsets q --topic jobs", "reset-offsets q --all-topics --to-earliest --execute"):
        refused = moldau(node, "group", *line.split(), check=False)
        assert refused.returncode == 1 and "stop them first" in refused.stderr, refused
    assert member.terminate()[0] == 0
    assert [(row["group"], row["state"]) for row in moldau_json(node, "group list --type share")] == [("q", "Empty")]

    assert moldau_json(node, "group reset-offsets q --all-topics --to-offset 4")[0]["after"] == 4
    assert described(node, "q")["lag"] == 0
    moldau_json(node, "group reset-offsets q --all-topics --shift-by -2 --execute")
    assert take(node, "-n", "2") == [8, 9]
    assert "whole topics" in moldau_json(node, "group delete-offsets q --topic jobs:0", 2)
    assert moldau_json(node, "group delete-offsets q --topic jobs") == [{"topic": "jobs", "partition": 0}]
    assert described(node, "q")["offsets"] == []
    assert moldau_json(node, "group delete q") == [{"group": "q"}]
    assert moldau_json(node, "group list") == []


@case()
def group_commands_manage_a_streams_group(context):
    node = node_with_jobs(context)
    leave = streams_member(node, "app", "jobs")
    group = described(node, "app")
    assert group["tasks"] == [{"member": "m", "process": "p", "active": ["0_0"], "standby": [], "warmup": []}]
    assert [(row["topic"], row["member"]) for row in group["offsets"]] == [("jobs", "m")]
    reset = "group reset-offsets app --topic jobs --to-offset 4 --execute"
    assert "stop them first" in moldau_json(node, reset, 1)
    assert "not a share group" in moldau_json(node, "consume jobs --share-group app", 1)
    leave()
    assert "is a streams group" in moldau_json(node, f"{reset} --share", 2)
    moldau_json(node, reset)
    group = described(node, "app")
    assert (group["type"], group["lag"]) == ("streams", 6)
    assert [row["group"] for row in moldau_json(node, "group list --type streams")] == ["app"]
    assert moldau_json(node, "group delete-offsets app --topic jobs") == [{"topic": "jobs", "partition": 0}]
    assert moldau_json(node, "group delete app") == [{"group": "app"}]
    assert moldau_json(node, "group list") == []


@case(full=True)
def consume_in_a_share_group_survives_the_loss_of_its_coordinator_and_a_leader(context):
    cluster = Cluster(context, ["moldau"] * 3, formatted=False, properties=SMALL_COORDINATORS | {
        "offsets.topic.replication.factor": "3", "share.coordinator.state.topic.replication.factor": "3"}).start()
    rdkafka.create(cluster, "jobs", 3, replicas=3)
    new_queue(cluster, "q", "jobs")
    members = [share_member(context, cluster, "q", "jobs", name) for name in "ab"]

    def work(values):
        for partition in range(3):
            send(cluster, "jobs", values[partition::3], "-p", str(partition))
        wait_until(lambda: [row["lag"] for row in described(cluster, "q")["offsets"]] == [0] * 3, 60, lambda: [m.output() for m in members])
    work(range(30))
    victim = described(cluster, "q")["coordinator"]
    cluster.brokers[victim].kill9()
    cluster.wait_for("jobs", lambda partition: victim not in partition["isr_nodes"], "new leaders")
    work(range(30, 60))
    assert [member.terminate()[0] for member in members] == [0, 0]
    assert sorted(int(line) for member in members for line in member.output().splitlines() if line.isdigit()) == list(range(60))
    assert described(cluster, "q")["state"] == "Empty"
