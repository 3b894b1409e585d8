"""Mirrors between two Moldau clusters."""
import contextlib
import functools
import threading
import time

import pytest

from compat.defaults import plain
from compat.mirror.mirroring import Mirror, commit, committed, fetched, node, now_ms, produced, sources, without_epochs, write
from compat.mirror.scripted_source import Log, ScriptedSource
from compat.security.users import SCRAM_MODULE, add_sasl_listener
from compat.tiered import support
from harness import bodies, rdkafka, share_groups
from harness.acls import AUTHORIZER
from harness.batches import batch
from harness.broker import CLUSTER_ID
from harness.certificates import Authority
from harness.cluster import Cluster, quorum_leader
from harness.commands import moldau, moldau_json, receive
from harness.console import Console
from harness.raw_producer import RawProducer
from harness.topics import alter_configs, create_on, delete_on, reassigned
from harness.waiting import wait_until

OFFSET_OUT_OF_RANGE, RECORD_LIST_TOO_LARGE, POLICY_VIOLATION, OFFSET_NOT_AVAILABLE = 1, 18, 44, 78
FIRST_OF_PRODUCER = {"producer_id": 900, "producer_epoch": 0, "base_sequence": 0}


def source_with(context, *values, configs=None):
    source = node(context, "source")
    create_on(source, "t", [1], configs=configs)
    for value in values:
        write(source, "t", value)
    return source


@contextlib.contextmanager
def writing(broker, topic):
    def produce():
        while not done.wait(0.05):
            write(broker, topic, b"more")
    done = threading.Event()
    thread = threading.Thread(target=produce)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


def transact(producer, value, commits):
    producer.send(value)
    producer.end(commits)


def test_promote_moves_records_transactions_configs_and_offsets(context):
    source = source_with(context, b"plain", configs={"retention.ms": "-1"})
    producer = RawProducer(source, "writer", "t")
    transact(producer, b"aborted", False)
    commit(source, "g", "t", 1, epoch=0, metadata="note")
    mirror = Mirror(context, source).create()
    target = mirror.target
    producer.send(b"committed")
    assert "the transaction from offset 3" in mirror.run("promote", "--max-wait", "4", code=1)
    producer.end(True)
    moldau_json(source, "topic alter t --partitions 2")
    create_on(source, "later", [1], configs={"cleanup.policy": "compact"})
    write(source, "later", b"v", key=b"k")
    alter_configs(source.port, "t", {"max.message.bytes": "4242"})
    mirror.until_equal()
    assert without_epochs(target.log_bytes("t")) == without_epochs(source.log_bytes("t"))
    assert [(row["topic"], row["stop_offset"]) for row in mirror.run("promote")] == [("later", 1), ("t", 5), ("t", 0)]
    assert committed(target, "g") == {("t", 0): (1, -1, "note")}
    assert "4242" in moldau(target, "config", "describe", "topic", "t").stdout
    transact(RawProducer(target, "writer", "t"), b"local", True)
    wait_until(lambda: receive(target, "t") == ["0 plain", "3 committed", "6 local"], 30, "the local transaction")
    assert mirror.run("verify")["result"] == "equal"
    write(source, "t", b"too late")
    mirror.run("promote", code=1)
    assert "the source now ends at 6" in mirror.stderr


@pytest.mark.parametrize("command", [("promote",), ("stop", "--yes")])
def test_a_move_leaves_no_trace_until_the_first_write(context, command):
    """Debezium and Karapace read until they have seen the offset before the end."""
    source = source_with(context)
    write(source, "t", b"theirs", **FIRST_OF_PRODUCER | {"producer_epoch": 7})
    commit(source, "idle", "t", 1)
    mirror = Mirror(context, source).create()
    target = mirror.target
    mirror.until_equal()
    mirror.run(*command)
    target.kill9()
    target.start()
    assert produced(target, "t", batch([b"refused"], crc=1))["error_code"] != 0
    assert wait_until(lambda: max(fetched(target, "t")["high_watermark"], 0), 30, "a leader") == 1
    assert fetched(target, "t", 2)["error_code"] == OFFSET_OUT_OF_RANGE
    assert [group["lag"] for group in wait_until(lambda: moldau_json(target, "group list"), 30, "the group")] == [0]
    write(target, "t", b"ours", **FIRST_OF_PRODUCER)
    assert receive(target, "t") == ["0 theirs", "2 ours"]


