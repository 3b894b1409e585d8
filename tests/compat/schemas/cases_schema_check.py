"""`moldau schema check`: how it finds files, and what it prints."""
import json
import shlex
import shutil

from compat.schemas.shop_messages import PROTOS
from harness import manual
from harness.broker import MOLDAU
from harness.cases import case
from harness.processes import run


def check(context, line, files, code):
    for name, content in files.items():
        path = context.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content if isinstance(content, str) else json.dumps(content))
    done = run([MOLDAU, "schema", "check", *shlex.split(line)], cwd=context.folder)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def record(name, **fields):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


@case()
def the_manual_shows_what_a_check_prints(context):
    ((command, shown),) = manual.commands("docs/features/schema-changes.md")
    files = {"released/order.avsc": record("Order", id="long"), "order.avsc": record("Order", id="int", country="string")}
    manual.assert_shown(shown, check(context, command.removeprefix("moldau schema check"), files, 1))


@case()
def each_older_schema_is_compared_in_the_chosen_direction(context):
    files = {"1.avsc": record("Order", id="int"), "2.avsc": record("Order", id="long"), "3.avsc": record("Order", id="long")}
    line = "3.avsc --against 1.avsc --against 2.avsc"
    assert check(context, line, files, 0) == "3.avsc is backward compatible with all 2 older schemas\n"
    for level in ("forward", "FULL"):
        errors = json.loads(check(context, f"{line} --compatibility {level} --format json", {}, 1).splitlines()[0])["errors"]
        assert errors == ['1.avsc: field "id": the new schema writes long, which the old schema cannot read as int']


@case()
def each_schema_gets_the_references_and_imports_of_its_own_directory(context):
    files = {f"{tree}/{name}": schema for tree, amount in (("old", "long"), ("new", "int"))
             for name, schema in (("order.avsc", record("Order", total="Money")), ("money.avsc", record("Money", units=amount)))}
    assert 'field "total.units"' in check(context, "new/order.avsc --against old/order.avsc --reference money.avsc", files, 1)

    for tree in ("old", "new"):
        shutil.copytree(PROTOS, context.folder / tree, dirs_exist_ok=True)
    line = "new/shop/order.proto --against old/shop/order.proto"
    check(context, line, {}, 0)
    changed = (PROTOS / "shop/money.proto").read_text().replace("string", "double")
    assert "cannot read as double" in check(context, line, {"new/shop/money.proto": changed}, 1)

    alone = {"order.proto": (PROTOS / "shop/order.proto").read_text()}
    assert "--proto-path" in check(context, "order.proto", alone, 1)
    assert check(context, "order.proto --proto-path old", {}, 0) == "order.proto is valid\n"


@case()
def a_file_that_cannot_be_checked_is_named(context):
    files = {"good.avsc": '"int"', "cut.avsc": '{"type":', "order.txt": '"int"'}
    assert "cut.avsc: invalid Avro schema" in check(context, "good.avsc --against cut.avsc", files, 1)
    assert "gone.avsc: No such file" in check(context, "good.avsc --against gone.avsc", {}, 1)
    assert "--type" in check(context, "order.txt", {}, 1)
    assert "--against" in check(context, "good.avsc --compatibility full", {}, 2)
