"""The HTTP side of the console: assets, guards, routes and logins. A client of a proxy stands for one on another machine."""
import gzip
import http.client
import json
import re
import socket

from compat.security.users import PASSWORD, add_sasl_listener
from harness import ROOT, acls
from harness.cases import case
from harness.certificates import Authority
from harness.console import Console, specification
from harness.waiting import wait_until

JSON = {"Content-Type": "application/json"}
REMOTE = {"Host": "192.0.2.1"}
SESSION = "/api/v1/session"
TOPICS = "/api/v1/topics"


def credentials(user, password=PASSWORD):
    return json.dumps({"username": user, "password": password})


def refused(response, status, text=""):
    assert response.status == status and text in " ".join(response.json().values()), response


def operations():
    return [(method.upper(), path, operation) for path, item in specification()["paths"].items()
            for method, operation in item.items() if method != "parameters"]


def bearer(console):
    return {"Authorization": f"Bearer {console.token}"}


@case()
def console_routes_equal_the_specification(context):
    table = re.findall(r'\{"([A-Z]+)", "([^"]+)"(?:, (\w+))?(, kRestricted)?\}', (ROOT / "src/console/routes.cc").read_text())
    assert {(method, path, handler.replace("_", ""), bool(flag)) for method, path, handler, flag in table} == {
        (method, path, "" if path == "/session" else operation["operationId"].lower(), "x-restricted" in operation)
        for method, path, operation in operations()}


@case()
def console_guards_its_routes(context):
    node = context.new_broker({"moldau.console.hosts": "kafka.example"}, kind="moldau").start()
    console = Console(node)
    raw = console.raw
    page, packed = raw("GET", "/"), raw("GET", "/", {"Accept-Encoding": "gzip"})
    assert b"<html" in page.body and gzip.decompress(packed.body) == page.body
    assert raw("GET", "/", {"If-None-Match": page.headers["ETag"]}).status == 304
    assert raw("GET", "/api/v1/openapi.yaml").body == (ROOT / "console/openapi.yaml").read_bytes()
    for response, caching in ((page, "no-cache"), (raw("GET", SESSION), "no-store"), (raw("OPTIONS", TOPICS), "no-store")):
        assert "default-src 'none'" in response.headers["Content-Security-Policy"] and response.headers["Cache-Control"] == caching
        assert response.headers["X-Content-Type-Options"] == "nosniff" and "Access-Control" not in str(response.headers)

    refused(raw("GET", SESSION, {"Host": "other.example"}), 403, "moldau.console.hosts")
    page = raw("GET", "/", {"Host": "other.example"})
    assert page.status == 403 and page.headers["Content-Type"].startswith("text/plain") and page.body.startswith(b"The console is not served")
    assert b"moldau.console.hosts" in page.body
    refused(raw("GET", SESSION, {"Host": None}), 403)
    assert raw("GET", "/", {"Host": None}).status == 403
    for target in ("/", SESSION):
        for host in ("kafka.example:1", socket.gethostname(), "localhost"):
            assert raw("GET", target, {"Host": host}).status == 200
    assert raw("GET", "/ready", {"Host": "other.example"}).status == 204
    assert raw("POST", "/ready").status == 405 and b"the console is at /" in raw("GET", "/other").body
    refused(raw("GET", SESSION, {"Origin": "http://other.example"}), 403, "Origin")
    refused(raw("GET", SESSION, {"Sec-Fetch-Site": "same-site"}), 403, "other sites")
    assert raw("GET", SESSION, {"Origin": console.url[:-1], "Sec-Fetch-Site": "same-origin"}).status == 200
    assert raw("GET", "/", {"Sec-Fetch-Site": "cross-site"}).status == 200  # a link to the page

    refused(raw("POST", TOPICS, {"Content-Type": "text/plain"}, '{"name":"a"}'), 415)
    allowed = JSON | bearer(console)
    refused(raw("POST", TOPICS, allowed, "{"), 400, "not valid JSON")
    refused(raw("POST", TOPICS, allowed, " " * (5 << 20)), 413)
    refused(raw("POST", TOPICS, allowed, json.dumps(["\\"] + [0] * 300_000)), 413, "values")
    refused(raw("POST", TOPICS, allowed, json.dumps({"other": '"' + "," * 400_000})), 400)
    refused(raw("GET", TOPICS + "/%zz"), 400)
    refused(raw("GET", "/api/v1/other"), 404)
    refused(raw("POST", SESSION, JSON, credentials("a")), 400, "needs no login")
    assert raw("PUT", TOPICS).headers["Allow"] == "GET, HEAD, POST"

    assert console.get("/session")["restriction"] is None
    for stranger in ({}, {"Authorization": "Bearer wrong"}):  # a proxy on this machine looks the same
        assert "moldau console" in raw("GET", SESSION, stranger).json()["restriction"]
        assert raw("GET", TOPICS, stranger).json()["topics"] == []
        for method, path, operation in operations():
            if "x-restricted" in operation:
                refused(raw(method, "/api/v1" + path.format(topic="a", broker=1), JSON | stranger), 403, "token")
    assert raw("POST", TOPICS, JSON | bearer(console), '{"name":"a"}'.ljust(4 << 20)).status == 200

    idle = [socket.create_connection(("127.0.0.1", node.admin_port), 30) for _ in range(70)]
    assert raw("GET", "/ready").status == 204 and idle[0].recv(1) == b""
    for connection in idle:
        connection.close()


