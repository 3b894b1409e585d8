"""The series that dashboards and the shipped alert rules read, and the rules themselves."""
import pathlib
import re

from compat.healing.small_logs import damage_at, fill
from compat.monitoring.alert_rules import RULES, add_tls_listener, commit_offset, promtool
from compat.tiered.support import tiered_cluster
from harness import ROOT
from harness.admin_port import metrics
from harness.cases import case
from harness.certificates import Authority
from harness.cluster import Cluster
from harness.commands import moldau_json
from harness.waiting import wait_until

HERE = pathlib.Path(__file__).resolve().parent
UNCLEAN = "kafka_controller_controllerstats_uncleanleaderelections_total"


def wanted_series():
    """Pairs of a name and the labels that it must have."""
    listed = [line.split() for line in (HERE / "strimzi_series.txt").read_text().splitlines() if line and not line.startswith("#")]
    in_rules = set(re.findall(r"\b(?!moldau_backup_)(?:kafka|moldau|process)_\w+", RULES.read_text()))  # no node has a backup's series
    assert UNCLEAN in in_rules
    return [(name, set(labels)) for name, *labels in listed] + [(name, set()) for name in sorted(in_rules)]


def used_cluster(context):
    cluster = tiered_cluster(context, 3, {"offsets.topic.num.partitions": "1"})
    add_tls_listener(cluster.brokers[1], Authority(context.folder / "ca").issue("node"))
    cluster.start()
    moldau_json(cluster, "topic create t --replica-assignment 1:2:3")
    moldau_json(cluster, "topic create tiered --config remote.storage.enable=true --config confluent.value.schema.validation=true")
    moldau_json(cluster, "produce t", input=b"a\nb\n")
    wait_until(lambda: commit_offset(cluster), 60, "a committed offset")
    moldau_json(cluster, "topic trim t --before end")
    fill(cluster.brokers[1], [1], "damaged")
    damage_at(cluster.brokers[1], 5, "damaged")
    moldau_json(cluster, "storage scrub damaged --node 1", code=1)
    return cluster


@case()
def monitoring_finds_each_series_of_the_dashboards_and_alert_rules(context):
    cluster, wanted = used_cluster(context), wanted_series()

    def missing():
        samples = {sample for node in cluster.brokers.values() for sample in metrics(node)}
        found = {(sample.partition("{")[0], frozenset(re.findall(r'(\w+)="', sample))) for sample in samples}
        return [(name, labels) for name, labels in wanted if not any(name == other and labels <= has for other, has in found)]
    wait_until(lambda: not missing(), 30, missing)


@case()
def monitoring_counts_unclean_elections_only(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    one, two = cluster.brokers.values()
    moldau_json(cluster, "topic create t --replica-assignment 1")
    moldau_json(cluster, "reassign start t --to 2")
    cluster.wait_for("t", lambda p: p["replica_nodes"] == [2], "the move")
    moldau_json(cluster, "reassign start t --replication-factor 2")
    cluster.in_sync("t", 2)
    one.stop()
    two.stop()
    one.start()
    assert metrics(cluster.controller)[UNCLEAN] == 0
    assert "unclean election of" not in cluster.controller.log.read_text()
    moldau_json(one, "elect unclean t")
    assert [metrics(node)[UNCLEAN] for node in (cluster.controller, one)] == [1, 0]


@case(full=True, within=900)
def monitoring_alert_rules_pass_promtool(context):
    tests = HERE / "alert_tests.yml"
    promtool("check", "rules", "--lint-fatal", RULES)
    promtool("test", "rules", tests)
    manual = (ROOT / "docs/operate/alerts.md").read_text()
    for alert in re.findall(r"- alert: (\w+)", RULES.read_text()):
        assert f'alertname="{alert}"' in tests.read_text() and f"`{alert}`" in manual, alert
        assert f'"{alert}"' in (HERE / "cases_alerts.py").read_text(), f"{alert} needs a case with a real outage"
