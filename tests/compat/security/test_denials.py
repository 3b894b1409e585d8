"""A denied command names the ACL that it lacks."""

import pathlib
import re

from harness.acls import CLUSTER, acl, add_users, create_acls
from harness.broker import MOLDAU
from harness.commands import moldau
from harness.processes import run

RESOURCES = {"cluster": ("Cluster", CLUSTER), "topic": ("Topic", "*"), "group": ("Group", "*")}
FILE = b"topics: {orders: {partitions: 9, config: {segment.ms: 999999}}, declared: }\nquotas: [{user: a, request_percentage: 5}]"
COMMANDS = [
    "topic create new", "topic describe orders", "topic alter orders -p 2", "topic delete new", "produce orders",
    "consume orders --exit", "topic trim orders --before end", "config describe topic orders", "config describe broker 1",
    "config alter topic orders --set retention.ms=1000000", "config alter group shop --set consumer.session.timeout.ms=50000",
    "group reset-offsets shop --topic orders --to-earliest --execute", "group describe shop", "group delete shop",
    "cluster describe", "controller status", "quorum describe", "elect preferred orders", "reassign list", "storage damage",
    "features upgrade --feature group.version=1", "txn find-hanging --topic orders", "acl list",
    "acl add --allow-principal User:a --topic t", "user list", "user set a", "quota list",
    "quota set --user a producer_byte_rate=1MB", "export", "apply -", "broker promote 1", "cluster health",
]


def test_granting_what_each_denial_names_lets_the_command_succeed(context, tmp_path: pathlib.Path) -> None:
    users = [f"user{number}" for number in range(len(COMMANDS))]
    node = add_users(context.new_broker({"offsets.topic.num.partitions": "1"}), users).start()
    moldau(node, "topic", "create", "orders")
    properties = tmp_path / "client.properties"
    for user, command in zip(users, COMMANDS, strict=True):
        properties.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="
                              f'org.apache.kafka.common.security.plain.PlainLoginModule required username="{user}" password="secret";')
        words = [MOLDAU, *command.split(), "-b", f"127.0.0.1:{node.users_port}", "--command-config", properties]
        granted: set[tuple[str, str]] = set()
        while (done := run(words, input=FILE if command == "apply -" else b"text")).returncode != 0:
            needs = re.findall(r"needs ([A-Za-z ]+?) on (?:the|all) (cluster|topic|group)", done.stdout + done.stderr)
            named = {(operation, resource) for operations, resource in needs for operation in operations.split(" and ")}
            assert named - granted, (command, done.stderr)
            create_acls([node.port], [acl(user, operation, *RESOURCES[resource]) for operation, resource in named - granted])
            granted |= named
        assert granted, command
