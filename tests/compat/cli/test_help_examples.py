"""The examples of the help screens (src/cli/usage/examples.cc) run as written, in the order of the screens."""
import pathlib
import shutil
import sys

import pytest
from harness import manual, rdkafka
from harness.broker import MOLDAU
from harness.cases import Context
from harness.cluster import Cluster, long_timeouts
from harness.commands import moldau
from harness.processes import run
from harness.registry import Registry
from packager.command_tree import Command, read_commands

WEEKLY = {"run", "topic", "config", "group", "produce", "consume", "cluster", "reassign", "broker", "elect", "apply", "export",
          "quota", "acl", "user"}
RARE = {"moldau topic restore", "moldau cluster api-versions"}
HELP_WIDTH = 100
PASSWORD = "a long password\n"
FILES = {
    "cluster.yaml": "topics:\n  orders:\n    partitions: 3\n  invoices:\n    partitions: 2\n",
    "order.avsc": '{"type":"record","name":"Order","fields":[{"name":"note","type":"string","default":""}]}',
    "released/order.avsc": '{"type":"record","name":"Order","fields":[]}',
    "orders.txt": "pen\nink\n",
    "password.txt": PASSWORD,
    "test_orders.py": "import subprocess\ndef test_orders():\n    subprocess.run(['moldau', 'topic', 'describe', 'orders'], check=True)\n",
}
# Where an exit code of 0 would also fit an example that finds nothing.
PRINTED = {"moldau consume": "book", "moldau group list": "billing", "moldau group describe": "billing", "moldau acl list": "User:alice",
           "moldau quota describe": "producer_byte_rate", "moldau user list": "alice"}


@pytest.fixture(scope="module")
def screens() -> list[Command]:
    return list(read_commands(MOLDAU).walk())


def test_each_weekly_help_screen_has_one_or_two_examples(screens: list[Command]) -> None:
    weekly = [screen for screen in screens if WEEKLY.intersection(screen.path[1:2]) and screen.name not in RARE]
    assert {screen.path[1] for screen in weekly} == WEEKLY
    assert [screen.name for screen in weekly if len(screen.examples) not in (1, 2)] == []
    for screen in screens:
        for example in screen.examples:
            assert screen.name in example.line and max(len(f"  # {example.purpose}"), len(f"  {example.line}")) <= HELP_WIDTH, example
            # The next test runs it as that action's example.
            assert not screen.subcommands or any(example in action.examples for action in screen.subcommands), example


def cluster_of_the_examples(context: Context) -> Cluster:
    """It has the brokers, topics, groups, schemas, users, ACLs and quotas that the examples name before they create them."""
    cluster = Cluster(context, ["moldau"] * 4, controller=None, only_brokers=1, formatted=False, overrides={
        **long_timeouts(30_000), "offsets.topic.num.partitions": "3", "super.users": "User:ANONYMOUS",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"})
    for broker in cluster.brokers.values():
        broker.properties |= Registry().key()
    cluster.start()
    for topic in ("orders", "refunds"):
        rdkafka.create(cluster, topic, 3, replicas=3)
    moldau(cluster, "produce", "orders", "--partition", "0", input=b"book\n" * 200)
    for group in ("billing", "old-billing"):
        moldau(cluster, "group", "reset-offsets", group, "--topic", "orders", "--topic", "refunds", "--to-earliest", "--execute")
    moldau(cluster, "schema", "register", "orders-value", "/dev/stdin", "--type", "avro", input=FILES["released/order.avsc"].encode())
    moldau(cluster, "user", "set", "alice", input=PASSWORD.encode())
    moldau(cluster, "acl", "add", "--allow-principal", "User:alice", "--operation", "describe", "--topic", "*")
    moldau(cluster, "quota", "set", "--user", "alice", "producer_byte_rate=1MB")
    return cluster


@pytest.mark.full
def test_every_example_of_the_help_screens_runs(context: Context, screens: list[Command], tmp_path: pathlib.Path) -> None:
    cluster = cluster_of_the_examples(context)
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    shutil.copy(cluster.brokers[1].write_properties(), tmp_path / "server.properties")
    env = manual.environment(XDG_CONFIG_HOME=tmp_path / "config", MOLDAU_CONTEXT="examples")
    env["PATH"] = f"{MOLDAU.parent}:{pathlib.Path(sys.executable).parent}:{env['PATH']}"  # for pytest
    run([MOLDAU, "context", "add", "examples", "--bootstrap-server", cluster.bootstrap], env=env, check=True)

    for screen in screens:
        if screen.subcommands or not screen.examples:
            continue
        moldau(cluster, "cluster", "health", "--wait")  # the brokers may still be applying the previous example
        for example in screen.examples:
            done = run(["sh", "-c", example.line], cwd=tmp_path, env=env, input=PASSWORD.encode(), check=True)
            print(f"$ {example.line}\n{done.stderr}{done.stdout}")
            assert PRINTED.get(screen.name, "") in done.stdout, example
