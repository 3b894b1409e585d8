"""moldau acl, moldau user and storage format --add-scram; the same with Kafka's tools."""
import os
import pty
import select
import subprocess

from compat.security.users import PASSWORD, PLAIN_MODULE, SCRAM_MODULE, add_sasl_listener, moldau
from harness import acls
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster
from harness.processes import run
from harness.waiting import wait_until
from kafka import kafka

AUTHORIZER = {**acls.AUTHORIZER, "super.users": "User:ANONYMOUS;User:admin"}


def login(context, address, user, password=PASSWORD, mechanism="SCRAM-SHA-512", options=""):
    """The options with which Moldau's commands and Kafka's tools connect as this user."""
    path = context.folder / f"client-{len(list(context.folder.glob('client-*')))}.properties"
    module = PLAIN_MODULE if mechanism == "PLAIN" else SCRAM_MODULE
    path.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\n"
                    f'sasl.jaas.config={module} required username="{user}" password="{password}" {options};\n')
    return ["--bootstrap-server", address, "--command-config", str(path)]


@case()
def acl_command_adds_lists_and_removes(context):
    node = context.new_broker(AUTHORIZER, kind="moldau").start()
    at = ["-b", node.bootstrap]
    consumer = "--consumer --allow-principal User:a --topic orders --group billing"
    planned, _ = moldau(at, f"acl add {consumer} --dry-run")
    assert planned == [("TOPIC", "orders", "LITERAL", "User:a", "*", "READ", "ALLOW"),
                       ("TOPIC", "orders", "LITERAL", "User:a", "*", "DESCRIBE", "ALLOW"),
                       ("GROUP", "billing", "LITERAL", "User:a", "*", "READ", "ALLOW")]
    assert moldau(at, "acl list")[0] == []
    assert moldau(at, f"acl add {consumer}")[0] == moldau(at, "acl list")[0] == planned
    denied, errors = moldau(at, "acl add --deny-principal User:\x1b[0m --topic ord --resource-pattern-type prefixed "
                                "--deny-host 10.0.0.0/8 --deny-host 10.0.0.0/99", 1)
    assert [row[4] for row in denied] == ["10.0.0.0/8"] and "10.0.0.0/99" in errors and "\x1b" not in errors
    assert "\x1b" not in run([MOLDAU, "acl", "list", *at], check=True).stdout + node.log.read_text()
    assert 'ALLOW "User:a" from "*" to READ on GROUP LITERAL "billing"; cause: CreateAcls' in node.log.read_text()

    node.stop()
    node.start()
    assert moldau(at, "acl list --topic orders")[0] == planned[:2]
    assert moldau(at, "acl list --topic orders --resource-pattern-type match")[0] == denied + planned[:2]
    assert moldau(at, "acl list --principal User:a")[0] == planned
    for wrong in ("add --topic t", "add --allow-principal a --topic t", "add --allow-principal User:a --group g --operation write", "remove"):
        moldau(at, f"acl {wrong}", 2)
    assert "no ACL matches" in moldau(at, "acl remove --topic ord")[1]
    assert moldau(at, f"acl remove {consumer} --dry-run")[0] == moldau(at, f"acl remove {consumer}")[0] == planned
    assert moldau(at, "acl remove --topic ord --resource-pattern-type prefixed -y")[0] == denied
    assert moldau(at, "acl list")[0] == []
    assert 'on TOPIC PREFIXED "ord"; cause: DeleteAcls' in node.log.read_text()
    assert "authorizer.class.name" in moldau(["-b", context.broker.bootstrap], "acl list", 1)[1]


def set_password_at_a_terminal(connect, user, answers):
    """The exit code, and everything that the terminal showed."""
    terminal, device = pty.openpty()
    shown = b""

    def has_shown(text):
        nonlocal shown
        while select.select([terminal], [], [], 0)[0]:
            shown += os.read(terminal, 4096)
        return text in shown
    with subprocess.Popen([MOLDAU, "user", "set", user, *connect], stdin=device, stdout=device, stderr=device) as process:
        try:
            for prompt, answer in zip((b"New password: ", b"Repeat it: "), answers, strict=True):
                wait_until(lambda p=prompt: has_shown(p), 30, "the prompt")
                os.write(terminal, f"{answer}\n".encode())
            code = process.wait(60)
            has_shown(b"")
        finally:
            process.kill()
            os.close(terminal)
            os.close(device)
    return code, shown.decode()


