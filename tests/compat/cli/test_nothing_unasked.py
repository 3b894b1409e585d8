"""Commands destroy nothing that they do not name, and say what they do not know."""
import json
import time

import pytest
from harness import acls, rdkafka
from harness.admin_port import metrics
from harness.broker import MOLDAU
from harness.commands import lines, moldau, moldau_json
from harness.console import Console, refusal
from harness.processes import Process, run
from harness.registry import record, registry_node
from harness.waiting import wait_until

HOUR_MS = 3_600_000


@pytest.fixture
def node(context):
    return context.new_broker({**acls.AUTHORIZER, "super.users": "User:ANONYMOUS", "group.initial.rebalance.delay.ms": "0",
                               "moldau.console.listener.name": "PLAINTEXT",
                               "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1",
                               "share.coordinator.state.topic.num.partitions": "1"}, kind="moldau").start()


def hourly(node, topic, count, partition=0):
    """One record for each of the last hours. Its value is its age."""
    now = int(time.time() * 1000)
    records = [{"value": str(age), "key": "k", "timestamp": now - age * HOUR_MS + 60_000} for age in range(count, 0, -1)]
    rdkafka.produce_all(node, topic, records, partition)


def offsets(node, group):
    return [row["committed_offset"] for row in moldau_json(node, f"group describe {group}")[0]["offsets"]]


def transaction(node, *values):
    producer = rdkafka.producer(node, transactional_id="shop")
    producer.init_transactions(30)
    producer.begin_transaction()
    for value in values:
        producer.produce("t", value, partition=0)
    producer.flush(30)
    return producer


def test_aborted_records_are_left_out_and_an_open_transaction_is_named(context, node):
    rdkafka.create(node, "t")
    transaction(node, b"cancelled").abort_transaction(30)
    transaction(node, b"paid").commit_transaction(30)
    still_open = transaction(node, b"open")
    done = moldau(node, "consume", "t", "--exit")
    assert done.stdout == "paid\n" and "a transaction is open" in done.stderr
    page = Console(node).post("/topics/t/records/read", {"start": "newest"})
    assert [record["value"]["text"] for record in page["records"]] == ["paid"] and "A transaction is open at offset 4" in page["warnings"][0]
    follower = Process([MOLDAU, "consume", "t", "-b", node.bootstrap, "-n", "2"], context.folder / "follower.log")
    follower.wait_for_line("waits at offset 4 of 5", 30)
    still_open.commit_transaction(30)
    follower.wait_for_line("open", 30)


@pytest.mark.parametrize(("change", "loss"), [
    ("topic t --set retention.ms=36000000", "deletes 20 of its 30 records"),
    ("topic t --set retention.bytes=1", "deletes about 30 of its 30 records"),
    ("topic t --append cleanup.policy=compact", "most of its 30 records"),
    ("broker default --set log.retention.ms=36000000", "deletes 20 of its 30 records")])
def test_a_configuration_that_deletes_records_needs_yes(node, change, loss):
    rdkafka.create(node, "t")
    hourly(node, "t", 30)
    refused = moldau_json(node, f"config alter {change}", code=1)
    assert loss in refused and "--yes" in refused
    assert loss in moldau(node, "config", "alter", *change.split(), "--dry-run").stderr
    moldau_json(node, f"config alter {change} --yes")


def test_apply_the_console_and_a_deleted_key_count_the_same_records(node):
    rdkafka.create(node, "t", config={"retention.ms": "-1"})
    hourly(node, "t", 200)
    assert "deletes 32 of its 200" in moldau_json(node, "config alter topic t --delete retention.ms", code=1)
    spec = b"topics: {t: {config: {retention.ms: 604800000}}}"
    done = moldau(node, "apply", "-", input=spec, check=False)
    assert done.returncode == 1 and "deletes 32 of its 200" in done.stderr
    assert refusal(Console(node).patch, "/topics/t/configs", {"configs": {"retention.ms": None}}) == (409, "OPERATION_NOT_ATTEMPTED")
    moldau_json(node, "config alter broker default --set log.retention.ms=1")  # the topic has its own
    moldau_json(node, f"config alter topic t --set retention.ms={201 * HOUR_MS}")
    moldau(node, "apply", "-", "--yes", input=spec)


