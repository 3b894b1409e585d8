"""Sources that are old, wrong, damaged or trimmed. Each test fails if the source gets a request that could change it."""
import gzip
import os
import threading

import pytest

from compat.mirror.mirroring import Mirror, committed, fetched, sources, without_epochs
from compat.mirror.scripted_source import Log, ScriptedSource
from compat.storage.old_formats import message
from compat.tiered.support import EARLIEST, listed
from harness.admin_port import metrics
from harness.batches import TRANSACTIONAL, batch, record
from harness.cluster import Cluster
from harness.commands import moldau, moldau_json, reasons, receive
from harness.topics import delete_on, replica_logs
from harness.waiting import wait_until

OPEN = {"attributes": TRANSACTIONAL, "producer_id": 5, "producer_epoch": 0, "base_sequence": 0}
COMPACTED = {"cleanup.policy": "compact"}


def mirrored(context, target=None, options=(), **logs):
    source = context.close_at_end(ScriptedSource(**logs))
    mirror = Mirror(context, source, target).create(*options)
    for name, log in logs.items():
        mirror.partition(name, high_watermark=log.end)
    return source, mirror


def three(**options):
    return Log(**options).add(b"a").add(b"b").add(b"c")


def test_a_contradiction_fails_its_partition_and_deletes_nothing(context):
    changes = {
        "truncated": (Log().add(b"a"), "ends before offset 3"),
        "replaced": (Log(start=2).add(b"x", at=2).add(b"y"), "other records at offset 2"),
        "regrouped": (Log().add(b"a", b"b", b"c", b"d"), "other records at offset 2"),
        "damaged": (three().add(b"d", crc=1), "damaged"),
        "moved": (three().add_bytes(3, batch([b"d"], base_offset=1 << 40)), "beyond the high watermark"),
        "disordered": (three().add(b"d", at=5).add(b"e", at=4).add(b"f", at=6), "do not follow"),
    }
    source, mirror = mirrored(context, healthy=three(), **{name: three() for name in changes})
    source.replace(healthy=three().add(b"d"), **{name: log for name, (log, _) in changes.items()})
    for name, (_, cause) in changes.items():
        mirror.partition(name, cause, state="FAILED", lag=None)
        assert receive(mirror.target, name) == ["0 a", "1 b", "2 c"]
    mirror.partition("healthy", high_watermark=4)
    assert "has failed" in mirror.run("promote", code=1)
    assert mirror.run("verify", "replaced", code=1)["differences"] == [
        {"subject": "replaced-0", "result": "different", "detail": "the records at offset 2 differ"}]
    assert "the recovery of partition 0" in str(moldau_json(mirror.target, "controller status")["operations"])
    assert reasons(moldau_json(mirror.target, "cluster health", 1)) == {"stalled_mirror"}
    assert int(metrics(mirror.target)['moldau_mirror_partitions{mirror="old",state="FAILED"}']) == len(changes)

    source.replace(damaged=three().add(b"d"))
    mirror.run("recover", "damaged")
    mirror.run("recover", code=1)
    assert "has failed again" in mirror.stderr
    mirror.partition("damaged", high_watermark=4)
    mirror.partition("replaced", state="FAILED")
    assert "--yes" in mirror.run("recover", "replaced", "--recopy", code=1)
    mirror.run("recover", "replaced", "--recopy", "--yes")
    mirror.partition("replaced", high_watermark=4)
    assert receive(mirror.target, "replaced") == ["2 x", "3 y"]


def test_a_diverged_source_recovers_only_with_an_equal_batch(context):
    source, mirror = mirrored(context, t=three())
    source.replace(t=Log().add(b"a"))
    mirror.partition("t", "ends before offset 3", state="FAILED")
    source.replace(t=Log(start=3).add(b"x", at=3))
    mirror.run("recover", code=1)
    assert receive(mirror.target, "t") == ["0 a", "1 b", "2 c"]
    source.replace(t=three())
    mirror.run("recover")
    wait_until(lambda: 'divergence.0"=""' in mirror.target.process.output(), 30, "the stored proof")
    source.replace(t=Log(start=9).add(b"y", at=9))
    mirror.partition("t", "unchecked", high_watermark=10)


