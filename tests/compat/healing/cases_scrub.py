"""The scrubber, and the procedures of docs/runbooks/damaged-log.md."""
import json
import os
import re
import shutil
import time

from compat.healing.small_logs import damage_at, fill, flip_bit, records
from harness.acls import CLUSTER, acl, add_users, create_acls, log_in
from harness.admin_port import get, metrics
from harness.broker import CONTROLLER_ID, MOLDAU
from harness.cases import case
from harness.cluster import Cluster
from harness.commands import moldau, moldau_json, reasons, receive, send
from harness.processes import Process, run
from harness.topics import alter_configs, replica_logs
from harness.waiting import wait_until

BROKER = 4
DESCRIBE, SCRUB, CANCEL, SKIP = 1, 2, 3, 4
SKIP_20_24 = "storage skip t --partition 0 --offsets 20-24"


def ranges(report):
    return [(d["node"], d["first_offset"], d["last_offset"], d["state"]) for d in report["damage"]]


def offsets(at):
    return [int(line) for line in receive(at, "t", "-X", "check.crcs=true", form="%o\\n")]


def filled_cluster(context, brokers):
    cluster = Cluster(context, ["moldau"] * brokers).start()
    fill(cluster.brokers[1], list(cluster.brokers))
    return cluster


@case()
def scrub_finds_and_repairs_damage_in_closed_and_active_segments(context):
    cluster = filled_cluster(context, 3)
    intact = replica_logs(cluster, "t", 0)
    nodes = moldau_json(cluster, "storage scrub")["nodes"]
    assert [(n["node"], n["complete"], n["logs"], n["damaged_segments"]) for n in nodes] == [
        (1, True, 2, 0), (2, True, 2, 0), (3, True, 2, 0), (CONTROLLER_ID, True, 1, 0)]
    for number, offset in ((1, 0), (2, 20), (3, 30)):
        damage_at(cluster.brokers[number], offset)
    (third,) = moldau_json(cluster, "storage scrub t --node 3")["nodes"]
    assert (third["node"], third["damaged_segments"], third["repaired_ranges"]) == (3, 1, 1)
    assert [n["repaired_ranges"] for n in moldau_json(cluster, "storage scrub t")["nodes"]] == [1, 1, 0]
    assert replica_logs(cluster, "t", 0) == intact
    assert moldau_json(cluster, "cluster health --wait --max-wait 30")["healthy"]


@case()
def scrub_repairs_a_segment_whose_header_sum_alone_differs(context):
    cluster = filled_cluster(context, 2)
    one = cluster.brokers[1]
    fill(one, [1], "alone")
    intact = replica_logs(cluster, "t", 0)
    for topic in ("t", "alone"):
        for batch in (0, 1):  # two batches that agree on a leader epoch look right
            flip_bit(one.data / f"{topic}-0" / f"{15:020}.log", batch * len(records()) + 15)
    assert moldau_json(cluster, "storage scrub t --node 1")["nodes"][0]["repaired_ranges"] == 1
    assert replica_logs(cluster, "t", 0) == intact
    moldau(cluster, "storage", "scrub", "alone", check=False)
    one.process.wait_for_line("no other replica has segment 15", 30)
    assert len(receive(cluster, "alone")) == 35
    assert not moldau_json(cluster, "storage scrub")["damage"]