def test_the_first_write_may_be_a_transaction_with_a_producer_id_of_the_source(context):
    source = source_with(context)
    for _ in range(3):
        theirs = RawProducer(source, "writer", "t")
    transact(theirs, b"theirs", True)
    mirror = Mirror(context, source).create()
    mirror.run("promote")
    ours = RawProducer(mirror.target, "writer", "t")
    assert ours.ids["producer_id"] == theirs.ids["producer_id"] and ours.ids["producer_epoch"] < theirs.ids["producer_epoch"]
    transact(ours, b"ours", True)
    wait_until(lambda: receive(mirror.target, "t") == ["0 theirs", "3 ours"], 30, "the local transaction")


def test_consumers_move_before_the_producers(context):
    source = source_with(context, b"a", b"b")
    mirror = Mirror(context, source).create("--exclude-groups", "skipped")
    member = context.close_at_end(rdkafka.library().Consumer(rdkafka.settings(source, group_id="g", auto_offset_reset="earliest")))
    member.subscribe(["t"])
    wait_until(lambda: (message := member.poll(0.1)) and message.offset() == 1, 30, "both records")
    assert "members of group g" in mirror.run("wait", "g", "--max-wait", "1", code=1)
    assert "does not copy group skipped" in mirror.run("wait", "skipped", code=1)
    assert "no offsets of group typo" in mirror.run("wait", "typo", code=1)
    member.close()
    with writing(source, "t"):
        assert mirror.run("wait", "g") == [{"group": "g", "topic": "t", "partition": 0, "offset": 2}]
        assert "the producers of t-0" in mirror.run("promote", "--max-wait", "2", code=1)
    commit(mirror.target, "g", "t", 3)
    mirror.run("promote")
    assert committed(mirror.target, "g")["t", 0][0] == 3


def test_create_warns_of_keys_without_effect_and_of_an_empty_copy(context):
    mirror = Mirror(context, source_with(context), client={"topics": "t", "sasl.mechanism": "PLAIN", "canary": ""})
    warnings = mirror.create("--topics", "typo").stderr
    for text in ("the key topics has no effect", "sasl.mechanism has no effect. Check security.protocol", "copies no topic yet: the source shows no"):
        assert text in warnings
    assert "canary" not in warnings


@pytest.mark.full
def test_the_lag_stays_known_under_a_quota_of_the_source(context):
    source = source_with(context, b"first")
    mirror = Mirror(context, source).create()
    mirror.partition("t", high_watermark=1)
    moldau(source, "quota", "set", "--client-id", "moldau-mirror-old", "consumer_byte_rate=2000")
    end, deadline = 1, time.monotonic() + 25  # a connection counts as lost after 15 s

    def knows_the_end():
        seen = mirror.run("describe")
        assert seen["topics"][0]["lag"] is not None
        return seen["partitions"][0]["high_watermark"] + seen["partitions"][0]["lag"] == end

    while time.monotonic() < deadline:
        write(source, "t", bytes(40_000))
        end += 1
        wait_until(knows_the_end, 30, "the lag includes the last record")
    mirror.until(lambda seen: "quota" in seen["partitions"][0]["note"])


