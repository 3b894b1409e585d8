"""The console's pages in headless Chromium, against three nodes.

MOLDAU_SCREENSHOTS=DIR saves a picture of each page there, in both themes.
"""
import json
import re

from compat.console.pages import MARKUP, button, console_of, expect_forbidden, fill, follow, picture, region, submit, three_nodes, type_and_enter
from compat.replication import quorum_acks
from harness import ROOT, acls, rdkafka, sasl
from harness.browser import expect
from harness.cases import case
from harness.cluster import kill_together, stalled
from harness.console import Console, refusal
from harness.group_kinds import new_queue, node_for_all_groups, share_member, streams_member
from harness.waiting import wait_until


def documented_transitions():
    """From the tables that the controller's own tests generate."""
    text = (ROOT / "docs/internals/controller.md").read_text()
    state = r"(\w*(?:Partition|Replica)\w*)"
    return {f"{a} → {b}: {when}" for a, b, when in re.findall(rf"^\| {state} \| {state} \| (.+?) \|", text, re.M)}


@case(full=True)
def console_shows_a_placeholder_being_filled(context):
    cluster = three_nodes(context).start()
    rdkafka.create(cluster, "orders", 12, replicas=3)
    active = Console(cluster.brokers[1]).get("/controller")["node_id"]
    shown, killed = (number for number in cluster.brokers if number != active)
    with console_of(cluster.brokers[shown]) as page:
        expect(region(page, "Health")).to_contain_text("The cluster is healthy, with 3 brokers and 12 partitions.")
        expect(region(page, "Brokers").get_by_role("heading", level=3)).to_have_text(["Rack zone-a", "Rack zone-b", "Rack zone-c"])
        expect(region(page, "Controller quorum").get_by_role("row").filter(has_text="Leader")).to_contain_text(str(active))

        cluster.brokers[killed].kill9()
        expect(page.locator(".broker", has_text=f"Broker {killed}")).to_contain_text("Fenced")
        expect(region(page, "Health")).to_contain_text("under-replicated")
        expect(region(page, "Health").get_by_role("heading")).to_have_text(f"Broker {killed} is down.")
        picture(page, "overview-unhealthy")

        follow(page, "Topics")
        button(page, "Create topic").click()
        fill(page, Name="no spaces", Partitions="2", Replication_factor="3")
        button(page, "Create").click()
        expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text("no spaces")
        picture(page, "create-topic")
        fill(page, Name="payments")
        submit(page, "Create")
        follow(page, "Partitions")
        expect(page.locator(".replica.placeholder")).to_have_count(2)
        picture(page, "topic-placeholders")

        follow(page, "Controller")
        expect(page.get_by_role("img", name="OfflineReplica: 12")).to_be_visible()  # without the placeholders
        expect(region(page, "Running operations").get_by_role("row").filter(has_text="payments, 2 partitions")).to_contain_text(
            "An active broker that has no replica of it")
        assert set(page.locator(".transition title").all_text_contents()) == documented_transitions()
        picture(page, "controller")

        page.go_back()
        cluster.brokers[killed].start()
        expect(page.locator(".replica:text-is('In sync')")).to_have_count(4)
        expect(page.locator(".replica.placeholder")).to_have_count(0)
        follow(page, "History")
        expect(page.locator(".timeline > li strong:first-child").first).to_have_text("ISR change")
        expect(page.locator(".timeline > li", has_text="Filling of placeholders")).to_contain_text("placeholder →")
        picture(page, "history")

        cluster.brokers[shown].kill9()
        expect(page.get_by_role("alert")).to_contain_text("Not up to date. This node does not respond.")


@case(full=True)
def console_shows_nothing_green_that_it_cannot_check(context):
    cluster = three_nodes(context).start()
    rdkafka.create(cluster, "orders", 3, replicas=3)
    kill_together(cluster.brokers[2], cluster.brokers[3])
    with console_of(cluster.brokers[1]) as page:
        expect(region(page, "Health")).to_contain_text("no working controller")
        expect(page.locator(".broker .badge")).to_have_text(["Unknown"] * 3)
        picture(page, "overview-no-controller")
        follow(page, "Topics")
        expect(page.locator("tbody .badge")).to_have_text("Unconfirmed")
        follow(page, "orders")
        follow(page, "Partitions")
        expect(page.get_by_text("Leader, silent")).to_have_count(2)
        picture(page, "topic-no-controller")
        with stalled(cluster.brokers[1]):
            expect(page.get_by_role("alert")).to_contain_text("Not up to date. This node is slow to respond.")