@case()
def scrub_names_offsets_without_an_intact_copy_and_skip_gives_them_up(context):
    cluster = filled_cluster(context, 2)
    for broker in cluster.brokers.values():
        damage_at(broker, 20)
    lost = [(1, 20, 24, "no_intact_copy"), (2, 20, 24, "no_intact_copy")]
    assert moldau_json(cluster, "storage scrub", code=1)["damage"]
    wait_until(lambda: ranges(moldau_json(cluster, "storage damage", code=1)) == lost, 30, "both replicas to give up")
    assert SKIP_20_24 in moldau(cluster, "storage", "damage", check=False).stderr
    one = cluster.brokers[1]
    assert SKIP_20_24 in one.process.output()
    assert metrics(one)['moldau_damaged_offsets{topic="t",partition="0",offsets="20-24",state="no_intact_copy"}'] == 5
    for verdict in (moldau_json(cluster, "cluster health", code=1), json.loads(get(one, "/health")[1]), json.loads(get(one, "/api/v1/health")[1])):
        assert reasons(verdict) == {"no_intact_copy"}
        assert "t-0 is damaged on node 2 at offsets 20-24" in verdict["reasons"][1]["message"]

    assert "--yes" in moldau_json(cluster, SKIP_20_24, code=1)
    assert "must cover all" in moldau_json(cluster, "storage skip t -p 0 --offsets 21-24 --yes", code=1)
    assert "no replica reports damage" in moldau_json(cluster, "storage skip t -p 0 --offsets 0-19 --yes --force", code=1)
    planned = moldau_json(cluster, f"{SKIP_20_24} --dry-run")
    assert ranges(moldau_json(cluster, "storage damage", code=1)) == lost
    assert len(moldau_json(cluster, "storage skip t -p 0 --offsets 0-99 --yes")) == len(planned) == 2
    assert offsets(cluster) == [*range(20), *range(25, 35)]
    assert not moldau_json(cluster, "storage scrub")["damage"]
    assert moldau_json(cluster, "cluster health --wait --max-wait 30")["healthy"]


@case()
def scrub_skip_waits_for_a_stopped_replica_unless_forced(context):
    cluster = filled_cluster(context, 2)
    one, two = cluster.brokers.values()
    two.stop()
    damage_at(one, 5)
    damage_at(one, 20)
    found = moldau_json(one, "storage scrub --node 1", code=1)
    assert ranges(found) == [(1, 5, 9, "waiting"), (1, 20, 24, "waiting")] and found["damage"][0]["waiting_for"] == [2]
    assert "an intact copy may exist" in moldau_json(one, f"{SKIP_20_24} --yes", code=1)
    moldau_json(one, f"{SKIP_20_24} --yes --force")
    assert ranges(moldau_json(one, "storage damage", code=1)) == [(1, 5, 9, "waiting")]
    two.start()
    wait_until(lambda: moldau(one, "storage", "damage", check=False).returncode == 0, 60, "the repair")
    assert offsets(cluster)[:20] == list(range(20))


@case()
def scrub_runs_in_the_background_on_brokers_and_controllers(context):
    cluster = filled_cluster(context, 2)
    two, intact = cluster.brokers[2], replica_logs(cluster, "t", 0)
    damage_at(two, 30)
    flip_bit(min(cluster.controller.data.glob("__cluster_metadata-0/*.log")), 70)
    alter_configs(two.port, "", {"log.scrub.interval.ms": "100"}, BROKER)
    wait_until(lambda: metrics(two)["moldau_damage_repaired_total"] == 1, 30, "the repair")
    assert replica_logs(cluster, "t", 0) == intact
    wait_until(lambda: metrics(cluster.controller)["moldau_damage_found_total"], 30, "the damage of the metadata log")


@case()
def scrub_resumes_after_kill_9(context):
    broker = context.new_broker({"log.scrub.bytes.per.second": "1000000"}).start()
    moldau_json(broker, "topic create t --partitions 30")
    alter_configs(broker.port, "", {"log.scrub.interval.ms": "100"}, BROKER)
    position = broker.data / "node-state"
    wait_until(lambda: position.exists() and re.search(r" [2-9] +0 \w+\n", position.read_text()), 30, "some progress")
    broker.kill9()
    broker.start().process.wait_for_line("resuming the scrub", 30)
    alter_configs(broker.port, "", {"log.scrub.bytes.per.second": "100000000"}, BROKER)
    broker.process.wait_for_line("the background scrub is complete", 30)
    assert 20 < int(re.search(r"complete \(logs: (\d+)", broker.process.output())[1]) < 30


