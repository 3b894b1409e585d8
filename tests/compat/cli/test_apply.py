"""moldau apply and moldau export: docs/operate/apply.md."""
import re

import pytest
from harness import ROOT
from harness.acls import add_users
from harness.broker import MOLDAU
from harness.commands import answer, moldau
from harness.processes import run

EXAMPLE = re.search(r"```yaml\n(.*?)```", (ROOT / "docs/operate/apply.md").read_text(), re.DOTALL)[1]


@pytest.mark.parametrize("kind", ["moldau", pytest.param("kafka", marks=pytest.mark.full)])
def test_the_example_can_be_repeated_and_copied_to_another_cluster(context, tmp_path, monkeypatch, kind):
    source, target = (add_users(context.new_broker(kind=each, folder=f"node-{n}"), []).start() for n, each in enumerate((kind, "moldau")))
    monkeypatch.setenv("SHOP_PASSWORD", "canary")
    file = tmp_path / "cluster.yaml"
    file.write_text(EXAMPLE, encoding="utf-16", newline="\r\n")
    preview = answer(source, "apply", file, "--dry-run")
    assert len(preview) == 15 and "canary" not in str(preview)
    assert answer(source, "apply", file) == preview
    assert answer(source, "apply", file) == []
    exported = moldau(source, "export").stdout
    assert "needs password-file" in moldau(target, "apply", "-", input=exported.encode(), check=False).stderr
    (tmp_path / "password").write_text("canary\n")
    file.write_text(exported.replace("  shop:\n", "  shop:\n    password-file: password\n"))
    moldau(target, "apply", file)
    assert moldau(target, "export").stdout == exported


def test_apply_checks_everything_first_and_removes_nothing(context):
    node = context.new_broker().start()
    moldau(node, "apply", "-", input=b"topics: {old: {partitions: 2, config: {retention.ms: 5000}}, other: }")
    before = answer(node, "export")
    text = b"""topics:
      good:
      old: {partitions: 1}
      new:
        config:
          segment.ms: soon
      a/b:
      other: {replication-factor: 2}\nusers: {bob: {password-env: NOT_SET}}"""
    done = moldau(node, "apply", "-", input=text, check=False)
    assert done.returncode == 1 and sorted(re.findall(r"line (\d)", done.stderr)) == list("36789"), done.stderr
    assert answer(node, "export") == before
    moldau(node, "apply", "-", input=b"topics: {old: {partitions: 3}}")
    before["topics"]["old"]["partitions"] = "3"
    assert answer(node, "export") == before


def test_run_applies_a_file_before_its_command(tmp_path):
    file = tmp_path / "cluster.yaml"
    command = [MOLDAU, "run", "--apply", file, "--", MOLDAU, "topic", "list"]
    file.write_text("topics: {orders: {partitions: 3}}")
    assert run(command, check=True).stdout.splitlines()[1].split()[:2] == ["orders", "3"]
    file.write_text("topic:")
    done = run(command)
    assert (done.returncode, done.stdout) == (1, "") and "line 1" in done.stderr


def test_a_topic_is_exempted_before_the_default_retention_falls(context):
    node = context.new_broker().start()
    moldau(node, "topic", "create", "keep")
    moldau(node, "apply", "-", input=b"brokers: {default: {config: {log.retention.ms: 1}}}\ntopics: {keep: {config: {retention.ms: -1}}}")
    node.stop()
    changes = [line for line in node.log.read_text().splitlines() if '"action":"IncrementalAlterConfigs"' in line]
    assert ["topic:keep" in line for line in changes] == [True, False]
