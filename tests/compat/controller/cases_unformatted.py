"""Nodes whose directories nobody has formatted (KIP-1262): real processes with empty directories and a configuration file make one
cluster, find its id in the metadata log, and write it into their directories."""
import itertools
import pathlib
import re
import shutil
import signal

from harness import ROOT, rdkafka
from harness.batches import read_batches
from harness.broker import CLUSTER_ID, MOLDAU, READY
from harness.cases import case
from harness.client import Closed, Connection, call
from harness.cluster import Cluster
from harness.kafka_tools import tool
from harness.kill_at_call import KillAtCall
from harness.metadata_log import CONTROL_BATCH, MetadataLog, records_of
from harness.processes import run
from harness.topics import create
from harness.waiting import wait_until

OWN_LEVEL = 1000
KILLED = -signal.SIGKILL
RECORDS = ("BeginTransaction", *["FeatureLevel"] * 7, "ClusterId", "Config", "EndTransaction")


def meta_properties(directory):
    lines = (pathlib.Path(directory) / "meta.properties").read_text().splitlines()
    return dict(line.split("=", 1) for line in lines if not line.startswith("#"))


def ids_of(cluster):
    """Of each node's directory, which are all of version 1."""
    found = {n: meta_properties(node.data) for n, node in cluster.brokers.items()}
    assert all(p["version"] == "1" for p in found.values()), found
    return {n: p["cluster.id"] for n, p in found.items()}


def told_ids(node):
    """As clients are told it."""
    return {call(node.port, "Metadata", 12, {"topics": []})["cluster_id"], call(node.port, "DescribeCluster", 1, {})["cluster_id"]}


def records(port):
    with Connection(port) as connection:
        return MetadataLog(connection).follow()


def active(cluster):
    """The node whose controller leads."""
    def leading():
        for node in cluster.brokers.values():
            try:
                if "controller" in node.properties["process.roles"] and node.alive:
                    records(node.controller_port)
                    return node
            except (AssertionError, IndexError, OSError, Closed):  # another one leads
                continue
        return None
    return wait_until(leading, 30, "a controller that leads")


@case(within=180)
def s24_three_nodes_with_empty_directories_make_one_cluster(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False).start()
    (id,) = set(ids_of(cluster).values())
    assert re.fullmatch(r"[A-Za-z0-9_][A-Za-z0-9_-]{21}", id), id
    directories = set()
    for number, node in cluster.brokers.items():
        properties = meta_properties(node.data)
        assert properties["node.id"] == str(number), properties
        directories.add(properties["directory.id"])
        assert told_ids(node) == {id}
        assert "found the cluster id " + id in node.log_tail(100_000), node.log_tail()
    assert len(directories) == 3
    # S33: one id, in the transaction of what a cluster begins with
    first = records(active(cluster).controller_port)[:len(RECORDS)]
    assert tuple(r.name for r in first) == RECORDS, first
    assert first[1].fields == {"name": "metadata.version", "feature_level": 1000}, first[1].fields
    assert first[RECORDS.index("ClusterId")].fields == {"cluster_id": id}, first
    with Connection(cluster.brokers[1].port) as connection:
        made = connection.call("CreateTopics", 7, {"timeout_ms": 30000, "topics": [{"name": "t", "num_partitions": 3, "replication_factor": 3}]})
    assert made["topics"][0]["error_code"] == 0, made
    cluster.in_sync("t", 3)
    before = {n: meta_properties(node.data) for n, node in cluster.brokers.items()}
    cluster.stop()
    cluster.start()
    assert {n: meta_properties(node.data) for n, node in cluster.brokers.items()} == before
    assert told_ids(cluster.brokers[2]) == {id}
    cluster.in_sync("t", 3)


@case(within=180)
def s45_a_broker_that_comes_later_finds_the_id(context):
    cluster = Cluster(context, ["moldau"] * 4, controller=None, formatted=False, only_brokers=1).start([1, 2, 3])
    id = ids_of_started(cluster)
    node = cluster.brokers[4].start()
    assert meta_properties(node.data)["cluster.id"] == id and told_ids(node) == {id}


