"""Mocks of the ways in which other services differ from Apache Kafka. docs/internals/mirroring.md names the source of each."""
import base64
import contextlib
import http.server
import json
import select
import socket
import threading
import urllib.parse

import pytest

from compat.mirror.mirroring import Mirror, committed
from compat.mirror.scripted_source import Log, ScriptedSource
from harness.batches import batch
from harness.certificates import write_properties
from harness.commands import moldau, receive
from harness.waiting import wait_until

NEVER = str(2**63 - 1)


def configs_of(target, topic):
    request = {"resources": [{"resource_type": 2, "resource_name": topic, "configuration_keys": None}]}
    return {each["name"]: each["value"] for each in target.call("DescribeConfigs", 4, request)["results"][0]["configs"]}


def test_redpandas_values_are_translated_or_replaced(context):
    off = {"delete.retention.ms": "-1", "segment.ms": "-1", "cleanup.policy": "none"}
    source = context.close_at_end(ScriptedSource(t=Log(configs=off).add(b"a"), odd=Log(configs={"min.cleanable.dirty.ratio": "-1"}).add(b"a"),
                                                 table=Log(configs={**off, "cleanup.policy": "compact"}).add(b"a").add(b"b", at=9)))
    mirror = Mirror(context, source).create()
    mirror.partition("table", high_watermark=10)
    assert [configs_of(mirror.target, "t")[key] for key in off] == [NEVER, NEVER, ""]
    mirror.until(lambda seen: "--config min.cleanable.dirty.ratio=VALUE" in str(seen["problems"]))
    mirror.run("start", "-c", "min.cleanable.dirty.ratio=0.25")
    mirror.run("promote")
    assert configs_of(mirror.target, "odd")["min.cleanable.dirty.ratio"] == "0.25"


def test_vendors_own_topics_are_copied_only_by_name(context):
    def copied(count):
        return [row["topic"] for row in mirror.until(lambda seen: len(seen["topics"]) >= count and seen["topics"])]
    ksql = "_confluent-ksql-default__command_topic"
    names = ("_confluent-metrics", "_confluent_balancer_api_state", "_redpanda.audit_log", ksql, "_schemas", "later")
    source = context.close_at_end(ScriptedSource(**{name: Log() for name in names}))
    mirror = Mirror(context, source).create("--exclude-topics", "later")
    assert copied(2) == [ksql, "_schemas"]
    mirror.run("start", "--exclude-topics", "other")
    assert copied(3) == [ksql, "_schemas", "later"]
    mirror.run("start", "--topics", "_schemas,later,_confluent-metrics")
    assert copied(4) == [ksql, "_confluent-metrics", "_schemas", "later"]


class Rebatched(Log):
    """Builds one batch for each fetch. It begins at a multiple of `alignment`."""

    def __init__(self, values, alignment):
        super().__init__(end=len(values))
        self.values, self.alignment = values, alignment

    def read(self, offset):
        first = offset - offset % self.alignment
        records = batch(self.values[first:], 1000 + first, base_offset=first, gzip=True) if offset < self.end else b""
        return super().read(offset) | {"records": records}


@pytest.mark.parametrize("alignment", [1, 100])
def test_warpstream_builds_its_batches_anew(context, alignment):
    source = context.close_at_end(ScriptedSource(t=Rebatched([b"a", b"b"], alignment)))
    mirror = Mirror(context, source).create()
    mirror.partition("t", high_watermark=2)
    source.logs["t"] = Rebatched([b"a", b"b", b"c", b"d"], alignment)
    mirror.partition("t", high_watermark=4)
    source.replace(t=Rebatched([b"a", b"b", b"c", b"d", b"e"], alignment))
    mirror.until_equal()
    assert receive(mirror.target, "t", form="%o %T %s\\n") == ["0 1000 a", "1 1001 b", "2 1002 c", "3 1003 d", "4 1004 e"]
    source.replace(t=Rebatched([b"a", b"X", b"c", b"d", b"Y", b"f"], alignment))
    mirror.partition("t", "other records at offset 4", state="FAILED", high_watermark=5)
    assert mirror.run("verify", code=1)["differences"][0]["detail"] == "the records at offset 1 differ"


def test_event_hubs_has_no_configs_and_lists_only_running_groups(context):
    source = context.close_at_end(ScriptedSource(t=Log().add(b"a", b"b", b"c")))
    source.absent.add("DescribeConfigs")
    source.groups["g"] = {("t", 0): 1}
    mirror = Mirror(context, source).create()
    mirror.until(lambda seen: "give cleanup.policy" in str(seen["problems"]))
    mirror.run("start", "-c", "cleanup.policy=delete", "-c", "retention.ms=-1")
    mirror.until(lambda _: committed(mirror.target, "g"))
    mirror.target.stop()
    source.listgroups = lambda _: {}
    source.groups["g"] = {("t", 0): 3}
    mirror.target.start()
    mirror.run("promote")
    assert committed(mirror.target, "g")["t", 0][0] == 3