@case(full=True)
def console_follows_a_reassignment(context):
    cluster = three_nodes(context, **{"replica.fetch.max.bytes": "100000"}).start()
    new = rdkafka.library_admin().NewTopic("events", replica_assignment=[[1]], num_partitions=1)
    rdkafka.admin(cluster).create_topics([new])["events"].result(30)
    cluster.in_sync("events", 1)
    rdkafka.produce_all(cluster, "events", [{"value": bytes(50_000)}] * 100, batch_num_messages=1)

    def start(page, throttle):
        page.get_by_label("Broker 1").uncheck()
        page.get_by_label("Broker 3").uncheck()
        button(page, "Plan").click()
        expect(region(page, "Plan a reassignment").get_by_role("cell")).to_have_text(["events-0", "1", "2", "2"])
        button(page, "Start reassignment").click()
        page.get_by_label("Throttle").fill(throttle)
        submit(page, "Start")

    with console_of(cluster.brokers[3], "topics/events") as page:
        follow(page, "Reassign")
        running = region(page, "Running reassignments")
        expect(running).to_contain_text("No reassignment is running")
        start(page, "1")
        expect(running.locator("[aria-current=step]")).to_have_text("Catch up on 2")
        expect(running).to_contain_text("of 4.8 MiB")
        picture(page, "reassignments")
        follow(page, "Status")
        expect(page.get_by_role("img", name="NewReplica: 1")).to_be_visible()
        expect(region(page, "Running operations")).to_contain_text("The replica on broker 2 has to catch up")

        follow(page, "Reassignments")
        button(page, "Cancel events-0").click()
        submit(page, "Cancel reassignment", confirm="events")
        expect(running).to_contain_text("No reassignment is running")
        cluster.wait_for("events", lambda p: p["replica_nodes"] == [1], "the former replicas")
        expect(running).not_to_contain_text("throttle")

        start(page, "")
        cluster.wait_for("events", lambda p: p["replica_nodes"] == [2], "the target replicas")
        follow(page, "events-0")
        expect(page.locator(".timeline .changes").first).to_contain_text(re.compile("Leader 1 → 2.*Replicas 2, 1 → 2.*Removing 1 → none"))
        expect(page.locator(".timeline .changes").nth(1)).to_contain_text(re.compile("Replicas 1 → 2, 1.*Adding none → 2"))
        expect(region(page, "Reassignment steps").get_by_role("row").last).to_contain_text("delete 1, and assign only the target")
        expect(page.locator(".timeline > li").first.locator(".replica-change")).to_have_text(
            ["Replica 1 Online → Offline → Deletion started → Deletion successful → Nonexistent", "Replica 2 New → Online"])
        picture(page, "history-of-a-move")


@case(full=True)
def console_names_the_slow_replica_and_the_awaited_report(context):
    cluster = quorum_acks.start(context, session_ms=120_000)
    topic = quorum_acks.quorum_topic(context, cluster)
    with console_of(cluster.controller, "controller") as page:
        slow = region(page, "Slow replicas of quorum topics")
        expect(slow).to_contain_text("No replica lags in 1 partition")
        with stalled(cluster.brokers[2]):
            assert quorum_acks.produce(cluster.brokers[1], topic)["error_code"] == 0
            expect(slow.get_by_role("cell")).to_have_text([f"{topic}-0", "Broker 2", "In the ISR", "2", "No response"])
            cluster.brokers[1].kill9()
            expect(region(page, "Running operations")).to_contain_text("The log end of broker 2")
            picture(page, "controller-election")
        expect(region(page, "Running operations")).to_contain_text("Nothing is running")


