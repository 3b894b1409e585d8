"""Records are shown and written as they are, in bounded memory (docs/features/schemas.md)."""
import concurrent.futures
import json
import pathlib
import re

from compat.copies.records import write
from compat.schemas.nodes import node_with, registry_of_ints
from harness.broker import MOLDAU
from harness.commands import lines, moldau
from harness.console import Console
from harness.processes import run
from harness.schema_registry import framed
from harness.topics import create_unreplicated


def test_a_plain_number_is_not_taken_for_a_record_of_another_topic(context):
    registry, node = registry_of_ints(context), node_with(context)
    number = int.from_bytes(framed(registry.register("customers-key", '"long"'), b"\x80\x80\x01"))
    moldau(node, "produce", "t", "-k", "=", "--key-format", "int64", "--value-format", "int64", input=b"%d=%d" % (number, number))

    def shown(*options):
        [record] = lines(node, "t", "-e", "--schema-registry", registry.url, *options)
        return record.get("key"), record.get("value")
    assert shown() == shown("--key-format", "int32") == (None, None)
    assert shown("--key-format", "int64", "--value-format", "schema") == (number, 8192)
    registry.register("t-key", '"long"')
    assert shown("--value-format", "bytes") == (8192, None)


def test_a_record_with_a_note_is_no_exact_copy(context):
    at, node = ("--schema-registry", registry_of_ints(context).url), node_with(context, framed(1, b"\x54\0"))
    printed = moldau(node, "consume", "t", "-e", *at)
    assert printed.stdout == "42\n" and "1 bytes follow" in printed.stderr
    line = json.dumps(lines(node, "t", "-e", *at)[0]).encode()
    assert "no exact copy" in moldau(node, "produce", "t", "--input", "json", "--value-schema-id", "1", *at, input=line, check=False).stderr


def test_local_files_serve_an_any_and_records_without_indexes(context, tmp_path):
    (tmp_path / "a.proto").write_text('import "google/protobuf/any.proto";'
                                      'message Box { optional string id = 1; optional google.protobuf.Any event = 2; }')
    (tmp_path / "b.proto").write_text("package shop; message Paid { optional string who = 1; }")
    node, local = node_with(context, framed(1, b"\x0a\x04lamp")), ("--proto", tmp_path, "--value-message", "Box")
    value = {"event": {"@type": "types.example/shop.Paid", "who": "ann"}}
    moldau(node, "produce", "t", *local, input=json.dumps(value).encode())
    assert [record["value"] for record in lines(node, "t", "-e", *local)] == [{"id": "lamp"}, value]


def test_mistakes_in_json_are_named_and_a_key_may_contain_the_separator(context):
    registry, node = registry_of_ints(context), node_with(context)
    registry.register("t-key", '{"type":"map","values":"double"}')
    at = ("--schema-registry", registry.url)
    produce = ("produce", "t", *at, "-k", ":", "--key-subject", "t-key")
    for key, advice in (b'{"n":NaN}', "write NaN"), (b"{'n':1}", "not single"), (b"order-7", "needs double quotes"):
        assert advice in moldau(node, *produce, input=key + b":x", check=False).stderr
    assert "JSON" in moldau(node, *produce, input=b'"unclosed:x', check=False).stderr
    moldau(node, *produce, input=b'{"}:":1.5}:a:b')
    assert [(record["key"], record["value"]) for record in lines(node, "t", "-e", *at)] == [({"}:": 1.5}, "a:b")]


def test_oversized_input_gets_a_message_within_256_mib(context, tmp_path):
    node, array, zeros = node_with(context), tmp_path / "array", tmp_path / "zeros"
    array.write_text("[" + '{"key":"a","value":{"id":7,"n":1}},' * 1_000_000 + "1]")
    with zeros.open("w") as file:
        file.truncate(1 << 30)

    def expect(message, line):
        done = run(["sh", "-c", f"ulimit -d 262144; exec {MOLDAU} {line}"])
        assert done.returncode in (1, 2) and message in done.stdout + done.stderr, done
    expect("one record on each line", f"produce t --input json -b {node.bootstrap} <{array}")
    expect("out of memory", f"produce t -b {node.bootstrap} <{zeros}")
    assert "larger than 256 MiB" in run(["sh", "-c", f"exec {MOLDAU} produce t -b {node.bootstrap} <{zeros}"]).stderr
    expect("256 MiB", f"config check {zeros}")
    node.stop()
    expect("not a file of moldau metadata backup", f"metadata restore {zeros} --config {node.folder}/server.properties --dry-run")
    node.start()


def test_six_reads_in_the_console_take_less_than_64_mb(context):
    registry = registry_of_ints(context)
    scan = registry.register("t-value", 'syntax = "proto3"; message Scan { repeated int32 points = 1; }', "PROTOBUF")
    node = context.new_broker({"moldau.schema.registry.url": registry.url}).start()
    create_unreplicated(node, "t")
    for _ in range(3):
        write(node, "t", framed(scan, b"\0\x0a\x80\x80\x25" + b"\1" * (0x25 << 14)))

    def peak_mb():
        return int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{node.process.pid}/status").read_text())[1]) >> 10
    before = peak_mb()
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        pages = list(pool.map(lambda _: Console(node.admin_port).post("/topics/t/records/read", {"start": "oldest"}), range(6)))
    assert all("decoded" in page["records"][0]["value"] for page in pages) and peak_mb() - before < 64
