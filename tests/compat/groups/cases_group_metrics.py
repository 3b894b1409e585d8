"""What an operator sees of consumer groups: their lag in /metrics, and their rebalances in the log."""
import time

from compat.groups.members import become_member, commit_all
from harness.admin_port import group_series, metrics
from harness.batches import batch
from harness.bodies_groups import leave
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster, stalled
from harness.coordinators import coordinator
from harness.topics import OFFSETS, append, create_on, delete_on
from harness.waiting import wait_until

ENDS = (10, 20, 30)  # of the partitions of topic t, which brokers 1, 2 and 3 lead
UNKNOWN = 'moldau_consumergroup_omitted_series{reason="unknown_value"}'


def expected_series(group, offsets, ends, members=0):
    """An end of None is unknown."""
    topic = f'{{consumergroup="{group}",topic="t"}}'
    series = {f'members{{consumergroup="{group}"}}': members, "current_offset_sum" + topic: sum(offsets)}
    for partition, (offset, end) in enumerate(zip(offsets, ends, strict=True)):
        labels = f'{{consumergroup="{group}",partition="{partition}",topic="t"}}'
        series["current_offset" + labels] = offset
        if end is not None:
            series["lag" + labels] = end - offset
    if None not in ends:
        series["lag_sum" + topic] = sum(ends) - sum(offsets)
    return {"kafka_consumergroup_" + name: value for name, value in series.items()}


@case()
def group_lag_is_reported_once_and_survives_a_stalled_leader(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties={"group.initial.rebalance.delay.ms": "0"})
    for node in cluster.brokers.values():
        node.properties["broker.session.timeout.ms"] = "20000"  # the stalled broker stays the leader
        node.properties["broker.crash.detection.enable"] = "false"  # and so does the killed one
    brokers = cluster.start().brokers
    create_on(brokers[1], OFFSETS, [1], [2], [3])
    create_on(brokers[1], "t", [1], [2], [3])
    for partition, end in enumerate(ENDS):
        append(brokers[partition + 1], "t", batch([b"x"] * end), partition)
    groups = {coordinator(brokers[1], group): group for group in "abc"}
    offsets = {number: [number, 2 * number, 10 * number] for number in brokers}
    for number, node in brokers.items():
        commit_all(node, groups[number], offsets[number])
    become_member(brokers[1], groups[1])

    def expected(numbers, ends):
        return {name: value for n in numbers for name, value in expected_series(groups[n], offsets[n], ends, int(n == 1)).items()}
    assert group_series(*brokers.values()) == expected(brokers, ENDS)
    append(brokers[2], "t", batch([b"x"] * 5), 1)
    assert group_series(*brokers.values()) == expected(brokers, (10, 25, 30))

    with stalled(brokers[3]):
        started = time.monotonic()
        assert group_series(brokers[1]) == expected([1], (10, 25, None))
        assert time.monotonic() - started < 5
        assert metrics(brokers[2])[UNKNOWN] == 3
    wait_until(lambda: group_series(*brokers.values()) == expected(brokers, (10, 25, 30)), 30, "all series again")

    brokers[3].kill9()
    assert group_series(brokers[1], brokers[2]) == expected([1, 2], (10, 25, None))


@case()
def group_lag_moves_with_the_coordinator(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None)
    brokers = cluster.start().brokers
    create_on(brokers[1], OFFSETS, [1, 2, 3])
    create_on(brokers[1], "t", [1, 3, 2])
    append(brokers[1], "t", batch([b"x"] * 10), 0)
    commit_all(brokers[1], "g", [4])
    expected = expected_series("g", [4], [10])
    assert group_series(*brokers.values()) == group_series(brokers[1]) == expected
    brokers[1].stop()
    wait_until(lambda: group_series(brokers[2]) == expected, 30, "the series on the new coordinator")
    assert group_series(brokers[3]) == {}
    delete_on(brokers[2], "t")
    assert group_series(brokers[2]) == {'kafka_consumergroup_members{consumergroup="g"}': 0}


@case()
def group_rebalances_and_deletions_are_logged_within_a_limit(context):
    node = context.new_broker({"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "1"}, kind="moldau").start()
    coordinator(node, "g")
    create_on(node, "t", [coordinator(node, "g")])
    commit_all(node, "g", [1])
    member = become_member(node, "g")
    call(node.port, "LeaveGroup", 5, leave("g", (member, None)))
    started = time.monotonic()
    for number in range(200):
        become_member(node, f"storm\n{number}")
    intervals = 2 + (time.monotonic() - started) // 10
    call(node.port, "DeleteGroups", 2, {"groups_names": ["g"]})
    node.process.wait_for_line('group "g" was deleted with 1 offset by client "raw" at 127.0.0.1', 30)
    log = node.process.output()
    who = f'member "{member}" (client "shop" at 127.0.0.1)'
    for line in (f'group "g" started a rebalance at generation 0: {who} joined; client reason: "a test"',
                 f'group "g" completed a rebalance: generation 1 has 1 member, protocol "range", leader "{member}"',
                 f'group "g" started a rebalance at generation 1: {who} left; client reason: "done"',
                 'group "g" completed a rebalance: generation 2 has 0 members',
                 r'group "storm\n0" started a rebalance'):
        assert line in log, line
    assert log.count("started a rebalance") <= 20 * intervals
