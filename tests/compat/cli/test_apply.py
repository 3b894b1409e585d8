"""moldau apply and moldau export: docs/operate/apply.md."""
import re
from concurrent.futures import ThreadPoolExecutor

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
    assert [row["resource"] for row in answer(source, "apply", file)] == (["user shop"] if kind == "kafka" else [])  # it cannot compare passwords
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


def refusals_and_warnings(node, text: str, *options: str, code: int = 0) -> dict[int, str]:
    """What apply says on standard error, by the line of the file."""
    done = moldau(node, "apply", "-", *options, input=text.encode(), check=False)
    assert done.returncode == code, done
    return {int(line): message for line, message in re.findall(r"line (\d+): (.*)", done.stderr)}


def test_apply_warns_of_each_rule_and_password_that_matches_nothing(context, monkeypatch) -> None:
    node = add_users(context.new_broker(), []).start()
    monkeypatch.setenv("FROM_ECHO", "canary\n")
    lines = {
        "acls:": None,
        "- {operation: read, deny-principal: 'User:eve', group: shop-*}": "pattern type prefixed",
        "- {operation: write, deny-principal: 'User:eve', transactional-id: 'a, b'}": "not a list",
        "- {operation: read, deny-principal: 'User:a,User:b', topic: t}": "User: inside",
        "- {operation: read, deny-principal: 'User: eve', topic: t}": "a space",
        "- {operation: read, deny-principal: 'User:${NAME}', topic: t}": "not expanded",
        "- {operation: read, deny-principal: 'User:CN=eve, O=Example', topic: t}": "certificate's subject",
        "- {operation: read, deny-principal: 'user:eve', topic: t}": "write User:NAME",
        r"- {operation: read, deny-principal: ['User:*', 'User:CN=*.example.com,O=Example\, Inc.'], topic: '*', group: '*'}": None,
        "- {operation: read, deny-principal: 'User:eve', topic: Orders}": "the file declares orders",
        "- {operation: read, deny-principal: 'User:Shop', topic: orders}": "the file declares User:shop",
        "topics: {orders: }": None,
        "quotas:": None,
        "- {user: default, producer_byte_rate: 1MB}": "<default>",
        "- {user: 'User:shop', producer_byte_rate: 1MB}": "User: becomes part",
        "- {client-id: shop-*, producer_byte_rate: 1MB}": "no wildcard",
        "- {user: <default>, producer_byte_rate: 1MB}": None,
        "groups: {shop-*: {config: {share.auto.offset.reset: earliest}}}": "no wildcard",
        "users: {shop: {password-env: FROM_ECHO}}": "line break",
    }
    said = refusals_and_warnings(node, "\n".join(lines))
    expected = {number: words for number, words in enumerate(lines.values(), 1) if words}
    assert said.keys() == expected.keys() and all(words in said[number] for number, words in expected.items()), said
    assert "canary" not in str(said)
    assert "pattern type prefixed" in moldau(node, "acl", "add", "--deny-principal", "User:eve", "--group", "shop-*").stderr
    assert "--default-user" in moldau(node, "quota", "set", "--user", "default", "producer_byte_rate=1MB").stderr
    assert "a space" in moldau(node, "user", "set", "bob", input=b"canary \n").stderr


def test_apply_stores_folded_names_and_short_addresses_as_they_are_meant(context) -> None:
    node = add_users(context.new_broker(), []).start()
    text = "acls:\n- operation: read\n  topic: t\n  deny-host: '{}'\n  deny-principal: >\n    User:CN=eve,O=Example\n"
    assert "CIDR block" in refusals_and_warnings(node, text.format("10.0.0.0/33"), "--dry-run", code=2)[2]
    assert refusals_and_warnings(node, text.format("2001:DB8::1")) == {}
    assert [(row["principal"], row["host"]) for row in answer(node, "acl", "list")] == [("User:CN=eve,O=Example", "2001:db8:0:0:0:0:0:1")]


def test_several_runs_of_apply_at_once_all_succeed(context, tmp_path, monkeypatch) -> None:
    node = context.broker
    monkeypatch.setenv("PASSWORD", "canary")
    file = tmp_path / "cluster.yaml"
    for turn in range(1, 5):
        file.write_text(f"topics: {{new{turn}: {{config: {{retention.ms: 5000}}}}, grown: {{partitions: {turn}}}}}\n"
                        f"users: {{user{turn}: {{password-env: PASSWORD, mechanism: [SCRAM-SHA-256, SCRAM-SHA-512]}}}}")
        with ThreadPoolExecutor(4) as pool:
            runs = list(pool.map(lambda _: moldau(node, "apply", file, check=False), range(4)))
        assert [done.stderr for done in runs if done.returncode] == []
        assert answer(node, "apply", file) == []