@case(within=120)
def s34_a_directory_that_is_added_is_made_ready_by_the_start(context):
    node = context.new_broker()
    node.formatted = False
    node.start()
    id = meta_properties(node.data)["cluster.id"]
    node.stop()
    more = node.folder / "more"
    node.properties["log.dirs"] += f",{more}"
    node.start()
    added = meta_properties(more)
    assert added["cluster.id"] == id and added["version"] == "1" and added["directory.id"] != meta_properties(node.data)["directory.id"], added


def ids_of_started(cluster):
    (id,) = {meta_properties(node.data)["cluster.id"] for node in cluster.brokers.values() if node.alive}
    return id


@case(within=180)
def s48_a_broker_waits_for_its_controllers(context):
    cluster = Cluster(context, ["moldau"] * 2, controller=None, formatted=False, only_brokers=1)
    first, waiting = cluster.brokers.values()
    waiting.launch()
    waiting.process.wait_for_line("waits for the cluster id", 30)
    assert meta_properties(waiting.data)["version"] == "2" and "cluster.id" not in meta_properties(waiting.data)
    refused = run([MOLDAU, "storage", "format", "--cluster-id", CLUSTER_ID, "--config", waiting.folder / "server.properties"])
    assert refused.returncode == 1 and "is in use" in refused.stderr and "Stop that node" in refused.stderr, refused
    first.start()
    waiting.start_waiting()
    assert told_ids(waiting) == told_ids(first) == set(ids_of(cluster).values())


@case(within=180)
def s41_two_of_three_wait_for_the_third_and_say_so(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False)
    early, late = [cluster.brokers[1], cluster.brokers[2]], cluster.brokers[3]
    for node in early:
        node.launch()
    for node in early:
        node.process.wait_for_line(f"no response from 3@127.0.0.1:{late.controller_port}", 30)
        assert "Start the missing voters" in node.log_tail() and "permanently lost" not in node.log_tail(), node.log_tail()
    late.launch()
    for node in cluster.brokers.values():
        node.start_waiting()
    assert len(set(ids_of(cluster).values())) == 1


@case(within=180)
def s41_a_majority_begins_anew_as_they_are_told(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False)
    left = [cluster.brokers[1], cluster.brokers[2]]
    for node in left:
        node.launch()
    for node in left:
        node.process.wait_for_line("If one cannot be started, see docs/runbooks/lost-quorum.md", 30)
        node.stop()
    for node in left:
        run([MOLDAU, "storage", "format", "--cluster-id", CLUSTER_ID, "--config", node.folder / "server.properties"], check=True)
        node.launch()
    for node in left:
        node.start_waiting()
    rdkafka.create(left[0], context.topic(), 1, replicas=2)
    assert told_ids(cluster.brokers[3].start()) == {CLUSTER_ID}


@case(within=180)
def s49_a_node_of_another_cluster_stays_out(context):
    """It gives up when it couldn't register in time, and its file stays as it was."""
    cluster = Cluster(context, ["moldau"] * 2, controller=None, formatted=False, only_brokers=1)
    home, stranger = cluster.brokers.values()
    stranger.formatted = True
    home.start()
    stranger.properties["initial.broker.registration.timeout.ms"] = "3000"
    stranger.launch()  # formatted, with the harness's id
    before = meta_properties(stranger.data)
    assert stranger.process.wait(60) != 0
    assert meta_properties(stranger.data) == before and before["cluster.id"] != meta_properties(home.data)["cluster.id"]
    said = home.log_tail(100_000)
    assert f"node 2 belongs to cluster {before['cluster.id']}" in said, said[-2000:]


@case(within=120)
def s24_a_node_that_is_alone_needs_no_formatting(context):
    node = context.new_broker()
    node.formatted = False
    node.start()
    id = meta_properties(node.data)["cluster.id"]
    assert told_ids(node) == {id}
    node.process.wait_for_line("moldau-1.0-IV0 (Apache Kafka nodes cannot join", 10)
    node.kill9()
    node.start()
    assert told_ids(node) == {id} and meta_properties(node.data)["version"] == "1"


def raised_to_own_level(cluster):
    """One batch has the level and the id, in the log of the active controller; what they say."""
    with Connection(active(cluster).controller_port) as connection:
        log = MetadataLog(connection)
        log.follow()
        assert log.image.features["metadata.version"] == OWN_LEVEL, log.image.features
        log.next = log.last_epoch = 0
        for batch in read_batches(log.fetch()["records"]):
            found = [] if batch["attributes"] & CONTROL_BATCH else records_of(batch)
            if any(r.name == "ClusterId" for r in found):
                return [(r.name, r.fields) for r in found]
    raise AssertionError("no batch has the cluster's id")