@pytest.mark.parametrize("group", ["--group", "--share-group"])
def test_a_group_gets_again_what_a_pipe_has_dropped(node, group):
    rdkafka.create(node, "t")
    hourly(node, "t", 100)
    command = f"{MOLDAU} consume t {group} g -n 100 --exit -b {node.bootstrap}"
    assert run(["sh", "-c", f"{command} | head -1"]).stdout == "100\n"
    assert len(run(["sh", "-c", f"{command} | cat"]).stdout.split()) == 100
    if group == "--group":
        assert offsets(node, "g") == [100]
    assert "excludes --filter" in moldau_json(node, f"consume t {group} g --filter 1", code=2)


def test_imported_records_follow_their_keys_and_are_not_deleted_at_once(node):
    for topic, partitions in ("orders", 6), ("copy", 6), ("letters", 1):
        rdkafka.create(node, topic, partitions)
    keyed = "".join(f"customer-{n}:order\n" for n in range(12)).encode()
    for topic in "orders", "letters":
        moldau(node, "produce", topic, "-k", ":", input=keyed)
    moldau(node, "produce", "orders", "--input", "json", input=moldau(node, "consume", "letters", "-e", "--format", "json").stdout.encode())
    assert len({(record["key"], record["partition"]) for record in lines(node, "orders", "-e")}) == 12
    moldau(node, "produce", "copy", "--input", "json", input=b'{"topic": "orders", "partition": 5, "key": "customer-0"}')
    assert [record["partition"] for record in lines(node, "copy", "-e")] == [5]
    old = json.dumps({"timestamp": int(time.time() * 1000) - 240 * HOUR_MS, "value": "old"}).encode()
    assert "would delete it at once" in moldau(node, "produce", "copy", "--input", "json", input=old, check=False).stderr
    moldau(node, "produce", "copy", "--input", "json", "--new-timestamps", input=old)
    assert len(lines(node, "copy", "-e")) == 2


def test_a_key_goes_where_librdkafka_has_put_it(node):
    rdkafka.create(node, "t", 12)
    keys = [f"key-{n}" for n in range(10)]
    rdkafka.produce_all(node, "t", [{"key": key, "value": "v"} for key in keys], partition=-1)
    assert "librdkafka's" in moldau(node, "produce", "t", "-k", ":", input="".join(f"{key}:w\n" for key in keys).encode()).stderr
    for key in keys:
        Console(node).post("/topics/t/records", {"key": {"text": key}, "value": None})
    assert len({(record["key"], record["partition"]) for record in lines(node, "t", "-e")}) == len(keys)


def test_lag_counts_a_partition_without_an_offset_and_names_those_outside_the_log(node):
    rdkafka.create(node, "t", 3)
    for partition in range(3):
        hourly(node, "t", 50, partition)
    member = rdkafka.library().Consumer(rdkafka.settings(node, group_id="g", enable_auto_commit=False, auto_offset_reset="earliest"))
    member.subscribe(["t"])
    wait_until(lambda: member.poll(0.2), 30, "a record")
    assert moldau_json(node, "group list")[0]["lag"] == metrics(node)['kafka_consumergroup_lag_sum{consumergroup="g",topic="t"}'] == 150
    member.commit(offsets=[rdkafka.library().TopicPartition("t", 0, 5), rdkafka.library().TopicPartition("t", 1, 99)], asynchronous=False)
    rdkafka.close(member)
    moldau_json(node, "topic trim t -p 0 --before 40")
    described = moldau_json(node, "group describe g")[0]
    assert [(row["lag"], row["position"]) for row in described["offsets"]] == [(10, "before_start"), (None, "beyond_end"), (50, "none")]
    assert "35 records deleted unread" in described["summary"] and "no offset in 1 partition" in described["summary"]
    series = {name: value for name, value in metrics(node).items() if 'consumergroup="g"' in name}
    assert [series.get(f'kafka_consumergroup_lag{{consumergroup="g",partition="{n}",topic="t"}}') for n in range(3)] == [10, None, 50]
    assert [value for name, value in series.items() if "odd_positions" in name] == [1, 1, 1]
    assert len(moldau_json(node, "group reset-offsets g --all-topics --to-earliest")) == 3


