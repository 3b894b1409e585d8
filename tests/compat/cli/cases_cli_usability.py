"""consume --group beside other clients, contexts, completion, and the commands when nodes stall or stop."""
import json
import os
import re
import signal
import time

from compat.cli.failing_nodes import three_nodes
from harness.broker import CONTROLLER_ID, MOLDAU
from harness.cases import case
from harness.cluster import Cluster, quorum_leader
from harness.commands import answer, moldau
from harness.processes import Process, run
from harness.rdkafka import library
from harness.waiting import wait_until


def group_member(context, bootstrap, topic, group):
    return Process([MOLDAU, "consume", topic, "-g", group, "-f", "record %s\\n", "-b", bootstrap], context.folder / f"{group}.out")


def printed(member):
    return [line.split()[1] for line in member.output().splitlines() if line.startswith("record ")]


def produce_to_each(broker, topic, partitions, prefix):
    values = [f"{prefix}-{p}" for p in range(partitions)]
    lines = "".join(json.dumps({"partition": p, "value": value}) + "\n" for p, value in enumerate(values))
    moldau(broker, "produce", topic, "--input", "json", input=lines.encode())
    return values


def share_a_group(context, broker, assignor, first):
    """The member that joins first is the group's leader. Every record must be read exactly once."""
    name, seen = f"{assignor}-{first}", []
    moldau(broker, "topic", "create", name, "-p", "4")
    other = library().Consumer({"bootstrap.servers": broker.bootstrap, "group.id": name, "auto.offset.reset": "earliest",
                                "partition.assignment.strategy": assignor, "heartbeat.interval.ms": 200})

    def poll_until(condition):
        def polled():
            seen.extend(message.value().decode() for message in other.consume(10, 0.05))
            return condition()
        wait_until(polled, 60, lambda: f"{name}: {seen} {other.assignment()}")

    try:
        if first == "librdkafka":
            other.subscribe([name])
            poll_until(lambda: len(other.assignment()) == 4)
        member = group_member(context, broker.bootstrap, name, name)
        if first == "moldau":
            member.wait_for_line(f"assigned {name}:0,1,2,3\n", 60)
            other.subscribe([name])
        poll_until(lambda: len(other.assignment()) == 2)
        sent = produce_to_each(broker, name, 4, "shared")
        poll_until(lambda: len(seen) == 2 and len(printed(member)) == 2)
        other.commit(asynchronous=False)
        member.signal(signal.SIGINT if first == "moldau" else signal.SIGTERM)
        assert member.wait(30) == 0, member.output()
        assert len(answer(broker, "group", "describe", name)[0]["members"]) == 1
        sent += produce_to_each(broker, name, 4, "alone")
        poll_until(lambda: len(seen) >= 6)
        assert sorted(seen + printed(member)) == sorted(sent)
    finally:
        other.close()


@case(within=180)
def consume_shares_a_group_with_librdkafka(context):
    broker = context.new_broker({"group.initial.rebalance.delay.ms": "0"}).start()
    for assignor, first in (("range", "moldau"), ("roundrobin", "librdkafka"), ("cooperative-sticky", "moldau"),
                            ("cooperative-sticky", "librdkafka")):
        share_a_group(context, broker, assignor, first)


@case(within=120)
def consume_in_a_group_follows_its_coordinator_and_new_partitions(context):
    cluster = three_nodes(context)
    member = group_member(context, cluster.bootstrap, "t", "g")
    sent = produce_to_each(cluster, "t", 3, "before")
    wait_until(lambda: len(printed(member)) == 3, 60, member.output)
    cluster.in_sync("__consumer_offsets", 3)
    moldau(cluster, "topic", "alter", "t", "-p", "4")
    member.wait_for_line("assigned t:0,1,2,3\n", 60)
    cluster.brokers[answer(cluster, "group", "describe", "g")[0]["coordinator"]].kill9()
    sent += produce_to_each(cluster, "t", 4, "after")
    wait_until(lambda: len(printed(member)) >= 7, 60, member.output)
    assert member.terminate()[0] == 0, member.output()
    assert sorted(printed(member)) == sorted(sent)
    group = answer(cluster, "group", "describe", "g")[0]
    assert group["members"] == [] and [offset["lag"] for offset in group["offsets"]] == [0] * 4, group


@case(within=120)
def consume_in_a_group_waits_for_a_missing_leader(context):
    cluster = three_nodes(context)
    moldau(cluster, "topic", "create", "single", "-p", "3", "-r", "1")
    sent = produce_to_each(cluster, "single", 3, "v")
    moldau(cluster, "consume", "t", "-g", "creates-the-offsets-topic", "--exit")
    cluster.in_sync("__consumer_offsets", 3)
    stopped = next(iter(cluster.brokers.values()))
    stopped.stop()
    member = group_member(context, cluster.bootstrap, "single", "g")
    member.wait_for_line("; retrying\n", 60)
    stopped.start()
    wait_until(lambda: sorted(printed(member)) == sent, 60, member.output)