@case()
def console_browses_records_as_text(context):
    cluster = three_nodes(context).start()
    rdkafka.create(cluster, "orders", 3, replicas=3)
    order = {"id": 12345678901234567890, "note": MARKUP}
    rdkafka.produce_all(cluster, "orders", [{"key": f"order-{n}", "value": json.dumps({"id": n, "total": n * 1.5})} for n in range(60)] + [
        {"key": MARKUP, "value": json.dumps(order), "headers": [(MARKUP, MARKUP), ("trace", b"\xff\x01")]},
        {"key": "a\u202eb", "value": b"\x00\xfe<p>"}], linger_ms=10_000)  # one batch, which a read takes whole
    with console_of(cluster.brokers[2], "topics/orders/records") as page:
        rows = page.locator("tr.record")
        expect(rows).to_have_count(50)
        expect(rows.first).to_contain_text("a\\u202eb")
        button(page, "Offset 60 of partition 0").press("Enter")
        expect(region(page, "Key").locator("pre")).to_have_text(MARKUP)
        expect(region(page, "Value").locator("pre")).to_have_text(json.dumps(order, indent=2))
        expect(region(page, "Headers")).to_contain_text(MARKUP + MARKUP)
        picture(page, "records")
        button(region(page, "Value"), "Hex").click()
        expect(region(page, "Value")).to_contain_text("000000 7b 22 69 64")

        page.get_by_label("Start at").select_option("offset")
        fill(page, Offset="5")
        button(page, "Read").click()
        expect(rows.first).to_contain_text("order-5")
        button(page, "Read newer").click()
        expect(rows).to_have_count(57)
        fill(page, Filter="ONERROR")
        page.keyboard.press("Enter")
        expect(rows).to_have_count(1)
        page.reload()  # the address has the query
        expect(rows).to_have_count(1)

        button(page, "Follow").click()
        rdkafka.produce_all(cluster, "orders", [{"value": "other"}, {"value": "onerror again"}], partition=1)
        expect(rows).to_have_count(2)
        button(page, "Produce").click()
        fill(page.get_by_role("dialog"), Key="k", Value="typed onerror", Headers="a=b", Partition="2")
        picture(page, "produce")
        submit(page, "Produce")
        expect(rows.first).to_contain_text("typed onerror")
        [message] = rdkafka.read(cluster, "orders", 1, partition=2)
        assert (message.key(), message.value(), message.headers()) == (b"k", b"typed onerror", [("a", b"b")])

        page.goto("/#/topics/orders/records?start=time&time=9000000000000")
        expect(page.get_by_text("No records here")).to_be_visible()


@case(full=True)
def console_manages_topics_by_keyboard(context):
    cluster = three_nodes(context).start()
    with console_of(cluster.brokers[1], "topics") as page:
        expect(page.get_by_text("No topics", exact=True)).to_be_visible()
        button(page, "Create topic").press("Enter")
        page.keyboard.press("Escape")
        expect(button(page, "Create topic")).to_be_focused()
        page.keyboard.press("Enter")
        type_and_enter(page, "clicks", "2", "3")
        expect(page.get_by_role("heading", level=1)).to_have_text("clicks")
        follow(page, "Partitions")
        button(page, "Add partitions").press("Enter")
        page.keyboard.press("Control+a")
        type_and_enter(page, "51", "clicks")
        expect(page.get_by_text("1–50 of 51")).to_be_visible()
        picture(page, "topic")
        button(page, "Next").press("Enter")
        expect(page.locator(".grid tbody tr")).to_have_count(1)
        expect(button(page, "Next")).to_be_focused()
        page.goto("/#/topics/clicks?problems=true")
        expect(page.get_by_label("Only those with problems")).to_be_checked()

        follow(page, "Configuration")
        button(page, "Edit retention.ms").press("Enter")
        fill(page, Value="3600000")
        picture(page, "edit-configuration")
        submit(page, "Save", confirm="clicks")
        expect(page.get_by_role("row").nth(1).get_by_role("cell")).to_have_text(["retention.ms", "3600000 1 h", "This topic", "Edit"])
        expect(page.locator(".facts")).to_contain_text("Retention1 h")
        picture(page, "configuration")

        rdkafka.create(cluster, "audit", 1)
        follow(page, "Topics")
        names = page.locator("tbody a")
        expect(names).to_have_text(["audit", "clicks"])
        button(page, "Partitions").press("Enter")
        expect(names).to_have_text(["clicks", "audit"])
        picture(page, "topics")
        page.get_by_label("Search topics").press_sequentially("AUD")
        expect(names).to_have_text(["audit"])
        names.press("Enter")
        button(page, "Delete topic").press("Enter")
        type_and_enter(page, "audi")
        picture(page, "delete-topic")
        assert "audit" in rdkafka.admin(cluster).list_topics(timeout=30).topics
        type_and_enter(page, "t")
        expect(names).to_have_text(["clicks"])
        page.goto("/#/topics/audit")
        expect(page.get_by_role("alert")).to_contain_text("Not found")
        expect(button(page, "Delete topic")).to_have_count(0)

        page.get_by_label("Theme").select_option("dark")
        page.reload()
        expect(page.locator("body")).to_have_css("background-color", "rgb(14, 19, 24)")


