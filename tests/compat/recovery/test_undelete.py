"""Undelete: docs/operate/topics.md."""
import json
import pty
import subprocess
import time

import pytest
from compat.console.pages import PHONE, check_on_phone, console_of
from compat.defaults.plain import shown
from compat.recovery.undoing import batches, deleted, files_with, fill, node, positions, set_position, three_nodes
from compat.security.test_audit import events
from compat.tiered import support as tiering
from compat.transactions.transactional import transactional, values
from harness import rdkafka, topics
from harness.acls import acl, add_users, create_acls, log_in
from harness.admin_port import metrics
from harness.batches import batch
from harness.broker import MOLDAU
from harness.browser import expect
from harness.commands import moldau, moldau_json, receive
from harness.console import Console
from harness.disks import Disk, why_not
from harness.kafka_tools import tool
from harness.load import SteadyLoad, verify
from harness.share_consumer import ACCEPT, RELEASE, ShareConsumer, create_share_group, deliveries
from harness.waiting import wait_until

TOPIC_AUTHORIZATION_FAILED = 29


def with_orders(context, properties=None):
    broker = node(context, properties)
    moldau(broker, "topic", "create", "orders", "-c", "retention.ms=123456789")
    fill(broker, "orders", "precious", "b", "c")
    return broker


def test_undelete_brings_all_back_after_a_kill(context):
    broker = with_orders(context, {"log.segment.delete.delay.ms": "0"})
    set_position(broker, "billing", "orders", 2)
    before = topics.topic_metadata(broker, "orders")["topic_id"], batches(broker, "orders")
    topics.delete_on(broker, "orders")
    assert not topics.knows(broker, "orders")
    broker.kill9()
    broker.start()
    wait_until(lambda: [(row["topic"], row["missing_partitions"]) for row in deleted(broker)] == [("orders", 0)], 30, "the deleted topic")
    moldau(broker, "topic", "undelete", "orders")
    assert (topics.topic_metadata(broker, "orders")["topic_id"], batches(broker, "orders")) == before
    assert shown(broker, "orders", "retention.ms")[0] == "123456789" and positions(broker, "billing") == {("orders", 0): 2}
    fill(broker, "orders", "d")
    assert receive(broker, "orders") == ["0 precious", "1 b", "2 c", "3 d"] and deleted(broker) == []


def test_undelete_replaces_a_new_topic_only_on_request(context):
    broker = with_orders(context)
    set_position(broker, "billing", "orders", 2)
    moldau(broker, "topic", "delete", "orders")
    moldau(broker, "topic", "create", "orders")
    fill(broker, "orders", "new")
    set_position(broker, "billing", "orders", 1)
    assert "with 1 record" in moldau_json(broker, "topic undelete orders", 1)
    for first, position in ("0 precious", 2), ("0 new", 1):
        moldau(broker, "topic", "undelete", "orders", "--replace")
        assert receive(broker, "orders")[0] == first and positions(broker, "billing") == {("orders", 0): position}
    moldau(broker, "topic", "delete", "orders")
    assert "--id" in moldau_json(broker, "topic undelete orders", 1)
    moldau(broker, "topic", "undelete", "orders", f"--id={deleted(broker)[1]['id']}")
    assert receive(broker, "orders")[0] == "0 precious"


