"""The console's pages show no wrong figure, and change nothing by surprise. MOLDAU_SCREENSHOTS=DIR saves pictures."""
import json
import re
import time

import pytest
from compat.console.pages import PHONE, button, check_on_phone, console_of, fill, follow, picture, region, submit, three_nodes
from compat.console.secured import acl, log_in, secured_node
from harness import rdkafka
from harness.browser import expect
from harness.commands import lines, moldau, moldau_json
from harness.console import Console
from harness.group_kinds import node_for_all_groups
from harness.registry import record, registry_node
from harness.topics import create
from harness.waiting import wait_until

HOUR_AGO_MS = int(time.time() - 3600) * 1000


def expect_question(page, verb, text):
    button(page.get_by_role("dialog"), verb).click()
    expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text(text)
    expect(page.get_by_label("Do it anyway")).not_to_be_checked()


@pytest.mark.full
def test_console_counts_every_partition_of_a_group(context):
    node = node_for_all_groups(context)
    rdkafka.create(node, "t", 3)
    for partition in range(3):
        rdkafka.produce_all(node, "t", [{"value": "x", "timestamp": HOUR_AGO_MS}] * 300, partition)
    moldau(node, "consume", "t", "--share-group", "workers", "-n", "100")
    member = rdkafka.library().Consumer(rdkafka.settings(node, group_id="g", enable_auto_commit=False, auto_offset_reset="earliest"))
    member.subscribe(["t"])
    wait_until(lambda: member.poll(0.2), 30, "a record")
    member.commit(offsets=[rdkafka.library().TopicPartition("t", 0, 10), rdkafka.library().TopicPartition("t", 1, 300)], asynchronous=False)
    with console_of(node) as page:
        behind = region(page, "Groups that fall behind")
        expect(behind.get_by_role("row").filter(has_text="workers")).to_contain_text("800")
        expect(behind.get_by_role("row").filter(has_text="Stable")).to_contain_text("590")
        rdkafka.close(member)
        moldau_json(node, "topic trim t -p 0 --before 290")
        follow(page, "g")
        button(region(page, "Offsets"), "Lag").click()
        rows = region(page, "Offsets").locator("tbody tr")
        expect(rows).to_contain_text([re.compile("No offset 300"), re.compile("280 missed 10"), re.compile("none")])
        picture(page, "group-positions")
        button(page, "Reset offsets").click()
        page.get_by_label("Reset to").select_option("ago")
        fill(page, Minutes="-10")
        button(page, "Preview").click()
        expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text("in the future")
        fill(page, Minutes="10")
        button(page, "Preview").click()
        expect(page.get_by_role("dialog").locator("tbody tr")).to_have_count(3)
        expect(page.get_by_role("dialog")).to_contain_text("skips 310 records")
        button(page, "Close").click()
        page.set_viewport_size(PHONE)
        check_on_phone(page, "group-positions")


@pytest.mark.full
def test_console_searches_decoded_text_and_saves_all_matches(context):
    node, registry = registry_node(context)
    rdkafka.create(node, "t", config={"retention.ms": str(71 * 3_600_000)})
    rdkafka.produce_all(node, "t", [{"value": json.dumps({"name": "Zoë" if n % 2 else "Šárka", "total": n}), "timestamp": HOUR_AGO_MS + 1000 * n}
                                    for n in range(3000)])
    with console_of(node, f"topics/t/records?start=time&time={HOUR_AGO_MS + 100_000}&until_time={HOUR_AGO_MS + 2500_000}&limit=500") as page:
        expect(page.get_by_text("2 days 23 h")).to_be_visible()
        for where in "total > 1,000", "total>90&&total<91":
            fill(page, Where=where)
            button(page, "Read").click()
            expect(page.get_by_role("alert")).to_contain_text("Write conditions as in")
        fill(page, Where="", Filter="zoË")
        button(page, "Read").click()
        expect(page.locator("tr.record").first).to_contain_text("101")
        page.locator("tr.record input").first.check()
        button(page, "Read newer").click()
        expect(page.locator("tr.record").first).to_contain_text("1101")
        expect(page.locator("tr.record").first).to_be_in_viewport()
        expect(button(page, "Download 1 selected")).to_be_visible()
        with page.expect_download() as saving:
            button(page, "Save all matches").click()
        assert [json.loads(line)["offset"] for line in saving.value.path().read_text().splitlines()] == list(range(101, 2500, 2))
        picture(page, "records-until")
        follow(page, "Partitions")
        follow(page, "Records")
        expect(page.get_by_label("Filter")).to_have_value("zoË")
        fill(page, Filter="typed")
        page.get_by_label("Decode keys as").select_option("bytes")
        expect(page).to_have_url(re.compile("key_format=bytes"))
        expect(page.get_by_label("Filter")).to_have_value("typed")
        page.set_viewport_size(PHONE)
        check_on_phone(page, "records-until")

        registry.register("t-value", record("Order", "total"))
        page.reload()
        button(page, "Produce").click()
        expect(page.get_by_label("Value encoding")).to_have_value("registry")
        fill(page, Value='{"total": "1"}')
        page.get_by_label("Key", exact=True).press("Enter")
        submit(page, "Produce")
        assert [each["value"] for each in lines(node, "t", "-o", "3000", "-e", "--decode")] == [{"total": "1"}]
        moldau_json(node, "topic delete t")
        expect(page.get_by_role("alert").filter(has_text="Not found")).to_be_visible()
        follow(page, "Topics")
        expect(page.get_by_role("link", name="_schemas")).to_have_count(0)


