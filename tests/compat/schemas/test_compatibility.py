"""The verdicts of `moldau schema check` on generated pairs of schemas, judged by Java Avro, jsonschema and protobuf."""
import base64
import collections
import json
import random

import jsonschema
import pytest
from clients import clients
from compat.schemas import generated_schemas as generated
from google.protobuf import descriptor_pool, message_factory
from harness.broker import MOLDAU
from harness.processes import run

PAIRS = [100, pytest.param(2000, marks=[pytest.mark.full, pytest.mark.timeout(1200)])]


def different_pairs(generate, count):
    """The seed, the older schema and the newer one."""
    seed = 0
    while count > 0:
        seed += 1
        older, newer = (generate(generated.Choices(seed, version)) for version in (1, 2))
        if older != newer:
            count -= 1
            yield seed, older, newer


def verdict_on(folder, kind, older, newer):
    (folder / "older").write_text(older)
    (folder / "newer").write_text(newer)
    done = run([MOLDAU, "schema", "check", folder / "newer", "--against", folder / "older", "--type", kind, "--format", "json"])
    assert done.stdout, (done, older, newer)
    verdict = json.loads(done.stdout)
    assert done.returncode == (0 if verdict["compatible"] else 1)
    return verdict


@pytest.mark.full
@pytest.mark.timeout(1200)
def test_avro_verdicts_equal_those_of_java(tmp_path):
    pairs = [(json.dumps(older), json.dumps(newer)) for _, older, newer in different_pairs(generated.avro_schema, 2000)]
    lines = "".join(f"{newer}\n{older}\n" for older, newer in pairs)
    expected = run(clients.avro_verdicts(), input=lines.encode(), check=True, within=300).stdout.split()
    print(collections.Counter(expected))
    assert min(expected.count("COMPATIBLE"), expected.count("INCOMPATIBLE")) > 400
    for (older, newer), java in zip(pairs, expected, strict=True):
        verdict = verdict_on(tmp_path, "avro", older, newer)
        if verdict["errors"] and all("so the value changes" in error for error in verdict["errors"]):
            continue  # Java ignores logical types
        assert verdict["compatible"] == (java == "COMPATIBLE"), (verdict, older, newer)


@pytest.mark.parametrize("count", PAIRS)
def test_a_compatible_json_schema_accepts_the_values_of_the_older_one(tmp_path, count):
    seen = collections.Counter()
    for seed, older, newer in different_pairs(generated.json_schema, count):
        verdict = verdict_on(tmp_path, "json", json.dumps(older), json.dumps(newer))
        dice = random.Random(seed)
        values = [generated.json_value(dice, near, near) for near in (older, newer) for _ in range(60)]
        written = list(filter(jsonschema.Draft202012Validator(older).is_valid, values))
        reader = jsonschema.Draft202012Validator(newer)
        refused = [value for value in written if not reader.is_valid(value)]
        assert not (verdict["compatible"] and refused), (refused[0], older, newer)
        seen["compatible" if verdict["compatible"] else "shown by a value" if refused else "not shown"] += 1
        seen["values accepted"] += len(written) if verdict["compatible"] else 0
    print(seen)
    assert min(seen["compatible"], seen["shown by a value"]) > count / 5 and seen["values accepted"] > 5 * count


def order_class(file):
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Order"))


def assert_same_values(written, read):
    """Of the fields that both know."""
    def values(message, field):
        return list(getattr(message, field.name)) if field.is_repeated else [getattr(message, field.name)]

    for field, _ in written.ListFields():
        if known := read.DESCRIPTOR.fields_by_number.get(field.number):
            for before, after in zip(values(written, field), values(read, known), strict=True):
                if field.message_type:
                    assert_same_values(before, after)
                else:
                    assert after == (before.encode() if isinstance(before, str) and isinstance(after, bytes) else before)


@pytest.mark.parametrize("count", PAIRS)
def test_a_compatible_protobuf_schema_reads_the_values_of_the_older_one(tmp_path, count):
    seen = collections.Counter()
    for seed, older, newer in different_pairs(generated.protobuf_file, count):
        verdict = verdict_on(tmp_path, "protobuf", *(base64.b64encode(file.SerializeToString()).decode() for file in (older, newer)))
        seen["incompatible" if not verdict["compatible"] else "with warnings" if verdict["warnings"] else "compatible"] += 1
        if not verdict["compatible"] or any("fits into string" in warning for warning in verdict["warnings"]):
            continue  # bytes that are not UTF-8 make the whole record invalid
        dice, writer, reader = random.Random(seed), order_class(older), order_class(newer)
        for _ in range(20):
            written = generated.fill_protobuf_message(dice, writer())
            read = reader.FromString(written.SerializeToString())
            assert read.IsInitialized(), (written, older, newer)
            if not verdict["warnings"]:
                assert_same_values(written, read)
    print(seen)
    assert min(seen["compatible"], seen["incompatible"]) > count / 5
