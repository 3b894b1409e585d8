"""docs/runbooks/lost-quorum.md: a lost quorum, the metadata backup, and controllers that lost their metadata logs."""
import json
import os
import shutil
import socket

from compat.copies.nodes import try_start
from harness.acls import CLUSTER, acl, add_users, create_acls, log_in
from harness.batches import batch
from harness.broker import CLUSTER_ID, MOLDAU
from harness.cases import case
from harness.cluster import Cluster, format_storage, kill_together
from harness.commands import answer, moldau, moldau_json, reasons
from harness.processes import free_port, run
from harness.topics import append, create, create_on, folders, reassigned, topic_metadata
from harness.waiting import wait_until

METADATA = "__cluster_metadata-0"


def on_node(node, *arguments, code=0):
    done = run([MOLDAU, *arguments, "--config", node.write_properties(), "--format", "json"])
    assert done.returncode == code, done
    return done.stderr if code else json.loads(done.stdout)


def node_files(*nodes):
    for node in nodes:
        on_node(node, "metadata", "backup", node.folder / "node.backup")
    return [node.folder / "node.backup" for node in nodes]


def start(*nodes):
    for node in nodes:
        node.launch()
    for node in nodes:
        node.start_waiting()


def write(at, topic, *values):
    moldau(at, "produce", topic, input="".join(f"{value}\n" for value in values).encode())


def read(at, topic):
    return moldau(at, "consume", topic, "--exit").stdout.split()


def eventually(at, *arguments):
    wait_until(lambda: moldau(at, *arguments, check=False).returncode == 0, 40, lambda: str(moldau(at, *arguments, check=False)))


def add_voter(at, node):
    eventually(at, "quorum", "add", node.properties["node.id"], "--listener", f"CONTROLLER://127.0.0.1:{node.controller_port}")


def three_voters(context, **options):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, **options).start()
    if options.get("dynamic"):
        for number in (2, 3):
            add_voter(cluster, cluster.brokers[number])
    create(cluster, "orders", [2, 3, 1])
    write(cluster, "orders", "a", "b")
    return cluster, *cluster.brokers.values()


def resume_cleanup(at):
    moldau(at, "config", "alter", "broker", "default", "--set", "log.cleanup.paused=false")


def assert_whole(cluster):
    cluster.in_sync("orders", 3)
    write(cluster, "orders", "c")
    assert read(cluster, "orders") == ["a", "b", "c"]
    resume_cleanup(cluster)
    eventually(cluster, "cluster", "health")


def contents(folder):
    return {path.name: path.read_bytes() for path in folder.iterdir() if path.name != "partition.metadata"}


def producer_id(node):
    def granted():
        response = node.call("InitProducerId", 1, {"transactional_id": None, "transaction_timeout_ms": 1000})
        return response["error_code"] == 0 and response
    return wait_until(granted, 30, "a producer id")["producer_id"]


@case(full=True, within=180)
def lost_quorum_dynamic_is_rebuilt_from_its_last_voter(context):
    cluster, first, second, third = three_voters(context, dynamic=True)
    kill_together(second, third)
    for node in (second, third):
        shutil.rmtree(node.data)
        node.formatted, node.environment = False, os.environ | {"CLUSTER_ID": CLUSTER_ID}
    second.launch()
    second.process.wait_for_line("see moldau quorum recover", 30)
    assert f"127.0.0.1:{third.controller_port} does not respond" in second.log_tail()
    assert "is running" in on_node(first, "quorum", "recover", code=1)
    kill_together(first, second)
    before = contents(first.data / METADATA)
    assert "--without 2,3" in on_node(first, "quorum", "recover", code=1)
    assert on_node(first, "quorum", "recover", "--without", "2,3", "--dry-run")["quorum"] == "dynamic"
    assert contents(first.data / METADATA) == before
    kept = on_node(first, "quorum", "recover", "--without", "2,3")["replaced_files"]
    assert contents(first.data / kept) == before
    start(first, second, third)
    for node in (second, third):
        add_voter(first, node)
    assert_whole(cluster)
    assert answer(cluster, "cluster", "describe")["cluster_id"] == CLUSTER_ID


