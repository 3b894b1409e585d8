"""Every command that talks to a cluster reaches one whose listeners and admin port all require TLS and a login."""
import os
import shlex

from compat.security.users import PASSWORD, PLAIN_MODULE
from harness.acls import AUTHORIZER
from harness.broker import CLUSTER_ID, MOLDAU
from harness.cases import case
from harness.certificates import Authority, write_properties
from harness.processes import free_port, run
from harness.registry import Registry
from harness.waiting import wait_until
from packager.command_tree import read_commands

# In the order in which they run: the command, its arguments, its exit code and a part of its output. Exit code 1 is for an action that
# this single node does not allow; the output then has to show that the command has read the cluster's state.
STEPS = [
    ("topic create", "orders", 0, "orders"),
    ("topic list", "", 0, "orders"),
    ("topic alter", "orders --partitions 2", 0, "orders"),
    ("topic describe", "orders", 0, "orders"),
    ("config alter", "topic orders --set retention.ms=424242", 0, "orders"),
    ("config describe", "topic orders", 0, "424242"),
    ("console", "", 0, "https://"),
    ("produce", "orders --partition 0", 0, ""),
    ("consume", "orders --group readers --max-messages 1", 0, "a line"),
    ("group list", "", 0, "readers"),
    ("group describe", "readers", 0, "orders"),
    ("group reset-offsets", "readers --topic orders --to-earliest --execute", 0, "orders"),
    ("group delete-offsets", "readers --topic orders:0", 0, "orders"),
    ("group delete", "readers", 0, "readers"),
    ("cluster describe", "", 0, CLUSTER_ID),
    ("cluster brokers", "", 0, "127.0.0.1"),
    ("cluster api-versions", "", 0, "Produce"),
    ("cluster health", "", 0, "healthy"),
    ("reassign plan", "orders --to 1", 0, "nothing has to move"),
    ("reassign start", "orders --to 1", 0, ""),
    ("reassign list", "", 0, "ADDING"),
    ("reassign progress", "", 0, "nothing runs"),
    ("reassign wait", "", 0, "running reassignments"),
    ("reassign cancel", "--all", 0, ""),
    ("features describe", "", 0, "metadata.version"),
    ("features downgrade", "--feature transaction.version=1", 0, "transaction.version"),
    ("features disable", "--feature transaction.version", 0, "transaction.version"),
    ("features upgrade", "--feature transaction.version=2", 0, "transaction.version"),
    ("controller status", "", 0, "active brokers"),
    ("controller partition", "orders 0", 0, "OnlinePartition"),
    ("broker list", "", 0, "REPLICAS"),
    ("broker safe-to-stop", "1", 1, "needs 1 of 1 voters"),
    ("broker demote", "1 --timeout 2", 1, "still leads"),
    ("broker promote", "1", 0, "promoted"),
    ("broker decommission", "1 --dry-run", 1, "only 0 can be used"),
    ("elect preferred", "orders", 0, "no partition needs an election"),
    ("elect unclean", "orders", 0, "no partition needs an election"),
    ("quorum describe", "", 0, "CONTROLLER://"),
    ("quorum add", "2 --listener CONTROLLER://127.0.0.1:{unused_port}", 1, "node 2 is not a caught-up observer"),
    ("quorum remove", "1", 1, "node 1 is the only voter"),
    ("quota set", "--user alice producer_byte_rate=424242", 0, "alice"),
    ("quota list", "", 0, "424242"),
    ("quota describe", "--user alice", 0, "424242"),
    ("quota delete", "--user alice", 0, "alice"),
    ("txn list", "", 0, "TRANSACTIONAL-ID"),
    ("txn describe", "billing", 1, "TRANSACTIONAL_ID_NOT_FOUND"),
    ("txn find-hanging", "--topic orders", 0, "START-OFFSET"),
    ("txn abort", "--topic orders --partition 0 --start-offset 0", 1, "no open transaction starts at offset 0"),
    ("acl add", "--allow-principal User:alice --topic orders", 0, "User:alice"),
    ("acl list", "", 0, "User:alice"),
    ("acl remove", "--topic orders --yes", 0, "User:alice"),
    ("user set", "alice", 0, "alice"),
    ("user list", "", 0, "alice"),
    ("user describe", "alice", 0, "SCRAM-SHA-512"),
    ("user delete", "alice", 0, "alice"),
    ("storage scrub", "orders", 0, "NODE"),
    ("storage damage", "", 0, "DAMAGED-RANGES"),
    ("storage skip", "orders --partition 0 --offsets 0-0 --dry-run", 1, "damage"),
    ("topic trim", "orders --before end --dry-run", 0, "orders"),
    ("metadata backup", "{folder}/backup-{unused_port}", 0, "backup-"),
    ("migrate check", "", 0, "Nothing that was checked blocks"),
    ("tier describe", "", 1, "no Moldau broker has tiered storage"),
    ("topic restore", "lost --override rsm.config.storage.root={folder} --dry-run", 1, "the store has no topic"),
    ("mirror list", "", 0, "SOURCE-CLUSTER-ID"),
    ("mirror create", "absent", 1, "absent.properties"),
    *((f"mirror {action}", "absent", 1, "absent does not exist")
      for action in ("start", "pause", "resume", "recover", "promote", "stop", "delete", "describe", "verify", "acls")),
    ("mirror wait", "absent billing", 1, "absent does not exist"),
    ("schema check", "{folder}/id.avsc --subject orders-key", 0, "id.avsc is"),
    ("schema register", "orders-key {folder}/id.avsc", 0, "orders-key"),
    ("schema list", "", 0, "orders-key"),
    ("schema show", "orders-key", 0, "long"),
    ("schema export", "", 0, "orders-key"),
    ("schema import", "{folder}/schemas.jsonl", 0, "versions"),
    ("schema resume", "--next-id 1", 1, "must be above"),
    ("schema delete", "orders-key", 0, "orders-key"),
    ("export", "", 0, "orders"),
    ("apply", "{folder}/cluster.yaml --dry-run", 0, "topic new"),
    ("debug bundle", "", 0, "moldau_ready"),
    ("backup run", "{folder} --once", 0, "point"),
    ("backup restore", "{folder} --topic orders --as copy --dry-run", 0, "atomic"),
    ("backup retention", "{folder} --dry-run", 0, "KEY"),
    ("topic delete", "orders", 0, "orders"),
    ("topic undelete", "orders", 0, "orders"),
    ("topic delete", "orders --purge", 0, "orders"),
]


