"""Commands that change a cluster, while other commands and producers change it too."""
import collections
import concurrent.futures
import itertools
import pathlib
import shutil
import subprocess
import threading

import pytest
from harness.broker import MOLDAU
from harness.cluster import Cluster, format_storage, long_timeouts, stalled
from harness.commands import at_terminal, moldau, moldau_json
from harness.load import SteadyLoad, verify
from harness.waiting import wait_until

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}


def at_once(cluster: Cluster, *lines: str) -> None:
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda line: moldau(cluster, *line.split()), lines))


def replicas_of(cluster: Cluster, topic: str) -> list[list[int]]:
    moldau_json(cluster, "reassign plan --balance")  # waits until the broker knows all changes
    return [p["replicas"] for p in moldau_json(cluster, f"topic describe {topic}")[0]["partitions"]]


def test_a_new_broker_inherits_nothing_from_a_decommissioned_one_with_its_id(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    first, second = cluster.brokers.values()
    moldau_json(first, "topic create t --replica-assignment 1,2")
    moldau_json(first, "config alter broker 2 --set log.retention.ms=12345 --set leader.replication.throttled.rate=1")
    moldau_json(first, "broker decommission 2 --drain-only")
    assert at_terminal(first, "broker demote 2").startswith("Demoted broker 2")
    second.stop()
    assert at_terminal(first, "broker decommission 2") == "Moved 0 replicas off broker 2, and unregistered it.\n"
    assert [broker["id"] for broker in moldau_json(first, "broker list")] == [1]
    shutil.rmtree(second.data)
    format_storage(second)
    second.start()
    settings = {entry["key"]: entry["value"] for name in ("2", "default") for entry in moldau_json(second, f"config describe broker {name}")}
    assert "leader.demoted.brokers" not in settings and "cordoned.log.dirs" not in settings
    assert settings.get("log.retention.ms") != "12345" and "leader.replication.throttled.rate" not in settings


def test_two_drains_at_once_and_one_after_them_fill_none_of_their_brokers(context):
    cluster = Cluster(context, ["moldau"] * 5).start()
    moldau_json(cluster, "topic create t -p 20 -r 2")
    at_once(cluster, "broker decommission 4 --drain-only", "broker decommission 5 --drain-only")
    moldau_json(cluster, "broker decommission 3 --drain-only")
    assert collections.Counter(itertools.chain(*replicas_of(cluster, "t"))) == {1: 20, 2: 20}


def test_a_group_counts_as_deleted_although_the_first_attempt_has_returned_an_error(context):
    overrides = long_timeouts(60_000) | {"offsets.commit.timeout.ms": "200", "offsets.topic.replication.factor": "2"}
    cluster = Cluster(context, ["moldau"] * 2, overrides=overrides).start()
    moldau_json(cluster, "topic create t -p 1")
    moldau_json(cluster, "group reset-offsets g --topic t --to-earliest --execute")
    coordinator = cluster.brokers[moldau_json(cluster, "group list")[0]["coordinator"]]
    follower = next(broker for broker in cluster.brokers.values() if broker is not coordinator)
    command = [MOLDAU, "group", "delete", "g", "--bootstrap-server", coordinator.bootstrap]
    with stalled(follower):
        deleting = subprocess.Popen(command, stderr=subprocess.PIPE, text=True)
        assert "waiting for the coordinator of group g" in deleting.stderr.readline()
    assert "NOT_FOUND" not in deleting.communicate(timeout=60)[1] and deleting.returncode == 0
    assert "GROUP_ID_NOT_FOUND" in moldau(cluster, "group", "delete", "g", check=False).stderr


def change_all_else(cluster: Cluster, folder: pathlib.Path, ending: threading.Event) -> None:
    """Each command must find what the one before it has done."""
    (folder / "password").write_text("secret")
    for name in (f"n{n}" for n in itertools.count()):
        (folder / "cluster.yaml").write_text(f"topics:\n  {name}-applied:\n    partitions: 1\n")
        for line in (f"topic create {name} -p 1 -r 1", f"topic alter {name} --partitions 2", f"config alter topic {name} --set retention.ms=3600000",
                     f"produce {name} --partition 0", f"topic trim {name} --partition 0 --before 1 --yes",
                     f"group reset-offsets {name} --topic {name} --to-latest --execute", f"group delete-offsets {name} --topic {name}",
                     f"group reset-offsets {name} --topic t --to-earliest --execute", f"group delete {name}",
                     f"acl add --allow-principal User:{name} --producer --topic t",
                     f"acl remove --allow-principal User:{name} --producer --topic t --yes",
                     f"user set {name} --password-file {folder}/password", f"user delete {name}",
                     f"quota set --user {name} producer_byte_rate=1MB", f"quota delete --user {name} producer_byte_rate",
                     f"apply {folder}/cluster.yaml", f"topic delete {name} {name}-applied --yes"):
            moldau(cluster, *line.split(), input=b"record\n")
        if ending.is_set():
            return


def move_replicas(cluster: Cluster, broker: int) -> None:
    def twice(line: str) -> None:
        at_once(cluster, line, line)

    twice(f"broker decommission {broker} --drain-only --throttle 50MB")
    assert all(len(replicas) == 3 and broker not in replicas for replicas in replicas_of(cluster, "t"))
    moldau_json(cluster, f"config alter broker {broker} --delete cordoned.log.dirs")
    wait_until(lambda: "cordoned" not in moldau(cluster, "reassign", "plan", "--balance").stderr, 30, "the end of the cordon")
    twice("reassign start --balance --throttle 50MB")
    twice("reassign start t --replication-factor 2 --throttle 50MB")
    twice("reassign start t --replication-factor 3")
    twice("reassign wait")
    moldau_json(cluster, f"reassign start t --from {broker}")
    twice("reassign cancel --all")
    moldau_json(cluster, "reassign wait")
    twice(f"broker promote {broker}")
    moldau_json(cluster, "cluster health --wait")
    twice("elect preferred --all")
    assert {len(replicas) for replicas in replicas_of(cluster, "t")} == {3}


@pytest.mark.full
def test_every_changing_command_in_a_loop_under_load(context):
    cluster = Cluster(context, ["moldau"] * 4, overrides=AUTHORIZER | long_timeouts(60_000)).start()
    moldau_json(cluster, "topic create t -p 60 -r 3")
    load, ending = SteadyLoad(cluster, "t", 60, enable_idempotence=True), threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        others = pool.submit(change_all_else, cluster, context.folder, ending)
        try:
            for broker in cluster.brokers:
                move_replicas(cluster, broker)
        finally:
            ending.set()
            load.end()
        others.result()
    at_once(cluster, "broker demote 1", "broker demote 1")
    assert not load.refused
    verify(cluster, load, once=True)
    resources = ("topic t", *(f"broker {n}" for n in cluster.brokers))
    wait_until(lambda: "throttled" not in str([moldau_json(cluster, f"config describe {each}") for each in resources]), 10, "no throttle")