def test_export_has_min_insync_replicas_only_if_a_user_has_changed_it(context) -> None:
    node = context.new_broker({"min.insync.replicas": "2"}).start()
    assert answer(node, "export") == {}
    moldau(node, "apply", "-", input=b"brokers: {default: {config: {min.insync.replicas: 3}}}")
    assert answer(node, "export") == {"brokers": {"default": {"config": {"min.insync.replicas": "3"}}}}


def test_apply_warns_of_each_change_that_weakens_durability(context) -> None:
    node = context.new_broker({"min.insync.replicas": "2"}).start()
    moldau(node, "topic", "create", "a", "b", "-c", "flush.messages=1", "-c", "cleanup.policy=compact")
    said = refusals_and_warnings(node, """brokers:
      default:
        config:
          min.insync.replicas: 1
          log.retention.ms: 3600000
          unclean.leader.election.enable: true\ntopics:
      a: {config: {flush.messages: 100}}
      b: {config: {min.insync.replicas: 3, retention.ms: -1, cleanup.policy: compact}}
      new: {config: {retention.ms: 1}}""", "--dry-run")
    assert sorted(said) == [4, 5, 6, 8] and "from 2 to 1" in said[4] and "from 604800000 to 3600000" in said[5], said
    assert "deletes records" in refusals_and_warnings(node, "topics: {a: {config: {cleanup.policy: [compact, delete]}}}")[1]


@pytest.mark.parametrize("text", [
    "topics: {new: {replication-factor: 3}}\nbrokers: {default: {config: {min.insync.replicas: 2}}}",
    "topics: {new: {replication-factor: 3}}\nbrokers: {default: {config: {enable.under.replicated.topic.creation: false}}}",
    "topics: {old: {partitions: 2, config: {min.insync.replicas: 2}}}"])
def test_apply_refuses_partitions_that_its_own_changes_would_forbid(context, text: str) -> None:
    node = context.new_broker({"enable.under.replicated.topic.creation": "true"}).start()
    moldau(node, "topic", "create", "old", "-r", "3")
    before = answer(node, "export")
    for options in ["--dry-run"], []:
        assert "active brokers, and the cluster has 1" in refusals_and_warnings(node, text, *options, code=1)[1]
    assert answer(node, "export") == before


def test_apply_checks_the_keys_of_a_broker_together_with_the_new_defaults(context) -> None:
    text = "brokers:\n  default: {config: {log.cleaner.max.compaction.lag.ms: 1000}}\n  1: {config: {log.cleaner.min.compaction.lag.ms: %d}}"
    assert "must not be greater" in refusals_and_warnings(context.broker, text % 5000, code=1).popitem()[1]
    assert answer(context.broker, "export") == {}
    assert refusals_and_warnings(context.broker, text % 500) == {}


def test_apply_warns_of_a_single_replica_among_several_brokers() -> None:
    text = b"topics:\n  one: {replication-factor: 1}\n  three:"
    done = run([MOLDAU, "run", "--nodes", "3", "--", MOLDAU, "apply", "-"], input=text, check=True)
    assert re.findall(r"topic (\w+) gets replication factor 1", done.stderr) == ["one"]


def test_run_applies_the_export_of_three_nodes(tmp_path) -> None:
    file = tmp_path / "cluster.yaml"
    file.write_text("topics: {orders: {partitions: 3, replication-factor: 3, config: {min.insync.replicas: 2}}}")
    done = run([MOLDAU, "run", "--apply", file, "--", MOLDAU, "export"], check=True)
    assert "three nodes start" in done.stderr and "brokers" not in done.stdout
    file.write_text(done.stdout)
    done = run([MOLDAU, "run", "--nodes", "1", "--apply", file, "--", "true"])
    assert done.returncode == 1 and "use --nodes 3" in done.stderr
    file.write_text(re.sub(r" *config:\n.*\n", "", file.read_text()))
    assert "three nodes" not in run([MOLDAU, "run", "--apply", file, "--", "true"], check=True).stderr
