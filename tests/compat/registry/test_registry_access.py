"""Who may use the registry: logins, certificates, ACLs and the audit log."""
import json

from compat.security.sasl_nodes import jvm_options
from harness import acls, sasl
from harness.certificates import Authority
from harness.commands import moldau
from harness.identity_provider import IdentityProvider
from harness.processes import free_port
from harness.registry import Registry, record, registry_cluster, registry_node
from harness.waiting import wait_until


def audited(node, **fields):
    events = [json.loads(line[line.index("{"):line.rindex("}") + 1]) for line in node.log.read_text().splitlines() if '"event":' in line]
    return [event for event in events if fields.items() <= event.items()]


def test_the_acls_of_topics_apply_on_the_leader_and_through_other_brokers(context):
    users = ("writer", "reader", "stranger")
    cluster, registries = registry_cluster(context, lambda broker: acls.add_users(broker, users), "USERS", controller=None)
    acls.create_acls([broker.port for broker in cluster.brokers.values()],
                     [acls.acl("writer", "Write", "Topic", "orders"), acls.acl("reader", "Read", "Topic", "orders")])
    for number, port in ((number, registry.port) for number, registry in registries.items()):
        admin, writer, reader, stranger = (Registry(port, (user, "secret")) for user in ("admin", *users))
        schema = record("Order", f"f{number}")
        assert reader.try_register("orders-value", schema)[1]["error_code"] == 40301
        given = writer.register("orders-value", schema)
        assert reader.register("orders-value", schema) == given  # it exists, so this only reads
        assert [user.request("GET", f"/schemas/ids/{given}")[0] for user in (reader, stranger)] == [200, 403]
        assert writer.try_register("shop.Shared", schema)[0] == 403
        admin.register("shop.Shared", record("Shared"))
        assert stranger.call("GET", "subjects") == ["shop.Shared"]
        assert stranger.request("GET", "/subjects?complete=true")[0] == 403
        for method, target, body in (("DELETE", "/subjects/orders-value", None), ("PUT", "/config", {"compatibility": "NONE"}),
                                     ("PUT", "/config/orders-value", {"compatibility": "NONE"}), ("PUT", "/mode", {"mode": "READONLY"})):
            assert writer.request(method, target, body)[0] == 403, target
        assert [Registry(port, login).request("GET", "/subjects")[0] for login in (None, ("writer", "wrong"))] == [401, 401]

    leader = cluster.brokers[cluster.partitions("_schemas")[0]["leader_id"]]
    changes = wait_until(lambda: len(found := audited(leader, event="change", user="User:writer")) == 3 and found, 10, "three changes")
    assert {(event["action"], event["resource"]) for event in changes} == {("RegisterSchema", "subject:orders-value")}
    assert sorted(event["forwarded"] for event in changes) == [False, True, True]
    assert audited(leader, event="denial", user="User:writer", action="DeleteSubject") and audited(leader, event="login", result="FAILED")

    claim = {"method": "GET", "target": "/subjects", "body": b"", "is_forwarded": True, "principal_type": "User", "principal_name": "admin"}
    with acls.log_in(leader.users_port, "stranger") as connection:
        assert connection.call("CallRegistry", 0, claim)["error_code"] == 31  # CLUSTER_AUTHORIZATION_FAILED


def test_who_may_read_a_schema_may_read_what_it_refers_to(context):
    port = free_port()
    broker = context.new_broker(Registry(port).key("USERS"), kind="moldau")
    acls.add_users(broker, ["reader"])
    acls.create_acls([broker.start().port], [acls.acl("reader", "Read", "Topic", "orders")])
    admin, reader = (Registry(port, (user, "secret")) for user in ("admin", "reader"))
    used, unused = (admin.register("shared-money", record("Money", field)) for field in "ab")
    admin.register("orders-value", ["null", "Money"], references=[{"name": "Money", "subject": "shared-money", "version": 1}])
    paths = ["/subjects/shared-money/versions/1", f"/schemas/ids/{used}", "/subjects/shared-money/versions/2", f"/schemas/ids/{unused}"]
    assert [reader.request("GET", path)[0] for path in paths] == [200, 200, 403, 403]
    assert [reader.try_register("shared-money", record("Money", field))[0] for field in "abc"] == [200, 403, 403]


def test_scram_users_and_tokens_log_in_and_a_changed_password_applies_at_once(context):
    with IdentityProvider(context.folder / "provider") as provider:
        port = free_port()
        broker = context.new_broker(Registry(port).key("SASL") | provider.listener_properties(), kind="moldau")
        broker.environment = jvm_options(provider.jvm_option)
        sasl.add_listener(broker, {"SCRAM-SHA-256": {}, "SCRAM-SHA-512": {}, "OAUTHBEARER": {}})
        broker.start()

        def status(login):
            return Registry(port, login).request("GET", "/subjects")[0]
        for password in ("first:password", "second password"):
            moldau(broker, "user", "set", "ann", "--mechanism", "SCRAM-SHA-256", input=password.encode())
            assert status(("ann", password)) == 200
        assert status(("ann", "first:password")) == 401
        assert [status(token) for token in (provider.token("bob"), provider.token("bob", lifetime=-3600), "nonsense")] == [200, 401, 401]


def test_a_client_certificate_names_the_user(context):
    authority, port = Authority(context.folder / "ca"), free_port()
    broker = context.new_broker({
        **authority.issue("node").key_store(), **authority.trust_store(), **acls.AUTHORIZER, **Registry(port).key("SSL"),
        "super.users": "User:ANONYMOUS;User:CN=admin", "ssl.client.auth": "required",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL"}, kind="moldau")
    address = f",SSL://127.0.0.1:{free_port()}"
    for key in ("listeners", "advertised.listeners"):
        broker.properties[key] += address
    broker.start()
    admin, guest = (Registry(port, tls=authority.client(authority.issue(name, subject=f"/CN={name}"))) for name in ("admin", "guest"))
    assert [user.try_register("orders-value", "int")[0] for user in (guest, admin)] == [403, 200]


def test_a_web_page_cannot_change_schemas(context):
    _, registry = registry_node(context)
    body = {"schema": '"int"'}
    assert registry.request("POST", "/subjects/a/versions", body, Origin="http://page.example")[0] == 403
    assert registry.request("POST", "/subjects/a/versions", body, **{"Content-Type": "text/plain"})[0] == 415
    assert registry.call("GET", "subjects") == []