@case()
def console_can_be_opened_to_others_or_turned_off(context):
    node = context.new_broker({"moldau.console.allow.remote": "true"}, kind="moldau").start()
    assert Console(node).raw("POST", TOPICS, JSON | REMOTE, '{"name":"a"}').status == 200
    node.stop()
    node.properties["moldau.console.enable"] = "false"
    raw = Console(node.start()).raw
    assert [raw("GET", target).status for target in ("/", SESSION, "/ready")] == [404, 404, 204]


@case()
def console_is_not_anonymous_by_itself_on_a_cluster_with_acls(context):
    node = context.new_broker({**acls.AUTHORIZER, "super.users": "User:ANONYMOUS"}, kind="moldau").start()
    refused(Console(node).raw("GET", TOPICS), 503, "moldau.console.listener.name")


@case()
def console_logs_users_in_and_obeys_acls(context):
    node = context.new_broker({**acls.AUTHORIZER, "super.users": "User:ANONYMOUS;User:admin"}, kind="moldau")
    add_sasl_listener(node)
    node.format_arguments = ("--add-scram", f"SCRAM-SHA-256=[name=alice,password={PASSWORD}]",
                             "--add-scram", f"SCRAM-SHA-512=[name=bob,password={PASSWORD}]")
    nobody = Console(node.start())
    assert nobody.get("/session")["needs_login"] and nobody.get("/session")["user"] is None
    for method, path, _ in operations():
        if path != "/session":
            refused(nobody.raw(method, "/api/v1" + path.format(topic="a", broker=1), JSON | {"Authorization": "Bearer 0"}), 401)
    refused(nobody.raw("POST", TOPICS, JSON | {"Content-Length": 1000}), 401)  # without waiting for the body
    refused(nobody.raw("POST", SESSION, JSON | REMOTE, credentials("admin")), 403, "HTTPS")

    admin, alice, bob = (Console(node).log_in(user, PASSWORD) for user in ("admin", "alice", "bob"))
    refused(nobody.raw("POST", SESSION, JSON, credentials("alice", "wrong")), 401)
    assert bob.get("/session")["user"] == "bob"
    for name in ("orders", "secrets"):
        admin.post("/topics", {"name": name})
    acls.create_acls([node.port], [acls.acl("alice", "Describe", "Topic", "orders")])
    wait_until(lambda: [topic["name"] for topic in alice.get("/topics")["topics"]] == ["orders"], 30, "alice to see her topic")
    assert bob.get("/topics")["topics"] == []
    refused(alice.raw("DELETE", TOPICS + "/orders", bearer(alice)), 403, "TOPIC_AUTHORIZATION_FAILED")
    refused(alice.raw("POST", TOPICS + "/orders/records/read", JSON | bearer(alice), '{"start":"oldest"}'), 403, "TOPIC_AUTHORIZATION_FAILED")

    alice.delete("/session")
    refused(alice.raw("GET", TOPICS, bearer(alice)), 401, "has ended")
    assert admin.get("/session")["user"] == "admin"
    node.stop()
    assert PASSWORD not in node.log.read_text() and admin.token not in node.log.read_text()


@case()
def console_accepts_a_remote_login_over_https(context):
    authority = Authority(context.folder / "ca")
    node = context.new_broker({**authority.issue("node").key_store(), **authority.trust_store(),
                               "moldau.admin.security.protocol": "SSL"}, kind="moldau")
    add_sasl_listener(node)
    node.properties["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_SSL"
    connection = http.client.HTTPSConnection("127.0.0.1", node.start().admin_port, timeout=30, context=authority.client())

    def post(target, body, headers):
        connection.request("POST", target, body, JSON | REMOTE | headers)
        response = connection.getresponse()
        content = json.load(response)
        assert response.status == 200, content
        return content
    token = post(SESSION, credentials("admin"), {})["token"]
    assert post(TOPICS, '{"name":"a"}'.ljust(1 << 20), {"Authorization": f"Bearer {token}"}) == {"warnings": []}
    connection.close()