def test_a_mirrored_topic_is_read_only(context):
    source = source_with(context, b"a")
    mirror = Mirror(context, source).create()
    target = mirror.target
    mirror.partition("t", high_watermark=1)
    assert rdkafka.refused(lambda: rdkafka.produce_all(target, "t", [{"value": b"x"}])) == "POLICY_VIOLATION"
    assert "mirror old" in produced(target, "t", batch([b"x"]))["error_message"]
    assert "mirror old" in moldau(target, "topic", "alter", "t", "--partitions", "2", check=False).stderr
    trim = {"timeout_ms": 1000, "topics": [{"name": "t", "partitions": [{"offset": 1}]}]}
    assert target.call("DeleteRecords", 2, trim)["topics"][0]["partitions"][0]["error_code"] == POLICY_VIOLATION
    with pytest.raises(AssertionError, match="Only `moldau mirror`"):
        alter_configs(target.port, "t", {"moldau.mirror": None})
    with pytest.raises(AssertionError, match="Compaction would remove"):
        alter_configs(target.port, "t", {"cleanup.policy": "compact"})
    assert target.call("AlterConfigs", 2, {"resources": [{"resource_type": 2, "resource_name": "t"}]})["responses"][0]["error_code"] == 0
    producer = RawProducer(target, "early", "t")
    with pytest.raises(AssertionError, match=f"'error_code': {POLICY_VIOLATION}"):
        producer.send(b"x")
    producer.end(False)
    RawProducer(target, "early", "t")  # waits for the marker
    assert fetched(target, "t", 2)["error_code"] == OFFSET_NOT_AVAILABLE
    write(source, "t", b"b")
    mirror.until_equal()
    summary = functools.partial(Console(target).get, "/topics/t/summary", size="true")
    wait_until(lambda: summary()["mirror"] == {"name": "old", "state": "MIRRORING", "lag": 0}, 30, summary)
    assert "has not stopped" in mirror.run("delete", code=1)


@pytest.mark.parametrize("restart", ["none", "clean", "kill"])
def test_stop_aborts_open_transactions_and_forgets_the_producers_of_the_source(context, restart):
    source = source_with(context, configs={"retention.ms": "-1"})
    write(source, "t", b"theirs", **FIRST_OF_PRODUCER)
    RawProducer(source, "writer", "t").send(b"open")
    mirror = Mirror(context, source).create()
    target = mirror.target
    mirror.partition("t", high_watermark=2)
    source.kill9()
    mirror.partition("t", "connect", lag=None)
    assert [(row["stop_offset"], row["last_known_lag"], row["aborted_transactions"]) for row in mirror.run("stop", "--yes")] == [(2, 0, 1)]
    mirror.run("delete")
    if restart != "none":
        target.stop() if restart == "clean" else target.kill9()
        target.start()
    write(target, "t", b"ours", **FIRST_OF_PRODUCER)
    assert receive(target, "t") == ["0 theirs", "5 ours"]
    end = target.call("OffsetForLeaderEpoch", 4, bodies.epoch_end("t", 7))["topics"][0]["partitions"][0]
    assert (end["leader_epoch"], end["end_offset"]) == (7, 2)
    assert fetched(target, "t", 4, last_fetched_epoch=7)["diverging_epoch"] == {"epoch": 7, "end_offset": 2}
    assert fetched(target, "t", 1, last_fetched_epoch=7)["records"]
    assert "producer.id.expiration.ms" in moldau_json(target, "features disable --feature moldau.mirror.version", 1)
    delete_on(target, "t")
    moldau(target, "features", "disable", "--feature", "moldau.mirror.version")


def test_offsets_follow_a_rewind_and_an_outage_but_never_replace_local_ones(context):
    source = source_with(context, b"a", b"b", b"c")
    for group in ("follows", "moved", "skipped"):
        commit(source, group, "t", 2)
    mirror = Mirror(context, source).create("--exclude-groups", "skip.*")
    mirror.until_equal()
    commit(mirror.target, "moved", "t", 3)
    for broker in (source, mirror.target):
        broker.kill9()
        broker.start()
    for group in ("follows", "moved"):
        commit(source, group, "t", 1)
    mirror.run("promote")
    assert "group moved keeps" in mirror.stderr
    assert [committed(mirror.target, group).get(("t", 0), [None])[0] for group in ("follows", "moved", "skipped")] == [1, 3, None]


