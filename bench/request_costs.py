"""Prints, as JSON, what one request, or creating or closing one log, costs a node in counts that need no clock.
tests/system/test_request_costs.py has their limits.

  request_costs.py FOLDER
"""
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator

from figures import loadgen
from figures_backlog import age
from figures_operations import write_to_each
from meter import Counts, MeteredNode

ROUNDS, MOST_ROUNDS = 3, 8
LOGS = 1000
ONE_AT_A_TIME = ["--conns", 1, "--depth", 1]
PRODUCE = ["--mode", "produce", "--requests", 4000]
READ_ALL = ["--mode", "fetch", "--once", 1]


@contextlib.contextmanager
def tracing(pid: int, counts: Counts) -> Iterator[None]:
    """Needs no privileges, unlike perf. It slows the node, which changes no count while requests come one at a time."""
    with subprocess.Popen(["strace", "-f", "-c", "-U", "calls,name", "-p", str(pid)], stderr=subprocess.PIPE, text=True) as strace:
        try:
            assert strace.stderr
            line = strace.stderr.readline()
            assert "attached" in line, line
            yield
        finally:
            strace.send_signal(signal.SIGINT)
            table = strace.communicate()[1]
    print(table, file=sys.stderr)
    calls = {name: int(count) for count, name in re.findall(r"^ *(\d+) (\w+)$", table, re.MULTILINE)}
    counts["system calls"] = calls["total"]
    counts["syncs"] = sum(calls.get(name, 0) for name in ("fsync", "fdatasync", "syncfs"))


def bytes_read(pid: int, counter: str = "rchar") -> int:
    """From files, also by sendfile. "read_bytes" counts only those that were not in the page cache."""
    return int(dict(line.split(": ") for line in pathlib.Path(f"/proc/{pid}/io").read_text().splitlines())[counter])


def costs(node: MeteredNode, topic: str, arguments: list[object]) -> Counts:
    pid = node.subject.process.pid
    with node.counting(tracing) as counts:
        before = bytes_read(pid)
        result = loadgen(node.subject.port, topic, [*ONE_AT_A_TIME, *arguments], 120, warmup=0)
        read = bytes_read(pid) - before
    return {key: counts[key] / result["requests"] for key in ("system calls", "allocations")} | {"bytes read": read / result["bytes"]}


def log_costs(node: MeteredNode) -> dict[str, Counts]:
    def per_log(action: Callable[[], object]) -> Counts:
        os.sync()  # a node shares its syncs only while little else waits to be written
        counts: Counts = {}
        with tracing(subject.process.pid, counts):
            action()
        return {key: count / LOGS for key, count in counts.items()}

    subject = node.subject
    results = {"creation": per_log(lambda: subject.create("many", LOGS))}
    write_to_each(subject.port, "many", LOGS)
    results["stop"] = per_log(subject.broker.stop)
    subject.start()
    return results | {"idle stop": per_log(subject.broker.stop)}


def request_costs(node: MeteredNode) -> dict[str, Counts]:
    """The least of several rounds. The node's periodic work, such as growing its reserve file, can double the counts of one."""
    pid = node.subject.process.pid
    rounds: list[dict[str, Counts]] = []
    cached_rounds = 0
    while cached_rounds < ROUNDS and len(rounds) < MOST_ROUNDS:
        topic = node.subject.fresh_topic({"segment.bytes": 16 << 20}, partitions=1)
        results = {"produce": costs(node, topic, PRODUCE)}
        from_disk = bytes_read(pid, "read_bytes")
        results["recent fetch"] = costs(node, topic, READ_ALL)
        age(node.subject, topic)
        results |= {"first fetch": costs(node, topic, READ_ALL), "repeated fetch": costs(node, topic, READ_ALL)}
        rounds.append(results)
        if bytes_read(pid, "read_bytes") == from_disk:
            cached_rounds += 1
        else:
            print(f"the kernel has evicted pages, which the node verifies again: {results}", file=sys.stderr)
    return {load: {key: min(results[load][key] for results in rounds) for key in counts} for load, counts in rounds[0].items()}


def main(folder: str) -> None:
    with MeteredNode(pathlib.Path(folder), lanes=1) as node:
        print(json.dumps(request_costs(node) | log_costs(node)))


if __name__ == "__main__":
    main(*sys.argv[1:])
