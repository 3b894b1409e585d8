"""Each alert rule against the series of a real outage. promtool gets a healthy scrape for 20 minutes, and then a scrape of the outage.

alert_tests.yml has the timing of the rules, and the events that must not fire them.
"""
import contextlib
import json
import re
import resource
import time
import types

from compat.healing.small_logs import damage_at, fill
from compat.mirror.mirroring import Mirror
from compat.mirror.scripted_source import Log, ScriptedSource
from compat.monitoring.alert_rules import RULES, add_tls_listener, commit_offset, promtool
from compat.storage.two_directories import TwoDirectories
from compat.tiered.support import TIERED, bucket, objects, tiered_cluster, wait_until_remote, write
from harness import batches, bodies
from harness.admin_port import metrics
from harness.batches import batch
from harness.broker import CONTROLLER_ID, MOLDAU
from harness.cases import case
from harness.certificates import Authority
from harness.client import Connection, call
from harness.cluster import Cluster
from harness.commands import moldau_json
from harness.processes import Process, free_port
from harness.registry import registry_node
from harness.stalled_disk import StalledDisk
from harness.topics import append, create_on, create_unreplicated
from harness.waiting import wait_until

HEALTHY_MINUTES = 20
FIRING = 'group by (alertname) (ALERTS{alertstate="firing"})'
outage_case = case(full=True, within=900)


class Recorder:
    """Takes the healthy scrape when it is made."""

    def __init__(self, context, *nodes):
        self.nodes, self.file = nodes, context.folder / "alerts.json"
        self.names = set(re.findall(r"\w+", RULES.read_text()))
        self.healthy, self.output = {}, ""
        self.healthy = self.expect()

    def scrape(self):
        samples = {}
        for node in self.nodes:
            try:
                page = {"up": 1, **metrics(node)}
            except OSError:
                page = {"up": 0}
            for series, value in page.items():
                name, _, labels = series.partition("{")
                # The free space of this machine must not decide a case.
                if name in self.names and (node.disk or not name.startswith("moldau_disk_")):
                    start = time.time() if name.endswith("_timestamp_seconds") else 0  # promtool's clock starts at 0
                    samples[f'{name}{{job="c",instance="{node.folder.name}",{labels or "}"}'] = value - start
        return samples

    def expect(self, *alerts, minutes=35, unscraped=0, each_minute=lambda: None):
        """Scrapes until exactly these alerts fire after `minutes` of the present state, which follows `unscraped` minutes without samples.
        Each minute, counters rise as much as `each_minute` raises them. Returns the scrape."""
        def matches():
            first = self.scrape()
            each_minute()
            second, inputs = self.scrape(), []
            for series in {*self.healthy, *second}:
                values = [f"{self.healthy[series]:f}" if series in self.healthy else "_"] * HEALTHY_MINUTES + ["stale"] * unscraped
                step = second[series] - first[series] if "_total{" in series and series in first and series in second else 0
                values.append(f"{second[series]:f}{step:+f}x{minutes}" if series in second else "stale")
                inputs.append({"series": series, "values": " ".join(values)})
            check = {"expr": FIRING, "eval_time": f"{HEALTHY_MINUTES + unscraped + minutes}m",
                     "exp_samples": [{"labels": f'{{alertname="{alert}"}}', "value": 1} for alert in alerts]}
            test = {"interval": "1m", "input_series": inputs, "promql_expr_test": [check]}
            self.file.write_text(json.dumps({"rule_files": [str(RULES)], "tests": [test]}))
            done = promtool("test", "rules", self.file, check=False)
            self.output = done.stdout + done.stderr
            return done.returncode == 0 and second
        return wait_until(matches, 60, lambda: self.output)


@outage_case
def alerts_fire_without_a_quorum(context):
    nodes = list(Cluster(context, ["moldau"] * 3, controller=None).start().brokers.values())
    recorder = Recorder(context, *nodes)
    for node in nodes:
        node.kill9()
    recorder.expect("MoldauNoActiveController", minutes=1)
    nodes[0].launch()
    recorder.expect("MoldauNoActiveController", "MoldauNodeDown", "MoldauNodeNotReady")


@outage_case
def alerts_fire_when_a_broker_is_lost(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties={"enable.under.replicated.topic.creation": "true"}).start()
    moldau_json(cluster, "topic create alone --replica-assignment 3")
    moldau_json(cluster, "topic create pair --replica-assignment 1:3 --config min.insync.replicas=2")
    recorder = Recorder(context, *cluster.brokers.values())
    moldau_json(cluster, "topic create wide -r 4")
    cluster.brokers[3].kill9()
    recorder.expect("MoldauNodeDown", "MoldauBrokerFenced", "MoldauPartitionsOffline", "MoldauPartitionsUnderMinIsr",
                    "MoldauPartitionsUnderReplicated", "MoldauPlaceholderReplicas", "MoldauControllerMissing")