@case()
def contexts_select_the_cluster(context):
    broker, stopped = context.broker, context.new_broker(folder="stopped")
    path = context.folder / "config" / "moldau" / "contexts"

    def command(line, code=0, selected=""):
        done = run([MOLDAU, *line.split()], env={**os.environ, "XDG_CONFIG_HOME": str(path.parents[1]), "MOLDAU_CONTEXT": selected})
        assert done.returncode == code, done
        return done.stdout + done.stderr

    assert command("context list --format json") == "[]\n"
    command(f"context add up -b {broker.bootstrap}")
    command(f"context add down -b {stopped.bootstrap}")
    assert "already exists" in command(f"context add up -b {stopped.bootstrap}", 1)
    command("context add wrong -b host:port", 2)
    assert path.stat().st_mode & 0o777 == 0o600
    command("context use down")
    assert [(c["name"], c["current"]) for c in json.loads(command("context list --format json"))] == [("up", False), ("down", True)]
    assert stopped.bootstrap in command("topic list", 1)
    command("topic list", selected="up")
    command("topic list --context up", selected="down")
    command(f"topic list --context down -b {broker.bootstrap}")
    command("context remove up")
    assert "does not exist" in command("topic list --context up", 2)
    path.write_text("[broken\n")
    assert f"{path}: line 1" in command("topic list --context down", 2)
    command(f"context add up -b {broker.bootstrap}", 1)
    assert path.read_text() == "[broken\n"
    command(f"topic list -b {broker.bootstrap}")


@case()
def cli_top_level_has_help_suggestions_aliases_and_the_commit(context):
    def output(*words, input=None):
        return run([MOLDAU, *words], input=input, check=True).stdout
    assert re.fullmatch(r"moldau \d+\.\d+\.\d+\ncommit ([0-9a-f]+(-modified)?|unknown)\n", output("version", "--verbose"))
    assert output("version") == "moldau " + output("--version")
    assert "\nRun nodes:\n  start " in output("help") and output("help", "topic", "ls") == output("topic", "list", "--help")
    for line, word in {"topics list": "topic", "help stroage": "storage", "storage fromat": "format", "start --overide a=b": "--override",
                       "protocol decode request Prodcue 9": "Produce"}.items():
        done = run([MOLDAU, *line.split()])
        assert done.returncode == 2 and f"did you mean {word}?" in done.stderr, done
    at, topic = context.broker.bootstrap, context.topic()
    output("-b", at, "topic", "create", topic)
    output("--brokers", at, "topic", "produce", topic, input=b"a\n")
    assert output("topic", "consume", topic, "--brokers", at, "-o", "start", "--num", "1") == "a\n"


@case()
def completion_offers_the_options_of_every_command(context):
    script = run([MOLDAU, "completion", "bash"], check=True).stdout
    complete = script + 'COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _moldau; echo "${COMPREPLY[@]}"'
    offers = {"conte": "context", "completion z": "zsh", "consume t --gr": "--group", "storage format --stand": "--standalone",
              "playground pau": "pause", "protocol list req": "request", "start --over": "--override", "cluster health --wait --max": "--max-wait"}
    for line, word in offers.items():
        assert run(["bash", "-c", complete, "bash", "moldau", *line.split()], check=True).stdout.split() == [word], line
    assert run([MOLDAU, "completion", "csh"]).returncode == 2


@case()
def describe_and_progress_do_not_wait_for_a_stalled_broker(context):
    cluster = Cluster(context, ["moldau"] * 2, overrides={"broker.session.timeout.ms": "120000"})
    healthy = cluster.start().brokers[1]
    moldau(healthy, "topic", "create", "t", "--replica-assignment", "1,2")
    moldau(healthy, "produce", "t", "-p", "0", input=b"a\n")
    cluster.brokers[2].process.signal(signal.SIGSTOP)
    moldau(healthy, "reassign", "start", "-f", "-", input=b'{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1,2]}]}')

    def partial(*arguments):
        started = time.monotonic()
        done = moldau(healthy, *arguments, "--format", "json")
        assert time.monotonic() - started < 10 and "broker 2 does not respond" in done.stderr, done
        return json.loads(done.stdout)[0]
    assert [p["end_offset"] for p in partial("topic", "describe", "t")["partitions"]] == [1, None]
    progress = partial("reassign", "progress")
    assert (progress["adding"], progress["bytes"]) == ([2], 0) and progress["of_bytes"] > 0, progress


@case()
def controller_status_without_an_admin_port_or_a_majority(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties={"moldau.admin.listener": "none"}).start()
    active = quorum_leader(cluster.brokers[1])
    others = [node for number, node in cluster.brokers.items() if number != active]
    done = moldau(others[0], "controller", "status", "--format", "json")
    status = json.loads(done.stdout)
    assert status["node_id"] == active and status["healing"]["state"] == "off" and not done.stderr, done
    cluster.brokers[active].kill9()
    others[1].kill9()
    done = moldau(others[0], "controller", "status", "--timeout", "2", check=False)
    assert done.returncode == 1 and not done.stdout and "no active controller" in done.stderr, done


@case()
def safe_to_stop_does_not_count_a_controller_that_is_shutting_down(context):
    cluster = Cluster(context, ["moldau"] * 2, controller=None, only_controllers={CONTROLLER_ID: "moldau"}).start()
    moldau(cluster, "broker", "safe-to-stop", "1", "--wait", "--max-wait", "50")
    cluster.controllers[CONTROLLER_ID].process.signal(signal.SIGTERM)
    done = moldau(cluster, "broker", "safe-to-stop", "1", check=False)
    assert done.returncode == 1 and ("would_lose_quorum" in done.stdout or "no_active_controller" in done.stdout), done
