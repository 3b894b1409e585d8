"""How `moldau consume` and `moldau produce` find schemas, and what they do when that fails."""
import base64
import json
import os

from harness import rdkafka
from harness.broker import MOLDAU
from harness.cases import case
from harness.certificates import Authority, write_properties
from harness.commands import lines, moldau
from harness.group_kinds import new_queue, node_for_all_groups
from harness.processes import run
from harness.schema_registry import framed
from harness.waiting import wait_until
from compat.schemas.nodes import node_with, registry_of_ints
from compat.schemas.shop_messages import ORDER, ORDER_JSON, PROTOS

FORTY_TWO = framed(1, b"\x54")


def values_or_reasons(node, *options):
    return [record.get("value_error") or record["value"] for record in lines(node, "t", "-e", "--decode", *options)]


def wrong_use(node, *arguments):
    done = moldau(node, *arguments, input=b"1\n", check=False)
    assert done.returncode == 2, done
    return done.stderr


@case(full=True)
def consume_goes_on_after_records_that_it_cannot_decode(context):
    registry = registry_of_ints(context)
    registry.register("broken", "{")
    values = [framed(9, b""), framed(9, b""), framed(1, b"\xff"), framed(2, b""), b"Plain", FORTY_TWO]
    node, at = node_with(context, *values), ("--schema-registry", registry.url)
    records = lines(node, "t", "-e", *at)
    assert [base64.b64decode(record["value_base64"]) for record in records[:4]] == values[:4]
    reasons = [record["value_error"].split(":")[0] for record in records[1:4]]
    assert reasons == ["the schema registry has no schema 9", "it does not match schema 1", "schema 2 cannot be used"]
    assert [record["value"] for record in records[4:]] == ["Plain", 42]
    assert len(registry.requests) == 3

    found = moldau(node, "consume", "t", "-n", "1", "--filter", "42", "-f", "%o %s", *at)
    assert found.stdout == "5 42" and "t-0 offset 2: cannot decode the value" in found.stderr, found
    assert moldau(node, "consume", "t", "-e", "--filter", "pLAIN").stdout == "Plain\n"
    assert "none is configured" in values_or_reasons(node)[-1]
    registry.close()
    assert "cannot be reached" in values_or_reasons(node, *at)[-1]
    search = ("consume", "t", "-e", "--filter", "42")
    stopped = moldau(node, *search, *at, check=False)
    assert moldau(node, *search, "--schema-registry", registry_of_ints(context).url).stdout == "42\n"
    assert stopped.returncode != 0 and "--filter needs the schema registry" in stopped.stderr, stopped
    assert values_or_reasons(node, "--schema-registry", f"{registry.url},{registry_of_ints(context).url}")[-1] == 42


@case()
def produce_chooses_a_schema_by_subject_version_or_id(context):
    registry = registry_of_ints(context)
    registry.register("number", '"string"')
    node = node_with(context)
    produce = ("produce", "t", "--schema-registry", registry.url)
    moldau(node, *produce, "-k", "=", "--key-schema-id", "1", "--value-subject", "number", "--null-value", "-", input=b'1="a"\r\n\r\n2=-\r\n')
    stopped = moldau(node, *produce, "--value-subject", "number", "--value-version", "1", input=b'3\n"b"\n4\n', check=False)
    assert stopped.returncode == 1 and "line 2: cannot encode the value" in stopped.stderr, stopped
    for options, message in ((("--value-subject", "nope"), 'has no subject "nope"'), (("--value-subject", ""), "must not be empty"),
                             (("--value-schema-id", "1", "--value-message", "M"), "is not Protobuf"), ((), "name a schema"),
                             (("--key-subject", "number"), "needs --key-separator")):
        assert message in wrong_use(node, *produce, *options)
    records = lines(node, "t", "-e", "--schema-registry", registry.url)
    assert [(record["key"], record["value"]) for record in records] == [(1, "a"), (2, None), (None, 3)]
    copied = moldau(node, "produce", "t", "--input", "json", input=json.dumps(records[0]).encode(), check=False)
    assert copied.returncode == 1 and "needs --key-subject" in copied.stderr, copied

    registry.register("event", 'syntax = "proto3"; message Created { int32 id = 1; } message Deleted { int32 id = 1; }', "PROTOBUF")
    moldau(node, *produce, "--value-subject", "event", "--value-message", "Deleted", input=b'{"id":7}')
    deleted = lines(node, "t", "-e", "--schema-registry", registry.url)[-1]
    copy = (*produce, "--value-subject", "event", "--input", "json")
    moldau(node, *copy, input=json.dumps(deleted).encode())
    for record, reason in ((deleted, 'from the message "Deleted"'), ({"headers": [{"key": "h", "value_truncated": True}]}, "marked as truncated")):
        assert reason in moldau(node, *copy, "--value-message", "Created", input=json.dumps(record).encode(), check=False).stderr
    assert [record["value"].encode() for record in lines(node, "t", "-e")[3:]] == [framed(3, b"\x02\x02\x08\x07")] * 2


