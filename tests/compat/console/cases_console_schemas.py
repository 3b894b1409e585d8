"""The console's API for the built-in schema registry."""
import json

from compat.console.pages import MARKUP

from compat.console.secured import PASSWORD, acl, secured_registry_node
from harness.registry import record, registry_node
from harness.cases import case
from harness.console import Console, refusal
from harness.waiting import wait_until

ODD_SUBJECT = f"a/b%2Fc%+d &e={MARKUP}"
MONEY = 'syntax = "proto3";\nmessage Money { int64 cents = 1; }\n'
PRICE = 'syntax = "proto3";\nimport "money.proto";\nmessage Price { Money net = 1; }\n'


def subjects(console, **query):
    page = console.get("/schemas", **query)
    return page["total"], [row["subject"] for row in page["subjects"]]


@case()
def console_says_that_the_schema_registry_is_off(context):
    console = Console(context.new_broker({}, kind="moldau").start())
    assert console.get("/schemas") == {"enabled": False, "total": 0, "subjects": []}
    assert refusal(console.get, "/schema", subject="a")[0] == refusal(console.get, "/schema/version", subject="a", version=1)[0] == 501
    assert console.get("/topics")["topics"] == []


@case()
def console_lists_and_searches_subjects(context):
    node, registry = registry_node(context)
    console = Console(node)
    assert console.get("/schemas") == {"enabled": True, "total": 0, "subjects": []}
    registry.register("orders-value", record("Order", "id"))
    order = registry.register("orders-value", record("Order", "id", "note"))
    money = registry.register("money", MONEY, "PROTOBUF")
    odd = registry.register(ODD_SUBJECT, {"type": "string"}, "JSON")
    registry.register("gone", "int")
    registry.call("DELETE", "subjects", "gone")
    assert console.get("/schemas")["subjects"] == [{"subject": ODD_SUBJECT, "type": "JSON", "version": 1, "id": odd},
                                                   {"subject": "money", "type": "PROTOBUF", "version": 1, "id": money},
                                                   {"subject": "orders-value", "type": "AVRO", "version": 2, "id": order}]
    assert subjects(console, from_=1, limit=1) == (3, ["money"])
    assert subjects(console, from_=3) == (3, [])
    assert subjects(console, search="ORDERS") == (1, ["orders-value"])
    assert subjects(console, search="%2F") == subjects(console, search="%+d &") == (1, [ODD_SUBJECT])
    assert refusal(console.get, "/schemas", limit=0)[0] == refusal(console.get, "/schemas", from_=-1)[0] == 400


@case()
def console_describes_a_subject_and_its_versions(context):
    node, registry = registry_node(context)
    console = Console(node)
    schemas = [record("Order", "id", doc=ODD_SUBJECT), record("Order", "id", "note")]
    first, second = (registry.register(ODD_SUBJECT, schema) for schema in schemas)
    assert console.get("/schema", subject=ODD_SUBJECT)["compatibility"] == "BACKWARD"
    registry.call("DELETE", "subjects", ODD_SUBJECT, "versions", 1)
    registry.call("PUT", "config", ODD_SUBJECT, body={"compatibility": "FULL_TRANSITIVE"})
    registry.call("PUT", "mode", ODD_SUBJECT, body={"mode": "READONLY"})
    assert console.get("/schema", subject=ODD_SUBJECT) == {
        "subject": ODD_SUBJECT, "compatibility": "FULL_TRANSITIVE", "mode": "READONLY",
        "versions": [{"version": 1, "id": first, "deleted": True}, {"version": 2, "id": second, "deleted": False}]}
    deleted = console.get("/schema/version", subject=ODD_SUBJECT, version=1)
    text = deleted.pop("schema")
    assert json.loads(text) == schemas[0] and text.count("\n") > 5
    assert deleted == {"subject": ODD_SUBJECT, "version": 1, "id": first, "type": "AVRO", "deleted": True, "references": []}

    references = [{"name": "money.proto", "subject": "money", "version": 1}]
    registry.register("money", MONEY, "PROTOBUF")
    registry.register("price", PRICE, "PROTOBUF", references)
    price = console.get("/schema/version", subject="price", version=1)
    assert price["references"] == references and "Money net = 1;" in price["schema"]

    assert refusal(console.get, "/schema", subject="other")[0] == refusal(console.get, "/schema/version", subject="price", version=2)[0] == 404
    assert refusal(console.get, "/schema")[0] == refusal(console.get, "/schema/version", subject="price")[0] == 400
    assert refusal(console.get, "/schema/version", subject="price", version="../../money/versions/1")[0] == 400


@case()
def console_shows_only_the_subjects_that_a_user_may_read(context):
    node, admin, registry = secured_registry_node(context)
    for subject in ("orders-value", "salaries-value"):
        registry.register(subject, record("Row", "id"))
    guest = Console(node).log_in("guest", PASSWORD)
    assert subjects(admin) == (2, ["orders-value", "salaries-value"]) and subjects(guest) == (0, [])
    admin.post("/acls", {"acls": [acl("guest", "READ", "orders")]})
    wait_until(lambda: subjects(guest) == (1, ["orders-value"]), 30, "the guest's subject")
    assert guest.get("/schema/version", subject="orders-value", version=1)["type"] == "AVRO"
    assert refusal(guest.get, "/schema", subject="salaries-value")[0] == 403
    assert refusal(guest.get, "/schema/version", subject="salaries-value", version=1)[0] == 403
