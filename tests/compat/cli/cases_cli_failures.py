"""The native commands when their output or a broker fails, and the metrics of a cluster that loses a broker."""
import collections
import os
import signal
import subprocess

from compat.cli.failing_nodes import moldau, three_nodes
from harness.admin_port import metrics
from harness.broker import MOLDAU
from harness.cases import case
from harness.cluster import Cluster
from harness.processes import Process, run
from harness.waiting import wait_until


@case()
def cli_failed_output_ends_with_1(context):
    broker, topic = context.broker, context.topic()
    moldau(broker.bootstrap, "topic", "create", topic)
    moldau(broker.bootstrap, "produce", topic, input=b"a\n")
    at = ("-b", broker.bootstrap)
    commands = (("consume", topic, "-e", *at), ("consume", topic, *at), ("topic", "list", *at), ("reassign", "progress", "-w", *at),
                ("version",), ("--version",), ("--help",), ("start", "--help"), ("storage", "random-uuid"), ("protocol", "list"))
    for command in commands:
        with open("/dev/full", "wb") as full:
            done = subprocess.run([MOLDAU, *command], stdout=full, stderr=subprocess.PIPE, timeout=60)
        assert done.returncode == 1 and b"standard output: No space left" in done.stderr, done
        read_end, write_end = os.pipe()
        os.close(read_end)
        done = subprocess.run([MOLDAU, *command], stdout=write_end, stderr=subprocess.PIPE, timeout=60)
        os.close(write_end)
        assert done.returncode == -signal.SIGPIPE and not done.stderr, done
    closed = run(["sh", "-c", '"$@" >&-', "sh", MOLDAU, "topic", "list", *at])
    assert closed.returncode == 1 and "standard output" in closed.stderr, closed
    unreadable = run(["sh", "-c", '"$@" < /', "sh", MOLDAU, "produce", topic, *at])
    assert unreadable.returncode == 1 and "standard input" in unreadable.stderr, unreadable