@case(full=True)
def console_manages_share_groups_and_streams_groups(context):
    node = node_for_all_groups(context)
    rdkafka.create(node, "jobs", 2)
    rdkafka.produce_all(node, "jobs", [{"value": "v"}] * 10)
    queue, api = f"workers/{MARKUP}", Console(node)
    new_queue(node, queue, "jobs")
    assert api.get("/groups")["groups"][0]["lag"] == api.get("/group", id=queue)["lag"] == 10
    member = share_member(context, node, queue, "jobs")
    with console_of(node, "groups") as page:
        leave = streams_member(node, "counter", "jobs")
        assert [(group["type"], group["members"]) for group in api.get("/groups")["groups"]] == [("streams", 1), ("share", 1)]
        assert api.get("/group", id="counter")["members"][0]["tasks"]["process"] == "p"
        assert refusal(api.delete, "/group", id="counter") == refusal(api.delete, "/group", id=queue) == (409, "NON_EMPTY_GROUP")
        follow(page, "counter")
        expect(region(page, "Members")).to_contain_text("active 0_0, 0_1")
        picture(page, "streams-group")
        leave()
        api.put("/group/offsets", {"offsets": [{"topic": "jobs", "partition": 0, "offset": 3}]}, id="counter")
        assert api.get("/group", id="counter")["lag"] == 7
        button(page, "Delete group").click()
        submit(page, "Delete", "counter")

        follow(page, queue)
        first = region(page, "Offsets").get_by_role("row").nth(1).get_by_role("cell")
        expect(first).to_have_text(["jobs", "0", "1", "10", "10", "0", "none", "Reset"])
        expect(region(page, "Offsets")).to_contain_text("Start offset")
        picture(page, "share-group")
        member.terminate()
        button(page, "Reset offsets").click()
        button(page, "Preview").click()
        submit(page, "Reset", queue)
        expect(first).to_have_text(["jobs", "0", "0", "0", "10", "10", re.compile(r"\d"), "Reset"])
        button(page, "Delete group").click()
        submit(page, "Delete", queue)
        expect(page.get_by_text("No groups", exact=True)).to_be_visible()
    assert refusal(api.delete, "/group", id=queue) == (404, "GROUP_ID_NOT_FOUND")


