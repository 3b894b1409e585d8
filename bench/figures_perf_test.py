"""Kafka's kafka-producer-perf-test.sh and kafka-consumer-perf-test.sh, with default client settings, against one node."""
import csv
import functools
import re
import time
from typing import Any

from figures import Figure, Runs, Setting, SharedRuns, single_nodes, with_cpu
from harness.processes import run
from kafka import kafka

RECORD_BYTES = 1024
RECORDS_PER_SEC = 100_000  # of --secs: the tools run for a number of records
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


def run_tools(subject: Any, records: int) -> dict[str, float]:
    topic = subject.fresh_topic()
    return produce(subject, topic, records) | consume(subject, topic, records)


@SharedRuns
def tools(setting: Setting) -> Runs:
    options = vars(setting.options)
    records = round(RECORDS_PER_SEC * options["secs"])
    runs: Runs = {}
    with single_nodes(setting, setting.brokers()) as subjects:
        for subject in subjects:
            warm_at = time.monotonic() + options["warmup"]
            while subject.name == "kafka" and time.monotonic() < warm_at:
                run_tools(subject, records)
        for subject in subjects * options["runs"]:
            runs.setdefault(subject.name, []).append(run_tools(subject, records))
    return runs


figure = functools.partial(Figure, group="perf-test", shares_kafka=True)
FIGURES = [
    figure("producer-perf-test", "producer-perf-test, records of 1 KiB, unthrottled", "records/s", tools.of("produce rate"), above_kafka=1),
    figure("producer-perf-test-p99", "the same: p99", "ms", tools.of("produce p99")),
    figure("producer-perf-test-cpu", "the same: the node's CPU", "s/GB", tools.of("produce cpu")),
    figure("consumer-perf-test", "consumer-perf-test of those records, after the rebalance", "records/s", tools.of("consume rate"), above_kafka=1),
    figure("consumer-perf-test-cpu", "the same: the node's CPU", "s/GB", tools.of("consume cpu")),
]
