"""The cost of the authorizer: small produce requests with 10,000 ACLs, against the same program without an authorizer."""
import statistics
from typing import Any

import figures
from figures import SMALL, Figure, Load, Setting, _measured, loadgen, millions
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


def _ratios(setting: Setting, name: str) -> list[float]:
    load = Load(SMALL, millions)
    options: Any = setting.options
    plain, secured = (new_subject(name, setting.folder / f"{name}-{kind}", properties)
                      for kind, properties in (("plain", {}), ("acls", SECURED)))
    costs: dict[Any, list[float]] = {plain: [], secured: []}
    try:
        for subject in costs:
            subject.start()
        acls = _acls()
        for first in range(0, ACLS, 2000):
            create_acls([secured.port], acls[first:first + 2000])
        if name == "kafka":
            for subject in costs:
                loadgen(subject.port, subject.fresh_topic(), SMALL, options.warmup)
        for _ in range(options.runs):
            for subject, runs in costs.items():
                result, cpu = _measured(subject, load, options.secs)
                runs.append(cpu / millions(result))
    finally:
        for subject in costs:
            subject.stop()
    figures.notes.append(f"ACLs, {name}: {statistics.median(costs[secured]):.2f} CPU seconds for a million requests with them, "
                         f"{statistics.median(costs[plain]):.2f} without an authorizer.")
    return [with_acls / without for with_acls, without in zip(costs[secured], costs[plain], strict=True)]


def _measure(setting: Setting) -> dict[str, list[float]]:
    return {name: _ratios(setting, name) for name in setting.brokers()}


FIGURES = [Figure("acls", "small produce with 10,000 ACLs: CPU, relative to no authorizer", "times", _measure, at_most=1.05)]
