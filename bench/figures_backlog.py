"""What it costs to fetch 2 GB from the page cache, in segments of 256 MiB: just after the writes, and later."""
import functools
import os
from typing import Any

import jit
from figures import FETCH, LARGE, ROLLING, Figure, Runs, Setting, SharedRuns, gigabytes, loadgen, single_nodes, with_cpu

BATCHES = 2 * 10**9 // (16 << 10)


def age(subject: Any, topic: str) -> None:
    """Makes Moldau verify the segments again, as it does with bytes that it has not seen for a minute."""
    for path in subject.brokers[0].data.glob(f"{topic}-*/*.log"):
        os.utime(path)


def fill(subject: Any) -> str:
    topic: str = subject.fresh_topic(ROLLING)
    loadgen(subject.port, topic, [*LARGE, "--requests", BATCHES], 600, warmup=0)
    return topic


def fetch_cpu(subject: Any, topic: str, secs: float, *arguments: object) -> float:
    result, cpu = with_cpu(subject.cpu_seconds, lambda: loadgen(subject.port, topic, [*FETCH, *arguments], secs, warmup=0))
    return float(cpu / gigabytes(result))


def one_run(subject: Any, secs: float) -> dict[str, float]:
    topic = fill(subject)
    values = {"recent": fetch_cpu(subject, topic, secs)}
    age(subject, topic)
    values["closed"] = fetch_cpu(subject, topic, secs)
    age(subject, topic)
    return values | {"once": fetch_cpu(subject, topic, 600, "--once", 1)}


@SharedRuns
def backlog(setting: Setting) -> Runs:
    options = vars(setting.options)
    runs: Runs = {}
    with single_nodes(setting, setting.brokers()) as subjects:
        for subject in subjects:
            jit.warm(setting, subject, functools.partial(fetch_cpu, subject, fill(subject)))
        for subject in subjects * options["runs"]:
            runs.setdefault(subject.name, []).append(one_run(subject, options["secs"]))
    return runs


figure = functools.partial(Figure, group="backlog", shares_kafka=True)
FIGURES = [
    figure("fetch-recent", "4 connections fetch 2 GB of recent writes again and again: CPU", "s/GB", backlog.of("recent"), share_of_kafka=0.6),
    figure("fetch-closed", "the same for older, cached segments", "s/GB", backlog.of("closed"), share_of_kafka=0.7),
    figure("fetch-once", "a single pass over older, cached segments", "s/GB", backlog.of("once"), share_of_kafka=1),
]
