"""Figures of quorum acknowledgements, on the three nodes of figures_cluster.py. Apache Kafka has only acks=all."""
import contextlib
import signal
import threading
from collections.abc import Iterator
from typing import Any

from figures import Figure, Setting, loadgen, millions, notes, with_cpu
from figures_cluster import OPEN, ClusterSubject, _controller_of, _failover, _in_turn, _warm
from harness.client import call

QUORUM = {"quorum.required.acks": "2"}
STALL_S, RUN_S = 1, 2


def enable_feature(subject: ClusterSubject) -> None:
    response = call(subject.port, "UpdateFeatures", 2, {"timeout_ms": 30000, "validate_only": False, "feature_updates": [
        {"feature": "quorum.acks.version", "max_version_level": 1, "upgrade_type": 1}]})
    assert response["error_code"] == 0, response


@contextlib.contextmanager
def stalling_follower(subject: ClusterSubject) -> Iterator[None]:
    """Stops a node that is neither the leader nor the active controller for 1 s of every 3."""
    follower = subject.cluster.brokers[3 if _controller_of(subject.port)[0] != 3 else 2].process
    done = threading.Event()

    def stall() -> None:
        while not done.wait(RUN_S):
            follower.signal(signal.SIGSTOP)
            done.wait(STALL_S)
            follower.signal(signal.SIGCONT)
    thread = threading.Thread(target=stall)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


def open_loop(subject: ClusterSubject, secs: float, quorum: bool, stalls: bool) -> float:
    topic = subject.fresh_topic(configs=QUORUM if quorum else None)
    with stalling_follower(subject) if stalls else contextlib.nullcontext():
        result, cpu = with_cpu(subject.cpu_seconds, lambda: loadgen(subject.port, topic, OPEN, secs))
    notes.append(f"{subject.name}, {'quorum' if quorum else 'acks=all'}, {'with' if stalls else 'without'} stalls: "
                 f"{result['samples']:,} samples, p50 {result['p50_ms']} ms, p99 {result['p99_ms']} ms, "
                 f"p99.9 {result['p999_ms']} ms, CPU {cpu / millions(result):.0f} s/million.")
    return float(result["p999_ms"])


def latency(setting: Setting) -> Any:
    secs = vars(setting.options)["secs"]

    def warm(subject: ClusterSubject) -> None:
        if subject.name == "moldau":
            enable_feature(subject)
        _warm(setting, subject, OPEN)
        subject.freeze()

    def measure(subject: ClusterSubject) -> float:
        subject.thaw()
        is_moldau = subject.name == "moldau"
        if is_moldau:
            for quorum, stalls in ((False, False), (False, True), (True, False)):
                open_loop(subject, secs, quorum, stalls)
        value = open_loop(subject, secs, quorum=is_moldau, stalls=True)
        subject.freeze()
        return value
    return _in_turn(setting, warm, measure)


def failover(setting: Setting) -> Any:
    def measure(subject: ClusterSubject) -> float:
        ordinary = float(_failover(subject))
        if subject.name != "moldau":
            return ordinary
        enable_feature(subject)
        notes.append(f"moldau, failover of ordinary partitions: {ordinary:.0f} ms.")
        return float(_failover(subject, QUORUM))
    return _in_turn(setting, lambda subject: _warm(setting, subject, OPEN), measure)


FIGURES = [
    Figure("quorum", "three nodes: open loop, one follower stalls for 1 s of every 3; quorum.required.acks=2, Kafka acks=all: p99.9",
           "ms", latency),
    Figure("quorum-failover", "the leader of 1,000 quorum partitions is killed: from its fencing to the last first acknowledged produce",
           "ms", failover),
]
