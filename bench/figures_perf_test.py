"""Kafka's kafka-producer-perf-test.sh and kafka-consumer-perf-test.sh, with default client settings, against one node."""
import concurrent.futures
import csv
import functools
import re
from collections.abc import Callable
from typing import Any

import jit
from figures import Figure, Runs, Setting, SharedRuns, single_nodes, with_cpu
from harness.processes import run
from kafka import kafka

RECORD_BYTES = 1024
RECORDS_PER_SEC = 100_000  # of --secs: the tools run for a number of records
STEADY_RATE = 50_000
TOOL_JVM = ["-Xmx512M", *kafka.BROKER_JVM]  # as their scripts start them


def run_tool(subject: Any, tool: str, topic: str, records: int, *arguments: object) -> tuple[str, float]:
    """Its output, and the node's CPU in s/GB."""
    common = ["--bootstrap-server", subject.bootstrap, "--topic", topic, "--num-records", records]
    command = kafka.java(kafka.TOOLS[tool], [*common, *arguments], TOOL_JVM)
    done, cpu = with_cpu(subject.cpu_seconds, lambda: run(command, within=600, check=True))
    return done.stdout, cpu / (records * RECORD_BYTES / 1e9)


def produce(subject: Any, topic: str, records: int) -> dict[str, float]:
    output, cpu = run_tool(subject, "producer-perf-test", topic, records, "--record-size", RECORD_BYTES, "--throughput", -1)
    total = re.search(rf"^{records} records sent, ([\d.]+) records/sec.* (\d+) ms 99th", output, re.MULTILINE)
    assert total, output
    return {"produce rate": float(total[1]), "produce p99": float(total[2]), "produce cpu": cpu}


def consume(subject: Any, topic: str, records: int) -> dict[str, float]:
    output, cpu = run_tool(subject, "consumer-perf-test", topic, records, "--timeout", 60_000)
    lines = output[output.index("start.time"):].splitlines()
    total = next(csv.DictReader([lines[0], lines[-1]], skipinitialspace=True))
    assert int(total["data.consumed.in.nMsg"]) == records, output
    return {"consume rate": float(total["fetch.nMsg.sec"]), "consume cpu": cpu}


def run_in_turn(subject: Any, secs: float) -> dict[str, float]:
    topic, records = subject.fresh_topic(), round(RECORDS_PER_SEC * secs)
    return produce(subject, topic, records) | consume(subject, topic, records)


def run_together(subject: Any, secs: float) -> dict[str, float]:
    topic, records = subject.fresh_topic(partitions=12), round(STEADY_RATE * secs)
    before = subject.cpu_seconds()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        consumer = pool.submit(consume, subject, topic, records)
        run_tool(subject, "producer-perf-test", topic, records, "--record-size", RECORD_BYTES, "--throughput", STEADY_RATE,
                 "--command-property", "batch.size=65536")
        consumer.result()
    return {"cpu": (subject.cpu_seconds() - before) / records * 1e6}


def measure(one_run: Callable[[Any, float], dict[str, float]], setting: Setting) -> Runs:
    options = vars(setting.options)
    runs: Runs = {}
    with single_nodes(setting, setting.brokers()) as subjects:
        for subject in subjects:
            jit.warm(setting, subject, functools.partial(one_run, subject))
        for subject in subjects * options["runs"]:
            runs.setdefault(subject.name, []).append(one_run(subject, options["secs"]))
    return runs


tools = SharedRuns(functools.partial(measure, run_in_turn))
steady = SharedRuns(functools.partial(measure, run_together))
figure = functools.partial(Figure, group="perf-test", shares_kafka=True)
FIGURES = [
    figure("producer-perf-test", "producer-perf-test, records of 1 KiB, unthrottled", "records/s", tools.of("produce rate"), above_kafka=1),
    figure("producer-perf-test-p99", "the same: p99", "ms", tools.of("produce p99")),
    figure("producer-perf-test-cpu", "the same: the node's CPU", "s/GB", tools.of("produce cpu")),
    figure("consumer-perf-test", "consumer-perf-test of those records, after the rebalance", "records/s", tools.of("consume rate"), above_kafka=1),
    figure("consumer-perf-test-cpu", "the same: the node's CPU", "s/GB", tools.of("consume cpu")),
    Figure("perf-steady", "both tools at 50,000 records/s of 1 KiB, batches of 64 KiB, 12 partitions: CPU", "µs/record", steady.of("cpu"),
           share_of_kafka=0.35, shares_kafka=True),
]
