"""The built-in registry takes over a topic that Karapace 6.2 has written.

karapace/records.jsonl has that topic's records, and karapace/responses.jsonl has requests with Karapace's responses after the last record.
The topic has all three formats, references, compatibility levels, and soft and hard deletions. Karapace rewrites each schema before it
stores it, while the requests have the original texts. Its tombstones have an empty value instead of none.
"""
import json
import pathlib

from harness import rdkafka
from harness.commands import moldau
from harness.registry import Registry
from harness.waiting import wait_until

HIGHEST_ID = 16  # of a schema that has been deleted permanently
ERASED = {"/schemas/ids/10", f"/schemas/ids/{HIGHEST_ID}"}


def recorded(name):
    return [json.loads(line) for line in (pathlib.Path(__file__).parent / "karapace" / f"{name}.jsonl").read_text().splitlines()]


def taken_over(context, records):
    """A node whose topic has these records, and its registry."""
    broker = context.new_broker().start()
    rdkafka.create(broker, "_schemas", config={"cleanup.policy": "compact"})
    rdkafka.produce_all(broker, "_schemas", records)
    broker.stop()
    registry = Registry()
    broker.properties |= registry.key()
    return broker.start(), registry


def comparable(status, response):
    """Without the text of an error, and the order of a list of subjects."""
    if status != 200:
        return status, response["error_code"]
    is_names = isinstance(response, list) and all(isinstance(item, str) for item in response)
    return status, sorted(response) if is_names else response


def expected(exchange):
    if exchange["path"] in ERASED:  # Karapace still serves a permanently deleted schema by its id
        return 404, 40403
    if exchange["path"] == "/config/added-value":  # Karapace says 40401 for the settings of an unknown subject
        return 404, 40408
    return comparable(exchange["status"], exchange["response"])


def test_a_topic_of_karapace_is_served_with_its_ids_and_versions(context):
    _, registry = taken_over(context, recorded("records"))
    for exchange in recorded("responses"):
        method, path = exchange["method"], exchange["path"]
        status, response = registry.request(method, path, exchange["body"])
        for item in response if isinstance(response, list) else [response]:
            if isinstance(item, dict):
                item.pop("guid", None)
        if method == "POST" and path.endswith("/versions") and status == 200:
            response = {"id": response["id"]}  # Karapace returns nothing else
        elif method == "POST":
            response.pop("references", None)  # Karapace omits them from a lookup
        assert comparable(status, response) == expected(exchange), f"{method} {path}"
    status, response = registry.request("POST", "/subjects/new-value/versions", {"schema": '"double"'})
    assert status == 200 and response["id"] > HIGHEST_ID, response


def version(subject):
    return {"key": json.dumps({"keytype": "SCHEMA", "subject": subject, "version": 1, "magic": 1}),
            "value": json.dumps({"subject": subject, "version": 1, "id": 1, "schema": '"int"'})}


def test_a_topic_with_contexts_stays_with_the_old_registry(context):
    broker, _ = taken_over(context, [version(":.other:a")])
    wait_until(lambda: "in contexts" in moldau(broker, "cluster", "health", check=False).stdout, 20, "the obstacle")
    assert "moldau.registry.version" not in moldau(broker, "features", "describe").stdout
    rdkafka.produce_all(broker, "_schemas", [version(":.other:a") | {"value": None}])
    wait_until(lambda: "moldau.registry.version" in moldau(broker, "features", "describe").stdout, 20, "the takeover")


def test_the_export_carries_the_default_level_and_the_highest_id_over(context):
    broker, registry = taken_over(context, [version("a")])
    status, refusal = registry.try_register("a", "long")
    assert status == 409 and "moldau schema import" in refusal["message"]
    export = [{"highestId": 9}, json.loads(version("a")["value"]), {"config": {"compatibilityLevel": "BACKWARD"}}]
    moldau(broker, "schema", "import", "-", input="\n".join(map(json.dumps, export)).encode())
    assert registry.register("a", "long") == 10