@case()
def user_command_gives_an_unformatted_cluster_its_first_user(context):
    node = context.new_broker(AUTHORIZER, kind="moldau")
    node.environment = {**os.environ, "KAFKA_LOG4J_ROOT_LOGLEVEL": "DEBUG"}
    node.formatted = False
    address = add_sasl_listener(node)
    node.start()
    admin = login(context, address, "admin", mechanism="PLAIN")
    both = [("alice", "SCRAM-SHA-256", 4096), ("alice", "SCRAM-SHA-512", 4096)]
    assert moldau(admin, "user set alice", stdin=f"{PASSWORD}\n")[0] == both
    for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512"):
        assert "CLUSTER_AUTHORIZATION_FAILED" in moldau(login(context, address, "alice", mechanism=mechanism), "user list", 1)[1]

    file = context.folder / "password"
    file.write_text("\ufeffanother one\r\n")
    assert "SCRAM-SHA-256 credential, whose password stays valid" in moldau(
        admin, f"user set alice --password-file {file} --mechanism scram-sha-512 --iterations 8192")[1]
    moldau(login(context, address, "alice", "another one"), "topic list")
    moldau(login(context, address, "alice"), "topic list", 1)
    assert moldau(admin, "user describe alice nobody", 1)[0] == [both[0], ("alice", "SCRAM-SHA-512", 8192)]

    assert set_password_at_a_terminal(admin, "bob", (PASSWORD, "mistyped"))[0] == 1
    code, shown = set_password_at_a_terminal(admin, "bob", (PASSWORD, PASSWORD))
    assert code == 0 and PASSWORD not in shown, shown
    moldau(login(context, address, "bob"), "topic list")
    for wrong in ("set carol", f"set carol {PASSWORD}", "set carol --iterations 1", f"set carol --password-file {file}.missing", "delete"):
        moldau(admin, f"user {wrong}", 2)

    assert moldau(admin, "user delete alice --mechanism SCRAM-SHA-256")[0] == [("alice", "SCRAM-SHA-256")]
    assert moldau(admin, "user list")[0] == [("alice", ["SCRAM-SHA-512"]), ("bob", ["SCRAM-SHA-256", "SCRAM-SHA-512"])]
    assert len(moldau(admin, "user delete alice bob nobody", 1)[0]) == 3
    assert moldau(admin, "user list")[0] == []
    assert PASSWORD not in node.log.read_text()


@case()
def formatting_adds_the_first_user(context):
    node = context.new_broker()
    node.format_arguments = ("--add-scram", f"SCRAM-SHA-512=[name=admin,password={PASSWORD}]")
    address = add_sasl_listener(node)
    node.start()
    assert moldau(login(context, address, "admin"), "user list")[0] == [("admin", ["SCRAM-SHA-512"])]


@case()
def security_requests_reach_the_controller_from_every_broker(context):
    cluster = Cluster(context, ["moldau"] * 2, controller=None, only_brokers=1, properties=AUTHORIZER)
    listeners = {}
    for number, node in cluster.brokers.items():
        listeners[number] = add_sasl_listener(node)
    cluster.start()
    broker = cluster.brokers[2]
    moldau(["-b", broker.bootstrap], "user set alice", stdin=PASSWORD)
    moldau(["-b", broker.bootstrap], "acl add --allow-principal User:alice --cluster --operation describe")
    assert call(broker.port, "CreateDelegationToken", 3, {"renewers": []})["error_code"] == 64
    for number, node in cluster.brokers.items():
        wait_until(lambda n=node: moldau(["-b", n.bootstrap], "acl list")[0], 30, "the ACL")
        assert len(moldau(login(context, listeners[number], "alice"), "user list")[0]) == 1


@case(full=True, within=300)
def kafkas_tools_manage_acls_users_and_tokens(context):
    node = context.new_broker(AUTHORIZER)
    address = add_sasl_listener(node)
    node.start()
    admin = login(context, address, "admin", mechanism="PLAIN")

    def tool(name, connect, line):
        return run(kafka.tool_command(name, [*connect, *line.split()]), check=True).stdout
    tool("configs", admin, f"--alter --entity-type users --entity-name alice --add-config SCRAM-SHA-512=[iterations=8192,password={PASSWORD}]")
    entry = "--allow-principal User:alice --producer --topic orders"
    tool("acls", admin, f"--add {entry}")
    wait_until(lambda: moldau(admin, "acl list")[0] == moldau(admin, f"acl add {entry} --dry-run")[0], 30, "the ACLs")
    assert "SCRAM-SHA-512=iterations=8192" in tool("configs", admin, "--describe --entity-type users")
    assert "operation=WRITE" in tool("acls", admin, "--list --topic orders")

    alice = login(context, address, "alice")
    token_id, hmac = tool("delegation-tokens", alice, "--create --max-life-time-period -1").splitlines()[-1].split()[:2]
    assert hmac in tool("delegation-tokens", alice, "--describe --owner-principal User:alice")
    by_token = login(context, address, token_id, hmac, options='tokenauth="true"')
    moldau(by_token, "topic create orders")
    refused = run(kafka.tool_command("delegation-tokens", [*by_token, "--create", "--max-life-time-period", "-1"]))
    assert refused.returncode == 1 and "UnsupportedByAuthentication" in refused.stdout + refused.stderr, refused
    tool("delegation-tokens", alice, f"--renew --renew-time-period -1 --hmac={hmac}")
    tool("delegation-tokens", alice, f"--expire --expiry-time-period -1 --hmac={hmac}")
    wait_until(lambda: run([MOLDAU, "topic", "list", *by_token]).returncode == 1, 30, "the token to be refused")
    tool("acls", admin, "--remove --force --topic orders")
    wait_until(lambda: not moldau(admin, "acl list")[0], 30, "the removal")