def a_formatted_cluster_is_raised(context, upgrade):
    """`upgrade`: does it by some tool. Then nodes that nobody formatted find the id in the log."""
    cluster = Cluster(context, ["moldau"] * 4, controller=None, only_brokers=1).start([1, 2, 3])
    assert "ClusterId" not in {r.name for r in records(active(cluster).controller_port)}
    late = cluster.brokers[4]
    meta = late.data / "meta.properties"
    meta.unlink()  # the harness has formatted it
    late.formatted = False
    upgrade(cluster)
    assert raised_to_own_level(cluster) == [("FeatureLevel", {"name": "metadata.version", "feature_level": OWN_LEVEL}),
                                            ("ClusterId", {"cluster_id": CLUSTER_ID})]
    late.start()
    assert meta_properties(late.data)["cluster.id"] == CLUSTER_ID and told_ids(late) == {CLUSTER_ID}


@case(within=180)
def s39_the_level_and_the_id_are_one_batch(context):
    def upgrade(cluster):
        arguments = ["--bootstrap-server", cluster.bootstrap, "--release-version", "moldau-1.0-IV0"]
        shown = run([MOLDAU, "features", "upgrade", *arguments, "--dry-run"], check=True).stdout
        assert "metadata.version can be set to moldau-1.0-IV0." in shown, shown
        shown = run([MOLDAU, "features", "upgrade", *arguments], check=True).stdout
        assert "metadata.version is set to moldau-1.0-IV0." in shown, shown
        back = run([MOLDAU, "features", "downgrade", "--bootstrap-server", cluster.bootstrap, "--release-version", "4.4-IV2"])
        assert back.returncode == 1 and "Refusing to perform the requested downgrade" in back.stderr, back
        features = run([MOLDAU, "features", "describe", "--bootstrap-server", cluster.bootstrap], check=True).stdout
        assert re.search(r"metadata.version\s+1000\s+moldau-1.0-IV0\s+3.3-IV3\s+moldau-1.0-IV0", features), features
    a_formatted_cluster_is_raised(context, upgrade)


@case(full=True, within=300)
def s39_kafkas_tool_raises_it_too(context):
    from kafka import kafka
    def upgrade(cluster):
        run(kafka.tool_command("features", ["--bootstrap-server", cluster.bootstrap, "upgrade", "--feature", f"metadata.version={OWN_LEVEL}"]),
            check=True)
    a_formatted_cluster_is_raised(context, upgrade)


@case(full=True, within=300)
def s30_a_kafka_broker_cant_join_at_our_own_level(context):
    """It is refused when it registers, or stops at the record that it doesn't know; the cluster goes on."""
    cluster = Cluster(context, ["moldau", "moldau", "moldau", "kafka"], controller=None, only_brokers=1).start([1, 2, 3])
    run([MOLDAU, "features", "upgrade", "--bootstrap-server", cluster.brokers[1].bootstrap, "--release-version", "moldau-1.0-IV0"], check=True)
    stranger = cluster.brokers[4]
    stranger.properties["initial.broker.registration.timeout.ms"] = "20000"
    stranger.launch()
    assert stranger.process.wait(120) != 0
    assert all(told_ids(cluster.brokers[n]) == {CLUSTER_ID} for n in (1, 2, 3))


@case(full=True, within=300)
def s42_a_formatted_kafka_voter_keeps_its_level(context):
    """Nodes that nobody formatted begin nothing that Apache Kafka's node among the voters couldn't read: it leads, and they take its id."""
    cluster = Cluster(context, ["kafka", "moldau", "moldau"], controller=None, formatted=False).start()
    assert set(ids_of(cluster).values()) == {CLUSTER_ID}
    assert "ClusterId" not in {r.name for r in records(active(cluster).controller_port)}


# ---- killed at each of the calls of a first start that change files

def calls_of_a_first_start(node, killer):
    """Their names, in a start of the node with the others; afterwards it is stopped, its directory gone."""
    node.environment = killer.environment(node.data, 0)
    node.launch()
    node.start_waiting()
    return killer.listed()