def test_an_idempotent_producer_continues_after_a_replacement(context):
    broker, errors = node(context), []
    moldau(broker, "topic", "create", "orders")
    producer = rdkafka.producer(broker, enable_idempotence=True, log_level=0)

    def write(value):
        producer.produce("orders", value, on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(30) == 0 and not any(errors), errors
    write("before")
    moldau(broker, "topic", "delete", "orders")
    moldau(broker, "topic", "create", "orders")
    write("between")
    moldau(broker, "topic", "undelete", "orders", "--replace")
    write("after")
    write("later")
    assert receive(broker, "orders") == ["0 before", "1 after", "2 later"]


def test_records_of_a_replaced_topic_are_placed_by_their_keys(context):
    broker, lines = node(context), "".join(f"{n}:value\n" for n in range(20)).encode()
    moldau(broker, "topic", "create", "orders", "--partitions", 3)
    moldau(broker, "topic", "delete", "orders")
    moldau(broker, "topic", "create", "orders")
    moldau(broker, "produce", "orders", "-k", ":", input=lines)
    saved = moldau(broker, "consume", "orders", "--exit", "--format", "json").stdout
    moldau(broker, "topic", "undelete", "orders", "--replace")
    moldau(broker, "produce", "orders", "--input", "json", input=saved.encode())
    assert set(receive(broker, "orders", form="%p\\n")) == set("012")


def test_delete_asks_at_a_terminal_and_names_groups_with_unread_records(context):
    broker = with_orders(context)
    set_position(broker, "billing", "orders", 1)
    set_position(broker, "finished", "orders", 3)

    def answer(word, code):
        keyboard, terminal = pty.openpty()
        with open(keyboard, "r+b", buffering=0) as screen, open(terminal, "rb") as device:
            screen.write(word + b"\n")
            command = [MOLDAU, "topic", "delete", "orders", "-b", broker.bootstrap]
            assert subprocess.run(command, stdin=device, stdout=device, stderr=device, timeout=60).returncode == code
            return screen.read(65536).decode()
    said = answer(b"n", 1)
    assert "group billing has not read 2 records" in said and "finished" not in said and topics.knows(broker, "orders")
    assert "moldau topic undelete" in answer(b"y", 0)


@pytest.mark.parametrize("first", ["", "topic delete orders"])
def test_purge_erases_at_once(context, first):
    broker = with_orders(context)
    if first:
        moldau_json(broker, first)
    moldau(broker, "topic", "delete", "orders", "--purge")
    wait_until(lambda: not files_with(broker, b"precious"), 20, "the removal of the files")
    assert "keeps no deleted topic" in moldau_json(broker, "topic undelete orders", 1)


def test_a_protected_topic_cannot_be_deleted(context):
    broker = with_orders(context)
    topics.alter_configs(broker.port, "orders", {"moldau.delete.protection": "true"})
    assert "moldau.delete.protection" in moldau(broker, "topic", "delete", "orders", "--purge", "--yes", check=False).stderr
    assert receive(broker, "orders")


def test_a_restart_keeps_a_deleted_log_for_its_delay(context):
    broker = with_orders(context, {"moldau.deleted.topic.retention.ms": "0", "log.segment.delete.delay.ms": "86400000"})
    moldau(broker, "topic", "delete", "orders")
    for _ in range(2):  # the second stop follows all the work of a start
        broker.stop()
        broker.start()
    assert files_with(broker, b"precious") and deleted(broker) == []


@pytest.mark.full
def test_a_deleted_topic_expires(context):
    broker = with_orders(context, {"moldau.deleted.topic.retention.ms": "1000"})
    moldau(broker, "topic", "delete", "orders")
    wait_until(lambda: not files_with(broker, b"precious") and not deleted(broker), 90, "the expiry")


def test_undelete_needs_both_rights_and_is_audited(context):
    rights = {"creator": ["Create"], "deleter": ["Delete"], "both": ["Create", "Delete"]}
    broker = add_users(context.new_broker(kind="moldau"), list(rights)).start()
    create_acls([broker.port], [acl(user, each, "Topic", "orders") for user, operations in rights.items() for each in operations])
    topics.create_unreplicated(broker, "orders")
    request = {"name": "orders", "topic_id": topics.topic_metadata(broker, "orders")["topic_id"], "action": "undelete"}
    topics.delete_on(broker, "orders")
    for user, error in ("creator", TOPIC_AUTHORIZATION_FAILED), ("deleter", TOPIC_AUTHORIZATION_FAILED), ("both", 0):
        with log_in(broker.users_port, user) as connection:
            assert connection.call("AlterDeletedTopic", 0, request)["error_code"] == error
    broker.stop()
    assert events(broker, user="User:both", action="AlterDeletedTopic", resource="topic:orders", result="OK")


@pytest.mark.skipif(bool(why_not()), reason="needs root")
def test_live_data_gets_the_disk_first(context):
    broker = context.new_broker(kind="moldau")
    disk = context.close_at_end(Disk(broker.data))
    broker.start()
    records = batch([bytes(500_000)], int(time.time() * 1000))

    def write(topic, megabytes):
        topics.create_unreplicated(broker, topic)
        for _ in range(2 * megabytes):
            topics.append(broker, topic, records)
    for topic in "older", "newer":
        write(topic, 100 if topic == "older" else 1)
        moldau(broker, "topic", "delete", topic)
    gauge = f'moldau_disk_deleted_topics_bytes{{directory="{broker.data}"}}'
    wait_until(lambda: metrics(broker)[gauge] > 101e6, 10, "the metric")
    disk.fill(100 << 20)
    write("live", 100)
    assert {row["topic"]: row["missing_partitions"] for row in deleted(broker)}["older"] == 1
    assert "no running broker has a complete log" in moldau_json(broker, "topic undelete older", 1) and not topics.knows(broker, "older")


@pytest.mark.parametrize("config", [{}, {"quorum.required.acks": "2"}], ids=["isr", "quorum"])
def test_undelete_under_load_with_a_broker_down(context, config):
    cluster = three_nodes(context, {"auto.create.topics.enable": "false"})
    topics.create(cluster, "orders", 3, 3, config)
    load = SteadyLoad(cluster, "orders", 3, enable_idempotence=True, log_level=0)
    try:
        load.wait_for(100)
        cluster.brokers[3].stop()
        topics.delete(cluster, "orders")
        moldau(cluster, "topic", "undelete", "orders")
        load.wait_for(200)
    finally:
        load.end()
    cluster.brokers[3].start()
    cluster.in_sync("orders", 3)
    verify(cluster, load, once=True)


def test_transactions_keep_their_outcome_across_a_deletion(context):
    broker = node(context)
    for topic in "out", "other":
        rdkafka.create(broker, topic)
    producers = {name: transactional(broker, name) for name in ("commits", "aborts")}
    for name, producer in producers.items():
        producer.begin_transaction()
        for topic in "out", "other":
            producer.produce(topic, name)
        producer.flush()
    moldau(broker, "topic", "delete", "out")
    producers["commits"].commit_transaction(30)
    producers["aborts"].abort_transaction(30)
    wait_until(lambda: values(broker, 0, topic="other") == ["commits"], 30, "the commit")
    moldau(broker, "topic", "undelete", "out")
    fill(broker, "out", "later")
    wait_until(lambda: values(broker, 0) == ["commits", "later"], 30, lambda: str(values(broker, 0)))


def test_undelete_keeps_tiered_records(context):
    broker = tiering.tiered_cluster(context, properties={"moldau.deleted.topic.retention.ms": "86400000"}).start().brokers[1]
    topics.create_on(broker, "orders", [1], configs=tiering.TIERED)
    tiering.write(broker, "orders", 0, 35)
    tiering.wait_until_remote(broker, "orders", 30)
    moldau(broker, "topic", "delete", "orders")
    broker.stop()
    broker.start()
    moldau(broker, "topic", "undelete", "orders")
    tiering.check_records(broker, "orders", 0, 35)
    moldau(broker, "topic", "delete", "orders", "--purge")
    wait_until(lambda: not tiering.objects(context, "orders"), 90, "the removal of the objects")


def test_a_queue_continues_after_an_undelete(context):
    broker = with_orders(context, {"share.coordinator.state.topic.num.partitions": "1"})
    create_share_group([broker], "workers", "orders")
    topic_id = topics.topic_metadata(broker, "orders")["topic_id"]
    worker = ShareConsumer(broker, "workers", topic_id)
    worker.receive()
    worker.confirm((0, 1, ACCEPT), (2, 2, RELEASE))
    moldau(broker, "topic", "delete", "orders")
    moldau(broker, "topic", "undelete", "orders")
    assert list(deliveries(ShareConsumer(broker, "workers", topic_id, member="next").receive())) == [2]


def test_the_groups_come_back_with_their_topic(context):
    broker = with_orders(context)
    set_position(broker, "billing", "orders", 2)
    moldau(broker, "topic", "delete", "__consumer_offsets", "--yes")
    moldau(broker, "topic", "undelete", "__consumer_offsets", "--replace")
    assert positions(broker, "billing") == {("orders", 0): 2}


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_running_consumer_continues_in_the_undeleted_topic(context, protocol):
    broker = with_orders(context)
    consumer = context.close_at_end(rdkafka.library().Consumer({
        "bootstrap.servers": broker.bootstrap, "group.id": "billing", "group.protocol": protocol, "auto.offset.reset": "earliest",
        "enable.auto.commit": False, "topic.metadata.refresh.interval.ms": 500, "log_level": 0}))
    assignments = []  # the values read under each
    consumer.subscribe(["orders"], on_assign=lambda _, partitions: partitions and assignments.append([]))

    def read_until(value, after_assignments):
        def has_read():
            if (message := consumer.poll(0.1)) is not None and not message.error():
                assignments[-1].append(message.value().decode())
            return len(assignments) > after_assignments and value in assignments[-1]
        wait_until(has_read, 60, lambda: f"{value} after {assignments}")
        return assignments[-1]
    assert read_until("c", 0) == ["precious", "b", "c"]
    consumer.commit(asynchronous=False)
    moldau(broker, "topic", "delete", "orders")
    moldau(broker, "topic", "create", "orders")
    moldau(broker, "topic", "undelete", "orders", "--replace")
    fill(broker, "orders", "d")
    # Until its next heartbeat, the member reads on from a position that it may have reset in the replaced topic.
    assert read_until("d", len(assignments)) == ["d"]


@pytest.mark.full
def test_a_java_group_continues_after_kafkas_tool_deleted_its_topic(context):
    cluster = three_nodes(context)
    topics.create(cluster, "orders", 3)
    fill(cluster, "orders", *range(10))
    cluster.brokers[3].kill9()
    where = ("--bootstrap-server", cluster.brokers[1].bootstrap, "--topic", "orders")

    def read(count):
        return tool("console-consumer", *where, "--group", "java", "--from-beginning", "--max-messages", count).split()[:count]
    assert read(4) == list("0123")
    tool("topics", *where, "--delete")
    moldau(cluster, "topic", "undelete", "orders")
    assert read(6) == list("456789")


def test_console_lists_and_undeletes(context):
    broker = with_orders(context)
    console = Console(broker)
    moldau(broker, "topic", "delete", "orders")
    listed = console.get("/deleted-topics")["topics"]
    assert [topic["name"] for topic in listed] == ["orders"], json.dumps(listed)
    console.post("/deleted-topics/undelete", {key: listed[0][key] for key in ("name", "topic_id")})
    moldau(broker, "topic", "delete", "orders")
    with console_of(broker, "topics") as page:
        page.get_by_label("Deleted topics").check()
        expect(page.get_by_role("row").filter(has_text="orders")).to_be_visible()
        page.set_viewport_size(PHONE)
        check_on_phone(page, "deleted-topics")
        page.get_by_role("button", name="Undelete").click()
        page.get_by_role("dialog").get_by_role("button", name="Undelete").click()
        expect(page.get_by_text("No deleted topics")).to_be_visible()
    assert receive(broker, "orders")[0] == "0 precious"
