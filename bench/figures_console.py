"""The web console: how fast its pages load and what they cost while open, on three nodes with 10,000 partitions and ACLs. Apache Kafka has none."""
import collections
import dataclasses
import math
import shutil
import time
from collections.abc import Callable
from typing import Any

import figures
from figures import Figure, Setting
from figures_cluster import NODES, ClusterSubject
from subjects import new_broker
from harness.acls import AUTHORIZER, acl, create_acls
from harness.batches import batch
from harness.browser import browser_page
from harness.client import call
from harness.console import Console
from harness.waiting import wait_until

LARGE, LARGE_PARTITIONS = "large", 5000
SMALL_TOPICS, SMALL_PARTITIONS = 500, 10
GROUP = "readers"
ACLS = 10_000
WITH_ACLS = {**AUTHORIZER, "super.users": "User:ANONYMOUS", "moldau.console.listener.name": "PLAINTEXT"}
REFRESH_SECS = 20  # of the slowest page, at this size
SETTLE_SECS = 3  # so that a window has neither the load of a page nor a refresh at its edge
ASSETS = ["/", "/console/app.js", "/console/app.css", "/console/icon.svg", "/api/v1/openapi.yaml"]


@dataclasses.dataclass(frozen=True)
class _Page:
    name: str
    title: str
    address: str
    content: str  # a CSS selector that matches once the page has its data


PAGES = [
    _Page("overview", "overview", "", ".broker"),
    _Page("topics", "topics", "topics", "tbody a"),
    _Page("partitions", "a topic of 5,000 partitions", f"topics/{LARGE}/partitions", ".grid .replica"),
    _Page("records", "its records", f"topics/{LARGE}/records", "tr.record"),
    _Page("follow", "its records, following", f"topics/{LARGE}/records?follow=true", "tr.record"),
    _Page("group", "its group", f"group?id={GROUP}", "[aria-label=Offsets] tbody tr"),
    _Page("consumers", "its consumers", f"topics/{LARGE}/consumers", "tbody a"),
    _Page("groups", "groups by lag", "groups?sort=lag", "tbody a"),
    _Page("broker", "a broker", "brokers/2", "[aria-label=Disks] progress"),
    _Page("broker-keys", "its configuration", "brokers/2/configuration", "tbody tr"),
    _Page("acls", "10,000 ACLs", "access/acls", "tbody tr"),
    _Page("controller", "controller", "controller", "[aria-label='Partition states'] svg"),
]

# Milliseconds from the start of the navigation to the end of the first frame that has the content and no part that is still loading.
UNTIL_SHOWN = """content => new Promise((resolve, reject) => {
  const look = () => {
    const alert = document.querySelector("[role=alert]");
    if (alert) reject(new Error(alert.textContent));
    else if (document.querySelector(content) && !document.querySelector(".loading")) setTimeout(() => resolve(performance.now()));
    else if (performance.now() > 60000) reject(new Error(`no ${content} within 60 s: ${document.body?.innerText}`));
    else requestAnimationFrame(look);
  };
  requestAnimationFrame(look);
})"""

Runs = dict[str, list[float]]


def _create_topics(subject: Any) -> None:
    names = [f"small-{n:03}" for n in range(SMALL_TOPICS)]
    for first in range(0, SMALL_TOPICS, 100):
        answer = call(subject.port, "CreateTopics", 7, {"timeout_ms": 120000, "topics": [
            {"name": name, "num_partitions": SMALL_PARTITIONS, "replication_factor": NODES} for name in names[first:first + 100]]})
        assert all(topic["error_code"] == 0 for topic in answer["topics"]), answer
    subject.create(LARGE, LARGE_PARTITIONS)
    subject.until_served(names[-1], SMALL_PARTITIONS)


def _in_sync(subject: Any) -> bool:
    """While a slow machine creates the partitions, followers can drop out of the ISR."""
    topics = call(subject.port, "Metadata", 12, {"topics": None})["topics"]
    return all(len(partition["isr_nodes"]) == NODES for topic in topics for partition in topic["partitions"])


def _produce(subject: Any) -> None:
    """One record into each partition of the large topic."""
    records = batch([b"x" * 100], int(time.time() * 1000))
    partitions = subject.cluster.partitions(LARGE)
    for number, broker in subject.cluster.brokers.items():
        answer = call(broker.port, "Produce", 9, {"acks": -1, "timeout_ms": 60000, "topic_data": [{"name": LARGE, "partition_data": [
            {"index": index, "records": records} for index, partition in partitions.items() if partition["leader_id"] == number]}]})
        errors = {partition["error_code"] for partition in answer["responses"][0]["partition_responses"]}
        assert errors == {0}, errors


def _commit(subject: Any) -> None:
    """An offset for each partition of the large topic."""
    def committed() -> bool:
        coordinator = call(subject.port, "FindCoordinator", 4, {"key_type": 0, "coordinator_keys": [GROUP]})["coordinators"][0]
        if coordinator["error_code"]:
            return False
        answer = call(coordinator["port"], "OffsetCommit", 8, {"group_id": GROUP, "generation_id_or_member_epoch": -1, "topics": [
            {"name": LARGE, "partitions": [{"partition_index": index, "committed_offset": 0} for index in range(LARGE_PARTITIONS)]}]})
        return all(partition["error_code"] == 0 for partition in answer["topics"][0]["partitions"])
    wait_until(committed, 120, f"the offsets of {GROUP} to be committed")


def _create_acls(subject: Any) -> None:
    for first in range(0, ACLS, 2000):
        create_acls([subject.port], [acl(f"user-{n % 500}", "Read", "Topic", f"topic-{n}") for n in range(first, first + 2000)])


