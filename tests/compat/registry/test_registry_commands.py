"""`moldau schema`, and the other commands and the console with the built-in registry."""
import json
import shlex
import shutil

from compat.schemas.shop_messages import PROTOS
from harness import manual
from harness.broker import MOLDAU
from harness.commands import answer, at_terminal, moldau
from harness.console import Console
from harness.processes import run
from harness.registry import record, registry_node


def write(context, files):
    for name, content in files.items():
        path = context.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content if isinstance(content, str) else json.dumps(content))


def command(context, broker, line, code=0):
    done = run([MOLDAU, *shlex.split(line), "-b", broker.bootstrap], cwd=context.folder)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def test_the_guide_runs_as_written(context):
    page = "docs/features/schema-registry.md"
    write(context, {"order.avsc": manual.blocks(page, "json")[0]})
    script = "".join(f"{line}\n" for block in manual.blocks(page, "console") for line in block.splitlines())
    steps = [(line, shown) for line, shown in manual.commands(page) if f"$ {line}\n" in script]
    broker, registry = registry_node(context)
    environment = manual.environment(XDG_CONFIG_HOME=context.folder / "config", MOLDAU_CONTEXT="guide")
    run([MOLDAU, "context", "add", "guide", "-b", broker.bootstrap], env=environment, check=True)
    moldau(broker, "topic", "create", "orders")
    assert steps
    for line, shown in steps:
        done = run(["sh", "-c", line.replace("localhost:8081", f"127.0.0.1:{registry.port}")], cwd=context.folder, env=environment, terminal=True)
        manual.assert_shown(shown, done.stdout + done.stderr)


def test_files_are_registered_with_their_references_and_checked_against_their_subject(context):
    broker, _ = registry_node(context)
    shutil.copytree(PROTOS, context.folder, dirs_exist_ok=True)
    money = {"type": "record", "name": "Money", "namespace": "shop", "fields": [{"name": "units", "type": "long"}]}
    write(context, {"money.avsc": money, "bill.avsc": {"type": "record", "name": "shop.Bill", "fields": [{"name": "total", "type": "Money"}]},
                    "id.json": {"type": "integer"}, "user.json": {"type": "object", "properties": {"id": {"$ref": "id.json"}}}})
    for line in ("bills-value bill.avsc --reference money.avsc", "users-value user.json --reference id.json", "sales-value shop/order.proto"):
        first, second = (json.loads(command(context, broker, f"schema register {line} --format json")) for _ in range(2))
        assert first["new"] and second == first | {"new": False}
    assert {"shop.Money", "id.json", "shop/money.proto"} < {row["subject"] for row in answer(broker, "schema", "list")}

    for topic, value in (("bills", {"total": {"units": 5}}), ("users", {"id": 7})):
        moldau(broker, "topic", "create", topic)
        moldau(broker, "produce", topic, "--value-subject", f"{topic}-value", input=json.dumps(value).encode())
        assert json.loads(moldau(broker, "consume", topic, "--decode", "--exit").stdout) == value
    assert '"units":5' in json.dumps(Console(broker).post("/topics/bills/records/read", {"start": "oldest"})).replace("\\", "")

    write(context, {"money.avsc": money | {"fields": [{"name": "units", "type": "int"}]}})
    check = "schema check bill.avsc --reference money.avsc --subject bills-value"
    assert 'version 1: field "total.units"' in command(context, broker, check, 1)
    assert command(context, broker, f"{check} --compatibility forward", 1).startswith("error: version 1 of shop.Money: ")
    command(context, broker, "schema register bills-value bill.avsc --reference money.avsc --compatibility none", 1)
    assert answer(broker, "schema", "list", "bills-value")["compatibility"] == "BACKWARD"


def test_a_schema_stays_text_in_a_terminal_and_exact_in_a_pipe(context):
    broker, registry = registry_node(context)
    text = 'syntax = "proto3";\n// \x1b[2J\nmessage M {}\n'
    registry.register("m", text, "PROTOBUF")
    assert "\x1b" not in at_terminal(broker, "schema show m")
    assert moldau(broker, "schema", "show", "--id", "1").stdout == text


def test_an_export_is_imported_with_the_same_ids(context):
    _, old = registry_node(context, folder="old")
    old.register("z-money", record("Money"))
    old.register("bills-value", {"type": "array", "items": "Money"}, references=[{"name": "Money", "subject": "z-money", "version": 1}])
    for field in ("a", "b"):
        old.register("users/ü-value", record("User", field))
    old.call("DELETE", "subjects", "users/ü-value", "versions", 1)
    old.call("PUT", "config", "bills-value", body={"compatibility": "FULL"})
    assert old.register("erased", "int") == 5
    broker, new = registry_node(context, folder="new")
    command(context, broker, f"schema delete erased --permanent --schema-registry {old.url}")

    exported = command(context, broker, f"schema export --schema-registry {old.url}")
    write(context, {"schemas.jsonl": exported, "cut.jsonl": exported[:-9]})
    assert "nothing was imported" in command(context, broker, "schema import cut.jsonl", 1)
    for _ in range(2):
        command(context, broker, "schema import schemas.jsonl")
        assert command(context, broker, "schema export") == exported
    assert new.register("next", "long") == 6

    write(context, {"other.jsonl": {"subject": "other", "version": 1, "id": 1, "schema": '"int"'}})
    assert "line 1: Overwrite new schema with id 1" in command(context, broker, "schema import other.jsonl", 1)
    assert new.call("GET", "mode") == {"mode": "READWRITE"}


def test_apply_declares_schemas_and_changes_nothing_if_one_does_not_fit(context):
    broker, registry = registry_node(context)
    declared = "schemas:\n  orders-value: {file: avro/order.avsc, compatibility: full-transitive}\n"
    write(context, {"app/cluster.yaml": declared, "app/avro/order.avsc": record("Order")})
    assert "FULL_TRANSITIVE" in command(context, broker, "apply app/cluster.yaml --dry-run")
    assert registry.call("GET", "subjects") == []
    command(context, broker, "apply app/cluster.yaml")
    assert "nothing has to change" in command(context, broker, "apply app/cluster.yaml")

    write(context, {"app/cluster.yaml": declared + "topics: {orders: }\n", "app/avro/order.avsc": record("Other")})
    assert "line 2: subject orders-value" in command(context, broker, "apply app/cluster.yaml", 1)
    assert "orders" not in command(context, broker, "topic list")


def test_run_serves_it_at_one_url_while_any_node_is_down(context):
    write(context, {"cluster.yaml": "schemas: {orders-value: {file: order.avsc}}", "order.avsc": record("Order")})
    script = ('curl -s "$SCHEMA_REGISTRY_URL/subjects"; if moldau playground start 3 >/dev/null 2>&1; then '
              'moldau playground stop 1 >/dev/null; curl -sf --retry 30 --retry-delay 1 "$SCHEMA_REGISTRY_URL/subjects"; fi; '
              "MOLDAU_CONTEXT=none moldau topic list && moldau playground status")
    for options, expected in ((["--schema-registry"], "[]"), (["--nodes", "3", "--apply", "cluster.yaml"], '["orders-value"]' * 2)):
        done = run([MOLDAU, "run", *options, "--", "sh", "-c", script], cwd=context.folder, env=manual.environment(), check=True)
        assert done.stdout.startswith(expected) and "http://127.0.0.1" in done.stdout.split("schema registry url")[1], done
