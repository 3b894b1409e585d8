"""Creates topics while brokers are missing, and watches their placeholder replicas (KIP-409)."""
import threading
import time

from harness.client import Closed, call
from harness.topics import topic_metadata, try_create
from harness.waiting import wait_until

OPTION = "enable.under.replicated.topic.creation"
REPLICAS = 3
RETRIES_S = 30  # an administrator's client goes on for so long
PASSING = {7, 41}  # REQUEST_TIMED_OUT, NOT_CONTROLLER: what a client tries again


def partition(broker, name):
    """Replicas, ISR and offline replicas of its only one; none as long as the broker doesn't know it."""
    answer = topic_metadata(broker, name)
    if not answer["partitions"]:
        return [], [], []
    found = answer["partitions"][0]
    return found["replica_nodes"], found["isr_nodes"], found["offline_replicas"]


class Creations:
    """A topic, and partitions for an older one, every 200 ms; by a client that retries what clients retry."""

    def __init__(self, cluster, prefix):
        self.cluster, self.prefix = cluster, prefix
        self.topics, self.grown, self.failures = [], 0, []
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _asked(self, ask):
        """None, or why it failed: it is asked of one broker after the other."""
        until, seen = time.monotonic() + RETRIES_S, None
        while time.monotonic() < until:
            for broker in self.cluster.brokers.values():
                try:
                    code = ask(broker)
                except (OSError, Closed) as e:
                    seen = repr(e)
                    continue
                if code == 0:
                    return None
                if code not in PASSING:
                    return f"error {code}"
                seen = f"error {code}"
            self._stop.wait(0.1)
        return f"not within {RETRIES_S} s: {seen}"

    def _create(self, name):
        def ask(broker):
            asked.append(broker)
            code = try_create(broker, name, REPLICAS)["error_code"]
            return 0 if code == 36 and len(asked) > 1 else code  # it was made by the question that got no answer
        asked = []
        return self._asked(ask)

    def _grow(self, name):
        asked = []

        def ask(broker):
            asked.append(broker)
            code = call(broker.port, "CreatePartitions", 3, {"timeout_ms": 30000, "validate_only": False, "topics": [
                {"name": name, "count": 2, "assignments": None}]})["results"][0]["error_code"]
            return 0 if code == 37 and len(asked) > 1 else code
        return self._asked(ask)

    def _run(self):
        while not self._stop.wait(0.2):
            name = f"{self.prefix}-{len(self.topics)}"
            why = self._create(name)
            self.topics.append(name)
            if why is None and len(self.topics) % 5 == 0:
                why = self._grow(name)
                self.grown += 1
            if why:
                self.failures.append(f"{name}: {why}")

    def end(self):
        self._stop.set()
        self._thread.join(RETRIES_S + 10)
        return self.topics


def vacancies(cluster, topics):
    found = {}
    for topic in topics:
        for index, p in cluster.partitions(topic).items():
            if min(p["replica_nodes"]) < 0 or len(p["isr_nodes"]) < REPLICAS:
                found[f"{topic}-{index}"] = p["replica_nodes"], p["isr_nodes"]
    return found


def filled(cluster, topics):
    left = list(topics)

    def whole():
        left[:] = [t for t in left if vacancies(cluster, [t])]
        return not left
    wait_until(whole, 60, lambda: f"places that nobody has: {vacancies(cluster, left)}")