def test_filters_pauses_and_existing_or_recreated_topics(context):
    source = source_with(context, b"a")
    mirror = Mirror(context, source)
    for broker, name in ((source, "other"), (source, "taken"), (mirror.target, "taken")):
        create_on(broker, name, [1])
    assert "regular expressions" in mirror.run("create", "--topics", "*", code=2)
    assert "absent.properties" in moldau_json(mirror.target, "mirror create absent", 1)
    assert "another cluster" in Mirror(context, mirror.target, mirror.target, "self").run("create", code=1)
    assert "did you mean" in Mirror(context, source, mirror.target, "typo", {"security.protocl": "SSL"}).run("create", code=1)
    assert "registered brokers" in mirror.run("create", "-r", "2", code=1)
    mirror.create("--topics", "t.*,oth*").until(lambda seen: "expression oth*" in str(seen["problems"]))
    assert [topic["topic"] for topic in mirror.until(lambda seen: "already has it" in str(seen["problems"]) and seen["topics"])] == ["t"]
    mirror.partition("t", high_watermark=1)
    mirror.run("pause", "t")
    delete_on(source, "t")
    create_on(source, "t", [1])
    mirror.run("start", "--topics", "t,other")
    mirror.partition("other", lag=0)
    mirror.partition("t", state="PAUSED")
    mirror.run("resume")
    mirror.partition("t", "re-created", state="FAILED", high_watermark=1)
    assert moldau_json(mirror.target, "mirror list")[0]["states"] == ["FAILED", "MIRRORING"]
    assert '"mirror:old"' in mirror.target.log.read_text()  # the audit log


def test_a_mirror_of_a_mirror_copies_its_seal_and_goes_on(context):
    first = Mirror(context, source_with(context, b"a")).create()
    first.partition("t")
    second = Mirror(context, first.target, node(context, "third"), "next").create()
    first.run("promote")
    write(first.target, "t", b"b", **FIRST_OF_PRODUCER)
    second.run("promote")
    write(second.target, "t", b"c", **FIRST_OF_PRODUCER)
    assert receive(second.target, "t") == ["0 a", "2 b", "4 c"]


