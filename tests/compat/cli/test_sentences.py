"""Commands say what has happened. At a terminal, a change ends with one sentence, and a pipe gets the table."""

import subprocess

from harness.acls import add_users
from harness.broker import MOLDAU
from harness.cluster import Cluster
from harness.commands import at_terminal, moldau
from harness.waiting import wait_until


def test_topic_changes_end_with_a_sentence(context) -> None:
    node = context.broker
    for line, sentence in [
        ("topic create a -p 2 --dry-run", "Would create topic a with 2 partitions and replication factor 1."),
        ("topic create a b c", "Created topics a, b and c with 1 partition and replication factor 1."),
        ("topic create a --if-not-exists", "Nothing was changed: the cluster already has topic a."),
        ("topic alter a -p 3", "Grew topic a to 3 partitions."),
        ("topic delete b", "Deleted topic b. For 24h 0m, `moldau topic undelete` can bring it back."),
        ("topic delete b --if-exists", "Nothing was changed: the cluster does not have topic b."),
    ]:
        assert at_terminal(node, line) == sentence + "\n"
    assert at_terminal(node, "topic delete b", code=1) == ""
    assert at_terminal(node, "topic delete c --format json") == '[{"topic":"c"}]\n'
    assert moldau(node, "topic", "delete", "a").stdout == "TOPIC\na\n"


def test_other_changes_end_with_a_sentence(context) -> None:
    node = add_users(context.new_broker(), []).start()
    moldau(node, "topic", "create", "a", "-p", "2")
    for line, given, sentence in [
        ("produce a --partition 1", "x\ny\n", "Sent 2 records to partition 1 of topic a, at offsets 0 to 1."),
        ("topic trim a --before end", "", "Deleted up to 2 records of topic a."),
        ("config alter topic a --set retention.ms=1", "", "Changed the configuration of topic a."),
        ("config alter broker default --set log.retention.ms=1", "", "Changed the configuration of all brokers."),
        ("user set bob", "canary", "Set the password of user bob."),
        ("user delete bob", "", "Deleted the credentials of user bob."),
    ]:
        assert at_terminal(node, line, input=given) == sentence + "\n"
    for line, given, sentence in [
        ("acl add --allow-principal User:bob --topic a --producer", "", "Added 3 ACLs."),
        ("acl remove --topic a --yes", "", "Removed 3 ACLs."),
        ("apply -", "topics: {b: }", "Made 1 change."),
    ]:
        *table, last = at_terminal(node, line, input=given).splitlines()
        assert table and last == sentence


def test_topic_alter_points_to_the_command_for_other_changes(context) -> None:
    for option, command in ("--set=retention.ms=1", "config alter topic TOPIC --set"), ("-r", "reassign start TOPIC"):
        done = moldau(context.broker, "topic", "alter", "orders", option, check=False)
        assert done.returncode == 2 and command in done.stderr, done


def test_features_upgrade_to_a_lower_level_advises_no_impossible_downgrade(context) -> None:
    done = moldau(context.broker, "features", "upgrade", "--release-version", "4.0-IV3", check=False)
    assert done.returncode == 1 and "higher than 4.0-IV3" in done.stderr and "downgrade" not in done.stderr, done


def test_features_upgrade_waits_for_a_voter_that_has_not_reported_yet(context) -> None:
    cluster = Cluster(context, ["moldau"] * 3, controller=None).start([1, 2])
    upgrade = [MOLDAU, "features", "upgrade", "--feature", "kraft.version=1", "--timeout", "60", "-b", cluster.brokers[1].bootstrap]
    with subprocess.Popen(upgrade, stderr=subprocess.PIPE, text=True) as process:
        assert "waiting for all voters" in process.stderr.readline()
        cluster.brokers[3].start()
        assert process.wait(60) == 0, process.stderr.read()


def test_health_counts_brokers_names_a_demoted_one_and_lists_users_topics_first(context) -> None:
    cluster = Cluster(context, ["moldau"] * 3, properties={"offsets.topic.num.partitions": "25"}).start()
    node = cluster.brokers[1]
    moldau(node, "topic", "create", "orders", "-r", "3")
    moldau(node, "group", "reset-offsets", "shop", "--topic", "orders", "--to-earliest", "--execute")
    moldau(node, "broker", "demote", "2")
    assert "broker 2 is demoted" in moldau(node, "cluster", "health", "--wait").stderr
    cluster.brokers[3].stop()

    def health() -> str | None:
        shown = moldau(node, "cluster", "health", check=False).stdout
        return shown if "26 partitions under-replicated" in shown else None
    shown = wait_until(health, 30, "all partitions to lack broker 3")
    assert "2 of 3 brokers up" in shown and shown.index("\norders ") < shown.index("\n__consumer_offsets "), shown