def check_commands_survive(context, signal_number, timeout):
    """The active controller is the only bootstrap server and leads a partition; then it gets the signal."""
    cluster = three_nodes(context)
    active = "kafka_controller_kafkacontroller_activecontrollercount"
    lost = wait_until(lambda: next((b for b in cluster.brokers.values() if metrics(b)[active]), None), 60, "an active controller")
    at = ("-b", lost.bootstrap, "--timeout", timeout)
    admin = ",".join(f"127.0.0.1:{b.admin_port}" for b in cluster.brokers.values())
    watch = ("-w", "--interval", "0.2", "--format", "json")
    consumer = Process([MOLDAU, "consume", "t", *at], context.folder / "consumer")
    watchers = [Process([MOLDAU, "reassign", "progress", *watch, *at], context.folder / "progress"),
                Process([MOLDAU, "controller", "status", *watch, "--admin", admin, "--timeout", timeout], context.folder / "status")]
    producer = subprocess.Popen([MOLDAU, "produce", "t", "--input", "json", *at], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
    try:
        for phase in ("before", "after"):
            producer.stdin.write("".join(f'{{"partition":{p},"value":"{phase}-{p}"}}\n' for p in range(3)).encode())
            producer.stdin.flush()
            for p in range(3):
                consumer.wait_for_line(f"{phase}-{p}\n", 90)
            for watcher in watchers:
                views = watcher.output().count("\n")
                wait_until(lambda w=watcher, n=views: w.output().count("\n") > n + 2 or not w.alive, 90, watcher.output)
                assert watcher.alive, watcher.output()
            lost.process.signal(signal_number)
        producer.stdin.close()
        assert producer.wait(60) == 0
        assert sum(not line.startswith("moldau consume: waiting for") for line in consumer.output().splitlines()) == 6, consumer.output()
    finally:
        producer.kill()
        for process in (consumer, *watchers):
            process.kill9()


@case()
def cli_survives_a_killed_bootstrap_broker(context):
    check_commands_survive(context, signal.SIGKILL, "60")


@case()
def cli_names_the_partition_and_the_broker_that_it_waits_for(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None).start()
    at = cluster.brokers[1].bootstrap
    moldau(at, "topic", "create", "lonely", "--replica-assignment", "1,2")
    moldau(at, "produce", "lonely", "-p", "1", input=b"first\n")
    consumer = Process([MOLDAU, "consume", "lonely", "-b", at, "--timeout", "1m"], context.folder / "consumer")
    check = Process([MOLDAU, "broker", "safe-to-stop", "2", "--wait", "-b", at], context.folder / "check")
    try:
        consumer.wait_for_line("first", 60)
        check.wait_for_line("(lonely-1); waiting alone does not help", 60)
        cluster.brokers[2].stop()
        consumer.wait_for_line("waiting for a leader of lonely-1", 60)
    finally:
        consumer.kill9()
        check.kill9()
    assert "waits for  broker 2 to be active" in moldau(at, "controller", "partition", "lonely", "1").stdout
    assert '"waits_for":["broker 2 ' in moldau(at, "controller", "partition", "lonely", "1", "--format", "json").stdout
    assert "waits for" not in moldau(at, "controller", "partition", "lonely", "0").stdout
    assert "waiting for lonely-1 to accept" in run([MOLDAU, "produce", "lonely", "-p", "1", "-b", at, "--timeout", "3"], input=b"x\n").stderr
    latecomer = Process([MOLDAU, "consume", "lonely", "--exit", "-b", at, "--timeout", "1m"], context.folder / "latecomer")
    try:
        latecomer.wait_for_line("waiting for the offsets of lonely-1", 60)
        cluster.brokers[2].start()
        assert latecomer.wait(60) == 0 and "first" in latecomer.output(), latecomer.output()
    finally:
        latecomer.kill9()


@case()
def metrics_summed_over_nodes_are_right(context):
    cluster = three_nodes(context)
    moldau(cluster.bootstrap, "produce", "t", "-p", "0", input=b"a\nb\n")
    moldau(cluster.bootstrap, "consume", "t", "-e")

    def check(expected):
        def differences():
            sums = collections.Counter()
            for broker in cluster.brokers.values():
                for name, value in metrics(broker).items() if broker.alive else ():
                    sums[name] += value
                    if "{" in name:
                        sums[name.split("{")[0] + "{*}"] += value
            wanted = {name: sums[value] if isinstance(value, str) else value for name, value in expected.items()}
            return {name: (sums[name], value) for name, value in wanted.items() if sums[name] != value}
        wait_until(lambda: not differences(), 60, lambda: f"(sum, expected): {differences()}")

    controller, replicas = "kafka_controller_kafkacontroller_", "kafka_server_replicamanager_"
    traffic = "kafka_server_brokertopicmetrics_"
    always = {controller + "activecontrollercount": 1, controller + "globaltopiccount": 1, controller + "globalpartitioncount": 3,
              controller + "offlinepartitionscount": 0, replicas + "leadercount": 3, "kafka_topic_partitions{*}": 3,
              "kafka_topic_partition_replicas{*}": 9, "kafka_cluster_partition_replicascount{*}": 9,
              "kafka_topic_partition_current_offset{*}": 2}
    check({**always, "kafka_brokers": 3, "kafka_broker_info{*}": 3, controller + "activebrokercount": 3, replicas + "partitioncount": 9,
           replicas + "underreplicatedpartitions": 0, "kafka_topic_partition_in_sync_replica{*}": 9, "kafka_log_log_logendoffset{*}": 6,
           traffic + "messagesin_total": 2, traffic + "messagesin_total{*}": 2, traffic + "totalproducerequests_total": 1,
           traffic + "bytesout_total": traffic + "bytesin_total", traffic + "bytesout_total{*}": traffic + "bytesin_total{*}",
           'kafka_server_raftmetrics_current_state{current_state="follower"}': 2,
           "kafka_server_raftmetrics_log_end_offset": "kafka_server_raftmetrics_high_watermark"})
    cluster.brokers[1].kill9()
    check({**always, "kafka_brokers": 2, "kafka_broker_info{*}": 2, controller + "activebrokercount": 2, controller + "fencedbrokercount": 1,
           controller + "preferredreplicaimbalancecount": 1, replicas + "partitioncount": 6, replicas + "underreplicatedpartitions": 3,
           "kafka_topic_partition_in_sync_replica{*}": 6, "kafka_topic_partition_under_replicated_partition{*}": 3,
           "kafka_topic_partition_leader_is_preferred{*}": 2})


@case(full=True, within=240)
def cli_survives_a_silent_bootstrap_broker(context):
    check_commands_survive(context, signal.SIGSTOP, "15")
