"""Retakes the console's picture of the README and the manual: ./dev pytest tests/compat/console/readme_picture.py

No suite runs this file. It takes over two minutes, and the latency plot shows whatever else the machine does meanwhile.
"""
import math
import os
import time

from compat.console.pages import console_of, region, three_nodes
from harness import ROOT, rdkafka
from harness.broker import MOLDAU
from harness.browser import expect
from harness.cases import Context
from harness.cluster import Cluster
from harness.console import Console
from harness.processes import Process

PICTURE = ROOT / "docs/operate/console.png"
TOPIC = "orders"
RECORD = b"x" * 1000
RECORDS_PER_S = 2000


class WavingLoad:
    """A producer whose rate rises and falls, so that the plots are not flat. It sends only during run()."""

    def __init__(self, cluster: Cluster) -> None:
        self._producer = rdkafka.producer(cluster, acks="all", linger_ms=20)
        self._started = time.monotonic()
        self._sent = 0

    def run(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while (now := time.monotonic()) < end:
            age = now - self._started
            due = int(RECORDS_PER_S * (age + 5 * math.sin(age / 17) + 0.4 * math.sin(age / 4)))
            for number in range(self._sent, due):
                self._producer.produce(TOPIC, key=str(number), value=RECORD)
            self._sent = due
            self._producer.poll(0.02)


def test_take_the_picture(context: Context) -> None:
    cluster = three_nodes(context).start()
    rdkafka.create(cluster, TOPIC, 12, replicas=3)
    for group in ("billing", "shipping"):
        Process([MOLDAU, "consume", TOPIC, "--group", group, "--bootstrap-server", cluster.bootstrap], os.devnull)
    active = Console(cluster.brokers[1]).get("/controller")["node_id"]
    shown, stopped = (number for number in cluster.brokers if number != active)
    with console_of(cluster.brokers[shown]) as page:
        expect(region(page, "Health")).to_contain_text("The cluster is healthy")
        load = WavingLoad(cluster)
        load.run(95)
        cluster.brokers[stopped].stop()
        load.run(35)
        expect(region(page, "Health").get_by_role("heading")).to_have_text(f"Broker {stopped} is down.")
        expect(region(page, "Throughput")).not_to_contain_text(" 0 B/s")
        page.screenshot(path=PICTURE)
