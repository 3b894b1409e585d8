"""Figures of quorum acknowledgements, on the three nodes of figures_cluster.py. Apache Kafka has only acks=all."""
import collections
import contextlib
import dataclasses
import functools
import json
import pathlib
import statistics
import time
import urllib.request
from collections.abc import Callable, Sequence
from typing import Any

import latency_plot
from figures import Figure, Setting, loadgen, millions, notes, with_cpu
from figures_cluster import LED, OPEN, THAWED_SECS, ClusterSubject, _controller_of, _failover, _in_turn, _warm
from harness.broker import MOLDAU
from harness.client import Connection, call
from harness.metadata_log import MetadataLog
from harness.pauses import RUN_S, STALL_S, paused_repeatedly
from harness.processes import run
from harness.waiting import wait_until

QUORUM = {"quorum.required.acks": "2"}
MIN_SECS = 20  # 10,000 samples a run


def enable_feature(subject: ClusterSubject) -> None:
    response = call(subject.port, "UpdateFeatures", 2, {"timeout_ms": 30000, "validate_only": False, "feature_updates": [
        {"feature": "quorum.acks.version", "max_version_level": 1, "upgrade_type": 1}]})
    assert response["error_code"] == 0, response


def node_of_role(subject: ClusterSubject, controller: bool = False) -> int:
    """The active controller, or a node that is neither that nor node 1."""
    active = int(_controller_of(subject.port)[0])
    return active if controller else 3 if active != 3 else 2


@dataclasses.dataclass(frozen=True)
class Variant:
    broker: str
    quorum: bool
    stalls: bool = False

    @property
    def name(self) -> str:
        return f"{'Moldau' if self.broker == 'moldau' else 'Apache Kafka'}, {'quorum.required.acks=2' if self.quorum else 'acks=all'}"

    def timeline(self, setting: Setting) -> pathlib.Path:
        return setting.folder / f"timeline-{self.broker}-{self.quorum}-{self.stalls}"


results: dict[Variant, list[dict[str, float]]] = collections.defaultdict(list)  # of latency(), one for each run


def variants(broker: str) -> list[Variant]:
    """The last one gives the figure `quorum`."""
    return [Variant(broker, quorum, stalls) for quorum in ((False, True) if broker == "moldau" else (False,)) for stalls in (False, True)]


def open_loop(subject: ClusterSubject, variant: Variant, secs: float, *arguments: object) -> dict[str, float]:
    topic = subject.fresh_topic(configs=QUORUM if variant.quorum else None)
    with paused_repeatedly(subject.cluster.brokers[node_of_role(subject)]) if variant.stalls else contextlib.nullcontext():
        result, cpu = with_cpu(subject.cpu_seconds, lambda: loadgen(subject.port, topic, [*OPEN, *arguments], secs))
    return {**result, "cpu": cpu / millions(result)}


def warm(setting: Setting, subject: ClusterSubject) -> None:
    if subject.name == "moldau":
        enable_feature(subject)
    _warm(setting, subject, OPEN)


def spread(values: Sequence[float], digits: int) -> str:
    return f"{statistics.median(values):.{digits}f} ({min(values):.{digits}f}–{max(values):.{digits}f})"


def note_latencies() -> None:
    notes.extend(["", "| topic | the paused node | produce p50, ms | produce p99.9, ms | produce to consume p99.9, ms |",
                  "| --- | --- | ---: | ---: | ---: |"])
    for variant, runs in results.items():
        cells = [spread([result[key] for result in runs], 0 if runs[0][key] > 100 else 2) for key in ("p50_ms", "p999_ms", "consume_p999_ms")]
        paused = "a follower" if variant.stalls else "none"
        notes.append(f"| {variant.name} | {paused} | {' | '.join(cells)} |")
    notes.extend(["", f"At least {min(result['samples'] for runs in results.values() for result in runs):,} samples a run."])


def latency(setting: Setting) -> Any:
    """The cluster that isn't measured is stopped, as in cluster-open."""
    options = vars(setting.options)
    secs = max(options["secs"], MIN_SECS)

    def warm_and_stop(subject: ClusterSubject) -> None:
        warm(setting, subject)
        subject.freeze()

    def measure(subject: ClusterSubject) -> float:
        subject.thaw()
        loadgen(subject.port, subject.fresh_topic(), OPEN, THAWED_SECS if subject.name == "kafka" else 1)
        for variant in variants(subject.name):
            results[variant].append(open_loop(subject, variant, secs, "--tail", 1, "--timeline", variant.timeline(setting)))
        subject.freeze()
        return results[variants(subject.name)[-1]][-1]["p999_ms"]
    runs = _in_turn(setting, warm_and_stop, measure, {"broker.stall.threshold.ms": "0"})  # figures_slow.py has the verdict
    note_latencies()
    if options["plot"]:
        stalled = sorted((variant for variant in results if variant.stalls), key=lambda variant: variant.broker)
        latency_plot.draw(options["plot"], f"One of two followers stops for {STALL_S} s of every {STALL_S + RUN_S}",
                          {variant.name: variant.timeline(setting) for variant in stalled})
    return runs


