"""The cluster's defaults in the console, and the edits that it offers."""
from compat.console.pages import button, console_of, expect_forbidden, fill, follow, picture, submit
from compat.console.secured import PASSWORD, acl, log_in, secured_node, switch_user
from harness.browser import expect
from harness.cases import case
from harness.console import ApiError, Console, refusal

BROKER, CLUSTER = "/brokers/1/configs", "/cluster/configs"


def configs(api, path):
    return {config["name"]: config for config in api.get(path)["configs"]}


def failure_of_edit(api, path, config):
    """None if the key takes its present value, or one that suits a key without a value."""
    for value in ["60000", ""] if config["value"] is None else [config["value"]]:
        try:
            api.patch(path, {"configs": {config["name"]: value}})
            return None
        except ApiError as error:
            message = error.message
    return message


@case()
def console_offers_only_edits_that_can_succeed(context):
    api = Console(context.new_broker().start())
    api.post("/topics", {"name": "orders", "partitions": 1})
    for path in (CLUSTER, BROKER, "/topics/orders/configs"):  # a broker lists some keys only after the cluster has set them
        offered = [config for config in configs(api, path).values() if not config["read_only"]]
        failures = [failure for config in offered if (failure := failure_of_edit(api, path, config))]
        assert len(offered) > 20 and not failures, "\n".join(failures)

    shown = configs(api, BROKER)
    reasons = {"min.insync.replicas": "cluster", "auto.heal.enable": "cluster", "listeners": "restart", "metric.reporters": "unsupported"}
    assert {name: shown[name]["read_only_reason"] for name in reasons} == reasons
    assert all(failure_of_edit(api, BROKER, config) for config in shown.values() if config.get("read_only_reason") not in (None, "unsupported"))

    (warning,) = api.patch(BROKER, {"configs": {"enable.under.replicated.topic.creation": "true"}})["warnings"]
    assert "moldau config alter broker default" in warning

    api.patch(CLUSTER, {"configs": {name: None for name, config in configs(api, CLUSTER).items() if config["removable"]}})
    assert [name for name, config in configs(api, CLUSTER).items() if config["source"] != "DEFAULT_CONFIG"] == []


@case(full=True)
def console_edits_the_defaults_of_the_cluster(context):
    node, admin = secured_node(context)
    guest = Console(node).log_in("guest", PASSWORD)
    assert refusal(guest.get, CLUSTER)[0] == refusal(guest.patch, CLUSTER, {"configs": {"log.retention.ms": "1"}})[0] == 403
    admin.post("/acls", {"acls": [acl("guest", right, "kafka-cluster", resource_type="CLUSTER") for right in ("DESCRIBE", "DESCRIBE_CONFIGS")]})
    with console_of(node, "brokers/1/configuration?search=min.insync") as page:
        log_in(page, "admin")
        follow(page, "Set for the cluster")
        button(page, "Edit min.insync.replicas").click()
        fill(page, Value="2")
        expect(page.get_by_role("dialog").get_by_role("checkbox")).to_have_count(0)
        submit(page, "Save")
        assert configs(admin, BROKER)["min.insync.replicas"]["value"] == "2"

        follow(page, "Cluster defaults")
        healing = page.get_by_role("row").filter(has_text="auto.heal.enable").get_by_role("cell")
        button(page, "Edit auto.heal.enable").click()
        fill(page, Value="true")
        submit(page, "Save")
        expect(healing).to_contain_text(["true", "Cluster default"])
        picture(page, "defaults")
        button(page, "Edit auto.heal.enable").click()
        page.get_by_label("Remove this").check()
        submit(page, "Save")
        expect(healing).to_contain_text(["false", "Not set"])

        switch_user(page, "guest")
        expect_forbidden(page, "Edit auto.heal.enable", "You need AlterConfigs on the cluster.")
        follow(page, "Access")
        expect_forbidden(page.get_by_role("row").filter(has_text="admin"), "Delete", "You need Alter on the cluster.")