def _cpu_percent(subject: Any, page: Any, window_secs: float) -> tuple[float, float]:
    """Of all nodes, and of all of the browser's processes, in percent of one core."""
    session = page.context.browser.new_browser_cdp_session()

    def browser_seconds() -> dict[int, float]:
        return {process["id"]: process["cpuTime"] for process in session.send("SystemInfo.getProcessInfo")["processInfo"]}

    page.wait_for_timeout(SETTLE_SECS * 1000)
    browser_before, started = browser_seconds(), time.monotonic()
    nodes_before = subject.cpu_seconds()
    page.wait_for_timeout(window_secs * 1000)
    nodes = subject.cpu_seconds() - nodes_before
    elapsed = time.monotonic() - started
    browser = sum(seconds - browser_before.get(pid, 0) for pid, seconds in browser_seconds().items())
    session.detach()
    return 100 * nodes / elapsed, 100 * browser / elapsed


def _visit(subject: Any, blank: Any, page: _Page, window_secs: float) -> tuple[float, float, float]:
    """Opens the page in a new tab with an empty cache: milliseconds until it is shown, then the two values of _cpu_percent()."""
    with blank.context.new_page() as tab:
        blank.context.new_cdp_session(tab).send("Network.clearBrowserCache")
        tab.goto(f"/#/{page.address}", wait_until="commit")
        shown_ms = tab.evaluate(UNTIL_SHOWN, page.content)
        nodes, browser = _cpu_percent(subject, tab, window_secs)
        tab.evaluate(UNTIL_SHOWN, page.content)  # fails if the refreshes do
        return shown_ms, nodes, browser


def _measure_pages(setting: Setting) -> Runs:
    """The idle cluster is measured before and after the pages. It is not subtracted: its periodic work varies as much as a page costs."""
    options: Any = setting.options
    window_secs = REFRESH_SECS * math.ceil(2 * options.secs / REFRESH_SECS)
    values: Runs = collections.defaultdict(list)
    idle: list[float] = []
    subject = ClusterSubject("moldau", setting.folder, properties=WITH_ACLS)
    try:
        subject.start()
        _create_topics(subject)
        _produce(subject)
        _commit(subject)
        _create_acls(subject)
        wait_until(lambda: _in_sync(subject), 300, "all replicas to be in sync")
        with browser_page(Console(subject.brokers[0]).url) as blank:
            idle.append(_cpu_percent(subject, blank, window_secs)[0])
            for _ in range(options.runs):
                visits = {page.name: _visit(subject, blank, page, window_secs) for page in PAGES}
                idle.append(_cpu_percent(subject, blank, window_secs)[0])
                for name, (shown_ms, nodes, browser) in visits.items():
                    values[f"{name}-shown"].append(shown_ms)
                    values[f"{name}-cpu"].append(nodes)
                    values[f"{name}-browser"].append(browser)
    finally:
        subject.stop()
    figures.notes.append(f"Console: windows of {window_secs} s. Without an open page, the three nodes took "
                         f"{min(idle):.2f} to {max(idle):.2f} % of a core.")
    return values


_page_runs: Runs = {}


def _of_pages(key: str) -> Callable[[Setting], Runs]:
    """One measurement for all figures of the pages."""
    def measure(setting: Setting) -> Runs:
        if "moldau" not in setting.subjects:
            return {}
        if not _page_runs:
            _page_runs.update(_measure_pages(setting))
        return {"moldau": _page_runs[key]}
    return measure


def _unused_memory(setting: Setting) -> Runs:
    """Two nodes side by side, 10 s after they were ready."""
    options: Any = setting.options
    differences = []
    for _ in range(options.runs if "moldau" in setting.subjects else 0):
        on, off = (new_broker("moldau", setting.folder / value, {"moldau.console.enable": value}) for value in ("true", "false"))
        try:
            on.start()
            off.start()
            time.sleep(10)
            differences.append((on.process.resident_bytes() - off.process.resident_bytes()) / 1e6)
        finally:
            for broker in (on, off):
                if broker.alive:
                    broker.kill9()
            shutil.rmtree(setting.folder, ignore_errors=True)
    return {"moldau": differences}


def _asset_size(setting: Setting) -> Runs:
    """As a node sends them."""
    if "moldau" not in setting.subjects:
        return {}
    broker = new_broker("moldau", setting.folder).start()
    try:
        responses = [Console(broker).raw("GET", path, {"Accept-Encoding": "gzip"}) for path in ASSETS]
    finally:
        broker.kill9()
    assert all(response.status == 200 and response.headers["Content-Encoding"] == "gzip" for response in responses)
    return {"moldau": [sum(len(response.body) for response in responses) / 1e3]}


def _page_figures(key: str, title: str, unit: str, at_most: float | None) -> list[Figure]:
    return [Figure(f"console-{page.name}-{key}", f"console, {page.title}: {title}", unit, _of_pages(f"{page.name}-{key}"),
                   at_most=at_most, group="console") for page in PAGES]


FIGURES = [
    Figure("console-assets", "console: assets, compressed", "KB", _asset_size, at_most=300, group="console"),
    Figure("console-memory", "console, unused: resident memory above a node without it", "MB", _unused_memory, at_most=1, group="console"),
    *_page_figures("shown", "until it is shown", "ms", 1000),
    *_page_figures("cpu", "CPU of three nodes, with their idle work", "% of a core", 2),
    *_page_figures("browser", "CPU of the browser", "% of a core", None),
]