def test_a_failed_copy_is_not_compacted_until_it_stops(context):
    def is_paused():
        return moldau_json(mirror.target, "topic describe t --holds")[0]["partitions"][0]["hold"] == "cleanup_paused"
    source, mirror = mirrored(context, t=three(configs=COMPACTED))
    source.replace(t=Log(configs=COMPACTED))
    wait_until(is_paused, 60, "the pause")
    mirror.run("stop", "--yes")
    wait_until(lambda: not is_paused(), 60, "the end of the pause")


def test_another_cluster_behind_the_address_is_not_copied(context):
    source, mirror = mirrored(context, t=three())
    source.cluster_id = "other"
    source.replace(t=three().add(b"d"), new=three())
    mirror.partition("t", "leads to cluster other", state="FAILED", high_watermark=3)
    assert len(mirror.until(lambda seen: seen["problems"] and seen["topics"])) == 1
    assert "leads to cluster other" in mirror.run("verify", code=1)


def test_a_lower_high_watermark_only_delays_the_copy(context):
    source, mirror = mirrored(context, t=three())
    source.replace(t=three(high_watermark=1).add(b"d"))
    mirror.partition("t", "high watermark is below", state="MIRRORING", lag=None)
    source.logs["t"].high_watermark = None
    mirror.partition("t", high_watermark=4, lag=0)


def test_the_log_start_and_group_offsets_follow_the_source(context):
    source, mirror = mirrored(context, idle=three(), inside=Log(start=11).add(b"a", b"b", at=10), emptied=Log(start=70, end=70), outrun=three())
    source.logs["idle"].start = 2
    source.groups["g"] = {("emptied", 0): 70, ("idle", 0): 500, ("idle", 7): 1}
    mirror.until(lambda _: listed(mirror.target, "idle", EARLIEST) == 2)
    source.replace(outrun=Log(start=9).add(b"x", at=9))
    mirror.partition("outrun", "unchecked", high_watermark=10, skipped=6)
    mirror.until_equal()
    mirror.run("promote")
    mirror.target.kill9()
    mirror.target.start()
    assert {name: listed(mirror.target, name, EARLIEST) for name in source.logs} == {"idle": 2, "inside": 11, "emptied": 70, "outrun": 9}
    assert wait_until(lambda: committed(mirror.target, "g"), 30, "g") == {("emptied", 0): (70, -1, ""), ("idle", 0): (3, -1, "")}


def test_a_gap_that_may_hide_a_tombstone_or_a_marker_fails(context):
    brief = {**COMPACTED, "delete.retention.ms": "1"}
    source, mirror = mirrored(context, late=three(configs=brief), timely=Log(configs=COMPACTED).add(b"a", b"b"), undecided=Log().add(b"a", **OPEN))
    rewritten = batch([b"a", b"b"], records=record(1, 1, None, b"b"), count=1)
    source.replace(late=three(configs=brief).add(b"x", at=9), timely=Log(configs=COMPACTED).add_bytes(1, rewritten).add(b"x", at=9),
                   undecided=Log(start=9).add(b"x", at=9))
    mirror.partition("late", "delete.retention.ms=1", state="FAILED", high_watermark=3)
    mirror.partition("undecided", "transaction from offset 0 is unknown", state="FAILED")
    assert mirror.partition("timely", high_watermark=10)["note"] == ""
    source.logs["late"].configs = {**COMPACTED, "delete.retention.ms": "424242"}
    mirror.until(lambda _: "424242" in str(moldau_json(mirror.target, "config describe topic late")))
    mirror.run("recover", code=1)
    mirror.partition("late", "delete.retention.ms=1", state="FAILED", high_watermark=3)