def share_of_limit(key: str, setting: Setting) -> Any:
    """A quorum topic's latency with stalls may be 1.5 times that without, or 2 ms more."""
    if not results:
        latency(moldau_alone(setting))
    calm, stalled = (results.get(Variant("moldau", True, stalls), []) for stalls in (False, True))
    return {"moldau": [b[key] / max(1.5 * a[key], a[key] + 2) for a, b in zip(calm, stalled, strict=True)]}


def moldau_alone(setting: Setting) -> Setting:
    return dataclasses.replace(setting, subjects=[name for name in setting.subjects if name == "moldau"])


def ratio(setting: Setting, unit: str, measure: Callable[[ClusterSubject, bool], float]) -> Any:
    """`measure` of a quorum topic divided by that of an ordinary one, on one cluster. They take turns to go first."""
    values: dict[bool, list[float]] = {False: [], True: []}

    def pair(subject: ClusterSubject) -> float:
        for quorum in (False, True) if len(values[True]) % 2 == 0 else (True, False):
            values[quorum].append(measure(subject, quorum))
        return values[True][-1] / values[False][-1]
    runs = _in_turn(moldau_alone(setting), lambda subject: warm(setting, subject), pair)
    if runs:
        notes.append(f"{unit}: acks=all {spread(values[False], 0)}, quorum.required.acks=2 {spread(values[True], 0)}.")
    return runs


def cpu(setting: Setting) -> Any:
    return ratio(setting, "CPU of all nodes in s/million",
                 lambda subject, quorum: open_loop(subject, Variant("moldau", quorum), vars(setting.options)["secs"])["cpu"])


def controller_admin(subject: ClusterSubject) -> str:
    return f"127.0.0.1:{subject.cluster.brokers[_controller_of(subject.cluster.any_alive().port)[0]].admin_port}"


def clean_elections(subject: ClusterSubject) -> int:
    with urllib.request.urlopen(f"http://{controller_admin(subject)}/metrics") as page:
        return next(int(line.split()[-1]) for line in page if line.startswith(b'moldau_quorum_acks_elections_total{kind="clean"}'))


def ms_since_fencing(subject: ClusterSubject, topic: str, broker: int) -> float:
    """By the controller's clock. Polling Metadata would notice the fencing too late to include the quorum's extra commits."""
    now_ms = time.time() * 1000
    history = run([MOLDAU, "controller", "partition", topic, "0", "--admin", controller_admin(subject), "--format", "json"], check=True)
    transitions = json.loads(history.stdout)["transitions"]
    return now_ms - next(int(t["at_ms"]) for t in transitions if t["after"]["leader"] != broker)


def await_slack(subject: ClusterSubject) -> None:
    """A new partition is elected from log ends only once its leader has proposed slack."""
    with Connection(subject.cluster.brokers[_controller_of(subject.port)[0]].controller_port) as connection:
        log, with_slack = MetadataLog(connection), set[int]()

        def all_have_slack() -> bool:
            for record in log.follow():
                if record.name == "Topic":
                    with_slack.clear()
                elif record.name == "PartitionChange" and record.fields.get("slack", -1) > 0:
                    with_slack.add(record.fields["partition_id"])
            return len(with_slack) == LED
        wait_until(all_have_slack, 60, "slack for each partition")


def failover(setting: Setting) -> Any:
    def measure(subject: ClusterSubject, quorum: bool) -> float:
        before = clean_elections(subject)
        took = float(_failover(subject, QUORUM if quorum else None, functools.partial(ms_since_fencing, subject),
                               functools.partial(await_slack, subject) if quorum else None))
        elected = clean_elections(subject) - before
        assert elected == (LED if quorum else 0), f"{elected} leaders were elected from log ends"
        return took
    return ratio(setting, "Failover in ms", measure)


FIGURES = [
    Figure("quorum", "three nodes: open loop, one follower stalls for 1 s of every 3; quorum.required.acks=2, Kafka acks=all: p99.9",
           "ms", latency),
    Figure("quorum-produce", "the same: produce p99.9 of the quorum topic", "of its limit",
           functools.partial(share_of_limit, "p999_ms"), at_most=1, group="quorum"),
    Figure("quorum-consume", "the same: produce-to-consume p99.9", "of its limit",
           functools.partial(share_of_limit, "consume_p999_ms"), at_most=1, group="quorum"),
    Figure("quorum-cpu", "the same load without stalls and consumers: CPU of a quorum topic", "times acks=all", cpu, at_most=1.1, group="quorum"),
    Figure("quorum-failover", "the leader of 1,000 quorum partitions is killed: from its fencing to the last first acknowledged produce",
           "times acks=all", failover, at_most=2, group="quorum"),
]
