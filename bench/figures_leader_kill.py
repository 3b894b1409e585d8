"""The longest wait of an idempotent producer with default settings when a partition's leader gets kill -9.

Each of three nodes leads two of six partitions. A librdkafka producer and a Java producer run through the same kill."""
import contextlib
import functools
import time
from collections.abc import Iterator

from app_client import CLIENTS, Application, Client
from figures import Figure, Setting
from figures_cluster import OPEN, PARTITIONS, ClusterSubject, _controller_of, _warm

RATE = 500
LOAD_BEFORE_S = 2
IN_FLIGHT_S = 0.1  # a record that was sent this long before the kill may still wait for its acknowledgement
NAMES = {False: "leader-kill", True: "leader-kill-controller"}  # by whether the leader is also the active controller

results: dict[bool, dict[str, list[dict[Client, float]]]] = {}  # as NAMES, then by broker


def longest_waits(subject: ClusterSubject, controller: bool) -> dict[Client, float]:
    topic = subject.fresh_topic(leader=None)
    with contextlib.ExitStack() as stack:
        producers = {client: stack.enter_context(Application(client, subject.bootstrap, topic, RATE, 0)) for client in reversed(CLIENTS)}
        time.sleep(LOAD_BEFORE_S)
        active = _controller_of(subject.port)[0]
        leaders = {partition["leader_id"] for partition in subject.cluster.partitions(topic).values()}
        victim = min(leader for leader in leaders if (leader == active) == controller)
        killed = time.time()
        subject.cluster.brokers[victim].kill9()
        subject.cluster.wait_for(topic, lambda partition: partition["leader_id"] not in (victim, -1), "new leaders")
        time.sleep(1)  # the load goes on while the producers find the new leaders
        waits = {client: max(sample.wait_ms for sample in producer.finish() if sample.sent >= killed - IN_FLIGHT_S)
                 for client, producer in producers.items()}
    subject.cluster.brokers[victim].start()
    subject.until_served(topic, PARTITIONS)
    return waits


def measure_kills(setting: Setting) -> None:
    """Starts each system once for both kinds of leader."""
    results.update({controller: {} for controller, name in NAMES.items() if setting.wants(name)})
    for name in setting.brokers():
        subject = ClusterSubject(name, setting.folder / name)
        try:
            subject.start()
            _warm(setting, subject, OPEN)
            for controller, runs in results.items():
                runs[name] = [longest_waits(subject, controller) for _ in range(vars(setting.options)["runs"])]
        finally:
            subject.stop()


def measure(controller: bool, client: Client, setting: Setting) -> dict[str, list[float]]:
    if not results:
        measure_kills(setting)
    return {name: [run[client] for run in runs] for name, runs in results[controller].items()}


def figures_of(controller: bool, name: str) -> Iterator[Figure]:
    victim = "a leader that is also the active controller" if controller else "a leader"
    for client in CLIENTS:
        yield Figure(name + client.suffix, f"three nodes: kill -9 of {victim}: longest wait of an idempotent producer, {client.title}", "ms",
                     functools.partial(measure, controller, client), at_most=1000, group=name)


FIGURES = [figure for controller, name in NAMES.items() for figure in figures_of(controller, name)]