@case(full=True)
def console_shows_traffic_groups_and_transactions(context):
    cluster = three_nodes(context).start()
    rdkafka.create(cluster, "orders", 2, replicas=3)
    rdkafka.produce_all(cluster, "orders", [{"value": "v"}] * 30)
    group = f"billing/{MARKUP}"
    consumer = rdkafka.library().Consumer(rdkafka.settings(
        cluster, group_id=group, client_id="billing-1", auto_offset_reset="earliest", enable_auto_commit=False))
    consumer.subscribe(["orders"])
    wait_until(lambda: consumer.poll(0.1), 60, "a record")
    consumer.commit(offsets=[rdkafka.library().TopicPartition("orders", 0, 10)], asynchronous=False)
    with console_of(cluster.brokers[3], "groups") as page:
        expect(page.get_by_role("row").nth(1).get_by_role("cell").nth(1)).to_have_text("20")
        picture(page, "groups")
        follow(page, group)
        expect(region(page, "Members").get_by_role("row").nth(1)).to_contain_text(re.compile("billing-1.*orders .0–1"))
        expect(region(page, "Last rebalances")).to_contain_text("member")
        expect(region(page, "Lag")).to_contain_text("Records behind 20")
        rdkafka.produce_all(cluster, "orders", [{"value": "v"}] * 5)
        expect(region(page, "Lag")).to_contain_text("Records behind 25")
        picture(page, "group")

        rdkafka.close(consumer)
        button(page, "Reset offsets").click()
        page.get_by_label("Reset to").select_option("shift")
        page.get_by_label("Shift").fill("-4")
        button(page, "Preview").click()
        expect(page.get_by_role("dialog").get_by_role("cell")).to_have_text(["orders-0", "10", "6", "29"])
        picture(page, "reset-offsets")
        expect(page.get_by_label("to confirm")).to_be_focused()
        expect(page.get_by_text("The group has members")).to_have_count(0)
        Console(cluster.brokers[1]).put("/group/offsets", {"offsets": [{"topic": "orders", "partition": 0, "offset": 12}]}, id=group)
        type_and_enter(page, group)
        expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text("since the preview")
        button(page, "Preview").click()
        submit(page, "Reset", confirm=group)
        expect(region(page, "Lag")).to_contain_text("Records behind 27")

        producer = rdkafka.producer(cluster, transactional_id=MARKUP)
        producer.init_transactions(60)
        producer.begin_transaction()
        producer.produce("orders", b"v", partition=1)
        assert producer.flush(60) == 0
        follow(page, "Transactions")
        expect(page.get_by_role("row").nth(1)).to_contain_text(f"{MARKUP}Ongoingorders [1]")
        picture(page, "transactions")

        def plots_traffic():
            producer.produce("orders", bytes(1000), partition=1)
            producer.flush(60)
            return re.search(r"In [1-9].*Out.*p99 [\d.]+ m?s", " ".join(page.locator("figcaption").all_text_contents()))
        follow(page, "Overview")
        wait_until(plots_traffic, 60, "throughput and latency in the plots")
        picture(page, "overview")
        producer.abort_transaction(60)


@case()
def console_refuses_a_user_without_rights(context):
    cluster = three_nodes(context, **acls.AUTHORIZER, **{"super.users": "User:ANONYMOUS", "inter.broker.listener.name": "PLAINTEXT"})
    for node in cluster.brokers.values():
        sasl.add_listener(node, {"PLAIN": {"user_alice": "secret"}})
    cluster.start()
    for name in ("orders", "salaries"):
        rdkafka.create(cluster, name)
    acls.create_acls([node.port for node in cluster.brokers.values()], [acls.acl("alice", "Describe", "Topic", "orders")])
    with console_of(cluster.brokers[2]) as page:
        fill(page, User_name="alice", Password="wrong")
        button(page, "Log in").click()
        expect(page.get_by_role("alert")).to_contain_text("password")
        picture(page, "login")
        fill(page, Password="secret")
        button(page, "Log in").click()
        expect(page.locator("tbody a")).to_have_text(["orders"])

        follow(page, "orders")
        expect_forbidden(page, "Delete topic", "You need Delete on this topic.")
        expect_forbidden(page, "Add partitions", "You need Alter on this topic.")
        expect_forbidden(page, "Reassign", "You need Alter on the cluster.")
        button(page, "Delete topic").press("Enter")
        expect(page.get_by_role("dialog")).to_have_count(0)
        picture(page, "topic-forbidden")
        for address in ("topics/orders/records", "topics/salaries", "controller"):
            page.goto(f"/#/{address}")
            page.reload()
            expect(page.get_by_role("alert").first).to_contain_text("Not allowed")
        picture(page, "refused")
        follow(page, "Overview")
        expect(region(page, "Brokers")).to_contain_text("Broker 3")
        picture(page, "overview-refused")

        other_tab = page.context.new_page()
        other_tab.goto("/")
        button(other_tab, "Log out").click()
        expect(button(other_tab, "Log in")).to_be_visible()
        expect(button(page, "Log in")).to_be_visible()
