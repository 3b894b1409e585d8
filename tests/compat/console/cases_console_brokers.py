"""The console's broker page, and the history of its plots."""
from compat.console.pages import MARKUP, button, console_of, fill, follow, picture, region, submit
from compat.console.secured import PASSWORD, acl, log_in, secured_node, switch_user
from harness import rdkafka, sasl
from harness.browser import expect
from harness.cases import case
from harness.client import Connection, call
from harness.cluster import Cluster
from harness.console import Console, refusal
from harness.waiting import wait_until

SOFTWARE = {"client_software_name": "shop", "client_software_version": "1.2.3"}
LAG_HISTORY, GROUP_AUTHORIZATION_FAILED = 8, 30


@case()
def console_describes_a_broker(context):
    node, admin = secured_node(context)
    admin.post("/topics", {"name": "orders", "partitions": 3})
    wait_until(lambda: admin.get("/brokers/1/disks")["disks"][0]["replicas"] == 3, 30, "three replicas")
    assert admin.get("/brokers/1/version")["version"].count(".") == 2
    with Connection(node.port) as first, Connection(node.port) as second:
        for connection in (first, second):
            connection.call("ApiVersions", 3, SOFTWARE, client_id="x" * 1000)
        client, = (one for one in admin.get("/brokers/1/clients")["clients"] if one["software"] == "shop")
    assert (client["client_id"], client["version"], client["user"], client["connections"]) == ("x" * 255, "1.2.3", "ANONYMOUS", 2)
    assert client["bytes_in_rate"] > 1000 * client["request_rate"] > 0, client

    for part in ("", "/disks", "/clients", "/configs"):
        assert [refusal(admin.get, f"/brokers/{name}{part}")[0] for name in (9, "x")] == [404, 400]
    assert refusal(admin.patch, "/brokers/1/configs", {"configs": {"node.id": "2"}})[0] == 400
    assert refusal(admin.post, "/brokers/1/decommission", {"step": "unregister"}) == (400, "INVALID_REPLICATION_FACTOR")

    guest = Console(node).log_in("guest", PASSWORD)
    assert guest.get("/cluster")["hides_topics"] and not admin.get("/cluster")["hides_topics"]
    for path in ("/traffic/history", *(f"/brokers/1/{part}" for part in ("disks", "clients", "configs", "decommission"))):
        assert refusal(guest.get, path)[0] == 403, path
    assert refusal(guest.patch, "/brokers/1/configs", {"configs": {"log.retention.ms": "1"}})[0] == 403
    assert refusal(guest.post, "/brokers/1/decommission", {"step": "move"})[0] == 403


def lag_behind(node, lags):
    """Makes the group g lag by so many records in each topic."""
    for topic, lag in lags.items():
        rdkafka.create(node, topic)
        rdkafka.produce_all(node, topic, [{"value": b"x" * 1000}] * lag)

    def committed():
        call(node.port, "FindCoordinator", 4, {"key_type": 0, "coordinator_keys": ["g"]})
        response = call(node.port, "OffsetCommit", 8, {"group_id": "g", "generation_id_or_member_epoch": -1, "topics": [
            {"name": topic, "partitions": [{"partition_index": 0, "committed_offset": 0}]} for topic in lags]})
        return not any(topic["partitions"][0]["error_code"] for topic in response["topics"])
    wait_until(committed, 30, "the commit")


def visit_broker(page, node):
    follow(page, "Broker 1")
    expect(page.locator(".facts")).to_contain_text(MARKUP)
    expect(region(page, "Disks")).to_contain_text("free of")
    client = region(page, "Clients").get_by_role("row").filter(has_text=MARKUP)
    with Connection(node.port) as connection:
        connection.call("ApiVersions", 3, SOFTWARE, client_id=MARKUP)
        expect(client).to_contain_text("1.2.3")
        picture(page, "broker")
    expect(client).to_have_count(0)
    follow(page, "Configuration")
    page.get_by_role("searchbox").fill("log.retention")
    button(page, "Edit log.retention.ms").click()
    fill(page, Value="7200000")
    submit(page, "Save", confirm="broker 1")
    expect(page.get_by_role("row").filter(has_text="Broker setting")).to_contain_text("2 h")
    picture(page, "broker-configuration")


