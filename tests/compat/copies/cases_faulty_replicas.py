"""One replica's files, clock or process are faulty. The other replicas keep the acknowledged records, and consumers get them."""
import contextlib
import os
import signal
import time

from compat.copies.nodes import SMALL_FETCHES, TWO_IN_SYNC, end_throttle, filled_topic, new_cluster, throttle, try_start, wait_until_copying
from compat.copies.records import PATIENCE_S, expect_kept, expect_served, served, write, write_many
from compat.healing.power_loss import SYNCED, lose_power, wait_until_listed
from compat.healing.small_logs import flip_bit
from harness.batches import batch, read_batches
from harness.bodies import fetch
from harness.cases import case
from harness.commands import moldau
from harness.shifted_clock import ShiftedClock
from harness.topics import append, create, move_leaders
from harness.waiting import wait_until

DAY_S = 24 * 3600


@case()
def the_only_replica_leads_again_after_eligible_leader_replicas_are_disabled(context):
    cluster = new_cluster(context, 2).start()
    create(cluster, "orders", [2])
    acknowledged = write_many(cluster.brokers[2], "orders")
    cluster.brokers[2].stop()
    moldau(cluster.brokers[1], "features", "disable", "--feature", "eligible.leader.replicas.version")
    cluster.brokers[2].start()
    expect_served(cluster, "orders", acknowledged)


@case()
def a_wrong_topic_id_on_the_last_leader_empties_no_other_replica(context):
    cluster = new_cluster(context, 3).start()
    acknowledged = filled_topic(cluster, "orders", [1, 2, 3])
    for number in (3, 2, 1):
        cluster.brokers[number].stop()
    path = cluster.brokers[1].data / "orders-0" / "partition.metadata"
    head, _, topic_id = path.read_text().rpartition(" ")
    letter = next(filter(str.isalpha, topic_id))
    path.write_text(f"{head} {topic_id.replace(letter, letter.swapcase(), 1)}")  # one bit, and still a valid id

    try_start(cluster.brokers[1])  # a refusal is safe too
    for number in (2, 3):
        cluster.brokers[number].start()
    cluster.wait_for("orders", lambda p: p["leader_id"] > 0 and {2, 3} <= set(p["isr_nodes"]), "the intact replicas in sync")
    expect_kept(cluster, "orders", acknowledged, intact=(2, 3))


@case()
def a_damaged_end_of_one_journal_truncates_no_other_replica(context):
    no_checkpoint = {"replica.high.watermark.checkpoint.interval.ms": "600000"}
    cluster = new_cluster(context, 3, {"moldau.journal.bytes": str(1 << 20), **no_checkpoint}).start()
    create(cluster, "orders", [1, 2, 3], configs=TWO_IN_SYNC | SYNCED)
    leader, damaged = cluster.brokers[1], cluster.brokers[2]
    acknowledged = []

    def journaled():
        acknowledged.append(write(leader, "orders", b"early"))
        journals = [broker.data / "journal" for broker in cluster.brokers.values()]
        return all(path.exists() and b"early" in path.read_bytes() for path in journals)
    wait_until(journaled, PATIENCE_S, "a commit in each journal")
    wait_until_listed(cluster, 1)
    synced_bytes = len(damaged.log_bytes("orders"))
    acknowledged.append(write(leader, "orders", b"only in the journal"))

    cluster.controller.kill9()
    lose_power(*cluster.brokers.values())
    os.truncate(damaged.data / "orders-0" / f"{0:020}.log", synced_bytes)
    journal = damaged.data / "journal"
    flip_bit(journal, journal.read_bytes().index(acknowledged[-1].value))
    for node in cluster.nodes.values():
        node.start()
    cluster.in_sync("orders", 3)
    expect_kept(cluster, "orders", acknowledged, intact=(1, 3))