def wiped(nodes):
    for node in nodes:
        if node.alive:
            node.kill9()
        shutil.rmtree(node.data, ignore_errors=True)


@case(full=True, within=600)
def s41_s42_wiped_voters_lose_no_metadata_in_any_order_of_restarts(context):
    """One of three, and two. The last one starts when the others have had their chance: they have a leader, or say that they wait."""
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False).start()
    ids, topics = ids_of(cluster), []
    for lost, order in itertools.product(((1,), (1, 2)), itertools.permutations(cluster.brokers)):
        topics.append(f"topic-{len(topics)}")
        create(cluster, topics[-1], [3])
        for node in cluster.brokers.values():
            node.kill9()
        wiped(cluster.brokers[n] for n in lost)
        first, second, last = (cluster.brokers[n] for n in order)
        first.launch()
        wait_until(first.process.output, 30, "its first line")
        second.launch()
        wait_until(lambda: READY in first.process.output() or " waits " in first.process.output(), 60, first.log_tail)
        last.launch()
        for node in cluster.brokers.values():
            node.start_waiting()
            assert all(cluster.partitions(topic, node) for topic in topics), f"{lost} were wiped, started as {order}"
        assert ids_of(cluster) == ids


def dies_and_comes_back(node, killer, at, others=()):
    """The id that all have in the end. False: this time the start had fewer calls."""
    node.environment = killer.environment(node.data, at)
    for one in (node, *others):
        one.launch()
    wait_until(lambda: not node.alive or READY in node.process.output(), 60, lambda: f"call {at}: neither dead nor ready:\n{node.log_tail()}")
    if node.alive:
        return False
    assert node.process.exit_code == KILLED, node.log_tail()
    early = meta_properties(node.data).get("cluster.id") if (node.data / "meta.properties").exists() else None
    node.environment = None
    node.launch()
    for one in (node, *others):
        one.start_waiting()
    found = {meta_properties(one.data)["cluster.id"] for one in (node, *others)}
    for one in (node, *others):
        found |= told_ids(one)
        assert meta_properties(one.data)["version"] == "1"
    assert len(found) == 1 and early in (None, *found), f"killed at call {at}: {found}, it had {early}"
    return True


def killed_at_each_call(context, nodes):
    killer = KillAtCall(context.folder)
    node, *others = nodes
    for other in others:
        other.launch()
    calls = calls_of_a_first_start(node, killer)
    assert {"rename", "fdatasync", "pwrite"} <= set(calls) and len(calls) > 20, calls
    died = 0
    for at in range(1, len(calls) + 1):
        wiped(nodes)
        died += dies_and_comes_back(node, killer, at, others)
    print(f"  killed at {died} of {len(calls)} calls", flush=True)
    assert died >= len(calls) * 0.8, (died, len(calls))  # some come only now and then


@case(within=300)
def s35_an_unformatted_node_that_is_killed_at_any_file_operation_comes_back(context):
    node = context.new_broker()
    node.formatted = False
    killed_at_each_call(context, [node])


@case(full=True, within=1200)
def s35_one_of_three_that_is_killed_at_any_file_operation_comes_back(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False)
    killed_at_each_call(context, list(cluster.brokers.values()))


# ---- who stays out says why

@case(within=120)
def s49_voters_that_were_formatted_apart_say_both_ids_and_the_way_out(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False)
    first, second, third = cluster.brokers.values()
    ids = {first: CLUSTER_ID, second: "WVlZWVlZWVlZWVlZWVlZWQ"}
    for node, id in ids.items():
        format_node(node, "--cluster-id", id, "--release-version", "moldau-1.0-IV0")
    for node in cluster.brokers.values():
        node.launch()
    for node, other in ((first, second), (second, first)):
        node.process.wait_for_line(f"node {other.properties['node.id']} belongs to cluster {ids[other]}, this node to cluster {ids[node]}", 30)
        assert "or start it with empty directories" in node.log_tail(), node.log_tail()
    third.start_waiting()  # it has gone with one of them
    assert meta_properties(third.data)["cluster.id"] in ids.values()
    assert {node: meta_properties(node.data)["cluster.id"] for node in ids} == ids
    out = next(node for node in ids if ids[node] != meta_properties(third.data)["cluster.id"])
    out.process.wait_for_line("waits for a leader of the metadata quorum", 30)
    wiped([out])
    assert told_ids(out.start()) == told_ids(third)