@case()
def scrub_shows_progress_and_can_be_cancelled(context):
    broker = context.broker
    fill(broker, [1])
    slow = Process([MOLDAU, "storage", "scrub", "t", "--throttle", "1KB", "-b", broker.bootstrap], context.folder / "scrub.log")
    slow.wait_for_line("checked 0 of 1 logs", 30)
    assert "a scrub of topic t is running" in moldau_json(broker, "storage scrub", code=1)
    assert moldau_json(broker, "storage scrub --cancel") == {"cancelled_on": [1]}
    slow.wait(30)
    assert slow.exit_code == 1 and "cancelled" in slow.output()
    assert moldau_json(broker, "storage scrub")["nodes"][0]["complete"]


@case()
def scrub_leaves_the_page_cache_as_it_was(context):
    broker = context.broker
    moldau_json(broker, "topic create t")
    send(broker, "t", ["x" * 1000] * 8000)
    (segment,) = broker.data.glob("t-0/*.log")
    with open(segment, "rb") as file:
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 4 << 20, os.POSIX_FADV_DONTNEED)

    def cached_pages():
        return int(run(["fincore", "--noheadings", "--output", "PAGES", segment], check=True).stdout)
    before = cached_pages()
    for age in (0, 600):  # a file that is being written, and a quiet one
        os.utime(segment, (time.time() - age,) * 2)
        assert moldau_json(broker, "storage scrub t")["nodes"][0]["bytes"] >= segment.stat().st_size
        assert cached_pages() == before


@case()
def scrub_commands_list_unknown_logs_and_refuse_bad_input(context):
    other, broker = context.new_broker(folder="other").start(), context.new_broker().start()
    fill(other, [1], "foreign")
    fill(broker, [1])
    other.stop()
    broker.stop()
    shutil.copytree(other.data / "foreign-0", broker.data / "foreign-0")
    broker.start()
    (unknown,) = wait_until(lambda: moldau_json(broker, "storage damage")["unknown_logs"], 30, "the unknown log")
    assert "foreign-0" in unknown["path"] and unknown["bytes"] >= len(other.log_bytes("foreign"))
    assert metrics(broker)["moldau_unknown_log_bytes"] == unknown["bytes"]
    for line, code, text in (("scrub missing", 1, "missing"), ("scrub --node 9", 1, "node 9 is neither"), ("scrub --throttle 0", 2, "--throttle"),
                             ("skip t -p 0 --offsets 9-3", 2, "FIRST-LAST"), ("skip t -p 4 --offsets 3", 1, "no partition 4"),
                             ("skip __cluster_metadata -p 0 --offsets 3", 2, "cannot be skipped")):
        assert text in moldau_json(broker, f"storage {line}", code=code), line
    for request in ({"action": 9}, {"action": SCRUB}, {"action": SKIP, "first_offset": -1}):
        assert broker.call("DescribeCluster", 0, {"storage": request})["error_code"] == 42, request


@case()
def scrub_requests_are_authorized(context):
    expected = {"nobody": [31, 31, 31, 31], "viewer": [0, 31, 31, 31], "node": [0, 0, 0, 31], "operator": [0, 0, 0, 29], "owner": [0, 0, 0, 0]}
    broker = add_users(context.new_broker(), expected).start()
    fill(broker, [1])
    on_cluster = {"viewer": "Describe", "node": "ClusterAction", "operator": "Alter", "owner": "Alter"}
    create_acls([broker.port], [*(acl(user, operation, "Cluster", CLUSTER) for user, operation in on_cluster.items()),
                                acl("owner", "Delete", "Topic", "t")])
    request = {"topic_name": "t", "partition_index": 0, "bytes_per_second": 1}
    for port in (broker.users_port, broker.controller_users_port):
        for user, codes in expected.items():
            with log_in(port, user) as connection:
                assert [connection.call("DescribeCluster", 0, {"storage": {"action": action, **request}})["error_code"]
                        for action in (DESCRIBE, SCRUB, CANCEL, SKIP)] == codes, user
