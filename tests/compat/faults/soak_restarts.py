#!/usr/bin/env python3
"""A cluster of three is restarted node by node, again and again, under a steady load with acks=all and min.insync.replicas=2:
without creations, with topics and partitions created all the time (with and without enable.under.replicated.topic.creation), and the
same on Apache Kafka. Prints how long producers waited, and how many creations failed.

  soak_restarts.py [--rounds N] [--only NAME]      ./dev soak restarts does it
"""
import argparse
import collections
import dataclasses
import pathlib
import shutil
import statistics
import sys
import tempfile
import threading
import time

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[2])
from compat.controller.placeholders import OPTION, REPLICAS, Creations, filled, vacancies  # noqa: E402
from harness import cases, rdkafka  # noqa: E402
from harness.cluster import Cluster  # noqa: E402
from harness.load import SteadyLoad, verify  # noqa: E402
from kafka import kafka  # noqa: E402

kafka.as_shipped = True
PARTITIONS = 4
AWAY = 1000                       # records while a node is away, and as many when it is back: two seconds each


@dataclasses.dataclass
class Result:
    subject: str
    restarts: int
    seconds: float
    created: int
    failed: list
    with_vacancies: int
    took_ms: list
    refused: list
    stopped_s: list
    back_s: list  # from its start until it is in sync

    def row(self):
        took = sorted(self.took_ms)
        def at(share):
            return f"{took[min(len(took) - 1, int(len(took) * share))]:.1f}"
        reasons = collections.Counter(why.partition(": ")[2] for why in self.failed)
        failed = ", ".join(f"{count} times {why}" for why, count in reasons.items()) or "0"
        return (f"| {self.subject} | {self.restarts} in {self.seconds:.0f} s | {self.created} | {failed} | {self.with_vacancies} | {len(took)} | "
                f"{len(self.refused)} | {at(0.5)} | {at(0.99)} | {at(0.999)} | {took[-1]:.0f} | "
                f"{statistics.median(self.stopped_s):.1f} | {statistics.median(self.back_s):.1f} |")


def restarted(context, kind, rounds, creating, option, subject):
    cluster = Cluster(context, [kind] * REPLICAS, controller=None, properties={"min.insync.replicas": "2"},
                      overrides={OPTION: "true"} if option else {}).start()
    name = context.topic("load")
    rdkafka.create(cluster, name, PARTITIONS, replicas=REPLICAS)
    cluster.in_sync(name, REPLICAS)
    load = SteadyLoad(cluster, name, PARTITIONS, enable_idempotence=True)
    creations, seen, began = None, 0, time.monotonic()
    stopped_s, back_s = [], []
    try:
        load.wait_for(AWAY)
        load.took_ms.clear()  # the first ones made connections
        creations = Creations(cluster, context.topic("made")) if creating else None
        for _ in range(rounds):
            for broker in cluster.brokers.values():
                made = len(creations.topics) if creations else 0
                stopped_s.append(broker.stop())
                load.wait_for(AWAY)
                if creations and option:
                    seen += len(vacancies(cluster, creations.topics[made:-1]))
                again = time.monotonic()
                broker.start()
                cluster.in_sync(name, REPLICAS)
                back_s.append(time.monotonic() - again)
                load.wait_for(AWAY)
    finally:
        topics = creations.end() if creations else []
        load.end()
    took = time.monotonic() - began
    failed = creations.failures if creations else []
    verify(cluster, load, once=True)
    if option:
        filled(cluster, topics)
    cluster.stop()
    result = Result(subject, rounds * REPLICAS, took, len(topics) + (creations.grown if creations else 0), failed, seen, load.took_ms, load.refused, stopped_s, back_s)
    print("  " + result.row(), flush=True)
    return result


HEAD = ("| | restarts | creations | failed | seen with vacancies | records | refused | half within ms | 99 % | 99.9 % | at most | a stop, s | "
        "until in sync, s |\n"
        "| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |")
# The kind of node, whether topics are created, whether the option is on, and the row's title.
SUBJECTS = {"moldau": ("moldau", False, True, "Moldau"), "moldau_creating": ("moldau", True, True, "Moldau, with creations"),
            "moldau_without_option": ("moldau", True, False, "Moldau, with creations, without the option"),
            "kafka": ("kafka", False, False, "Apache Kafka"), "kafka_creating": ("kafka", True, False, "Apache Kafka, with creations")}


def soak(name, rounds, folder):
    """Runs and checks one subject, and returns its row of the table."""
    kind, creating, option, subject = SUBJECTS[name]
    with cases.Context(argparse.Namespace(broker=kind), folder, f"soak_{name}") as context:
        result = restarted(context, kind, rounds, creating, option, subject)
    if option:
        assert not result.failed, result.failed[:3]
        assert not result.refused, f"{len(result.refused)} records were refused: {set(result.refused)}"
        assert not creating or result.with_vacancies, "none was created while a node was away"
    return result.row()


def main():
    parser = argparse.ArgumentParser(description="rolling restarts under load")
    parser.add_argument("--rounds", type=int, default=5, help="how often each node is restarted")
    parser.add_argument("--only", choices=SUBJECTS, action="append")
    options = parser.parse_args()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="moldau-soak-"))
    print(f"data and logs are in {folder}, and stay there after a failure", flush=True)
    rows = [soak(name, options.rounds, folder) for name in options.only or SUBJECTS]
    print(HEAD, *rows, sep="\n")
    shutil.rmtree(folder, ignore_errors=True)
    return 0


if __name__ == "__main__":
    threading.excepthook = lambda args: print(f"  thread ended: {args.exc_value!r}", flush=True)
    sys.exit(main())