@case()
def every_command_that_connects_has_a_secured_step(context):
    def takes_an_address(command):
        return any({"--bootstrap-server", "--admin", "--context"} & set(option.names) for option in command.options)
    commands = {" ".join(command.path[1:]) for command in read_commands(MOLDAU).walk() if takes_an_address(command)}
    assert {step[0] for step in STEPS} == commands - {"context add"}  # which only saves the address


def start_secured_node(context):
    """Returns the node and the client properties of its super user."""
    authority = Authority(context.folder / "ca")
    login = f'{PLAIN_MODULE} required username="admin" password="{PASSWORD}"'
    shared = {**authority.issue("node").key_store(), **authority.trust_store(), "moldau.admin.security.protocol": "SSL"}
    node = context.new_broker({
        **shared, **AUTHORIZER, "super.users": "User:admin", "moldau.admin.ssl.client.auth": "required",
        "listener.security.protocol.map": "SAFE:SASL_SSL,CONTROLLER:SASL_SSL", "inter.broker.listener.name": "SAFE",
        "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN", "sasl.mechanism.controller.protocol": "PLAIN",
        **{f"listener.name.{name}.plain.sasl.jaas.config": f'{login} user_admin="{PASSWORD}";' for name in ("safe", "controller")},
        **Registry().key("SAFE"),
        "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1", "group.initial.rebalance.delay.ms": "0"}, kind="moldau")
    for key in ("listeners", "advertised.listeners"):
        node.properties[key] = node.properties[key].replace("PLAINTEXT", "SAFE")
    node.properties["controller.quorum.bootstrap.servers"] = node.properties.pop("controller.quorum.voters").removeprefix("1@")
    node.format_arguments = ("--standalone",)
    client = {**shared, "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", "sasl.jaas.config": f"{login};"}
    return node.start(), write_properties(context.folder / "client.properties", client)


@case(full=True, within=240)
def every_command_reaches_a_secured_cluster(context):
    node, client = start_secured_node(context)
    environment = {**os.environ, "XDG_CONFIG_HOME": str(context.folder), "MOLDAU_CONTEXT": "none"}
    (context.folder / "cluster.yaml").write_text("topics: {new: }")
    (context.folder / "id.avsc").write_text('"long"')
    (context.folder / "schemas.jsonl").write_text('{"config": {"compatibilityLevel": "FULL"}}')
    by_file = ["--bootstrap-server", node.bootstrap, "--command-config", client]
    run([MOLDAU, "context", "add", "safe", *by_file], env=environment, check=True)
    assert "speaks TLS" in run([MOLDAU, "topic", "list", "--bootstrap-server", node.bootstrap], env=environment).stderr

    def expect(words, code, text):
        """It repeats the command, because the broker shows a change a little after it is acknowledged."""
        results = []

        def matches():
            results.append(done := run([MOLDAU, *words], input=b"a line\n", env=environment))
            return done.returncode == code and text in done.stdout + done.stderr
        wait_until(matches, 30, lambda: f"exit code {code} and {text!r}: {results[0]}")
    for connection in (by_file, ["--context", "safe"]):
        for command, arguments, code, text in STEPS:
            expect([*command.split(), *shlex.split(arguments.format(unused_port=free_port(), folder=context.folder)), *connection], code, text)
    node.stop()
