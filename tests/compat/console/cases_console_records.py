"""Daily work in the console, in headless Chromium: decoded records, paging, downloads, trimming and consumers."""
import base64
import contextlib
import json

from compat.console.pages import MARKUP, button, console_of, expect_forbidden, fill, follow, picture, region, submit, type_and_enter
from compat.console.secured import PASSWORD, log_in, switch_user
from compat.tiered import support as tiered
from harness import acls, rdkafka
from harness.browser import expect
from harness.cases import case
from harness.console import Console, refusal
from harness.schema_registry import Registry, framed
from harness.topics import create_on
from harness.waiting import wait_until

LARGEST = 2**63 - 1
ORDER = json.dumps({"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}, {"name": "note", "type": "string"}]})
PROTO = 'syntax = "proto3"; package shop; message Item { string name = 1; }'
AVRO_ORDER = b"\xfe" + b"\xff" * 8 + b"\x01" + bytes([2 * len(MARKUP)]) + MARKUP.encode()
PROTO_ITEM = b"\x0a\x04lamp"
DENIED = (403, "TOPIC_AUTHORIZATION_FAILED")


def secured_node(context, properties=None):
    """Alice may read and write `orders`. Bob may only describe it, and all groups."""
    node = context.new_broker({"offsets.topic.num.partitions": "1", "group.initial.rebalance.delay.ms": "0", **(properties or {})})
    acls.add_users(node, ["alice", "bob"]).start()
    rdkafka.create(node, "orders", 2)
    rdkafka.create(node, "salaries")
    acls.create_acls([node.port], [acls.acl("alice", "Read", "Topic", "orders"), acls.acl("alice", "Write", "Topic", "orders"),
                                   acls.acl("bob", "Describe", "Topic", "orders"), acls.acl("bob", "Describe", "Group", "*")])
    return node


def expect_refusal(page, name, reason):
    """Confirms the open dialog with `name`."""
    page.get_by_label("to confirm").focus()
    type_and_enter(page, name)
    expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text(reason)
    button(page, "Close").click()


def downloaded(page, label):
    with page.expect_download() as download:
        button(page, label).click()
    return [json.loads(line) for line in download.value.path().read_text().splitlines()]


def commit(node, group, *offsets):
    consumer = rdkafka.library().Consumer(rdkafka.settings(node, group_id=group))
    partitions = [rdkafka.library().TopicPartition(*offset) for offset in offsets]
    consumer.committed(partitions, 60)  # waits for the coordinator
    consumer.commit(offsets=partitions, asynchronous=False)
    rdkafka.close(consumer)


@contextlib.contextmanager
def node_with_schemas(context):
    """`orders` has a record in each format, a broken one, one with the schema of `salaries`, and one of plain Protobuf."""
    protos = context.folder / "protos"
    protos.mkdir(parents=True)
    (protos / "shop.proto").write_text(PROTO)
    with Registry() as registry:
        avro = registry.register("orders-value", ORDER)
        values = [framed(avro, AVRO_ORDER), framed(registry.register("shop.Item", PROTO, "PROTOBUF"), b"\0" + PROTO_ITEM),
                  framed(registry.register(f"orders-{MARKUP}", '{"type": "object"}', "JSON"), json.dumps({MARKUP: 1}, indent=2).encode()),
                  framed(avro, b"\x02"), framed(registry.register("salaries-value", ORDER.replace("note", "bonus")), AVRO_ORDER), PROTO_ITEM]
        node = secured_node(context, {"moldau.schema.registry.url": registry.url, "moldau.console.proto.dir": str(protos)})
        rdkafka.produce_all(node, "orders", [{"key": MARKUP, "value": value} for value in values])
        yield node


@case(full=True)
def console_decodes_encodes_and_downloads_records(context):
    order = {"id": LARGEST, "note": MARKUP}
    with node_with_schemas(context) as node, console_of(node, "topics/orders/records?start=oldest") as page:
        log_in(page, "alice")
        rows = page.locator("tr.record")
        expect(rows).to_contain_text([str(LARGEST), '{"name":"lamp"}', f'{{"{MARKUP}":', "Not decoded", "Not decoded", "lamp"])
        for offset in (0, 4):
            button(page, f"Offset {offset} of partition 0").click()
        expect(region(page, "Value")).to_contain_text([json.dumps(order, indent=2), "no topic that you may read or write"])
        for offset in range(4):
            page.get_by_label(f"Select record 0:{offset}").check()
        picture(page, "records-decoded")
        avro, item, plain, broken = downloaded(page, "Download 4 selected")
        assert item["value_schema"]["message"] == "shop.Item"
        assert (avro["key"], avro["value"], avro["value_schema"], plain["value"]) == (MARKUP, order, {"format": "avro", "id": 1}, {MARKUP: 1})
        assert base64.b64decode(broken["value_base64"]) == framed(1, b"\x02") and broken["value_error"], broken

        button(page, "Produce").click()
        dialog = page.get_by_role("dialog")
        page.get_by_label("Key encoding").select_option(label="JSON, as shop.Item")
        page.get_by_label("Value encoding").select_option("registry")
        fill(dialog, Key='{"name": "lamp"}', Value='{"id": 1}', Partition="1")
        button(dialog, "Produce").click()
        expect(dialog.get_by_role("alert")).to_contain_text("note")
        picture(page, "produce-encoded")
        fill(dialog, Value=json.dumps(order))
        submit(page, "Produce")
        [message] = rdkafka.read(node, "orders", 1, partition=1)
        assert (message.key(), message.value()) == (PROTO_ITEM, framed(1, AVRO_ORDER))

        fill(page, Filter=f'"id":{LARGEST}')
        button(page, "Read").click()
        expect(rows).to_have_count(2)
        page.get_by_label("Decode keys as").select_option("shop.Item")
        expect(rows.last).to_contain_text('{"name":"lamp"}')
        address = page.url
        switch_user(page, "bob")
        page.goto(address)
        expect(page.get_by_role("alert")).to_contain_text("You may not read topic orders.")


@case()
def console_keeps_the_schemas_of_other_topics_from_a_user(context):
    with node_with_schemas(context) as node:
        admin, alice, bob = (Console(node).log_in(user, PASSWORD) for user in ("admin", "alice", "bob"))
        found = [api.post("/topics/orders/records/read", {"start": "newest", "filter": "bonus"})["records"] for api in (admin, alice)]
        assert [len(records) for records in found] == [1, 0], found
        assert refusal(alice.post, "/topics/orders/records", {"value": {"json": "{}", "subject": "salaries-value"}}) == DENIED
        assert refusal(bob.post, "/topics/orders/records", {"value": {"json": "{}"}}) == DENIED
        assert refusal(bob.get, "/topics/orders/records/formats") == DENIED
        assert alice.get("/topics/orders/records/formats") == {"registry": True, "messages": ["shop.Item"], "registered": ["value"]}
        assert alice.post("/topics/orders/records", {"partition": 1, "value": {"json": "{}", "subject": f"orders-{MARKUP}"}})["offset"] == 0
        for field in ({"id": 4}, {"url": alice.url}):
            assert refusal(alice.post, "/topics/orders/records", {"value": {"json": "{}"} | field}) == (400, "INVALID_REQUEST")


@case(full=True)
def console_pages_backwards_and_trims_what_it_has_shown(context):
    node = secured_node(context)
    large = {"value": "x" * 100_000, "timestamp": 2**53 + 1}
    rdkafka.create(node, "large", config={"message.timestamp.after.max.ms": str(LARGEST)})
    rdkafka.produce_all(node, "large", [large])
    rdkafka.produce_all(node, "orders", [{"value": MARKUP}] * 70)
    with console_of(node, "topics/orders/records") as page:
        def preview():
            button(page, "Trim").click()
            page.get_by_label("Delete before").select_option("end")
            button(page, "Preview").click()
            expect(page.get_by_role("dialog").get_by_role("cell")).to_have_text(["0", "0", "70", "70"])
        log_in(page, "alice")
        offsets = page.locator("tr.record button")
        button(page, "Read older").click()
        expect(offsets).to_have_text([str(offset) for offset in reversed(range(70))])
        expect(button(page, "Read older")).to_have_count(0)
        expect_forbidden(page, "Trim", "You need Delete on this topic.")
        switch_user(page, "admin")
        preview()
        picture(page, "trim")
        rdkafka.produce_all(node, "orders", [{"value": "after the preview"}])
        submit(page, "Delete records", "orders")
        expect(offsets).to_have_text(["70"])

        page.goto("/#/topics/large/records")
        expect(offsets).to_have_text(["0"])
        assert large.items() <= downloaded(page, "Download")[0].items()
        rdkafka.produce_all(node, "large", [{"value": "v", "headers": headers} for headers in ([("h", "v")] * 101, [("h" * 1025, "v")])])
        button(page, "Check for new records").click()
        expect(offsets).to_have_count(3)
        assert [record.get("headers_truncated") for record in downloaded(page, "Download")] == [None, True, True]
        expect(page.get_by_text("2 records could not be saved in full")).to_be_visible()

        with page.expect_response("**/topics/large?limit=1"):
            button(page, "Delete topic").click()
        Console(node).log_in("admin", PASSWORD).delete("/topics/large")
        rdkafka.create(node, "large")
        expect_refusal(page, "large", "The new topic was not deleted.")
        producer = rdkafka.producer(node, transactional_id="open")
        producer.init_transactions(60)
        producer.begin_transaction()
        producer.produce("large", b"v")
        assert producer.flush(60) == 0
        button(page, "Read").click()
        expect(page.get_by_text("An open transaction hides")).to_be_visible()
        button(page, "Delete topic").click()
        submit(page, "Delete", "large")
        expect(page.locator("tbody a")).to_have_text(["orders", "salaries"])


@case()
def console_refuses_a_trim_or_reset_that_no_preview_has_shown(context):
    node = context.new_broker({"offsets.topic.num.partitions": "1"}).start()
    api = Console(node)

    def create():
        rdkafka.create(node, "t", config={"retention.ms": "-1"})
        rdkafka.produce_all(node, "t", [{"value": "v", "timestamp": time} for time in (1000, 2000)])
        return api.post("/topics/t/records/trim/preview", {"before": "time", "value": 1500})

    def trim(plan, offset):
        return api.post("/topics/t/records/trim", {"topic_id": plan["topic_id"], "offsets": [{"partition": 0, "offset": offset}]})

    def reset(plan):
        return api.put("/group/offsets", {"offsets": [{"topic": "t", "topic_id": plan["topic_id"], "partition": 0, "offset": 2}]}, id="g")
    old = create()
    api.delete("/topics/t")
    new = create()
    commit(node, "g", ("t", 0, 0))
    assert refusal(trim, old, 1) == refusal(reset, old) == (404, "UNKNOWN_TOPIC_ID")
    [previewed] = api.post("/group/offsets/preview", {"to": "latest"}, id="g")["offsets"]
    assert previewed["committed"] == 0 and reset(previewed) == {"warnings": []}
    assert refusal(trim, new, -1) == (400, "INVALID_REQUEST")
    assert refusal(trim, new, 3) == (400, "OFFSET_OUT_OF_RANGE")
    assert new["offsets"] == [{"partition": 0, "start_offset": 0, "offset": 1, "end_offset": 2}]
    assert api.get("/topics/t")["partitions"][0]["start_offset"] == 0


def offsets_backwards(node, topic, **options):
    offsets, start = [], {"start": "newest"}
    while True:
        page = Console(node).post(f"/topics/{topic}/records/read", {"limit": 4} | options | start)
        offsets[:0] = [record["offset"] for record in page["records"]]
        if not page["older"]:
            return offsets
        start = {"start": "before", "positions": page["older"], "topic_id": page["topic_id"]}


@case(full=True)
def console_pages_backwards_through_tiered_transactional_and_compacted_logs(context):
    node = tiered.tiered_cluster(context, properties={"log.cleaner.backoff.ms": "100"}).start().brokers[1]
    create_on(node, "tiered", [1], configs=tiered.TIERED)
    tiered.write(node, "tiered", 0, 35)
    tiered.wait_until_remote(node, "tiered", 30)
    assert offsets_backwards(node, "tiered") == list(range(35))

    create_on(node, "compacted", [1], configs={"cleanup.policy": "compact", "max.compaction.lag.ms": "100", "min.cleanable.dirty.ratio": "0"})
    rdkafka.produce_all(node, "compacted", [{"key": str(min(n, 5)), "value": "v"} for n in range(300)])

    def is_compacted():
        rdkafka.produce_all(node, "compacted", [{"key": "roll", "value": "-"}])
        return offsets_backwards(node, "compacted", filter="v") == [0, 1, 2, 3, 4, 299]
    wait_until(is_compacted, 60, "only the last record of each key")

    rdkafka.create(node, "transactional")
    producer = rdkafka.producer(node, transactional_id="t")
    producer.init_transactions(60)
    for end in (producer.commit_transaction, producer.abort_transaction, producer.commit_transaction, producer.flush):
        producer.begin_transaction()
        for _ in range(9):
            producer.produce("transactional", b"v")
        assert producer.flush(60) == 0
        end(60)
    assert offsets_backwards(node, "transactional") == [*range(9), *range(20, 29)]
    assert offsets_backwards(node, "transactional", read_committed=False) == [offset for offset in range(39) if offset % 10 != 9]


@case(full=True)
def console_lists_consumers_and_changes_groups(context):
    node = secured_node(context)
    for topic, partition in (("orders", 0), ("orders", 1), ("salaries", 0)):
        rdkafka.produce_all(node, topic, [{"value": "v"}] * 10, partition)
    slow = f"slow/{MARKUP}"
    commit(node, "audit", ("orders", 0, 9), ("salaries", 0, 8))
    commit(node, "payroll", ("salaries", 0, 5))
    commit(node, slow, ("orders", 0, 2), ("orders", 1, 3))
    member = rdkafka.library().Consumer(rdkafka.settings(node, group_id="new", auto_offset_reset="earliest", enable_auto_commit=False))
    member.subscribe(["orders"])
    wait_until(lambda: member.poll(0.1), 60, "a record")
    with console_of(node, "topics/orders/consumers") as page:
        def preview_reset():
            button(page, "Reset orders-1").click()
            button(page, "Preview").click()
            expect(page.get_by_role("dialog").get_by_role("cell")).to_have_text(["orders-1", "3", "0", "10"])
        log_in(page, "alice")
        expect(page.get_by_text("No consumers")).to_be_visible()
        switch_user(page, "bob")
        names, lags = page.locator("tbody a"), page.locator("tbody td:nth-child(6)")
        expect(names).to_have_text(["new", slow, "audit"])
        page.goto("/#/topics/salaries/consumers")
        expect(page.get_by_role("alert")).to_contain_text("Not allowed")
        follow(page, "Groups")
        button(page, f"Delete {slow}").click()
        expect(page.get_by_role("dialog")).to_contain_text("You need Delete on this group.")
        button(page, "Close").click()
        follow(page, slow)
        expect_forbidden(page, "Reset orders-1", "You need Read on this group.")

        switch_user(page, "admin")
        preview_reset()
        picture(page, "reset-partition")
        submit(page, "Reset", slow)
        expect(lags).to_have_text(["8", "10"])
        follow(page, "orders")
        follow(page, "Consumers")
        expect(page.locator("tbody td:nth-child(2)")).to_contain_text(["20", "18", "1"])
        picture(page, "consumers")
        follow(page, "Groups")
        expect(names).to_have_text(["audit", "new", "payroll", slow])
        button(page, "Lag").click()
        expect(names).to_have_text(["new", slow, "payroll", "audit"])
        picture(page, "groups-by-lag")
        button(page, f"Delete {slow}").click()
        submit(page, "Delete", slow)
        expect(names).to_have_text(["new", "payroll", "audit"])
        page.goto("/#/topics/__consumer_offsets/records?start=oldest&filter=slow")
        expect(page.locator("tr.record").first).to_contain_text(f'"{slow}"')
        picture(page, "records-internal")
    rdkafka.close(member)


@case(full=True)
def console_warns_of_placeholders_alike_on_every_page(context):
    node = secured_node(context, {"enable.under.replicated.topic.creation": "true"})
    Console(node).log_in("admin", PASSWORD).post("/topics", {"name": "wide", "partitions": 25, "replication_factor": 2})
    with console_of(node) as page:
        log_in(page, "admin")
        for name in ("Overview", "Topics", "Controller"):
            follow(page, name)
            expect(page.get_by_role("heading", level=1)).to_have_text(name)
            expect(page.locator(".warn", has_text="25 placeholders")).to_be_visible()
            expect(page.locator("main .bad")).to_have_count(0)
            picture(page, f"placeholders-{name.lower()}")
        operations = region(page, "Running operations")
        expect(operations.locator("tbody tr")).to_have_count(1)
        operations.get_by_text("25 partitions").click()
        follow(operations, "wide-24")
        expect(page.locator(".badge.warn")).to_have_text("Placeholder")
        switch_user(page, "bob")
        expect(page.get_by_role("alert")).to_contain_text("Not allowed")


@case()
def console_reports_only_the_denials_that_it_knows(context):
    node = secured_node(context)
    commit(node, "audit", ("orders", 0, 0))
    admin, alice, bob = (Console(node).log_in(user, PASSWORD) for user in ("admin", "alice", "bob"))

    def denied(resource, **query):
        return [" ".join(api.get(f"/{resource}/permissions", **query)["denied"]) for api in (admin, alice, bob)]
    configs = "DESCRIBE_CONFIGS ALTER_CONFIGS"
    assert denied("cluster") == ["", "ALTER DESCRIBE", "ALTER DESCRIBE"]
    assert denied("topics/orders") == ["", f"DELETE ALTER {configs}", f"READ WRITE DELETE ALTER {configs}"]
    assert denied("topics/salaries") == denied("topics/missing") == ["", *["READ WRITE DELETE ALTER DESCRIBE"] * 2]
    assert denied("group", id="audit") == ["", "READ DELETE DESCRIBE", "READ DELETE"]
    assert refusal(alice.delete, "/topics/orders") == DENIED
    start = {"partition": 0, "offset": 0}
    assert refusal(alice.post, "/topics/orders/records/trim", {"topic_id": alice.get("/topics/orders")["id"], "offsets": [start]}) == DENIED
    assert refusal(bob.put, "/group/offsets", {"offsets": [start | {"topic": "orders"}]}, id="audit")[0] == 403
    assert refusal(bob.delete, "/group", id="audit")[0] == 403


@case()
def console_sums_up_a_topic_within_the_rights_of_the_user(context):
    node = secured_node(context)
    for partition in range(2):
        rdkafka.produce_all(node, "orders", [{"value": "v"}] * 3, partition)
    admin, alice = (Console(node).log_in(user, PASSWORD) for user in ("admin", "alice"))
    size, = (topic["size_bytes"] for topic in admin.get("/topics")["topics"] if topic["name"] == "orders")
    summaries = [api.get("/topics/orders/summary", size=True) for api in (admin, alice)]
    assert size and [(summary["end_offsets"], summary["size_bytes"]) for summary in summaries] == [(6, size), (6, None)]
    assert refusal(alice.get, "/topics/salaries/summary") == DENIED


@case()
def console_filters_by_decoded_fields_within_the_rights_of_the_user(context):
    with node_with_schemas(context) as node:
        admin, alice = (Console(node).log_in(user, PASSWORD) for user in ("admin", "alice"))

        def found(api, *where):
            return [record["offset"] for record in api.post("/topics/orders/records/read", {"start": "oldest", "where": where})["records"]]
        assert [found(alice, {"path": ["id"], "op": "=", "value": str(number)}) for number in (LARGEST, LARGEST - 1)] == [[0], []]
        bonus = {"op": "~", "value": "BONUS"}
        assert (found(admin, bonus), found(alice, bonus)) == ([4], [])
        for where in ([bonus] * 9, ["id=1"], *([bonus | wrong] for wrong in ({"op": "<>"}, {"part": "x"}, {"value": 1}, {"path": ["a"] * 17}))):
            assert refusal(found, alice, *where) == (400, "INVALID_REQUEST")


@case(full=True)
def console_opens_a_topic_on_records_with_field_filters_and_columns(context):
    node = context.new_broker().start()
    rdkafka.create(node, "orders")
    orders = [{"key": f"order-{n}", "value": json.dumps({
        "id": LARGEST + n, "total": n * 1.5, "paid": n % 2 == 0, "user": {"city": "Brno" if n % 3 else "Český Krumlov"}, MARKUP: MARKUP})}
        for n in range(200)]
    rdkafka.produce_all(node, "orders", orders)
    with console_of(node, "topics/orders") as page:
        rows, cells, facts = page.locator("tr.record"), page.locator(".record-field"), page.locator(".facts dd")
        expect(rows.first.locator(".json-number").first).to_have_text(str(LARGEST + 199))
        assert rows.first.locator(".record-value").bounding_box()["width"] > rows.first.bounding_box()["width"] / 2
        expect(facts).to_contain_text(["KiB", "0/s", "7 days"])
        rdkafka.produce_all(node, "orders", orders[100:])
        expect(facts.nth(1)).not_to_have_text("0/s")
        picture(page, "topic-records")

        fill(page, Where="total is 3")
        button(page, "Read").click()
        expect(page.get_by_role("alert")).to_contain_text("Write conditions as in")
        fill(page, Where=f'id < {LARGEST + 7} and user.city = "Český Krumlov" and @key != order-0')
        button(page, "Read").click()
        expect(rows).to_have_count(2)
        for field in ("id", json.dumps(MARKUP)):
            page.get_by_label("Add a column").select_option(field)
        page.reload()
        expect(cells).to_have_text([str(LARGEST + 6), json.dumps(MARKUP), str(LARGEST + 3), json.dumps(MARKUP)])
        button(page, f"Remove column {json.dumps(MARKUP)}").click()
        expect(cells).to_have_count(2)
        rows.first.click()
        picture(page, "record-fields")