def test_a_copy_that_has_lost_its_tail_takes_no_gap_there(context):
    context.use_kafka_defaults()
    source, mirror = mirrored(context, t=three(configs=COMPACTED))
    target, size = mirror.target, len(mirror.target.log_bytes("t"))
    shorter = {**COMPACTED, "delete.retention.ms": "424242"}  # a new limit is stored at once
    source.replace(t=three(configs=COMPACTED).add(b"tombstone"))
    mirror.partition("t", high_watermark=4)
    source.replace(t=three(configs=shorter).add(b"tombstone"))
    mirror.until(lambda _: b",424242,4" in target.log_bytes("__cluster_metadata"))
    target.kill9()
    os.truncate(target.data / "t-0" / f"{0:020}.log", size)
    target.make_crash_unclean()
    source.replace(t=three(configs=shorter).add(b"x", at=9))
    target.start()
    mirror.partition("t", "has lost offsets 3 to 3", state="FAILED")


def test_compaction_that_began_during_a_pause_counts(context):
    source, mirror = mirrored(context, t=three())
    mirror.run("pause", "t")
    source.replace(t=three(configs={**COMPACTED, "delete.retention.ms": "1"}).add(b"x", at=9))
    mirror.run("resume", "t")
    mirror.partition("t", "delete.retention.ms=1", state="FAILED", high_watermark=3)


@pytest.mark.full
def test_a_lost_marker_fails_after_some_patience(context):
    _, mirror = mirrored(context, unmarked=Log().add(b"a", **OPEN).add(b"b"))
    mirror.partition("unmarked", "no longer has its marker", state="FAILED")


def test_a_topic_that_the_source_has_deleted_can_be_dropped_or_kept(context):
    source, mirror = mirrored(context, t=three(), dropped=three(), kept=three())
    source.replace(dropped=None, kept=None)
    assert "its only copy" in mirror.run("recover", "dropped", "--recopy", "--yes", code=1)  # the source's metadata may be old
    for name in ("dropped", "kept"):
        mirror.partition(name, "was deleted", state="FAILED")
    assert "`moldau mirror stop old kept`" in mirror.run("promote", code=1)
    assert [row["topic"] for row in mirror.run("recover", "dropped", "--recopy", "--yes")["topics"]] == ["kept", "t"]
    mirror.run("stop", "kept", "--yes")
    assert mirror.run("verify")["kept_topics"] == ["kept"]
    for _ in range(2):
        assert [row["topic"] for row in mirror.run("promote")] == ["t"]
    assert len(receive(mirror.target, "kept")) == 3


def test_a_topic_that_is_excluded_later_can_be_dropped_or_kept(context):
    source, mirror = mirrored(context, t=three(), dropped=three(), kept=three())
    mirror.run("start", "--exclude-topics", "dropped,kept")
    assert "`moldau topic delete dropped`" in mirror.stderr
    delete_on(mirror.target, "dropped")
    mirror.run("stop", "kept", "--yes")
    source.logs["kept"].add(b"d")
    assert mirror.run("verify")["kept_topics"] == ["kept"]
    assert mirror.run("verify", "kept", code=1)["result"] == "different"
    assert [row["topic"] for row in mirror.run("promote")] == ["t"]


@pytest.mark.full
def test_health_reports_offsets_that_cannot_be_read(context):
    source, mirror = mirrored(context, t=three())
    source.listgroups = lambda _: {"error_code": 15}
    mirror.until(lambda _: "does not copy all group offsets" in moldau(mirror.target, "cluster", "health", check=False).stdout, within=110)


