"""Nodes whose console needs a SCRAM login, and ACLs in the form of its API."""
from compat.console.pages import button, fill
from harness import sasl
from harness.acls import AUTHORIZER
from harness.browser import expect
from harness.console import Console
from harness.registry import Registry

PASSWORD = "secret"  # also that of harness.acls.add_users()


def secured_registry_node(context):
    """Returns the node, and the console's API and the schema registry as `admin`."""
    registry = Registry(login=("admin", PASSWORD))
    return *secured_node(context, **registry.key("SASL")), registry


def secured_node(context, **properties):
    """Returns the node and the API of its super user `admin`. The user `guest` has no rights."""
    node = context.new_broker({**AUTHORIZER, "super.users": "User:ANONYMOUS;User:admin", "offsets.topic.num.partitions": "1", **properties},
                              kind="moldau")
    node.users_port = sasl.add_listener(node, {"SCRAM-SHA-256": {}})
    node.format_arguments = [word for user in ("admin", "guest") for word in ("--add-scram", f"SCRAM-SHA-256=[name={user},password={PASSWORD}]")]
    return node, Console(node.start()).log_in("admin", PASSWORD)


def acl(user, operation, name, **others):
    return {"principal": f"User:{user}", "host": "*", "operation": operation, "permission": "ALLOW", "resource_type": "TOPIC",
            "resource_name": name, "pattern_type": "LITERAL", **others}


def log_in(page, user):
    fill(page, User_name=user, Password=PASSWORD)
    button(page, "Log in").click()
    expect(button(page, "Log out")).to_be_visible()


def switch_user(page, user):
    """Returns to the same page."""
    address = page.url
    button(page, "Log out").click()
    log_in(page, user)
    page.goto(address)