def visit_broker_without_rights(page):
    follow(page, "Overview")
    expect(page.locator(".broker")).not_to_contain_text("replica")
    follow(page, "Broker 1")
    for card in ("Disks", "Clients"):
        expect(region(page, card)).to_contain_text("Not allowed")
    for tab, words in (("Configuration", "You may not read"), ("Decommission", "You may not plan")):
        follow(page, tab)
        expect(page.get_by_role("alert").filter(has_text=words)).to_be_visible()


def check_lag_history(node, admin):
    def last_lag(console):
        return [point["lag"] for point in console.get("/group/history", id="g")["points"][-1:]]

    wait_until(lambda: last_lag(admin) == [12], 90, "a sample of the lag")
    with sasl.connect(node.users_port, sasl.scram, "guest", PASSWORD) as connection:
        assert connection.call("DescribeCluster", 2, {"report": LAG_HISTORY, "report_group": "g"})["error_code"] == GROUP_AUTHORIZATION_FAILED
    admin.post("/acls", {"acls": [acl("guest", "DESCRIBE", "g", resource_type="GROUP"), acl("guest", "DESCRIBE", "open")]})
    assert last_lag(Console(node).log_in("guest", PASSWORD)) == [5]


@case(full=True, within=240)
def console_shows_a_broker_and_the_time_before_a_page_opened(context):
    node, admin = secured_node(context, **{"broker.rack": MARKUP})
    lag_behind(node, {"open": 5, "secret": 7})
    with console_of(node, "brokers") as page:
        log_in(page, "guest")
        visit_broker_without_rights(page)
        follow(page, "Brokers")
        switch_user(page, "admin")
        visit_broker(page, node)

        check_lag_history(node, admin)
        wait_until(lambda: any(point["records_in"] and point["p99_ms"] for point in admin.get("/traffic/history")["points"]), 60, "past traffic")
        follow(page, "Overview")
        plot = region(page, "Throughput")

        def shows_past_traffic():
            """Nothing is produced any more, so only the history can have it."""
            area = plot.locator(".u-over")
            for x in range(1, int(area.bounding_box()["width"]), 10):
                area.hover(position={"x": x, "y": 10})
                if plot.locator("b").first.inner_text()[0] in "123456789":
                    return True
            return False
        wait_until(shows_past_traffic, 30, "the plot")
        picture(page, "overview-history")


@case(full=True)
def console_decommissions_a_broker(context):
    cluster = Cluster(context, ["moldau"] * 2, controller=None, only_brokers=1).start()
    rdkafka.create(cluster, "orders", 2)
    for partition in range(2):
        rdkafka.produce_all(cluster, "orders", [{"value": b"kept"}], partition)
    console = Console(cluster.brokers[1])
    assert refusal(console.post, "/brokers/2/decommission", {"step": "unregister"}) == (400, "INVALID_REQUEST")
    with console_of(cluster.brokers[1], "brokers") as page:
        expect(page.get_by_role("row")).to_have_count(3)
        picture(page, "brokers")
        follow(page, "Broker 2")
        expect(region(page, "Clients")).to_contain_text("moldau-console")
        follow(page, "Decommission")
        expect(page.get_by_text("1 replica to move")).to_be_visible()
        picture(page, "decommission")
        button(page, "Move replicas").click()
        page.get_by_label("Throttle").fill("5000")
        with page.expect_request(lambda request: request.method == "POST") as sent:
            submit(page, "Move replicas", confirm="broker 2")
        assert sent.value.post_data_json["throttle"] == 5000 * 1024
        expect(page.get_by_text("The broker has no replicas")).to_be_visible()
        wait_until(lambda: console.get("/reassignments").get("throttle") is None, 30, "the end of the throttle")
        cluster.brokers[2].stop()
        button(page, "Unregister").click()
        submit(page, "Unregister", confirm="broker 2")
        expect(page.get_by_text("is not registered and has no replicas")).to_be_visible()
    assert [(broker["id"], broker["replicas"]) for broker in console.get("/cluster")["brokers"]] == [(1, 2)]
    assert [rdkafka.read(cluster.brokers[1], "orders", 1, partition=partition)[0].value() for partition in range(2)] == [b"kept"] * 2