def test_old_formats_large_batches_and_wide_gaps_reach_all_replicas_and_survive_kills(context):
    cluster = Cluster(context, ["moldau"] * 3, None, sources(context)).start()
    wrapper = message(1, 2, None, gzip.compress(message(1, 0, None, b"b", 5) + message(1, 1, None, b"c", 6)), 6, attributes=1)
    source, mirror = mirrored(context, cluster, ("-r", "3"), old=Log().add_bytes(0, message(0, 0, None, b"a")).add_bytes(2, wrapper).add(b"d"),
                              wide=three().add(b"x", at=1 << 33).add(b"y", at=1 << 40), late=Log(start=1 << 35).add(b"a", at=1 << 35),
                              large=Log(configs={"max.message.bytes": "1000"}).add(bytes(1_100_000)))
    for broker in cluster.brokers.values():
        broker.kill9()
    for log in source.logs.values():
        log.add(b"z")
    cluster.start()
    mirror.until_equal()
    assert receive(cluster, "old") == ["0 a", "1 b", "2 c", "3 d", "4 z"]
    for name in ("wide", "late", "large"):
        cluster.in_sync(name, 3)
        expected = without_epochs(b"".join(data for _, data in source.logs[name].batches))
        assert [without_epochs(log) == expected for log in replica_logs(cluster, name, 0).values()] == [True] * 3, name
    assert moldau_json(cluster, "cluster health --wait")["healthy"]


def test_a_silent_source_delays_neither_a_stop_nor_the_shutdown(context):
    source, mirror = mirrored(context, t=three(), other=three())
    held, released = threading.Event(), threading.Event()
    source.before_fetch = lambda: (held.set(), released.wait(60))
    assert held.wait(30)
    assert [row["stop_offset"] for row in mirror.run("stop", "t", "--yes")] == [3]
    for log in source.logs.values():
        log.add(b"late").add(b"later")
    released.set()
    mirror.partition("other", high_watermark=5)
    assert fetched(mirror.target, "t")["high_watermark"] == 3
    source.before_fetch = source.closed.wait
    mirror.target.stop(within=20)


def test_only_a_confirmed_copy_takes_a_stricter_cleanup(context):
    def values(topic):
        request = {"resources": [{"resource_type": 2, "resource_name": topic, "configuration_keys": None}]}
        found = {each["name"]: each["value"] for each in cluster.any_alive().call("DescribeConfigs", 4, request)["results"][0]["configs"]}
        return found["cleanup.policy"], found["retention.ms"]
    cluster = Cluster(context, ["moldau"] * 2, None, sources(context)).start()
    source, mirror = mirrored(context, cluster, failed=three(), failed_table=three(configs=COMPACTED), good=three(), table=three(configs=COMPACTED))
    strict = {**COMPACTED, "retention.ms": "1"}
    source.replace(failed=Log(configs=strict), failed_table=Log(), good=three(configs=strict), table=three())
    for name in ("failed", "failed_table"):
        mirror.partition(name, state="FAILED")
    mirror.until(lambda _: [values("good"), values("table")] == [("compact", "1"), ("delete", "-1")])
    assert [values("failed"), values("failed_table")] == [("", "-1"), ("", "-1")]
    mirror.run("stop", "--yes")
    assert [name for name in source.logs if f"topic {name} has an empty cleanup.policy" in mirror.stderr] == ["failed", "failed_table"]


def test_promote_waits_while_the_source_starts_before_the_copy(context):
    source, mirror = mirrored(context, t=three(start=2), with_gap=Log().add(b"a", at=5))
    mirror.until_equal()
    source.replace(t=three())
    assert mirror.run("verify", code=1)["result"] == "different"
    assert "lacks offsets 0 to 1" in mirror.run("promote", "--max-wait", "4", code=1)
    source.logs["t"].start = 2
    mirror.run("promote")


def test_a_deleted_topic_of_a_stopped_mirror_returns_only_with_a_new_filter(context):
    source, mirror = mirrored(context, gone=three())
    mirror.run("stop", "--yes")
    delete_on(mirror.target, "gone")
    source.replace(new=three())
    mirror.run("start", "--no-throttle")
    assert [row["topic"] for row in mirror.until(lambda seen: seen["topics"])] == ["new"]
    mirror.run("start", "--topics", ".*")
    mirror.partition("gone")
