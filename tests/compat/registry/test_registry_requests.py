"""Requests as other programs send them, and files as people keep them."""
import concurrent.futures
import http.client
import json

from harness.commands import moldau
from harness.registry import record, registry_cluster, registry_node


def test_a_chunked_body_has_the_same_limits_as_another(context):
    _, registry = registry_node(context)
    connection = context.close_at_end(http.client.HTTPConnection("127.0.0.1", registry.port, timeout=30))

    def post(*chunks):
        connection.request("POST", "/subjects/a/versions", iter(chunks), registry.headers)
        response = connection.getresponse()
        return response.status, json.load(response)
    body = json.dumps({"schema": json.dumps(record("A", doc="x" * 100_000))}).encode()
    assert post(body[:1], body[1:9000], body[9000:])[1]["id"] == post(body)[1]["id"] == 1
    assert post(*[b" " * (1 << 20)] * 5)[1]["error_code"] == 42209


def test_a_json_schema_may_refer_to_a_sibling_folder(context):
    broker, registry = registry_node(context)
    for name, schema in ("common/money.json", {"type": "number"}), ("orders/order.json", {"items": {"$ref": "../common/money.json"}}):
        (context.folder / name).parent.mkdir()
        (context.folder / name).write_text(json.dumps(schema))
    moldau(broker, "schema", "register", "orders-value", context.folder / "orders/order.json", "--reference", "../common/money.json")
    assert registry.call("GET", "subjects", "orders-value", "versions", 1)["references"] == [
        {"name": "../common/money.json", "subject": "common/money.json", "version": 1}]


def test_slow_checks_delay_no_lookup_and_no_known_registration(context):
    cluster, registries = registry_cluster(context, controller=None)
    known = 'syntax = "proto3"; message Known {}'
    given = registries[1].register("known", known, "PROTOBUF")
    registry = registries[cluster.partitions("_schemas")[0]["leader_id"] % 3 + 1]
    wide = "".join(f"message M{n} {{ {' '.join(f'optional int32 f{k} = {k};' for k in range(1, 9))} }}" for n in range(2000))
    registry.register("wide", wide, "PROTOBUF")
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        body = {"schemaType": "PROTOBUF", "schema": f"{wide} message N {{}}"}
        slow = [pool.submit(registry.request, "POST", "/compatibility/subjects/wide/versions", body) for _ in range(8)]
        concurrent.futures.wait(slow, return_when="FIRST_COMPLETED")
        assert registry.register("known", known, "PROTOBUF") == given and registry.call("GET", "schemas", "ids", given)
        assert not all(check.done() for check in slow)
