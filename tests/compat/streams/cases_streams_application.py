"""Two instances of Kafka Streams with group.protocol=streams and exactly_once_v2. (--all)"""
from compat.transactions.counting import CountingRun
from compat.transactions.transactional import PARTITIONS, REPLICATED
from harness import rdkafka
from harness.cases import case
from harness.cluster import Cluster
from harness.coordinators import coordinator
from harness.waiting import wait_until

PROPERTIES = REPLICATED | {"group.streams.num.standby.replicas": "1",
                           "group.streams.heartbeat.interval.ms": "500", "group.streams.min.heartbeat.interval.ms": "500",
                           "group.streams.session.timeout.ms": "10000", "group.streams.min.session.timeout.ms": "10000"}


def wait_until_stable(cluster, tasks):
    """`tasks`: the numbers of active and of standby tasks, for each member. The coordinator also has the topology's description."""
    seen = None

    def stable():
        nonlocal seen
        node = cluster.brokers[coordinator(cluster.any_alive(), "count")]
        seen = node.call("StreamsGroupDescribe", 1, {"group_ids": ["count"], "include_topology_description": True})["groups"][0]
        counts = [tuple(sum(len(ids["partitions"]) for ids in member["assignment"][role]) for role in ("active_tasks", "standby_tasks"))
                  for member in seen["members"]]
        return seen["group_state"] == "Stable" and counts == tasks and seen["topology_description"]
    wait_until(stable, 180, lambda: f"members with {tasks} tasks: {seen}")


@case(full=True, within=900)
def streams_group_counts_exactly_once_while_its_coordinator_and_a_member_are_killed(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties=PROPERTIES).start()
    rdkafka.create(cluster, "out", PARTITIONS, replicas=3)
    run = context.close_at_end(CountingRun(context, cluster))
    first = run.start("first", "group.protocol=streams", "application.server=127.0.0.1:1")
    run.catch_up()
    run.start("second", "group.protocol=streams", "application.server=127.0.0.1:2")
    wait_until_stable(cluster, [(2, 1), (2, 1)])
    victim = cluster.brokers[coordinator(cluster.any_alive(), "count")]
    victim.kill9()
    run.catch_up()
    victim.start()
    first.kill9()
    wait_until_stable(cluster, [(4, 0)])
    run.finish()
    cluster.stop()