@case(within=120)
def s49_a_broker_of_another_cluster_says_both_ids(context):
    cluster = Cluster(context, ["moldau"] * 2, controller=None, formatted=False, only_brokers=1)
    home, stranger = cluster.brokers.values()
    format_node(stranger, "--cluster-id", CLUSTER_ID)
    home.start()
    stranger.launch()
    (id,) = told_ids(home)
    both = f"127.0.0.1:{home.controller_port} belongs to cluster {id}, this node to cluster {CLUSTER_ID}"
    stranger.process.wait_for_line(both, 30)
    stranger.process.wait_for_line("waits for a leader of the metadata quorum: " + both, 30)


@case()
def a_damaged_meta_properties_is_mended_as_storage_info_says(context):
    node = context.new_broker()
    path = format_node(node, "--cluster-id", CLUSTER_ID)
    info = [MOLDAU, "storage", "info", "--config", path]
    assert run(info).returncode == 0
    for damage in ("", "\0\1\2", "version=1\n", f"version=1\ncluster.id={CLUSTER_ID}\n"):
        (node.data / "meta.properties").write_text(damage)
        shown = run(info)
        assert shown.returncode == 1 and "Found problem:" in shown.stdout, shown
        sentence = next(line for line in shown.stdout.splitlines() if "is damaged" in line)
        run(["sh", "-c", sentence[sentence.index("printf "):].replace("=ID", f"={CLUSTER_ID}")], check=True)
        shown = run(info)
        assert shown.returncode == 0 and f"cluster.id={CLUSTER_ID}" in shown.stdout, shown
    node.formatted = False
    node.start()


def format_node(node, *arguments):
    path = node.write_properties()
    run([MOLDAU, "storage", "format", "--config", path, *arguments], check=True)
    return path


# ---- formatted in other ways

@case(within=120)
def s31_formatting_without_an_id_leaves_it_to_the_first_leader(context):
    node = context.new_broker()
    node.formatted = False
    path = node.write_properties()
    refused = run([MOLDAU, "storage", "format", "--config", path])
    assert refused.returncode == 1 and "has no record for the cluster's id: give --cluster-id" in refused.stderr, refused
    assert not node.data.exists()
    format_node(node, "--release-version", "moldau-1.0-IV0", "--feature", "eligible.leader.replicas.version=0")
    assert meta_properties(node.data)["version"] == "2"
    node.start()
    assert told_ids(node) == {meta_properties(node.data)["cluster.id"]}
    levels = [r.fields for r in records(node.controller_port) if r.name == "FeatureLevel"]
    assert levels == [{"name": "metadata.version", "feature_level": OWN_LEVEL}, {"name": "group.version", "feature_level": 1},
                      {"name": "share.version", "feature_level": 2}, {"name": "streams.version", "feature_level": 1},
                      {"name": "transaction.version", "feature_level": 2}], levels


@case(within=120)
def a_directory_that_kafka_3_9_formatted_starts_as_it_is(context):
    """Before 4.4 Kafka's tool left the first records in bootstrap.checkpoint."""
    node = context.new_broker()
    node.formatted = False
    for line in (ROOT / "src/server/testdata/kafka_3_9_formatted.txt").read_text().splitlines():
        path, _, text = line.partition(" ")
        if path.startswith("static/"):
            node.data.mkdir(parents=True, exist_ok=True)
            (node.data / path.removeprefix("static/")).write_bytes(bytes.fromhex(text))
    before = meta_properties(node.data)
    node.start()
    assert told_ids(node) == {before["cluster.id"]} and meta_properties(node.data) == before
    levels = [r.fields for r in records(node.controller_port) if r.name == "FeatureLevel"]
    assert levels == [{"name": "metadata.version", "feature_level": 21}], levels


@case(full=True)
def storage_tells_of_levels_as_kafkas_tool_does(context):
    for asked in (("version-mapping", "--release-version", "3.9-IV0"),
                  ("feature-dependencies", "--feature", "eligible.leader.replicas.version=1", "--feature", "kraft.version=1")):
        ours, kafkas = run([MOLDAU, "storage", *asked], check=True).stdout, tool("storage", *asked)
        assert sorted(ours.splitlines()) == sorted(kafkas.splitlines()), (ours, kafkas)
