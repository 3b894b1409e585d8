"""Access that is taken away ends, and nothing that looks like a login lets everyone in."""
import re
import types

import pytest
from compat.security.users import add_sasl_listener
from harness import acls, manual, rdkafka, sasl
from harness.broker import MOLDAU
from harness.browser import browser_page, expect
from harness.certificates import Authority, write_properties
from harness.client import Closed, Connection
from harness.commands import answer, moldau
from harness.console import Console
from harness.load import SteadyLoad
from harness.processes import run
from harness.waiting import wait_until

SCRAM = "SCRAM-SHA-512"


@pytest.fixture
def node(context):
    """PLAINTEXT is for the super user ANONYMOUS, and `sasl` is the address for the others."""
    made = context.new_broker({**acls.AUTHORIZER, "super.users": "User:ANONYMOUS", "group.initial.rebalance.delay.ms": "0",
                               "offsets.topic.num.partitions": "1"}, kind="moldau")
    made.sasl = add_sasl_listener(made)
    return made.start()


def log_in(node, user, password):
    connection = Connection(int(node.sasl.split(":")[1]))
    sasl.scram(connection, user, password, SCRAM)
    return connection


def is_open(connection):
    try:
        return connection.call("ApiVersions", 0, {})["error_code"] == 0
    except (Closed, OSError):
        return False


def client_settings(user, password):
    return {"security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": SCRAM, "sasl_username": user, "sasl_password": password}


def as_user(node, user, password, *arguments, input=None):
    file = write_properties(node.folder / f"{user}.properties", {
        "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-256",
        "sasl.jaas.config": sasl.jaas(SCRAM, username=user, password=password)})
    return run([MOLDAU, *arguments, "-b", node.sasl, "--command-config", file], input=input)


def test_a_new_password_and_a_deletion_close_that_users_connections(node):
    for user in ("alice", "bob", "carol"):
        moldau(node, "user", "set", user, input=b"old")
    with log_in(node, "alice", "old") as alice, log_in(node, "bob", "old") as bob, log_in(node, "carol", "old") as carol:
        moldau(node, "user", "delete", "alice")
        moldau(node, "user", "set", "bob", input=b"new")
        wait_until(lambda: not is_open(alice) and not is_open(bob), 30, "that both are closed")
        assert is_open(carol)
    moldau(node, "acl", "add", "--allow-principal", "User:carol", "--cluster", "--operation", "alter")
    assert (done := as_user(node, "carol", "old", "user", "set", "carol", input=b"new")).returncode == 0, done
    log_in(node, "carol", "new").close()


def test_apply_sets_a_changed_password_and_leaves_an_equal_one(node, tmp_path):
    (tmp_path / "users.yaml").write_text("users: {shop: {password-file: password}}")
    (tmp_path / "password").write_text("leaked")
    moldau(node, "apply", tmp_path)
    with log_in(node, "shop", "leaked") as thief:
        assert answer(node, "apply", tmp_path) == [] and answer(node, "apply", tmp_path, "--check") == [] and is_open(thief)
        (tmp_path / "password").write_text("fresh")
        assert moldau(node, "apply", tmp_path, "--check", check=False).returncode == 1 and is_open(thief)
        assert {row["action"] for row in answer(node, "apply", tmp_path)} == {"set"}
        wait_until(lambda: not is_open(thief), 30, "that the thief is out")
    log_in(node, "shop", "fresh").close()
    with pytest.raises(sasl.Rejected):
        log_in(node, "shop", "leaked")
    (tmp_path / "password").unlink()
    assert "1 password could not be compared" in moldau(node, "apply", tmp_path, "--check").stderr


def test_prune_shows_what_it_removes_keeps_to_its_scope_and_spares_its_caller(node, tmp_path, monkeypatch):
    monkeypatch.setenv("SECRET", "secret")
    moldau(node, "apply", "-", input=b"""
        topics: {orders: }
        users: {ci: &user {password-env: SECRET}, shop-a: *user, shop-b: *user, other: *user, peer: *user}
        acls:
          - {allow-principal: "User:ci", cluster: true, operation: [alter, alter-configs]}
          - {allow-principal: "User:peer", cluster: true, operation: cluster-action}
          - {allow-principal: ["User:shop-a", "User:shop-b", "User:other"], topic: orders, operation: read}
        quotas: [{user: shop-a, producer_byte_rate: 1MB, consumer_byte_rate: 1MB}, {user: other, producer_byte_rate: 1MB}]""")
    (tmp_path / "more").mkdir()
    (tmp_path / "users.yml").write_text("users: {shop-a: }\nquotas: [{user: shop-a, producer_byte_rate: 1MB}]")
    (tmp_path / "more/acls.yaml").write_text("acls: [{allow-principal: 'User:shop-a', topic: orders, operation: read}]")

    def apply(*options):
        return as_user(node, "ci", "secret", "apply", tmp_path, *options)
    before = answer(node, "export")
    assert apply("--check").returncode == 0 and apply("--check", "--prune").returncode == 1
    refused = apply("--prune", "--scope", "shop-*")
    assert refused.returncode == 1 and "--yes" in refused.stderr and answer(node, "export") == before
    assert len(re.findall(r"(?m)^delete", refused.stdout)) == 3 and "other" not in refused.stdout
    assert apply("--prune", "--scope", "shop-*", "--yes").returncode == 0
    assert set(answer(node, "export")["users"]) == {"ci", "shop-a", "other", "peer"}
    assert "this command logs in as it" in apply("--prune", "--yes").stderr
    after = answer(node, "export")
    assert set(after["users"]) == {"ci", "shop-a", "peer"} and "orders" in after["topics"] and len(after["quotas"]) == 1
    assert {acl["allow-principal"] for acl in after["acls"]} == {"User:ci", "User:shop-a", "User:peer"}
    assert apply("--check", "--prune").returncode == 0

    (tmp_path / "twice.yaml").write_text("users: {shop-a: }")
    assert re.search(r"users.yml: line 1: line 1 of \S+twice.yaml has user shop-a already", apply().stderr)
    monkeypatch.setenv("SECRET", "another")
    (tmp_path / "twice.yaml").write_text("users: {ci: {password-env: SECRET}}")
    assert "this command logs in with it" in apply().stderr


