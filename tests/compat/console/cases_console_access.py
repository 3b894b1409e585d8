"""Users, ACLs and quotas in the console."""
from compat.console.pages import MARKUP, button, console_of, fill, follow, picture, region, submit
from compat.console.secured import PASSWORD, acl, log_in, secured_node, switch_user
from harness.acls import EVERY_ACL
from harness.browser import expect
from harness.cases import case
from harness.client import call
from harness.console import Console, refusal
from harness.waiting import wait_until

DENIED, INVALID, MISSING = (403, "CLUSTER_AUTHORIZATION_FAILED"), (400, "INVALID_REQUEST"), (404, "RESOURCE_NOT_FOUND")


def access(user, operation, topic, host=""):
    return {"principal": f"User:{user}", "host": host, "operation": operation, "resource_type": "TOPIC", "resource_name": topic}


@case()
def console_names_the_rule_that_decides(context):
    node, admin = secured_node(context, **{"allow.everyone.if.no.acl.found": "true"})
    rules = read, deny, write = [acl("guest", "READ", "pay", pattern_type="PREFIXED"), acl("*", "ALL", "payroll", permission="DENY"),
                                 acl("guest", "WRITE", "payments", host="10.0.0.7")]
    admin.post("/acls", {"acls": rules})
    for question, expected in [
            (("admin", "READ", "payroll"), (True, "super_user", [])),
            (("guest", "READ", "payroll"), (False, "deny_acl", [deny])),
            (("guest", "READ", "payments"), (True, "allow_acl", [read])),
            (("guest", "DESCRIBE", "payments"), (True, "allow_acl", [read])),
            (("guest", "WRITE", "payments"), (False, "no_allow_acl", [])),
            (("guest", "WRITE", "payments", "10.0.0.7"), (True, "allow_acl", [write])),
            (("guest", "DELETE", "other"), (True, "no_acls", []))]:
        decision = admin.post("/acls/check", access(*question))
        assert (decision["allowed"], decision["reason"], decision["acls"]) == expected, question
    for question in (access("guest", "ALL", "t"), access("guest", "READ", "t", "no address")):
        assert refusal(admin.post, "/acls/check", question) == INVALID
    assert call(node.port, "DescribeAcls", 3, EVERY_ACL | {"check_access": True})["error_code"] == 42

    assert admin.get("/acls", search="GUEST", from_=1) == {"total": 2, "acls": [write]}
    assert refusal(admin.post, "/acls", {"acls": [deny | {"host": "no address"}]}) == INVALID
    for wider in ({"operation": "ANY"}, {"pattern_type": "MATCH"}, {"resource_name": None}):
        assert refusal(admin.post, "/acls/delete", {"acls": [read | wider]}) == INVALID
    admin.post("/acls/delete", {"acls": [deny]})
    assert refusal(admin.post, "/acls/delete", {"acls": [deny]}) == MISSING
    assert admin.get("/acls")["acls"] == [read, write]


@case()
def console_changes_users_and_quotas_only_for_those_who_may(context):
    node, admin = secured_node(context)
    guest = Console(node).log_in("guest", PASSWORD)
    quota = {"entity": {"user": "guest", "client-id": None}, "values": {"producer_byte_rate": 1000, "request_percentage": 50.5}}
    rule = {"acls": [acl("guest", "ALL", "*")]}
    for method, *arguments in [(guest.get, "/users"), (guest.get, "/acls"), (guest.get, "/quotas"), (guest.patch, "/quotas", quota),
                               (guest.post, "/acls", rule), (guest.post, "/acls/delete", rule), (guest.delete, "/user?name=admin"),
                               (guest.post, "/acls/check", access("admin", "READ", "t")), (guest.put, "/user?name=admin", {"password": "x"})]:
        assert refusal(method, *arguments) == DENIED, arguments

    admin.patch("/quotas", quota)
    wait_until(lambda: admin.get("/quotas")["quotas"] == [quota], 30, "the quota")
    for wrong in ({"values": {"producer_byte_rate": 0}}, {"values": {"speed": 1}}, {"values": {}}, {"entity": {}}, {"entity": {"group": "g"}}):
        assert refusal(admin.patch, "/quotas", quota | wrong) == INVALID, wrong
    admin.patch("/quotas", quota | {"values": dict.fromkeys(quota["values"])})
    wait_until(lambda: not admin.get("/quotas")["quotas"], 30, "no quota")

    assert refusal(admin.put, "/user", {"password": ""}, name="guest") == INVALID
    admin.put("/user", {"password": "new-secret"}, name="guest")
    assert refusal(guest.get, "/topics")[0] == refusal(guest.log_in, "guest", PASSWORD)[0] == 401
    assert guest.log_in("guest", "new-secret").get("/topics")["topics"] == []
    admin.delete("/user", name="guest")
    assert refusal(guest.get, "/topics")[0] == 401
    assert refusal(admin.delete, "/user", name="guest") == MISSING
    assert "new-secret" not in node.log.read_text()