def test_a_secured_source_with_read_rights_and_a_rotated_password(context):
    authority = Authority(context.folder / "ca")
    guarded = {**AUTHORIZER, "super.users": "User:ANONYMOUS"}
    source = context.new_broker({**sources(context), **guarded, **authority.issue("node").key_store()}, kind="moldau", folder="source")
    address = add_sasl_listener(source)
    source.properties["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_SSL"
    create_on(source.start(), "t", [1])
    write(source, "t", b"a")

    def login(password):
        moldau(source, "user", "set", "reader", input=password.encode())
        return {"bootstrap.servers": address, "security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512", **authority.trust_store(),
                "sasl.jaas.config": f'{SCRAM_MODULE} required username="reader" password="{password}";'}
    moldau_json(source, "acl add --allow-principal User:reader --topic t --operation Read")
    mirror = Mirror(context, source, node(context, "target", guarded), client=login("first-canary")).create()
    mirror.until(lambda seen: "Allow DescribeConfigs" in str(seen["problems"]) and not seen["topics"])
    mirror.run("start", "-c", "cleanup.policy=delete", "-c", "retention.ms=-1")
    mirror.partition("t", high_watermark=1)
    rotated = login("second-canary")
    source.stop()
    write(source.start(), "t", b"b")
    mirror.partition("t", "uthentication", state="MIRRORING")
    mirror.point_at(source, rotated)
    mirror.partition("t", high_watermark=2)
    assert not any(b"canary" in path.read_bytes() for path in mirror.target.folder.rglob("*log"))

    assert "hides groups" in mirror.run("promote", code=1) and "hides groups" in str(mirror.run("verify", code=1))

    moldau_json(source, "acl add --allow-principal User:reader --cluster --operation Describe")
    moldau_json(mirror.target, "acl add --allow-principal User:revoked --topic t --operation Read")
    shown = mirror.run("acls")
    assert shown["missing_users"] == ["reader"] and [row["change"] for row in shown["acls"]] == ["remove", "add"]
    assert "--yes" in mirror.run("acls", "--apply", "--remove", code=1)
    mirror.run("acls", "--apply", "--remove", "--yes")
    assert [row["principal"] for row in moldau_json(mirror.target, "acl list")] == ["User:reader"]


def test_a_copy_is_no_less_durable_than_its_source(context):
    source = node(context, "source")
    create_on(source, "t", [1], configs={"min.insync.replicas": "3", "flush.messages": "5"})
    create_on(source, "plain", [1], configs={"flush.messages": "500"})
    mirror = Mirror(context, source, node(context, "target", {"log.flush.interval.messages": "100"})).create()
    mirror.until_equal()
    stored = [[plain.shown(mirror.target, topic, key)[0] for key in ("min.insync.replicas", "flush.messages")] for topic in ("t", "plain")]
    assert stored == [["3", "5"], ["1", "100"]]


def test_a_tiered_quorum_copy_goes_on_after_its_leader_and_the_controller_are_killed(context):
    source = source_with(context)
    support.write(source, "t", 0, 20)
    moldau_json(source, "topic trim t --before end --yes")
    cluster = support.tiered_cluster(context, 3, sources(context)).start()
    moldau(cluster, "features", "upgrade", "--feature", "quorum.acks.version=1")
    mirror = Mirror(context, source, cluster).create("-r", "3", "-c", "quorum.required.acks=2", *(f"-c{k}={v}" for k, v in support.TIERED.items()))
    end = 20
    for choose in (lambda: cluster.in_sync("t", 3)[0]["leader_id"], lambda: wait_until(lambda: max(quorum_leader(cluster.any_alive()), 0), 30, "")):
        victim = cluster.brokers[choose()]
        victim.kill9()
        support.write(source, "t", end, end := end + 30)
        mirror.partition("t", high_watermark=end)
        create_on(source, f"new-{end}", [1])
        victim.start()
        mirror.partition(f"new-{end}", lag=0)
    support.wait_until_remote(cluster.brokers[cluster.in_sync("t", 3)[0]["leader_id"]], "t", 30)
    mirror.until_equal()
    mirror.run("promote")
    assert receive(cluster, "t", form="%o\\n") == [str(offset) for offset in range(20, end)]


def test_a_copy_with_a_placeholder_is_whole_on_the_broker_that_fills_it(context):
    source = source_with(context, b"plain")
    producer = RawProducer(source, "writer", "t")
    transact(producer, b"aborted", False)
    transact(producer, b"committed", True)
    cluster = Cluster(context, ["moldau"] * 3, properties=sources(context)).start()
    moldau_json(cluster, "config alter broker default --set enable.under.replicated.topic.creation=true")
    late = cluster.brokers[3]
    late.stop()
    mirror = Mirror(context, source, cluster).create("-r", "3")
    mirror.partition("t", high_watermark=5)
    assert sorted(cluster.partitions("t")[0]["replica_nodes"]) == [-1, 1, 2]
    late.start()
    cluster.in_sync("t", 3)
    reassigned(cluster, "t", [3])
    write(source, "t", b"later")
    mirror.run("promote")
    assert receive(cluster, "t") == ["0 plain", "3 committed", "5 later"]


def test_a_new_replica_of_a_tiered_copy_continues_from_the_bucket(context):
    source = source_with(context)
    cluster = support.tiered_cluster(context, 2, sources(context)).start()
    mirror = Mirror(context, source, cluster).create("-r", "1", *(f"-c{k}={v}" for k, v in support.TIERED.items()))
    for start in range(0, 30, 10):
        support.write(source, "t", start, start + 10)
        mirror.partition("t", high_watermark=start + 10)
    support.wait_until_remote(cluster.brokers[cluster.in_sync("t", 1)[0]["leader_id"]], "t", 1)
    reassigned(cluster, "t", [1, 2])


def test_promote_succeeds_only_with_all_topics_and_offsets(context):
    source = source_with(context, b"a", b"b", b"c")
    commit(source, "g", "t", 2)
    mirror = Mirror(context, source).create()
    mirror.until_equal()
    commit(mirror.target, "g", "t", 1)
    assert "members or commits here" in mirror.run("promote", "--max-wait", "3", code=1)
    moldau_json(mirror.target, "group delete g")
    member = context.close_at_end(rdkafka.library().Consumer(rdkafka.settings(source, group_id="live")))
    member.subscribe(["t"])
    wait_until(lambda: member.poll(0.1) or member.assignment(), 30, "an assignment")
    assert "group live to leave" in mirror.run("promote", "--max-wait", "3", code=1)
    member.close()
    mirror.run("pause")
    mirror.run("resume", "t")
    create_on(source, "new", [1])
    assert "topic new" in mirror.run("promote", "--max-wait", "3", code=1)
    mirror.run("promote", "t")
    commit(source, "g", "t", 3)
    mirror.run("promote", "t", code=1)
    assert "3 in the source, and 2 here" in mirror.stderr
    delete_on(mirror.target, "t")
    mirror.run("resume")
    mirror.partition("new")
    assert [row["topic"] for row in mirror.run("promote")] == ["new"]
    mirror.run("delete")
    assert "no topics" in mirror.create("--topics", "none").run("verify", code=1)


def test_a_source_broker_without_its_controller_holds_nothing_up(context):
    source = Cluster(context, ["moldau"] * 2).start()
    create_on(source.brokers[2], "t", [2])
    stale = context.close_at_end(ScriptedSource(t=Log()))
    stale.cluster_id, stale.fetch = CLUSTER_ID, lambda _: {"responses": [{"topic": "t", "partitions": [{"error_code": 6}]}]}
    write(source.brokers[2], "t", b"a")
    Mirror(context, source, client={"bootstrap.servers": f"{stale.bootstrap},{source.bootstrap}"}).create().partition("t", high_watermark=1)


def test_stop_rewinds_offsets_that_an_unclean_election_has_left_beyond_the_end(context):
    source = source_with(context, b"a")
    cluster = Cluster(context, ["moldau"] * 3, properties=sources(context)).start()
    mirror = Mirror(context, source, cluster).create("-r", "2", "-c", "unclean.leader.election.enable=true")
    commit(source, "g", "t", 1)
    mirror.until_equal()
    stale, complete = (cluster.brokers[n] for n in cluster.in_sync("t", 2)[0]["replica_nodes"])
    stale.stop()
    write(source, "t", b"b", b"c", b"d")
    commit(source, "g", "t", 4)
    mirror.until_equal()
    source.kill9()
    complete.stop()
    stale.start()
    assert mirror.run("stop", "--yes")[0]["stop_offset"] == 1
    assert {("t", 0): (1, -1, "")} in [committed(broker, "g") for broker in cluster.brokers.values() if broker.alive]


def test_a_refused_first_write_leaves_no_seal_at_the_end(context):
    source = source_with(context, b"theirs", configs={"segment.bytes": "1048576", "max.message.bytes": "2000000"})
    mirror = Mirror(context, source).create()
    mirror.partition("t", high_watermark=1)
    mirror.run("stop", "--yes")
    assert produced(mirror.target, "t", batch([bytes(1_500_000)], now_ms()))["error_code"] == RECORD_LIST_TOO_LARGE
    assert fetched(mirror.target, "t")["high_watermark"] == 1
    assert produced(mirror.target, "t", batch([b"ours"], now_ms()))["base_offset"] == 2


def test_a_leader_that_lacks_the_seal_writes_one(context):
    source = source_with(context)
    write(source, "t", b"theirs", **FIRST_OF_PRODUCER)
    cluster = Cluster(context, ["moldau"] * 2, properties=sources(context)).start()
    mirror = Mirror(context, source, cluster).create("-r", "2", "-c", "unclean.leader.election.enable=true")
    mirror.partition("t", high_watermark=1)
    stale, sealed = cluster.brokers.values()
    stale.stop()
    mirror.run("stop", "--yes")
    write(sealed, "t", b"lost")
    sealed.stop()
    stale.start()
    result = wait_until(lambda: (done := produced(stale, "t", batch([b"ours"], now_ms(), **FIRST_OF_PRODUCER)))["error_code"] == 0 and done, 90, "")
    assert result["base_offset"] == 2


@pytest.mark.full
def test_thousands_of_topics_stop_with_one_command(context):
    source = node(context, "source")
    source.call("CreateTopics", 7, {"topics": [{"name": f"t{n}", "num_partitions": 1, "replication_factor": 1} for n in range(3000)]})
    mirror = Mirror(context, source).create()
    mirror.until(lambda seen: len(seen["topics"]) == 3000)
    assert [row["stop_offset"] for row in mirror.run("stop", "--yes")] == [0] * 3000


def test_promote_waits_for_the_backlog_and_the_members_of_share_groups(context):
    source = node(context, "source", share_groups.TIMELESS)
    create_on(source, "t", [1])
    write(source, "t", b"job")
    share_groups.reset(source, "behind", "t", {0: 0})
    share_groups.reset(source, "live", "t", {0: 1})
    share_groups.join(source, "live", "t", 1)
    mirror = Mirror(context, source).create()
    mirror.until_equal()
    assert "share group behind to finish t-0" in mirror.run("promote", "--max-wait", "3", code=1)
    mirror.run("start", "--exclude-groups", "behind")
    assert "group live to leave" in mirror.run("promote", "--max-wait", "3", code=1)
    share_groups.heartbeat(source, "live", -1)
    mirror.run("promote")
    assert share_groups.offsets(mirror.target, "live") == {("t", 0): (1, 0)}


def test_recopy_keeps_the_copy_of_an_offline_partition(context):
    source = Cluster(context, ["moldau"] * 2).start()
    create_on(source.brokers[1], "t", [2], [1])
    write(source.brokers[2], "t", b"a")
    mirror = Mirror(context, source.brokers[1]).create()
    mirror.until_equal()
    source.brokers[2].stop()
    assert "its only copy" in mirror.run("recover", "t", "--recopy", "--yes", code=1)
    assert receive(mirror.target, "t") == ["0 a"]


def test_stop_names_local_groups_after_the_source_is_gone(context):
    source = source_with(context, b"a")
    commit(source, "g", "t", 0)
    mirror = Mirror(context, source).create()
    mirror.until_equal()
    commit(mirror.target, "g", "t", 1)
    mirror.until(lambda seen: seen["local_groups"])
    source.kill9()
    mirror.until(lambda seen: seen["problems"])
    mirror.run("stop", "--yes")
    assert "group g keeps" in mirror.stderr


def test_a_repeated_stop_rewinds_only_offsets_beyond_the_end(context):
    mirror = Mirror(context, source_with(context, b"a")).create()
    mirror.until_equal()
    mirror.run("stop", "--yes")
    write(mirror.target, "t", b"local")
    commit(mirror.target, "current", "t", 3)
    commit(mirror.target, "beyond", "t", 4)
    mirror.run("stop", "--yes")
    assert [committed(mirror.target, group)["t", 0][0] for group in ("current", "beyond")] == [3, 1]