class DistantSource(ScriptedSource):
    """Is 20 ms away, and counts the round trips of commands."""
    round_trips = 0

    def finish_request(self, request, address):
        near, far = socket.socketpair()
        threading.Thread(target=super().finish_request, args=(far, address), daemon=True).start()
        with contextlib.suppress(OSError), near:
            while data := (side := select.select([request, near], [], [])[0][0]).recv(1 << 20):
                if side is request:
                    self.round_trips += b"moldau-cli" in data
                    self.closed.wait(0.02)
                (near if side is request else request).sendall(data)

    def listgroups(self, _):
        return {"groups": [{"group_id": name, "protocol_type": "consumer"} for name in self.groups]}

    def describegroups(self, request):
        return {"groups": [{"group_id": name, "group_state": "Empty"} for name in request["groups"]]}


def test_promote_needs_no_round_trip_for_each_group(context):
    source = context.close_at_end(DistantSource(t=Log().add(b"a")))
    source.versions["DescribeGroups"] = 4
    source.absent |= {"ConsumerGroupDescribe", "ShareGroupDescribe", "StreamsGroupDescribe"}
    source.groups = {f"g{n}": {("t", 0): 1} for n in range(500)}
    mirror = Mirror(context, source).create()
    mirror.until_equal()
    source.round_trips = 0
    mirror.run("promote")
    assert source.round_trips < len(source.groups)


def test_verify_needs_no_round_trip_for_each_partition(context):
    logs = {f"t{n}": Log(configs={"cleanup.policy": "compact" if n % 2 else "delete"}).add(b"a", key=b"k") for n in range(200)}
    source = context.close_at_end(DistantSource(**logs))
    mirror = Mirror(context, source).create()
    mirror.until_equal()
    source.round_trips = 0
    mirror.run("verify")
    assert source.round_trips < 40


class Msk(ScriptedSource):
    """Admits the tokens of one access key. iam_token_test.cc checks the signature."""

    def __init__(self, **logs):
        super().__init__(**logs)
        self.versions |= {"SaslHandshake": 1, "SaslAuthenticate": 1}

    def saslhandshake(self, request):
        return {"error_code": 0 if request["mechanism"] == "OAUTHBEARER" else 33}

    def saslauthenticate(self, request):
        token = request["auth_bytes"].split(b"auth=Bearer ")[1].rstrip(b"\1")
        url = urllib.parse.urlsplit(base64.urlsafe_b64decode(token + b"==").decode())
        query = dict(urllib.parse.parse_qsl(url.query))
        identity = (url.netloc, query["X-Amz-Credential"].split("/")[0], query.get("X-Amz-Security-Token"))
        return {"error_code": 0 if identity == ("kafka.eu-west-1.amazonaws.com", "role", "session") else 58, "error_message": "Access denied"}


class PodCredentials(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = json.dumps({"AccessKeyId": "role", "SecretAccessKey": "canary", "Token": "session", "Expiration": "2099-01-01T00:00:00Z"}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


IAM = "software.amazon.msk.auth.iam"
IAM_LOGINS = {"OAUTHBEARER": {"sasl.jaas.config": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
                              "sasl.login.callback.handler.class": f"{IAM}.IAMOAuthBearerLoginCallbackHandler"},
              "AWS_MSK_IAM": {"sasl.jaas.config": f"{IAM}.IAMLoginModule required;",
                              "sasl.client.callback.handler.class": f"{IAM}.IAMClientCallbackHandler"}}


@pytest.mark.parametrize("mechanism", IAM_LOGINS)
def test_msk_admits_mirrors_and_commands_with_an_iam_login(context, monkeypatch, mechanism):
    def refusal(**changes):
        write_properties(context.folder / "client", login | changes)
        done = moldau(source, "topic", "list", "--command-config", context.folder / "client", check=False)
        assert "canary" not in done.stderr
        return done.returncode and done.stderr
    context.folder.mkdir(exist_ok=True)
    source = context.close_at_end(Msk(t=Log().add(b"a")))
    login = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism, **IAM_LOGINS[mechanism]}
    assert "Set AWS_REGION" in refusal()
    monkeypatch.setenv("AWS_REGION", "eu-west-1")
    assert "no credentials" in refusal()
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), PodCredentials) as agent:
        threading.Thread(target=agent.serve_forever, args=(0.05,), daemon=True).start()
        monkeypatch.setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", f"http://127.0.0.1:{agent.server_port}/keys")
        assert not refusal()
        (context.folder / "profiles").write_text("[other]\naws_access_key_id=user\naws_secret_access_key=canary\n")
        monkeypatch.setenv("AWS_SHARED_CREDENTIALS_FILE", str(context.folder / "profiles"))
        for option, cause in (('awsProfileName="other"', "Access denied"), ('awsRoleArn="arn"', "awsRoleArn")):
            assert cause in refusal(**{"sasl.jaas.config": login["sasl.jaas.config"].replace(";", f" {option};")})
        mirror = Mirror(context, source, client=login).create()
        mirror.run("promote")
        agent.shutdown()
    assert wait_until(lambda: receive(mirror.target, "t"), 30, "the record") == ["0 a"]