@case(full=True, within=180)
def lost_quorum_static_is_rebuilt_from_the_best_copy_of_a_broker(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False, only_brokers=3,
                      only_controllers=dict.fromkeys((7, 8, 9), "moldau")).start()
    create(cluster, "orders", 3)
    write(cluster, "orders", "a", "b")
    cluster.brokers[1].stop()
    create(cluster, "late", [2, 3], configs={"retention.ms": "123456789"})
    kill_together(*cluster.controllers.values(), cluster.brokers[2], cluster.brokers[3])
    for node in cluster.controllers.values():
        shutil.rmtree(node.data)
    segment = cluster.brokers[2].data / METADATA / f"{0:020}.log"
    segment.write_bytes(segment.read_bytes().replace(b"orders", b"orderz"))
    plan = on_node(cluster.controllers[8], "quorum", "recover", *node_files(*cluster.brokers.values()), "--without", "7,9")
    assert (plan["source_node"], plan["quorum"]) == (3, "static")
    assert [copy["node"] for copy in plan["copies"] if copy["damage"]] == [2]
    cluster.start()
    assert_whole(cluster)
    assert "123456789" in moldau(cluster, "topic", "describe", "late").stdout


@case()
def a_recovery_is_refused_beside_a_working_quorum(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None).start()
    first, second, _ = cluster.brokers.values()
    first.stop()
    eventually(second, "topic", "create", "late")
    for options in (["--dry-run"], []):
        assert "leads a working quorum" in on_node(first, "quorum", "recover", "--without", "2,3", *options, code=1)
    assert topic_metadata(first.start(), "late")["error_code"] == 0


def old_majority_returns(context, *options):
    """Voters 2 and 3 even elect a leader and extend the old log before they reach the recovered voter."""
    cluster, first, second, third = three_voters(context, formatted=False)
    kill_together(first, second, third)
    on_node(first, "quorum", "recover", "--without", "2,3", *options)
    start(second, third)
    create_on(second, "unknown", [2])
    write(second, "unknown", "x")
    first.launch()
    for node in (second, third):
        node.process.wait_for_line("the metadata quorum was recovered", 60)
        assert node.process.wait(30) != 0
    start(second, third)
    first.start_waiting()
    assert_whole(cluster)
    assert all(topic_metadata(node, "unknown")["error_code"] == 3 for node in (first, second, third))
    assert [name[-6:] for name in folders(second, "unknown")] == ["-stray"]
    return sorted(member["role"] for member in answer(cluster, "quorum", "describe")["members"])


@case(full=True, within=180)
def lost_quorum_static_absorbs_a_returning_majority(context):
    assert old_majority_returns(context) == ["follower", "follower", "leader"]


@case(full=True, within=180)
def lost_quorum_dynamic_turns_a_returning_majority_into_observers(context):
    assert old_majority_returns(context, "--dynamic") == ["leader", "observer", "observer"]


@case(full=True, within=180)
def lost_quorum_keeps_its_brokers_from_an_old_majority(context):
    cluster = Cluster(context, ["moldau"], controller=None, only_brokers=1, only_controllers=dict.fromkeys((7, 8, 9), "moldau")).start()
    chosen, *old, broker = cluster.nodes.values()
    kill_together(*cluster.nodes.values())
    on_node(chosen, "quorum", "recover", *node_files(broker), "--without", "8,9", "--dynamic")
    del broker.properties["controller.quorum.voters"]
    broker.properties["controller.quorum.bootstrap.servers"] = ",".join(node.bootstrap for node in (*old, chosen))
    chosen.launch()
    create_on(broker.start(), "late", [1])
    write(broker, "late", "a")
    chosen.kill9()
    for node in old:
        node.launch()
    wait_until(lambda: any("broker 1 sent no heartbeat" in node.log_tail() for node in old), 60, "the old quorum to miss the broker")
    assert topic_metadata(broker, "late")["error_code"] == 0
    chosen.launch()
    eventually(broker, "topic", "create", "later")
    assert read(broker, "late") == ["a"]


@case(full=True, within=180)
def lost_quorum_goes_on_without_hosts_that_never_return(context):
    _, first, second, third = three_voters(context)
    kill_together(first, second, third)
    on_node(first, "quorum", "recover", "--without", "2,3", "--dynamic")
    first.start()
    assert topic_metadata(first, "orders")["partitions"][0]["leader_id"] == -1
    eventually(first, "elect", "unclean", "--all")
    assert read(first, "orders") == ["a", "b"]