def test_console_asks_before_a_doubtful_change_and_logs_out_without_a_network(context):
    node, api = secured_node(context)
    api.post("/acls", {"acls": [acl("guest", "READ", "t"), acl("guests", "READ", "t")]})
    with console_of(node, "access/quotas") as page:
        log_in(page, "admin")
        for question in "User:", None, "This quota exists":
            button(page, "Add quota").click()
            fill(page, User="User:bob" if question == "User:" else "bob", Produce="1 MB")
            if question:
                expect_question(page, "Save", question)
                picture(page, "question")
                page.get_by_label("Do it anyway").check()
            submit(page, "Save")
        assert [quota["values"] for quota in api.get("/quotas")["quotas"]] == [{"producer_byte_rate": 1e6}] * 2
        page.goto("/#/access/users")
        button(page, "Create user").click()
        fill(page, Name="guest", Password="new", Repeat_password="new")
        expect_question(page, "Create", "User guest exists")
        button(page, "Close").click()
        page.get_by_role("row").filter(has_text="guest").get_by_role("link", name="ACLs").click()
        expect(page.locator("tbody tr")).to_contain_text(["User:guest"])
        expect(page.get_by_text("User:guests")).to_have_count(0)
        for user, name in ("bob ", "t"), ("user:bob", "t"), ("bob", "pay*"):
            button(page, "Add ACLs").click()
            fill(page.get_by_role("dialog"), User=user, Name=name)
            page.get_by_label("Read", exact=True).check()
            expect_question(page, "Add", re.compile("bob|pay"))
            button(page, "Close").click()
        page.context.set_offline(True)
        button(page, "Log out").click()
        expect(button(page, "Log in")).to_be_visible()
        page.context.set_offline(False)
        log_in(page, "guest")
        expect(page).not_to_have_url(re.compile("access"))
        moldau(node, "user", "set", "guest", input=b"another")
        expect(page.get_by_text("Your session has ended")).to_be_visible()


@pytest.mark.full
def test_console_tells_the_truth_about_moves_and_brokers(context):
    cluster = three_nodes(context).start()
    first = cluster.brokers[1]
    create(cluster, "t", [1, 2, 3], configs={"quorum.required.acks": "2"})
    moldau(first, "broker", "demote", "1")
    moldau(first, "config", "alter", "broker", "default", "--delete", "leader.demoted.brokers")
    moldau(first, "elect", "preferred", "--all")
    moldau(first, "config", "alter", "broker", "3", "--set", "cordoned.log.dirs=*")
    create(cluster, "slow", [1])
    rdkafka.produce_all(cluster, "slow", [{"value": b"x" * 500_000}] * 30)
    api = Console(first)
    api.post("/reassignments", {"moves": [{"topic": "slow", "partition": 0, "replicas": [2]}], "throttle": 1024})
    with console_of(first, "controller/history?topic=t&partition=0") as page:
        for cause in "Demotion", "Preferred election":
            expect(page.locator(".timeline > li", has_text=cause).filter(has_text=re.compile(r"Leader \d → \d"))).to_have_count(1)
        expect(page.locator(".timeline .changes:empty")).to_have_count(0)
        picture(page, "history-causes")
        page.goto("/#/controller/reassignments")
        expect(page.get_by_text("Cordoned brokers get no replicas: 3")).to_be_visible()
        expect(page.get_by_label("Broker 3")).to_have_count(0)
        expect(page.get_by_text("throttled to 1.0 KiB/s")).to_be_visible()
        picture(page, "throttle")
        button(page, "Change the throttle").click()
        fill(page, **{"Throttle in KiB/s": "1000000"})
        submit(page, "Save")
        expect(page.get_by_text("No reassignment is running")).to_be_visible()
        expect(page.get_by_text(re.compile("hrottle"))).to_have_count(0)
        page.goto("/#/brokers/1")
        expect(region(page, "Clients").locator("tbody tr").last).to_contain_text("fetcher")
        page.set_viewport_size(PHONE)
        check_on_phone(page, "broker")

        active = api.get("/controller")["node_id"]
        cluster.brokers[active].kill9()
        survivor = cluster.any_alive()
    with console_of(survivor, "controller/history?topic=t&partition=0") as page:
        expect(page.get_by_text("The history begins here")).to_be_visible()
        expect(region(page, "Outage")).to_have_attribute("aria-live", "assertive")
        assert Console(survivor).get("/traffic/history")["points"] == []
