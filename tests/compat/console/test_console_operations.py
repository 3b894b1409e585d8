"""What the console shows an operator of lag and of outages, also on a phone. MOLDAU_SCREENSHOTS=DIR saves pictures."""

import time

import pytest
from compat.console.pages import PHONE, check_on_phone, console_of, follow, picture, region, three_nodes
from compat.groups.members import become_member, commit_all
from harness import rdkafka
from harness.batches import batch
from harness.browser import expect
from harness.cases import Context
from harness.cluster import Cluster
from harness.commands import moldau
from harness.console import Console
from harness.topics import append, create_unreplicated
from harness.waiting import wait_until

LONG_TOPIC = "com.example.warehouse.stock_movements.v2"
LONG_GROUP = "warehouse-reconciliation-service"


@pytest.mark.full
def test_console_names_groups_that_fall_behind(context: Context) -> None:
    node = context.new_broker({"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "1"}, kind="moldau").start()
    for topic in ("t", LONG_TOPIC):
        create_unreplicated(node, topic)
    append(node, LONG_TOPIC, batch([b"x"] * 1500, int(time.time() * 1000) - 7_200_000))
    moldau(node, "group", "reset-offsets", LONG_GROUP, "--topic", LONG_TOPIC, "--to-earliest", "--execute")
    moldau(node, "group", "reset-offsets", "quick", "--topic", LONG_TOPIC, "--to-latest", "--execute")
    commit_all(node, "slow", [0])
    for group in "slow", "quick":
        become_member(node, group)

    with console_of(node) as page:
        lagging = region(page, "Groups that fall behind")
        expect(lagging.get_by_role("row").filter(has_text=LONG_GROUP)).to_contain_text("1,5002 hEmptyBehind")

        def is_growing() -> bool:
            append(node, "t", batch([b"x"], int(time.time() * 1000) - 15_000))
            return "Lag grows" in lagging.inner_text()

        wait_until(is_growing, 40, "a growing lag")
        expect(lagging.locator("tbody a")).to_have_text([LONG_GROUP, "slow"])
        picture(page, "overview-lag")
        follow(page, "Show all")
        expect(page.get_by_role("row").filter(has=page.locator(".badge.good"))).to_contain_text("quick")
        expect(page.get_by_role("row").filter(has_text="slow")).to_contain_text("Lag grows")
        picture(page, "groups-lag")
        follow(page, LONG_GROUP)
        expect(page.locator(".facts")).to_contain_text("Oldest unread2 h")
        picture(page, "group-lag")

        page.set_viewport_size(PHONE)
        for name, address, content in [
            ("overview", "", "[aria-label='Groups that fall behind']"),
            ("groups", "groups", "tbody a"),
            ("group", f"group?id={LONG_GROUP}", "[aria-label=Offsets] tbody"),
            ("topics", "topics", "tbody a"),
            ("consumers", f"topics/{LONG_TOPIC}/consumers", "[aria-current]:text-is('Consumers')"),
            ("configuration", f"topics/{LONG_TOPIC}/configuration", ".name:text-is('cleanup.policy')"),
            ("partitions", f"topics/{LONG_TOPIC}/partitions", ".replica"),
            ("records", f"topics/{LONG_TOPIC}/records", "tr.record"),
            ("brokers", "brokers", "a:text-is('Broker 1')"),
        ]:
            page.goto(f"/#/{address}")
            expect(page.locator(content).first).to_be_visible()
            check_on_phone(page, name)


def test_console_explains_a_dead_broker_on_every_page(context: Context) -> None:
    cluster = three_nodes(context).start()
    rdkafka.create(cluster, "orders", 3, replicas=3)
    active = Console(cluster.brokers[1]).get("/controller")["node_id"]
    shown, dead = (number for number in cluster.brokers if number != active)
    with console_of(cluster.brokers[shown], f"brokers/{dead}") as page:
        expect(region(page, "Disks")).to_be_visible()
        expect(region(page, "Outage")).to_have_count(0)
        cluster.brokers[dead].kill9()
        fenced = region(page, "This broker is fenced")
        expect(fenced).to_contain_text("Its process ended without a controlled shutdown.")
        expect(fenced).to_contain_text("s ago)")
        expect(region(page, "Outage")).to_contain_text(f"Broker {dead} is down.")
        picture(page, "dead-broker")
        page.set_viewport_size(PHONE)
        check_on_phone(page, "dead-broker")
        for section in ("Schemas", "Groups", "Transactions", "Cluster defaults", "Controller", "Access", "Topics", "Brokers"):
            follow(page, section)
            expect(page.get_by_role("heading", level=1)).to_contain_text(section, ignore_case=True)
            expect(region(page, "Outage")).to_contain_text(f"Broker {dead} is down.")
            check_on_phone(page, f"outage-{section}")
        for section in ("Topics", "Brokers"):
            follow(page, section)
            follow(page, "Reassign partitions")
            expect(region(page, "Plan a reassignment")).to_be_visible()

        page.goto(f"/#/brokers/{dead}")
        cluster.brokers[dead].start()
        expect(region(page, "Outage")).to_have_count(0)
        cluster.brokers[dead].stop()
        expect(fenced).to_contain_text("It was stopped with a controlled shutdown.")


def test_a_removed_broker_leaves_the_overview(context: Context) -> None:
    cluster = Cluster(context, ["moldau"] * 2).start()
    console = Console(cluster.brokers[1])

    def places_of_broker_2() -> int:
        overview = console.get("/cluster")
        return sum(node["id"] == 2 for node in overview["brokers"] + overview["quorum"]["members"])

    cluster.brokers[2].stop()
    assert places_of_broker_2() == 2
    assert cluster.brokers[1].call("UnregisterBroker", 0, {"broker_id": 2})["error_code"] == 0
    wait_until(lambda: places_of_broker_2() == 0, 10, "an overview without broker 2")
