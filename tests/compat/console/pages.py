"""What the cases of the console's pages share. MOLDAU_SCREENSHOTS=DIR saves each picture() there, in both themes."""
import contextlib
import os
import pathlib

from harness.browser import browser_page, expect
from harness.cluster import Cluster
from harness.console import Console

MARKUP = "<img src=x onerror=alert(1)><b>bold</b>"
PHONE = {"width": 375, "height": 740}
# The words of names that are drawn on more than one line.
BROKEN_WORDS = """() => [...document.querySelectorAll("main .name")].flatMap(name => [...name.childNodes]).flatMap(node =>
  [...node.textContent.matchAll(/[a-z]+/gi)].filter(word => {
    const range = new Range();
    range.setStart(node, word.index);
    range.setEnd(node, word.index + word[0].length);
    return new Set([...range.getClientRects()].map(box => box.top)).size > 1;
  }).map(word => word[0]))"""


def three_nodes(context, **properties):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False, properties={
        "enable.under.replicated.topic.creation": "true", "offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3",
        "group.initial.rebalance.delay.ms": "0", **properties})
    for number, node in cluster.brokers.items():
        node.properties["broker.rack"] = f"zone-{'abc'[number - 1]}"
    return cluster


@contextlib.contextmanager
def console_of(node, address=""):
    with browser_page(Console(node).url) as page:
        page.goto(f"/#/{address}")
        yield page
        assert page.locator("main img[src=x], main b:text-is('bold')").count() == 0


def picture(page, name):
    folder = os.environ.get("MOLDAU_SCREENSHOTS")
    for theme in ("dark", "light") if folder else ():
        page.emulate_media(color_scheme=theme)
        page.screenshot(path=pathlib.Path(folder) / f"{name}-{theme}.png", full_page=not page.get_by_role("dialog").count())


def check_on_phone(page, name: str) -> None:
    expect(page.locator("main .loading")).to_have_count(0)
    picture(page, f"phone-{name}")
    assert page.evaluate(BROKEN_WORDS) == [], name
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"], name
    for heading in page.get_by_role("columnheader", name="Oldest unread").all():
        box = heading.bounding_box()
        assert box["x"] + box["width"] <= PHONE["width"], name


def button(scope, name):
    return scope.get_by_role("button", name=name, exact=True)


def follow(page, name):
    page.get_by_role("link", name=name, exact=True).first.click()


def region(page, name):
    return page.get_by_role("region", name=name, exact=True)


def fill(scope, **values):
    for label, value in values.items():
        scope.get_by_label(label.replace("_", " "), exact=True).fill(value)


def type_and_enter(page, *fields):
    for index, text in enumerate(fields, 1):
        page.keyboard.type(text)
        page.keyboard.press("Tab" if index < len(fields) else "Enter")


def submit(page, verb, confirm=None):
    dialog = page.get_by_role("dialog")
    if confirm is not None:
        expect(button(dialog, verb)).to_be_disabled()
        dialog.get_by_label("to confirm").fill(confirm)
    button(dialog, verb).click()
    expect(dialog).to_have_count(0)


def expect_forbidden(scope, name, reason):
    expect(button(scope, name)).to_be_disabled()
    expect(button(scope, name)).to_have_accessible_description(reason)