def test_the_manual_changes_a_password_without_downtime(node, tmp_path):
    both, only_new = manual.blocks("docs/deploy/users.md", "yaml")
    command, last_command = manual.blocks("docs/deploy/users.md", "sh")[:2]
    (tmp_path / "shop.password").write_text("old")
    (tmp_path / "shop-2.password").write_text("new")

    def apply(text, line):
        (tmp_path / "shop.yaml").write_text(text)
        run(["sh", "-c", f"{line.strip()} -b {node.bootstrap}"], cwd=tmp_path, env=manual.environment(), check=True)
    rdkafka.create(node, "orders", 1)
    apply(only_new.replace("shop-2", "shop"), command)
    cluster = types.SimpleNamespace(bootstrap=node.sasl)
    old = SteadyLoad(cluster, "orders", 1, **client_settings("shop", "old"))
    try:
        old.wait_for(10)
        apply(both, command)
        new = SteadyLoad(cluster, "orders", 1, **client_settings("shop-2", "new"))
        new.wait_for(10)
        old.wait_for(10)
    finally:
        old.end()
    try:
        apply(only_new, last_command)
        new.wait_for(10)
    finally:
        new.end()
    assert not old.refused and not new.refused and '"shop-2" was changed or deleted' not in node.log.read_text()
    assert [user["user"] for user in answer(node, "user", "list")] == ["shop-2"]
    assert {acl["principal"] for acl in answer(node, "acl", "list")} == {"User:shop-2"}


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_group_describe_shows_each_members_user(node, protocol):
    moldau(node, "user", "set", "alice", input=b"secret")
    moldau(node, "acl", "add", "--allow-principal", "User:alice", "--consumer", "--topic", "t", "--group", "g")
    rdkafka.create(node, "t", 2)
    members = [rdkafka.library().Consumer(rdkafka.settings(at, group_id="g", group_protocol=protocol, **login))
               for at, login in ((node, {}), (types.SimpleNamespace(bootstrap=node.sasl), client_settings("alice", "secret")))]

    def users():
        for member in members:
            member.poll(0.05)
        done = moldau(node, "group", "describe", "g", "--format", "json", check=False)
        return sorted(re.findall(r'"user": ?"([^"]+)"', done.stdout))
    for member in members:
        member.subscribe(["t"])
    wait_until(lambda: users() == ["User:ANONYMOUS", "User:alice"], 60, users)
    for member in members:
        rdkafka.close(member)


def test_the_consoles_link_has_a_token_that_changes_with_each_start(context):
    node = context.new_broker(kind="moldau")
    del node.properties["moldau.console.token"]
    console = Console(node.start())
    link = moldau(node, "console").stdout.strip()
    assert re.fullmatch(re.escape(console.url) + r"#token=\S{22}", link) and link in node.log.read_text()
    assert link.split("=")[1] not in str(console.get("/brokers/1/configs"))
    with browser_page(console.url) as page:
        page.goto("#/topics")
        expect(page.get_by_text("Read-only")).to_be_visible()
        page.goto(link)
        expect(page.get_by_role("link", name="Topics").first).to_be_visible()
        expect(page.get_by_text("Read-only")).to_have_count(0)
        assert "token" not in page.url
    node.stop()
    assert moldau(node.start(), "console").stdout.strip() != link


def test_a_login_in_a_url_is_not_shown(context):
    url = "https://ann:canary@example.com/keys"
    node = context.new_broker({"sasl.oauthbearer.jwks.endpoint.url": url}, kind="moldau").start()
    shown = moldau(node, "config", "describe", "broker", "1", "--all").stdout + str(Console(node).get("/brokers/1/configs"))
    checked = run([MOLDAU, "config", "check", node.write_properties(), "--override", f"num.partitions={url}"])
    assert "jwks.endpoint.url" in shown and "example.com" in checked.stdout
    assert "canary" not in shown + checked.stdout + node.log.read_text()


def test_a_listener_that_would_take_anybodys_word_does_not_start(context):
    node = context.new_broker(kind="moldau")
    add_sasl_listener(node)
    unsigned = {"sasl.enabled.mechanisms": "OAUTHBEARER", "listener.name.sasl.oauthbearer.sasl.jaas.config": sasl.jaas("OAUTHBEARER")}
    any_authority = {"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SSL", "ssl.client.auth": "required",
                     **Authority(context.folder / "ca").issue("server").key_store()}
    for settings, key in ((unsigned, "sasl.server.callback.handler.class"), (any_authority, "ssl.truststore.location")):
        done = run([MOLDAU, "start", write_properties(node.folder / "file", node.properties | settings)], cwd=node.folder)
        assert done.returncode == 1 and key in done.stderr, done