@outage_case
def alerts_fire_for_a_controller_that_is_no_target(context):
    """Prometheus does not know a pod that is Pending."""
    cluster = Cluster(context, ["moldau"] * 2, controller=None, only_controllers={100: "moldau"}).start()
    others, pending = list(cluster.brokers.values()), cluster.controllers[100]
    recorder = Recorder(context, *others, pending)
    pending.kill9()
    recorder.nodes = others
    recorder.expect("MoldauControllerMissing", minutes=6)


@outage_case
def alerts_fire_for_an_unclean_election_after_a_long_outage(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    stale, leader = cluster.brokers.values()
    moldau_json(cluster, "topic create t --replica-assignment 2:1")
    recorder = Recorder(context, cluster.controller)
    for _ in range(2):  # the second time, the counter is 1 both before and after the outage
        for node in (stale, leader, cluster.controller):
            node.stop()
        cluster.controller.start()
        moldau_json(stale.start(), "elect unclean t")
        leader.start()
        cluster.in_sync("t", 2)
        recorder.expect("MoldauUncleanLeaderElection", minutes=1, unscraped=20)
        recorder.healthy = recorder.expect(minutes=16, unscraped=20)
        recorder.expect(minutes=1, unscraped=20)  # only the scrapes have failed
        stale, leader = leader, stale


@outage_case
def alerts_fire_for_a_failed_directory(context):
    node = TwoDirectories(context)
    recorder = Recorder(context, node.broker)
    node.take_away()
    node.refused()  # new records make the node write a checkpoint there
    recorder.expect("MoldauLogDirectoryOffline", "MoldauReplicasOffline", "MoldauPartitionsOffline")


@outage_case
def alerts_fire_for_a_stalled_disk(context):
    broker = context.new_broker({"moldau.lanes": "2"})
    disk = StalledDisk(broker, broker.data / "t-0")
    create_unreplicated(broker.start(), "t", 2)
    recorder = Recorder(context, broker)
    with Connection(broker.port) as connection, disk.stalled():
        connection.send("Produce", 9, bodies.produce("t", batch([b"x"])))
        recorder.expect("MoldauLaneStalled", "MoldauBrokerDegraded")


@outage_case
def alerts_fire_for_a_broker_that_cannot_reach_the_controller(context):
    cluster = Cluster(context, ["moldau"]).start()
    controller = cluster.controller
    recorder = Recorder(context, controller, cluster.any_alive())
    controller.stop()
    controller.port = port = free_port()  # the broker knows only the old one
    controller.properties |= {"listeners": f"CONTROLLER://127.0.0.1:{port}", "controller.quorum.voters": f"{CONTROLLER_ID}@127.0.0.1:{port}"}
    controller.start()
    recorder.expect("MoldauMetadataStale", "MoldauBrokerFenced")


@outage_case
def alerts_fire_for_refused_records_and_few_descriptors(context):
    broker = context.new_broker().start()
    moldau_json(broker, "topic create t --config max.message.bytes=10")
    recorder = Recorder(context, broker)
    recorder.expect("MoldauProduceFailing", each_minute=lambda: call(broker.port, "Produce", 9, bodies.produce("t", batch([b"x"]))))
    with contextlib.ExitStack() as stack:
        for _ in range(200):
            stack.enter_context(Connection(broker.port)).call("ApiVersions", 0, {})
        limit = int(metrics(broker)["process_open_fds"]) + 15
        resource.prlimit(broker.process.pid, resource.RLIMIT_NOFILE, (limit, limit))
        recorder.expect("MoldauFileDescriptorsLow")


@outage_case
def alerts_fire_when_a_disk_fills(context):
    node = Cluster(context, ["moldau"], None, disks=True).start().brokers[1]
    recorder = Recorder(context, node)
    (node.disk.folder / "other").write_bytes(bytes(8 << 20))
    node.disk.fill(slack=2 << 20)
    recorder.expect("MoldauDiskSpaceLow")
    node.disk.fill_completely()
    recorder.expect("MoldauDiskFull")


@outage_case
def alerts_fire_when_unfinished_requests_fill_the_memory(context):
    broker = context.new_broker({"moldau.lanes": "1", "queued.max.request.bytes": "2000000", "socket.request.max.bytes": "1000000"}).start()
    recorder = Recorder(context, broker)
    with contextlib.ExitStack() as stack:
        for _ in range(40):
            connection = stack.enter_context(Connection(broker.port))
            connection.send_bytes(connection.frame("Produce", 9, bodies.produce("t", batches.batch([bytes(100_000)])))[:-1])
        recorder.expect("MoldauRequestMemoryFull")


@outage_case
def alerts_fire_for_a_group_that_stops_committing(context):
    cluster = Cluster(context, ["moldau"], controller=None, properties={"offsets.topic.num.partitions": "1"}).start()
    moldau_json(cluster, "topic create t")
    moldau_json(cluster, "produce t", input=b"read\n")
    wait_until(lambda: commit_offset(cluster), 60, "a committed offset")
    recorder = Recorder(context, cluster.any_alive())
    moldau_json(cluster, "produce t", input=b"unread\n")
    recorder.expect("MoldauConsumerGroupStalled")
    append(cluster.any_alive(), "t", batch([b"an hour old"], int(time.time() * 1000) - 3_600_000))
    moldau_json(cluster, "group reset-offsets g --topic t --to-offset 2 --execute")
    recorder.expect("MoldauConsumerGroupBehind", "MoldauConsumerGroupStalled")
    moldau_json(cluster, "topic trim t -p 0 --before 3")
    recorder.expect("MoldauConsumerGroupOutOfRange")


@outage_case
def alerts_fire_for_a_certificate_that_expires(context):
    authority, broker = Authority(context.folder / "ca"), context.new_broker()
    add_tls_listener(broker, authority.issue("node"))
    recorder = Recorder(context, broker.start())
    authority.issue("node", days=10)
    recorder.expect("MoldauCertificateExpiring")
    authority.issue("node", days=1)
    recorder.expect("MoldauCertificateExpiryImminent")


@outage_case
def alerts_fire_for_damage(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    one, two = cluster.brokers.values()
    fill(one, [1, 2], "pair")
    fill(one, [1], "alone")
    recorder = Recorder(context, cluster.controller, one)
    two.stop()
    for topic in ("pair", "alone"):
        damage_at(one, 5, topic)
    moldau_json(one, "storage scrub --node 1", code=1)
    recorder.expect("MoldauDamageFound", "MoldauNoIntactCopy", "MoldauRepairStalled", "MoldauBrokerFenced", minutes=7)


@outage_case
def alerts_fire_for_tiered_storage(context):
    node = tiered_cluster(context).start().brokers[1]
    create_on(node, "t", [1], configs=TIERED)
    write(node, "t", 0, 11)
    wait_until_remote(node, "t", 10)
    recorder = Recorder(context, node)
    root = bucket(context)
    away = root.rename(root.with_name("away"))
    write(node, "t", 11, 151)
    recorder.expect("MoldauTierFailing", "MoldauTierUploadsBehind", minutes=27)
    away.rename(root)
    objects(context, "t", ".log")[0].unlink()
    recorder.expect("MoldauTierObjectDamaged", minutes=1, each_minute=lambda: node.call("Fetch", 12, bodies.fetch("t", 0)))


@outage_case
def alerts_fire_for_a_mirror_whose_source_has_changed(context):
    source = context.close_at_end(ScriptedSource(t=Log().add(b"a")))
    mirror = Mirror(context, source).create()
    mirror.partition("t", high_watermark=1)
    recorder = Recorder(context, mirror.target)
    source.replace(t=Log().add(b"b"))
    recorder.expect("MoldauMirrorStalled", minutes=7)


@outage_case
def alerts_fire_for_invalid_records_and_a_registry_that_cannot_start(context):
    node, _ = registry_node(context)
    create_on(node, "t", [1], configs={"confluent.value.schema.validation": "true"})
    recorder = Recorder(context, node)
    recorder.expect("MoldauInvalidRecords", "MoldauProduceFailing", minutes=12,
                    each_minute=lambda: node.call("Produce", 9, bodies.produce("t", batch([b"plain"]))))
    create_on(node, "_schemas", [1], configs={"cleanup.policy": "delete"})
    recorder.expect("MoldauRegistryFailing", minutes=7)


@outage_case
def alerts_fire_for_a_backup_that_lacks_a_partition_and_then_ends(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    one, two = cluster.brokers.values()
    moldau_json(cluster, "topic create alone --replica-assignment 2")
    target = types.SimpleNamespace(admin_port=free_port(), folder=context.folder / "store", disk=None)
    target.folder.mkdir()
    backup = Process([MOLDAU, "backup", "run", target.folder, "-b", one.bootstrap, "--interval", "1", "--metrics", f"127.0.0.1:{target.admin_port}"],
                     context.folder / "backup.log")
    backup.wait_for_line("; atomic", 60)
    recorder = Recorder(context, target)
    two.kill9()
    recorder.expect("MoldauBackupIncomplete", minutes=11)
    backup.kill9()
    recorder.expect("MoldauBackupStale", minutes=6)