def test_a_marker_is_no_lag(node):
    rdkafka.create(node, "t")
    transaction(node, b"paid").commit_transaction(30)
    wait_until(lambda: rdkafka.watermarks(node, "t", 0)[1] == 2, 30, "the marker")
    moldau_json(node, "group reset-offsets g --topic t --to-offset 1 --execute")
    assert moldau_json(node, "group list")[0]["lag"] == metrics(node)['kafka_consumergroup_lag{consumergroup="g",partition="0",topic="t"}'] == 0


def test_a_replay_skips_nothing_unasked_and_a_file_undoes_it(node, tmp_path):
    rdkafka.create(node, "t")
    hourly(node, "t", 72)
    moldau(node, "consume", "t", "--group", "g", "-n", "1")
    saved = moldau(node, "group", "reset-offsets", "g", "--all-topics", "--to-current", "--export").stdout
    assert saved == "t,0,1\n"
    replay = "group reset-offsets g --topic t --by-duration 24h --execute"
    assert "skips 47 records" in moldau_json(node, replay, code=1) and offsets(node, "g") == [1]
    file = tmp_path / "offsets.csv"
    for text in saved, '\ufeffGroup;Topic;Partition;Offset\r\n"g";"t";0;1\r\n"a,b";t;0;9\r\n\r\n':
        assert moldau_json(node, replay + " --yes")[0]["after"] == 48
        file.write_text(text)
        moldau_json(node, f"group reset-offsets g --from-file {file} --execute")
        assert offsets(node, "g") == [1]
    for number in "1.2E+3", "1,200":
        file.write_text(f"t,0,5\nt,0,{number}\n")
        assert "line 2" in moldau_json(node, f"group reset-offsets g --from-file {file} --execute", code=2) and offsets(node, "g") == [1]


def test_consume_ends_before_a_time_or_an_offset_and_searches_decoded_text(node):
    rdkafka.create(node, "t")
    hourly(node, "t", 10)
    assert moldau(node, "consume", "t", "--from", "-5h", "--until", "-2h").stdout.split() == ["5", "4", "3"]
    assert moldau(node, "consume", "t", "--until", "2").stdout.split() == ["10", "9"]
    rdkafka.produce_all(node, "t", [{"value": json.dumps({"name": "Zoë"})}, {"value": b"\xff" + "Šárka".encode()}])
    assert [[record["offset"] for record in lines(node, "t", "-e", "--filter", text)] for text in ("ZOË", "šárka")] == [[10], [11]]


def test_a_script_deletes_no_internal_topic_and_not_everybodys_acls(node):
    rdkafka.create(node, "t")
    moldau_json(node, "group reset-offsets g --topic t --to-earliest --execute")
    assert "committed offsets of all" in moldau_json(node, "topic delete t __consumer_offsets", code=1) and offsets(node, "g") == [0]
    moldau_json(node, "acl add --allow-principal User:a --operation Read --topic t")
    assert "--yes" in moldau_json(node, "acl remove --topic t", code=1) and len(moldau_json(node, "acl list")) == 1
    assert len(moldau_json(node, "acl remove --topic t --yes")) == 1


def test_produce_picks_the_schema_of_a_topic_unless_its_records_are_plain(context):
    node, registry = registry_node(context)
    for topic in "encoded", "plain":
        rdkafka.create(node, topic)
        registry.register(f"{topic}-value", record("Order", "total"))
    moldau(node, "produce", "plain", "--plain", input=b"first\n")
    for topic in "encoded", "encoded", "plain":
        moldau(node, "produce", topic, "-k", "=", input=b'k={"total": "1"}\n')
    refused = moldau(node, "produce", "encoded", input=b"text\n", check=False)
    assert refused.returncode == 1 and "--plain" in refused.stderr
    assert [each["value"] for each in lines(node, "encoded", "-e", "--decode")] == [{"total": "1"}] * 2
    assert [each["value"] for each in lines(node, "plain", "-e")] == ["first", '{"total": "1"}']


@pytest.mark.parametrize("compression", ["none", "zstd"])
def test_produce_fits_its_batches_to_the_topics_limit(node, compression):
    rdkafka.create(node, "narrow", 2, config={"max.message.bytes": "3000"})
    values = [f"{number * 7919 % 100_003:030}" for number in range(30_000)]
    moldau(node, "produce", "narrow", "-k", "=", "-z", compression, "-H", "a=b", input="".join(f"k={value}\n" for value in values).encode())
    assert [(each["value"], len(each["headers"])) for each in lines(node, "narrow", "-e")] == [(value, 1) for value in values]