@case(full=True, within=180)
def metadata_restore_of_an_old_backup_loses_no_record(context):
    cluster = Cluster(context, ["moldau"] * 3, properties={"offsets.topic.num.partitions": "2", "group.initial.rebalance.delay.ms": "0",
                                                           "offsets.topic.replication.factor": "2"}).start([1, 2])
    first, second, third = cluster.brokers.values()
    for topic, replicas in (("led", [1, 2]), ("moved", [1])):
        create(cluster, topic, replicas)
        write(first, topic, "a")
    backup = context.folder / "old.backup"
    moldau(first, "metadata", "backup", backup)
    third.start()
    reassigned(cluster, "moved", [3])
    first.stop()
    create(cluster, "new", [3, 2])
    write(second, "new", "a")
    for topic in ("led", "moved", "new"):
        write(second, topic, "b")
    moldau(second, "consume", "led", "--group", "g", "--from", "earliest", "--exit")
    used = producer_id(second)
    kill_together(cluster.controller, second, third)
    shutil.rmtree(cluster.controller.data)
    for node in (first, second, third):
        shutil.rmtree(node.data / METADATA)
    files = node_files(first, second, third)
    assert "metadata restore" in on_node(cluster.controller, "quorum", "recover", *files, code=1)
    assert "topic new is not in the metadata" in str(on_node(cluster.controller, "metadata", "restore", backup, *files)["notes"])
    cluster.controller.launch()
    for node in (first, second, third):  # the stale leader is back first
        node.start()
    for topic, replicas in (("led", 2), ("moved", 1), ("new", 2)):
        cluster.in_sync(topic, replicas)
        write(cluster, topic, "c")
        assert read(cluster, topic) == ["a", "b", "c"]
    assert moldau(second, "consume", "led", "--group", "g", "--from", "earliest", "--exit").stdout.split() == ["c"]
    assert producer_id(first) > used


@case()
def metadata_restore_brings_back_a_single_node_and_refuses_bad_files(context):
    node = context.new_broker().start()
    create_on(node, "orders", [1], configs={"retention.ms": "1"})
    backup, cut = node.folder / "backup", node.folder / "cut"
    moldau(node, "metadata", "backup", backup)
    assert backup.stat().st_mode & 0o077 == 0
    assert "exists" in moldau(node, "metadata", "backup", backup, check=False).stderr
    moldau(node, "config", "alter", "topic", "orders", "--set", "retention.ms=-1")
    write(node, "orders", "a")
    node.stop()
    shutil.rmtree(node.data / METADATA)
    node.launch()
    assert node.process.wait(30) != 0 and "moldau metadata restore" in node.log_tail()
    cut.write_bytes(backup.read_bytes()[:-1])
    assert "checksum" in on_node(node, "metadata", "restore", cut, code=1)
    assert "not a file of" in on_node(node, "metadata", "restore", node.log, code=1)
    stranger = context.new_broker(folder="stranger")
    run([MOLDAU, "storage", "format", "-t", "another", "-c", stranger.write_properties()], check=True)
    assert "belongs to cluster another" in on_node(stranger, "metadata", "restore", backup, code=1)
    on_node(node, "metadata", "restore", backup)
    assert read(node.start(), "orders") == ["a"]


@case()
def metadata_restore_pauses_outdated_retention_and_compaction(context):
    node = context.new_broker({"log.initial.task.delay.ms": "0", "log.retention.check.interval.ms": "1", "log.cleaner.backoff.ms": "1"}).start()
    outdated = {"aged": {"retention.ms": "1"}, "sized": {"retention.bytes": "1"}, "keyed": {"cleanup.policy": "compact"}}
    for topic, configs in outdated.items():
        create_on(node, topic, [1], configs={"internal.segment.bytes": "100", **configs})
    moldau(node, "metadata", "backup", node.folder / "backup")
    for topic in outdated:
        moldau(node, "config", "alter", "topic", topic, "--set", "retention.ms=-1", "--set", "retention.bytes=-1", "--set", "cleanup.policy=delete")
        for value in (b"a", b"b", b"c"):
            append(node, topic, batch([value], 1000, key=b"k"))
    node.stop()
    assert "log.cleanup.paused=false" in str(on_node(node, "metadata", "restore", node.folder / "backup")["notes"])
    node.start()
    assert [read(node, topic) for topic in outdated] == [["a", "b", "c"]] * 3
    assert reasons(moldau_json(node, "cluster health", code=1)) == {"cleanup_paused"}
    resume_cleanup(node)
    wait_until(lambda: not any("a" in read(node, topic) for topic in outdated), 30, "retention and compaction")


@case()
def lost_quorum_of_one_with_a_damaged_log_keeps_its_later_topics(context):
    node = context.new_broker().start()
    create_on(node, "orders", [1])
    write(node, "orders", "a")
    node.kill9()
    segment = node.data / METADATA / f"{0:020}.log"
    segment.write_bytes(segment.read_bytes().replace(b"orders", b"orderz"))
    assert on_node(node, "quorum", "recover")["copies"][0]["damage"]
    write(node.start(), "orders", "b")
    node.stop()
    assert read(node.start(), "orders") == ["a", "b"]
    assert "metadata log is damaged" not in node.log.read_text()


