"""The console's pages for the built-in schema registry. MOLDAU_SCREENSHOTS=DIR saves pictures."""
import json
import re

import pytest
from compat.console.pages import MARKUP, PHONE, button, check_on_phone, console_of, follow, picture, region
from harness.registry import KEY, record, registry_node
from harness.browser import expect
from harness.cases import Context

ODD_SUBJECT = f"shop/a%2Fb%?c#{MARKUP}"
ODD_TEXT = f"100% of a/b%2F {MARKUP}"


def group(page, name):
    return page.get_by_role("group", name=name, exact=True)


@pytest.mark.full
def test_console_says_which_key_turns_the_schema_registry_on(context: Context) -> None:
    with console_of(context.new_broker({}, kind="moldau").start()) as page:
        follow(page, "Schemas")
        expect(page.locator("main code").first).to_have_text(KEY)
        picture(page, "schemas-off")


@pytest.mark.full
def test_console_pages_and_searches_subjects(context: Context) -> None:
    node, registry = registry_node(context)
    with console_of(node, "schemas") as page:
        expect(page.get_by_text("No schemas", exact=True)).to_be_visible()
        for number in range(51):
            registry.register(f"com.example.warehouse.stock_{number:02}-value", "string")
        registry.register(ODD_SUBJECT, {"type": "string"}, "JSON")
        expect(page.get_by_text("1–50 of 52")).to_be_visible()
        button(page, "Next").press("Enter")
        expect(page.get_by_role("row").last.get_by_role("cell")).to_have_text([ODD_SUBJECT, "JSON Schema", "1", "2"])
        expect(button(page, "Next")).to_be_focused()
        picture(page, "schemas")
        page.set_viewport_size(PHONE)
        check_on_phone(page, "schemas")

        page.get_by_label("Search subjects").fill("nothing")
        expect(page.get_by_text("No subject matches the search")).to_be_visible()
        page.get_by_label("Search subjects").fill("/A%2F")
        expect(page.locator("tbody a")).to_have_text([ODD_SUBJECT])
        page.keyboard.press("Tab")
        page.keyboard.press("Enter")
        expect(page.get_by_role("heading", level=1)).to_have_text(ODD_SUBJECT)
        follow(page, "Changes")
        expect(page.get_by_text("The subject has no other version")).to_be_visible()
        for query in ("subject=other", "subject=com.example.warehouse.stock_00-value&version=2"):
            page.goto(f"/#/schema?{query}")
            page.reload()
            expect(page.get_by_role("alert")).to_contain_text("Not found")


def test_console_shows_the_versions_of_a_subject_and_their_changes(context: Context) -> None:
    node, registry = registry_node(context)
    latest = record("Order", "id", "note", "buyer", doc=ODD_TEXT)
    for schema in (record("Order", "id", doc="first"), record("Order", "id", "note", doc="second"), latest):
        registry.register(ODD_SUBJECT, schema)
    registry.call("DELETE", "subjects", ODD_SUBJECT, "versions", 1)
    registry.call("PUT", "config", ODD_SUBJECT, body={"compatibility": "FULL_TRANSITIVE"})
    with console_of(node, "schemas") as page:
        follow(page, ODD_SUBJECT)
        expect(page.locator(".facts dd")).to_have_text(["FULL_TRANSITIVE", "READWRITE", "3", "1"])
        expect(region(page, "Versions").get_by_role("cell")).to_have_text(["Version 3", "3", "Version 2", "2", "Version 1 Deleted", "1"])
        assert json.loads(group(page, "Text").text_content()) == latest
        picture(page, "subject")

        page.get_by_role("link", name="Changes").press("Enter")
        expect(page.locator("del")).to_contain_text(["second"])
        expect(page.locator("ins")).to_contain_text([ODD_TEXT, "buyer"])
        picture(page, "subject-changes")
        page.keyboard.press("Tab")
        page.keyboard.press("ArrowUp")
        expect(page.locator("del")).to_contain_text(["first"])
        expect(page.get_by_label("Compare with")).to_be_focused()
        page.reload()  # the address has the subject and both versions
        expect(page.locator("del")).to_contain_text(["first"])
        expect(page.locator("ins")).to_contain_text([ODD_TEXT, "note", "buyer"])
        page.set_viewport_size(PHONE)
        check_on_phone(page, "subject-changes")

        follow(page, "Version 1")
        expect(region(page, "Version 1")).to_contain_text(re.compile("Deleted.*This is the first version"))
        follow(page, "Schema")
        expect(group(page, "Text")).to_contain_text('"first"')
        check_on_phone(page, "subject")


@pytest.mark.full
def test_console_links_and_compares_references(context: Context) -> None:
    node, registry = registry_node(context)
    for version, fields in enumerate(("int64 cents = 1;", "int64 cents = 1; string currency = 2;"), 1):
        registry.register(ODD_SUBJECT, f'syntax = "proto3";\nmessage Money {{ {fields} }}\n', "PROTOBUF")
        registry.register("prices-value", 'syntax = "proto3";\nimport "shop/money.proto";\nmessage Price { Money net = 1; }\n', "PROTOBUF",
                          [{"name": "shop/money.proto", "subject": ODD_SUBJECT, "version": version}])
    with console_of(node, "schema?subject=prices-value&tab=changes") as page:
        expect(page.get_by_text("Text: no line differs.")).to_be_visible()
        expect(group(page, "References").locator("del, ins")).to_have_text([f"shop/money.proto: {ODD_SUBJECT}, version {n}" for n in (1, 2)])
        follow(page, "Version 1")
        expect(region(page, "Version 1")).to_be_visible()
        follow(page, "Schema")
        expect(group(page, "Text")).to_contain_text("Money net = 1;")
        picture(page, "subject-references")
        page.get_by_role("link", name=ODD_SUBJECT).press("Enter")
        expect(group(region(page, "Version 1"), "Text")).to_contain_text("int64 cents = 1;")
        expect(group(page, "Text")).not_to_contain_text("currency")
        expect(page.locator("main")).to_be_focused()


@pytest.mark.full
def test_console_shows_many_changes_in_parts(context: Context) -> None:
    node, registry = registry_node(context)
    for prefix in ("old", "new"):
        registry.register("codes", {"type": "enum", "name": "Code", "default": "none", "symbols": ["none", *(f"{prefix}{n}" for n in range(700))]})
    with console_of(node, "schema?subject=codes&tab=changes") as page:
        expect(page.get_by_text("Text: 700 lines added, 700 removed.")).to_be_visible()
        expect(group(page, "Text").locator("tr")).to_have_count(1000)
        button(page, "Show more").press("Enter")
        expect(page.locator("ins")).to_have_count(700)
        expect(button(page, "Show more")).to_be_disabled()
