"""The blocks of docs/operate/topics.md and docs/operate/groups.md, in order, on a cluster of three nodes."""
import json
import time

import pytest
from harness import manual
from harness.broker import MOLDAU
from harness.cases import Context
from harness.cluster import Cluster
from harness.processes import run

HOUR_MS = 3_600_000


def moldau(*words: str, stdin: bytes = b"") -> str:
    return run([MOLDAU, *words], input=stdin, check=True).stdout


@pytest.fixture
def current_context(context: Context, monkeypatch: pytest.MonkeyPatch) -> None:
    """The pages name no address, so the cluster becomes the current context of all commands."""
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False).start()
    monkeypatch.setenv("XDG_CONFIG_HOME", str(context.folder))
    monkeypatch.setenv("MOLDAU_CONTEXT", "pages")
    moldau("context", "add", "pages", "-b", cluster.brokers[1].bootstrap)
    moldau("cluster", "health", "--wait")


def test_topics(context: Context, current_context: None) -> None:
    manual.follow("docs/operate/topics.md", [], context.folder)


def test_groups(context: Context, current_context: None) -> None:
    """Each partition has 600 records from three days ago, then 400 from two hours ago."""
    now = int(time.time() * 1000)
    records = [{"partition": partition, "timestamp": now - (72 if offset < 600 else 2) * HOUR_MS, "value": "order"}
               for partition in (0, 1) for offset in range(1000)]
    moldau("topic", "create", "orders", "--partitions", "2", "--replication-factor", "3")
    moldau("produce", "orders", "--input", "json", stdin="\n".join(map(json.dumps, records)).encode())
    for group, partitions, offset in (("audit", "0,1", "1000"), ("billing", "0", "990"), ("billing", "1", "750")):
        moldau("group", "reset-offsets", group, "--topic", f"orders:{partitions}", "--to-offset", offset, "--execute")

    manual.follow("docs/operate/groups.md", [], context.folder, terminal=False)

    assert len(moldau("consume", "orders", "--group", "billing", "--exit").splitlines()) == 800
    assert [group["group"] for group in json.loads(moldau("group", "list", "--format", "json"))] == ["billing"]