@case()
def metadata_backup_needs_cluster_action(context):
    node = add_users(context.new_broker(), ["viewer", "keeper"]).start()
    create_acls([node.port], [acl("viewer", "Describe", "Cluster", CLUSTER), acl("keeper", "ClusterAction", "Cluster", CLUSTER)])
    for user, error in (("viewer", 31), ("keeper", 0)):
        with log_in(node.users_port, user) as connection:
            response = connection.call("DescribeCluster", 2, {"report": 5})
            assert (response["error_code"], "report" in response) == (error, not error)


@case(full=True, within=180)
def a_reformatted_standalone_voter_starts_no_second_cluster_and_rejoins_as_advised(context):
    cluster, first, second, _ = three_voters(context, dynamic=True)
    first.kill9()
    shutil.rmtree(first.data)
    first.launch()
    assert first.process.wait(30) != 0
    assert f"already has a quorum: 127.0.0.1:{second.controller_port}" in first.log_tail()
    shutil.move(first.data / METADATA, first.folder)
    first.start()
    assert "moldau quorum remove 1" in first.log.read_text()
    wait_until(lambda: "voter 1 runs with a new disk" in moldau(second, "cluster", "health", check=False).stdout, 30, "the advice")
    moldau(second, "quorum", "remove", "1")
    add_voter(second, first)
    assert_whole(cluster)


@case(full=True, within=180)
def a_static_voter_rejoins_without_its_metadata_log_dir(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None)
    node = cluster.brokers[1]
    node.properties["metadata.log.dir"] = str(node.folder / "metadata")
    create(cluster.start(), "orders", 3)
    write(cluster, "orders", "a", "b")
    node.stop()
    shutil.rmtree(node.folder / "metadata")
    node.launch()
    assert node.process.wait(30) != 0 and "--ignore-formatted" in node.log_tail()
    format_storage(node)
    node.start()
    assert_whole(cluster)


@case()
def a_standalone_voter_stops_while_it_waits_for_a_silent_bootstrap_server(context):
    node = Cluster(context, ["moldau"], controller=None, dynamic=True).brokers[1]
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(30)
        node.properties["controller.quorum.bootstrap.servers"] += f",127.0.0.1:{silent.getsockname()[1]}"
        node.launch()
        with silent.accept()[0]:
            node.stop(15)
        node.start()
    assert "does not respond" in node.log.read_text()


def stop_with_all_voters_stored(nodes):
    """A topic that a node shows follows the last change of the voters in its log."""
    for node in nodes:
        wait_until(lambda at=node: "orders" in moldau(at, "topic", "list").stdout, 30, "the topic")
    kill_together(*nodes)


@case(within=180)
def a_copy_of_a_dynamic_quorum_stays_apart_from_the_original(context):
    original, *nodes = three_voters(context, dynamic=True)
    stop_with_all_voters_stored(nodes)
    copy = Cluster(context, ["moldau"] * 3, controller=None, dynamic=True, prefix="copy")
    for number, node in copy.brokers.items():
        shutil.copytree(original.brokers[number].data, node.data)
        node.formatted = False
    start(*nodes)
    for node in copy.brokers.values():
        assert not try_start(node) and "would join the original" in node.process.output()
    usual = dict(node.properties)  # a quorum that was static can still have the key of its voters
    addresses = node.properties.pop("controller.quorum.bootstrap.servers").split(",")
    node.properties["controller.quorum.voters"] = ",".join(f"{number}@{at}" for number, at in enumerate(addresses, 1))
    assert not try_start(node) and "would join the original" in node.process.output()
    node.properties = usual

    first, *others = copy.brokers.values()
    on_node(first, "quorum", "recover", *node_files(*others))
    for node in others:
        (node.data / METADATA).rename(node.folder / METADATA)
    start(first, *others)
    for node in others:
        add_voter(first, node)
    assert_whole(copy)
    assert read(original, "orders") == ["a", "b"]


@case(within=120)
def a_dynamic_voter_moves_to_another_address(context):
    cluster, *nodes = three_voters(context, dynamic=True)
    stop_with_all_voters_stored(nodes)
    moved, former, new = nodes[0], f"127.0.0.1:{nodes[0].controller_port}", f"127.0.0.1:{free_port()}"
    moved.properties = {key: value.replace(former, new) for key, value in moved.properties.items()}
    start(*nodes)
    wait_until(lambda: new in moldau(cluster, "quorum", "describe", check=False).stdout, 30, "the new address")