@case()
def a_clock_jump_on_a_follower_or_leader_expires_no_records(context):
    cluster = new_cluster(context, 3, {"log.retention.check.interval.ms": "100", "log.initial.task.delay.ms": "0"})
    clock = ShiftedClock(cluster.brokers[2], 30 * DAY_S)
    acknowledged = filled_topic(cluster.start(), "orders", [1, 2, 3])
    led = filled_topic(cluster, "led", [2, 1, 3])
    create(cluster, "probe", [2], configs={"retention.ms": "1"})

    def high_watermark():  # retention spares a segment that reaches above it
        return cluster.brokers[2].call("Fetch", 12, fetch("orders"))["responses"][0]["partitions"][0]["high_watermark"]
    wait_until(lambda: high_watermark() == len(acknowledged), PATIENCE_S, "the high watermark on broker 2")
    with clock.shifted():
        for _ in range(3):  # broker 2 leads the probe, so its records show that whole retention checks have seen the wrong time
            write(cluster.brokers[2], "probe", b"expires")
            wait_until(lambda: not served(cluster, "probe"), PATIENCE_S, "a retention check on broker 2")
        wait_until(lambda: "ahead of those of all other nodes" in cluster.brokers[2].log_tail(), PATIENCE_S, "a warning about the clock")
    expect_kept(cluster, "led", led, intact=(1, 2, 3))

    cluster.brokers[1].stop()
    cluster.in_sync("orders", 2)
    cluster.brokers[1].start()
    cluster.in_sync("orders", 3)
    expect_kept(cluster, "orders", acknowledged, intact=(1, 3))


@case()
def a_leader_whose_clock_is_behind_stamps_records_with_the_time_of_the_others(context):
    cluster = new_cluster(context, 3)
    clock = ShiftedClock(cluster.brokers[2], -30 * DAY_S)
    create(cluster.start(), "orders", [2, 1, 3], configs={"message.timestamp.type": "LogAppendTime"})
    with clock.shifted():
        wait_until(lambda: "behind those of all other nodes" in cluster.brokers[2].log_tail(), PATIENCE_S, "a warning about the clock")
        before_ms = time.time() * 1000
        write(cluster.brokers[2], "orders", b"stamped")
    assert abs(read_batches(cluster.brokers[2].log_bytes("orders"))[0]["max_time"] - before_ms) < 60_000


@case()
def records_are_accepted_when_all_clocks_jump_together(context):
    cluster = new_cluster(context, 3)
    clocks = [ShiftedClock(node, DAY_S) for node in cluster.nodes.values()]
    filled_topic(cluster.start(), "orders", [1, 2, 3])
    with contextlib.ExitStack() as jump:
        for clock in clocks:
            jump.enter_context(clock.shifted())
        append(cluster.brokers[1], "orders", batch([b"after a suspend"], int((time.time() + DAY_S) * 1000)))
    assert served(cluster, "orders", 50)[-1].value == b"after a suspend"


@case()
def a_replaced_broker_that_wakes_exits_and_does_not_count_for_its_successor(context):
    cluster = new_cluster(context, 3, SMALL_FETCHES).start()
    acknowledged = filled_topic(cluster, "orders", [2, 1, 3])
    old, other = cluster.brokers[2], cluster.brokers[1]
    throttle(old, "orders")
    old.process.signal(signal.SIGSTOP)
    cluster.wait_for("orders", lambda p: sorted(p["isr_nodes"]) == [1, 3], "an ISR without broker 2", among=(1, 3))

    new = cluster.brokers[2] = context.new_broker(kind="moldau", folder="successor")
    listener = f"PLAINTEXT://{new.bootstrap}"
    own = {key: new.properties[key] for key in ("log.dirs", "moldau.admin.listener")}
    new.properties, new.formatted = old.properties | own | {"listeners": listener, "advertised.listeners": listener}, False
    wait_until_copying(new.start(), "orders", acknowledged)

    old.process.signal(signal.SIGCONT)
    wait_until(lambda: not old.alive or 2 in cluster.partitions("orders")[0]["isr_nodes"], PATIENCE_S, "the exit of the replaced process")
    moldau(other, "elect", "preferred", "orders", check=False)
    end_throttle(other, "orders")
    cluster.in_sync("orders", 3)
    expect_kept(cluster, "orders", acknowledged, intact=(1, 3))
    assert not old.alive, "the replaced process still runs"
    move_leaders(cluster, "orders", to=2)
    expect_served(cluster, "orders", acknowledged)