def marked_rows(page):
    return page.get_by_role("row").filter(has_text=MARKUP)


def create_user(page):
    button(page, "Create user").click()
    fill(page, Name=MARKUP, Password=PASSWORD, Repeat_password="other")
    button(page, "Create").click()
    expect(page.get_by_role("alert")).to_contain_text("differ")
    fill(page, Repeat_password=PASSWORD)
    submit(page, "Create")
    expect(marked_rows(page)).to_contain_text("SCRAM-SHA-512")
    picture(page, "users")


def add_check_and_delete_acl(page):
    follow(page, "ACLs")
    button(page, "Add ACLs").click()
    fill(page, User=MARKUP, Name=MARKUP)
    page.get_by_label("Pattern").select_option("Prefixed")
    page.get_by_label("Read", exact=True).check()
    picture(page, "add-acls")
    button(page.get_by_role("dialog"), "Add").click()
    page.get_by_label("Do it anyway").check()  # no topic can have this name
    submit(page, "Add")
    expect(marked_rows(page)).to_contain_text("prefix")
    picture(page, "acls")

    follow(page, "Check access")
    fill(page, User=MARKUP, Name=MARKUP + "-eu")
    for operation, words in (("Write", "none allows Write"), ("Describe", "implies Describe")):
        page.get_by_label("Operation").select_option(operation)
        expect(region(page, "Decision")).to_have_count(0)
        button(page, "Check").click()
        expect(region(page, "Decision")).to_contain_text(words)
    expect(marked_rows(page)).to_contain_text("Read")
    picture(page, "check-access")

    follow(page, "ACLs")
    page.get_by_role("searchbox").fill("BOLD")
    button(marked_rows(page), "Delete").click()
    submit(page, "Delete")
    expect(page.get_by_text("No ACLs found")).to_be_visible()


def add_edit_and_delete_quota(page):
    follow(page, "Quotas")
    button(page, "Add quota").click()
    page.get_by_label("Applies to").select_option("User and client id")
    fill(page, Client_id=MARKUP, Produce="5000000", Request_time="50")
    picture(page, "add-quota")
    submit(page, "Save")
    button(marked_rows(page), "Edit").click()
    fill(page, Consume="2000", Request_time="")
    submit(page, "Save")
    expect(marked_rows(page).get_by_role("cell")).to_contain_text(["User default", "4.8 MiB/s", "2.0 KiB/s"])
    expect(marked_rows(page)).not_to_contain_text("%")
    picture(page, "quotas")
    button(marked_rows(page), "Delete").click()
    submit(page, "Delete")
    expect(page.get_by_text("No quotas found")).to_be_visible()


@case(full=True)
def console_pages_of_users_acls_and_quotas(context):
    node, admin = secured_node(context)
    admin.post("/acls", {"acls": [acl("billing", "WRITE", "*"), acl("*", "ALL", "payroll", permission="DENY", host="10.0.0.7")]})
    with console_of(node, "access") as page:
        log_in(page, "admin")
        create_user(page)
        add_check_and_delete_acl(page)
        add_edit_and_delete_quota(page)
        follow(page, "Users")
        button(page.get_by_role("row").filter(has_text="guest"), "Delete").click()
        submit(page, "Delete", confirm="guest")
        assert [user["name"] for user in admin.get("/users")["users"]] == [MARKUP, "admin"]

        switch_user(page, MARKUP)
        for tab, listed in (("Users", "users"), ("ACLs", "ACLs"), ("Quotas", "quotas")):
            follow(page, tab)
            expect(page.get_by_role("alert")).to_contain_text(f"You may not list {listed}")
        follow(page, "Check access")
        fill(page, User="admin", Name="payroll")
        button(page, "Check").click()
        expect(page.get_by_role("alert")).to_contain_text("You may not check access")
        follow(page, "Topics")
        admin.delete("/user", name=MARKUP)
        expect(button(page, "Log in")).to_be_visible()
