"""The cost of the authorizer: small produce requests with 10,000 ACLs, against the same program without an authorizer.

The difference is smaller than the drift of a machine over ten seconds. So in each run two new nodes take turns of about one second,
in the order ABBA, and the run's value is the ratio of their totals.
"""
import dataclasses
import functools
import shutil
import statistics
from typing import Any

import figures
from figures import SMALL, Figure, Setting, loadgen, millions, with_cpu
from subjects import new_subject
from harness.acls import AUTHORIZER, CLUSTER, acl, create_acls

ACLS = 10_000
# The producer is no super user. Resources without an ACL stay open, so that the node and the benchmark can set themselves up.
SECURED = {**AUTHORIZER, "allow.everyone.if.no.acl.found": "true"}


def _acls() -> list[dict[str, object]]:
    """A third each: other users on the measured topics, other topics, and other prefixes that sort next to the measured topics."""
    acls = [acl("ANONYMOUS", "All", "Cluster", CLUSTER), acl("ANONYMOUS", "All", "Topic", "bench-", prefixed=True)]
    for n in range(ACLS - len(acls)):
        name = ("bench-", f"topic-{n}", f"bench-0{n}")[n % 3]
        acls.append(acl(f"user-{n}", "Write", "Topic", name, prefixed=n % 3 != 1, deny=n % 2 == 0))
    return acls


@dataclasses.dataclass
class _Side:
    subject: Any
    topic: str = ""
    cpu_seconds: float = 0
    million_requests: float = 0

    def take_turn(self, secs: float) -> None:
        load = functools.partial(loadgen, self.subject.port, self.topic, SMALL, secs, warmup=0)
        result, cpu = with_cpu(self.subject.cpu_seconds, load)
        self.cpu_seconds += cpu
        self.million_requests += millions(result)

    def cost(self) -> float:
        return self.cpu_seconds / self.million_requests


def _run(setting: Setting, name: str) -> tuple[_Side, _Side]:
    """The node without an authorizer, and the one with the ACLs."""
    options: Any = setting.options
    folder = setting.folder / name
    plain, secured = _Side(new_subject(name, folder / "plain")), _Side(new_subject(name, folder / "acls", SECURED))
    try:
        for side in (plain, secured):
            side.subject.start()
        acls = _acls()
        for first in range(0, ACLS, 2000):
            create_acls([secured.subject.port], acls[first:first + 2000])
        for side in (plain, secured):
            side.topic = side.subject.fresh_topic()
            loadgen(side.subject.port, side.topic, SMALL, options.warmup if name == "kafka" else 0.5, warmup=0)
        rounds = max(1, round(options.secs / 2))
        for side in (plain, secured, secured, plain) * rounds:
            side.take_turn(options.secs / (2 * rounds))
    finally:
        for side in (plain, secured):
            side.subject.stop()
        shutil.rmtree(folder, ignore_errors=True)
    return plain, secured


def _ratios(setting: Setting, name: str) -> list[float]:
    options: Any = setting.options
    runs = [_run(setting, name) for _ in range(options.runs)]
    figures.notes.append(f"ACLs, {name}: {statistics.median(secured.cost() for _, secured in runs):.2f} CPU seconds for a million requests "
                         f"with them, {statistics.median(plain.cost() for plain, _ in runs):.2f} without an authorizer; at least "
                         f"{min(side.million_requests for run in runs for side in run):.2f} million requests for each node and run.")
    return [secured.cost() / plain.cost() for plain, secured in runs]


def _measure(setting: Setting) -> dict[str, list[float]]:
    return {name: _ratios(setting, name) for name in setting.brokers()}


FIGURES = [Figure("acls", "small produce with 10,000 ACLs: CPU, relative to no authorizer", "times", _measure, at_most=1.05)]
