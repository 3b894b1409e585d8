"""What a request and an idle node cost in allocations, system calls, locks and hops, and how that changes with the lanes. Moldau alone."""
import contextlib
import time
from collections.abc import Iterator, Sequence
from typing import Any

from figures import FETCH, LARGE, OPEN, Figure, Runs, Setting, SharedRuns, loadgen, notes
from figures_synced import PRODUCERS, SYNCED
from meter import PROGRAM, Counts, MeteredNode, can_count_system_calls

LANES = (2, 16, 64)
LOADS = {"producers": PRODUCERS, "synced": SYNCED}
COSTS = ("allocations", "system calls", "allocated bytes", "hops", "locks", "wake-ups")
LOAD_SECS = 1  # counts need no long run
IDLE_RUNS = 6  # times --secs: by default 60 s, the longest interval of the checkpoints


def per_request(node: MeteredNode, topic: str, arguments: Sequence[Any]) -> Counts:
    loadgen(node.subject.port, topic, arguments, LOAD_SECS / 4, warmup=0)  # opens files and fills caches
    with node.counting() as counts:
        result = loadgen(node.subject.port, topic, arguments, LOAD_SECS, warmup=0)
    return {key: count / result["requests"] for key, count in counts.items()}


def as_runs(results: dict[str, Counts]) -> Runs:
    notes.append(f"Counts are from one run of {PROGRAM}.")
    if not can_count_system_calls():
        notes.append("System calls were not counted: that needs perf, and permission to use the tracepoint raw_syscalls:sys_enter.")
    return {"moldau": [{f"{name} {cost}": count for name, counts in results.items() for cost, count in counts.items()}]}


@SharedRuns
def count_loads(setting: Setting) -> Runs:
    if "moldau" not in setting.subjects:
        return {}
    results = {}
    with MeteredNode(setting.folder, LANES[0]) as node:
        for name, load in LOADS.items():
            results[f"counts-{name}"] = per_request(node, node.subject.fresh_topic(load.topic, load.partitions), load.arguments)
        topic = node.subject.fresh_topic()
        for name, arguments in (("produce", LARGE), ("fetch", FETCH), ("open", OPEN)):
            results[f"counts-{name}"] = per_request(node, topic, arguments)
    return as_runs(results)


@SharedRuns
def count_lanes(setting: Setting) -> Runs:
    if "moldau" not in setting.subjects:
        return {}
    results = {}
    secs = IDLE_RUNS * vars(setting.options)["secs"]
    with contextlib.ExitStack() as running:
        nodes = {lanes: running.enter_context(MeteredNode(setting.folder / str(lanes), lanes)) for lanes in LANES}
        for node in nodes.values():
            node.subject.create("lanes", PRODUCERS.partitions)
        with contextlib.ExitStack() as counting:
            idle = {lanes: counting.enter_context(node.counting()) for lanes, node in nodes.items()}
            time.sleep(secs)
        for lanes, node in nodes.items():
            memory = {"memory": node.subject.process.resident_bytes() / 1e6}
            results[f"lanes-{lanes}-idle"] = {key: count / secs for key, count in idle[lanes].items()} | memory
            results[f"lanes-{lanes}"] = per_request(node, "lanes", PRODUCERS.arguments)
    return as_runs(results)


def figures_of(runs: SharedRuns, name: str, title: str, costs: Sequence[str], unit: str) -> Iterator[Figure]:
    for cost in costs:
        yield Figure(f"{name}-{cost.replace(' ', '-')}", f"{title}: {cost}", unit, runs.of(f"{name} {cost}"), group=name.split("-")[0])


def all_figures() -> Iterator[Figure]:
    for name in (*LOADS, "produce", "fetch", "open"):
        yield from figures_of(count_loads, f"counts-{name}", f"the load of `{name}`", COSTS[:2], "per request")
    for lanes in LANES:
        yield from figures_of(count_lanes, f"lanes-{lanes}", f"{lanes} lanes, 64 producers", COSTS, "per request")
        yield from figures_of(count_lanes, f"lanes-{lanes}-idle", f"{lanes} lanes, idle", COSTS, "per second")
        yield from figures_of(count_lanes, f"lanes-{lanes}-idle", f"{lanes} lanes, idle", ["memory"], "MB")


FIGURES = list(all_figures())