@case()
def the_registry_is_reached_with_tls_and_a_login(context):
    authority = Authority(context.folder / "ca")
    basic = "Basic " + base64.b64encode(b"ann:s3cret").decode()
    registry = registry_of_ints(context, authorization=basic, identity=authority.issue("registry"), clients=authority)
    node = node_with(context, FORTY_TWO)

    def config(properties):
        return "--command-config", write_properties(context.folder / "client.properties", {"schema.registry.url": registry.url} | properties)

    def shown(properties, *options):
        return values_or_reasons(node, *config(properties), *options)[0]
    trust, key = authority.trust_store("schema.registry."), authority.issue("ann").key_store("schema.registry.")
    login = {"basic.auth.user.info": "ann:s3cret"}
    assert shown(trust | key | login) == 42
    assert shown(trust | key | login | {"schema.registry.ssl.protocol": "TLSv1.2",
                                        "schema.registry.ssl.endpoint.identification.algorithm": "https"}) == 42
    assert "certificate" in shown(key | login)
    assert "cannot be reached" in shown(trust | login)
    assert "needs a login" in shown(trust | key)
    token = {"schema.registry.bearer.auth.token": "s3cret"}
    assert shown(trust | key | token) == f"the schema registry {registry.url} refuses the login (HTTP 401)"
    registry.authorization = "Bearer s3cret"
    assert shown(trust | key | token) == 42

    other = registry_of_ints(context)  # it refuses every login
    registry.canned["/schemas/ids/1"] = (307, {}, {"Location": other.url + "/schemas/ids/1"})
    assert "redirects" in shown(trust | key | token) and not other.requests
    assert shown(token, "--schema-registry", other.url) == 42
    for wrong, message in (({"schema.registry.url": other.url.replace("//", "//ann:s3cret@")}, "contains a login"), (login | token, "both set"),
                           ({"basic.auth.user.info": "s3cret"}, "USER:PASSWORD"), ({"schema.registry.bearer.auth.tokn": "s3cret"}, "did you mean")):
        error = wrong_use(node, "consume", "t", "-e", "--decode", *config(wrong))
        assert message in error and "s3cret" not in error


@case()
def a_contexts_registry_is_used_only_on_request(context):
    registry, node = registry_of_ints(context), node_with(context, FORTY_TWO)
    environment = {**os.environ, "XDG_CONFIG_HOME": str(context.folder), "MOLDAU_CONTEXT": "c"}

    def output(*arguments):
        return run([MOLDAU, *arguments], env=environment, check=True).stdout
    output("context", "add", "c", "-b", node.bootstrap, "--schema-registry", registry.url)
    assert output("consume", "t", "-e").encode() == FORTY_TWO + b"\n" and not registry.requests
    assert output("consume", "t", "-e", "--decode") == "42\n"


@case()
def local_proto_files_need_no_registry(context):
    bare = ORDER.SerializeToString()
    node = node_with(context, bare, framed(7, b"\x02\x02" + bare))
    moldau(node, "produce", "t", "--proto", PROTOS, "--value-message", "Order", input=json.dumps(ORDER_JSON).encode())
    assert type(ORDER).FromString(base64.b64decode(lines(node, "t", "-e")[2]["value_base64"])) == ORDER
    resaved = context.folder / "order.proto"
    resaved.write_text((PROTOS / "shop/order.proto").read_text(), encoding="utf-16", newline="\r")
    one_file = ("--proto", resaved, "--value-message", "shop.Order")
    assert values_or_reasons(node, *one_file, "--proto-path", PROTOS) == [ORDER_JSON] * 3
    assert "shop/money.proto" in wrong_use(node, "consume", "t", "-e", *one_file)
    assert "such as shop.Key" in wrong_use(node, "consume", "t", "-e", "--proto", PROTOS)
    assert "did you mean" in wrong_use(node, "consume", "t", "-e", "--proto", PROTOS, "--value-message", "shop.Ordr")


@case(full=True)
def consume_decodes_the_internal_topics(context):
    node = node_for_all_groups(context)
    rdkafka.create(node, "t")
    new_queue(node, "queue", "t")
    moldau(node, "produce", "t", input=b"a\nb\n")
    moldau(node, "consume", "t", "-g", "readers", "-n", "2")
    rdkafka.producer(node, transactional_id="writer", transaction_timeout_ms=45_000).init_transactions(30)

    def last_value(topic, text):
        return wait_until(lambda: lines(node, topic, "-e", "--decode", "--filter", text), 30, f"{text} in {topic}")[-1]["value"]
    assert last_value("__consumer_offsets", '"group":"readers","topic":"t"')["data"]["offset"] == 2
    assert last_value("__transaction_state", '"transactionalId":"writer"')["data"]["transactionTimeoutMs"] == 45_000
    assert last_value("__share_group_state", '"groupId":"queue"')["type"] == "ShareSnapshotValue"


@case()
def a_nodes_registry_comes_only_from_its_file(context):
    registry = registry_of_ints(context)
    url, login = "moldau.schema.registry.url", "moldau.schema.registry.basic.auth.user.info"
    node = context.new_broker({url: registry.url, login: "ann:s3cret"}).start()
    described = moldau(node, "config", "describe", "broker", "1", "--all").stdout
    assert login in described and "s3cret" not in described + node.log_tail() and not registry.requests
    refused = moldau(node, "config", "alter", "broker", "1", "--set", f"{url}={registry.url}/other", check=False)
    assert refused.returncode != 0 and url in refused.stderr, refused

    for key, value in ((url, "registry:8081"), ("moldau.console.proto.dir", context.folder / "missing")):
        checked = run([MOLDAU, "config", "check", node.folder / "server.properties", "--override", f"{key}={value}"])
        assert checked.returncode == 1 and f"error: {key}" in checked.stdout, checked
