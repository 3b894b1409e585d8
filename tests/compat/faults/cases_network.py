"""Three nodes of both roles, each in a network namespace of its own: cut off in one direction or in both, stopped, killed, wiped, and
with a full disk. What was acknowledged with acks=all is there in the end, and the cluster goes on by itself. (--all)"""
import os
import random

from harness import rdkafka
from harness.islands import PATIENCE_S, Seen, network_case, one_round, outlast, under_load
from harness.metadata_log import DESCRIBE_QUORUM
from harness.waiting import wait_until


@network_case(within=400)
def a_leader_that_hears_nobody_and_one_that_nobody_hears(context):
    """One-way cuts: each makes a leader useless without it being gone. Whoever asks the others who leads goes on; the load has to
    when all is healed: librdkafka asks the broker that it last used, which here is the one that knows nothing new."""
    def disturb(islands, topic, load):
        other_topic = f"{topic}-of-others"
        rdkafka.create(islands, other_topic, 3, {"min.insync.replicas": "2"}, replicas=3)
        for to_others in (True, False):
            leader = islands.seen_by(1, topic)[0][0]
            for other in islands.others(leader):
                islands.network.cut(*((leader, other) if to_others else (other, leader)))
            others = Seen([islands.nodes[n] for n in islands.others(leader)])
            for each in (topic, other_topic):
                islands.leads_no_more(leader, each)
            for partition in range(3):
                rdkafka.produce_all(others, other_topic, [{"value": str(n)} for n in range(200)], partition, acks="all")
            islands.heal()
            for each in (topic, other_topic):
                islands.in_sync(each)
            load.wait_for(500)
    under_load(context, context.topic(), disturb)


@network_case(within=400)
def a_replica_that_was_wiped_never_leads_before_it_has_caught_up(context):
    def disturb(islands, topic, load):
        for number in islands.nodes:
            islands.wipe(number)
            islands.leads_no_more(number, topic)
            load.wait_for(500)
            islands.heal()
            islands.in_sync(topic)
    under_load(context, context.topic(), disturb)


def leader(islands, topic):
    return islands.seen_by(1, topic)[0][0]


@network_case(within=400, disk=True)
def a_full_disk_of_a_follower_stops_nobody_else(context):
    """It is out of the ISR then, and back by itself when there is room again."""
    def disturb(islands, topic, load):
        number = islands.others(leader(islands, topic))[0]
        islands.fill_disk(number)
        # The node reports at its next check, and may have freed space of its own until then.
        islands.nodes[number].process.wait_for_line("less than the reserve", PATIENCE_S)
        islands.leads_no_more(number, topic)
        load.wait_for(1000)
        islands.heal()
        islands.in_sync(topic)
    under_load(context, context.topic(), disturb, partitions=1, disks=True)


@network_case(within=400, disk=True)
def a_leader_with_a_full_disk_loses_nothing_and_goes_on_when_there_is_room(context):
    """It refuses what it can't write and leads on: its partition waits, unless somebody ends it. Then another one leads."""
    def disturb(islands, topic, load):
        number = leader(islands, topic)
        islands.fill_disk(number)
        islands.nodes[number].disk.give_room()
        load.wait_for(5000)
        assert islands.nodes[number].alive, "it has ended"
        number = leader(islands, topic)
        islands.fill_disk(number)
        islands.kill(number)
        islands.leads_no_more(number, topic)
        load.wait_for(5000)
    under_load(context, context.topic(), disturb, partitions=1, disks=True)


@network_case(within=400, disk=True)
def a_leader_whose_disk_stays_full_leaves_its_partition_to_another(context):
    """The node stays up."""
    def disturb(islands, topic, load):
        number = leader(islands, topic)
        islands.fill_disk(number)
        islands.leads_no_more(number, topic)
        load.wait_for(1000)
        islands.heal()
        islands.in_sync(topic)
    under_load(context, context.topic(), disturb, partitions=1, disks=True)


@network_case(within=400, disk=True)
def an_active_controller_without_room_leaves_it_to_another(context):
    def disturb(islands, topic, load):
        active = islands.nodes[1].call("DescribeQuorum", 1, DESCRIBE_QUORUM)["topics"][0]["partitions"][0]["leader_id"]
        islands.fill_disk(active)
        other = islands.others(active)[0]

        def created():  # its records need more room than the last page has
            answer = islands.nodes[other].call("CreateTopics", 7, {"timeout_ms": 10000, "validate_only": False, "topics": [
                {"name": f"{topic}-many", "num_partitions": 300, "replication_factor": 2, "assignments": [], "configs": []}]})
            return answer["topics"][0]["error_code"] in (0, 36)
        wait_until(created, 60, "a topic, while the disk is full")
    under_load(context, context.topic(), disturb, partitions=1, disks=True)


@network_case(within=400)
def each_node_is_killed_and_stands_still_and_all_restart_in_turn(context):
    def disturb(islands, topic, load):
        for fault in ("kill", "pause"):
            for victim in islands.nodes:
                outlast(islands, topic, load, [fault], victim, until=lambda: islands.leads_no_more(victim, topic))
        outlast(islands, topic, load, ["rolling restart"])
    under_load(context, context.topic(), disturb)


@network_case(within=600)
def whatever_fails_between_three_nodes_nothing_acknowledged_is_lost(context):
    """By seed (MOLDAU_SEED): one fault after the other, some at once; each round ends with all in sync."""
    seed = int(os.environ.get("MOLDAU_SEED", "1"))
    rounds = int(os.environ.get("MOLDAU_ROUNDS", "8"))
    choose = random.Random(seed)
    print(f"  MOLDAU_SEED={seed} MOLDAU_ROUNDS={rounds}")

    def disturb(islands, topic, load):
        for _ in range(rounds):
            one_round(islands, topic, load, choose)
    under_load(context, context.topic(), disturb)
