"""One of three nodes keeps stalling, while each leads a third of the partitions. Three producers run with their default settings."""
import contextlib
import functools
import statistics
import time
from typing import NamedTuple

import jit
from app_client import PRODUCERS, Application, Sample
from figures import Figure, Runs, Setting, SharedRuns, notes
from figures_cluster import PARTITIONS, ClusterSubject
from figures_quorum import QUORUM, enable_feature, node_of_role
from harness.half_dead import wait_until_out
from harness.pauses import paused_repeatedly
from harness.stalled_disk import StalledDisk
from harness.waiting import NotInTime

RATE = 200  # of each producer; at 500, three Kafka nodes fall behind on two slow cores
WARM_S, CALM_S, SETTLED_S, FAULT_S = 6, 8, 12, 32
SYNC_MS = 300


class Fault(NamedTuple):
    name: str
    title: str
    verdict_s: float
    p999_ms: float


PAUSES = Fault("slow-pauses", "a node is paused for 1 s of every 3", 12, 10)
SYNCS = Fault("slow-syncs", f"each sync of a node takes {SYNC_MS} ms", 10, 20)


class Variant(NamedTuple):
    suffix: str
    title: str
    quorum: bool = False
    controller: bool = False


VARIANTS = [Variant("", "acks=all"), Variant("-quorum", "quorum.required.acks=2", quorum=True),
            Variant("-controller", "acks=all, the node is the active controller", controller=True)]


def p999(samples: list[Sample], start: float, end: float) -> float:
    return statistics.quantiles([sample.wait_ms for sample in samples if start <= sample.sent < end], n=1000, method="inclusive")[-1]


def run_once(setting: Setting, subject: ClusterSubject, fault: Fault, variant: Variant) -> dict[str, float]:
    """Only with slow syncs does the topic sync, because Kafka would not by default."""
    disks = {number: StalledDisk(node, node.data) for number, node in subject.cluster.brokers.items() if fault == SYNCS}
    with contextlib.ExitStack() as stack:
        stack.callback(subject.stop)
        subject.start()
        if variant.quorum:
            enable_feature(subject)
        subject.create("t", PARTITIONS, configs={"min.insync.replicas": "2"} | (QUORUM if variant.quorum else {})
                       | ({"flush.messages": "1"} if fault == SYNCS else {}))
        victim = node_of_role(subject, variant.controller)
        producers = {client: stack.enter_context(Application(client, subject.bootstrap, "t", RATE, 0)) for client in PRODUCERS}
        jit.warm(setting, subject, time.sleep)
        time.sleep(WARM_S + CALM_S)
        began, values = time.time(), {}
        with disks[victim].slow_syncs(SYNC_MS) if fault == SYNCS else paused_repeatedly(subject.cluster.brokers[victim]):
            with contextlib.suppress(NotInTime):
                wait_until_out(subject.cluster, "t", victim, SETTLED_S + 3, seen_by=victim % 3 + 1)
                values["verdict"] = time.time() - began
            time.sleep(began + FAULT_S - time.time())
        for client, producer in producers.items():
            samples = producer.finish()
            values[client.suffix] = p999(samples, began + SETTLED_S, began + FAULT_S)
            calm_ms = p999(samples, began - CALM_S, began - 0.1)
            notes.append(f"{fault.name}{variant.suffix}, {subject.name}, {client.title}: p99.9 of {calm_ms:.1f} ms "
                         f"before the fault; {sum(s.wait_ms > 100 for s in samples if s.sent >= began):,} records above 100 ms during it.")
    return values


def measure(fault: Fault, variant: Variant, setting: Setting) -> Runs:
    return {name: [run_once(setting, ClusterSubject(name, setting.folder / f"{fault.name}{variant.suffix}-{name}-{run}"), fault, variant)
                   for run in range(vars(setting.options)["runs"])]
            for name in setting.brokers() if name == "moldau" or not variant.quorum}


def figures_of(fault: Fault, variant: Variant) -> list[Figure]:
    runs, name = SharedRuns(functools.partial(measure, fault, variant)), fault.name + variant.suffix
    title = f"{fault.title}, {variant.title}"
    return [Figure(f"{name}-verdict", f"{title}: until it has left the ISRs", "s", runs.of("verdict"), at_most=fault.verdict_s, group="slow"),
            *(Figure(name + client.suffix, f"{title}: p99.9 from {SETTLED_S} s on, {client.title}", "ms", runs.of(client.suffix),
                     at_most=fault.p999_ms, group="slow") for client in PRODUCERS)]


FIGURES = [figure for fault in (PAUSES, SYNCS) for variant in VARIANTS for figure in figures_of(fault, variant)]
