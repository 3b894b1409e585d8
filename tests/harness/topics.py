"""Creates, changes and inspects topics with raw requests."""
from . import bodies
from .bodies_admin import DELETE, SET, TOPIC, alter
from .client import call
from .waiting import wait_until

PATIENCE_S = 60
OFFSETS = "__consumer_offsets"
STATE = "__transaction_state"
THROTTLED = "leader.replication.throttled.replicas"


def topic_metadata(node, name):
    return node.call("Metadata", 12, {"topics": [{"name": name}], "allow_auto_topic_creation": False})["topics"][0]


def knows(node, name):
    found = topic_metadata(node, name)
    return found["error_code"] == 0 and all(p["error_code"] == 0 for p in found["partitions"])


def try_create(node, name, factor, version=7, partitions=1, **options):
    """The topic's part of the response. `options`: as in bodies.create()."""
    return node.call("CreateTopics", version, bodies.create(name, partitions, factor, **options))["topics"][0]


def _create(node, name, factor, **options):
    created = try_create(node, name, factor, **options)
    assert created["error_code"] == 0, created
    return created


def create_unreplicated(node, name, partitions=1):
    _create(node, name, 1, partitions=partitions)
    wait_until(lambda: knows(node, name), PATIENCE_S, f"{name} at node {node.properties['node.id']}")


def create_on(node, name, *replicas, configs=None):
    """A topic with one partition for each list of replicas."""
    assignments = [{"partition_index": p, "broker_ids": r} for p, r in enumerate(replicas)]
    created = _create(node, name, -1, partitions=-1, assignments=assignments, configs=(configs or {}).items())
    wait_until(lambda: topic_metadata(node, name)["topic_id"] == created["topic_id"], 30, f"topic {name}")


def delete_on(node, name):
    deleted = call(node.port, "DeleteTopics", 5, {"topic_names": [name], "timeout_ms": 30000})["responses"][0]
    assert deleted["error_code"] == 0, deleted
    wait_until(lambda: topic_metadata(node, name)["error_code"], 30, f"the deletion of {name}")


def create(cluster, name, replicas, partitions=1, configs=None):
    """`replicas`: of each partition, or how many of each; through the lowest broker that runs."""
    if isinstance(replicas, list):
        create_on(cluster.any_alive(), name, *[replicas] * partitions, configs=configs)
    else:
        _create(cluster.any_alive(), name, replicas, partitions=partitions, configs=(configs or {}).items())
    cluster.wait_for(name, lambda p: p["error_code"] == 0 and p["leader_id"] >= 0, "leaders")


def delete(cluster, name):
    answer = call(cluster.any_alive().port, "DeleteTopics", 5, {"topic_names": [name], "timeout_ms": 30000})
    assert answer["responses"][0]["error_code"] == 0, answer


def reassign(cluster, name, replicas):
    answer = call(cluster.any_alive().port, "AlterPartitionReassignments", 0, {"timeout_ms": 30000, "topics": [
        {"name": name, "partitions": [{"partition_index": 0, "replicas": replicas}]}]})
    assert answer["responses"][0]["partitions"][0]["error_code"] == 0, answer


def reassigned(cluster, name, replicas):
    reassign(cluster, name, replicas)
    cluster.wait_for(name, lambda p: p["replica_nodes"] == replicas and sorted(p["isr_nodes"]) == sorted(replicas), f"replicas {replicas}")


def whole(cluster):
    """All nodes run, and all ISRs have all replicas."""
    for node in cluster.brokers.values():
        if not node.alive:
            node.start()

    def settled():
        answer = call(cluster.brokers[1].port, "Metadata", 12, {"topics": None, "allow_auto_topic_creation": False})
        partitions = [p for t in answer["topics"] for p in t["partitions"]]
        return len(answer["brokers"]) == 4 and all(len(p["isr_nodes"]) == len(p["replica_nodes"]) for p in partitions)
    wait_until(settled, PATIENCE_S, "all replicas in sync")


def folders(broker, name):
    """The names of what a broker has of a topic's partition 0, also under the names of logs that are deleted or set aside."""
    return sorted(p.name for p in broker.data.iterdir() if p.name.startswith(f"{name}-0"))


def replica_logs(cluster, topic, partition):
    """The bytes of each broker's log of the partition, by broker."""
    return {number: broker.log_bytes(topic, partition) for number, broker in cluster.brokers.items()}


def move_leaders(cluster, topic, to=None):
    """Each partition's leadership to its next replica, or to one broker: replicas are reordered, then the preferred one is elected."""
    def turned(replicas):
        first = 1 if to is None else replicas.index(to)
        return replicas[first:] + replicas[:first]
    target = {i: turned(p["replica_nodes"]) for i, p in cluster.partitions(topic).items()}
    port = cluster.any_alive().port
    answer = call(port, "AlterPartitionReassignments", 0, {"timeout_ms": 30000, "topics": [
        {"name": topic, "partitions": [{"partition_index": i, "replicas": r} for i, r in target.items()]}]})
    assert answer["error_code"] == 0, answer
    cluster.wait_for(topic, lambda p: p["replica_nodes"] == target[p["partition_index"]], "reordered replicas")

    def elected():
        call(port, "ElectLeaders", 2, {"election_type": 0, "topic_partitions": [
            {"topic": topic, "partitions": list(target)}], "timeout_ms": 30000})
        now = cluster.partitions(topic)
        return all(p["leader_id"] == target[i][0] for i, p in now.items())
    wait_until(elected, 60, "the preferred leaders")


def throttled(broker, topic):
    answer = call(broker.port, "DescribeConfigs", 4, {"resources": [{
        "resource_type": 2, "resource_name": topic, "configuration_keys": [THROTTLED]}]})
    return answer["results"][0]["configs"][0]["value"]


def reassigning(broker):
    return call(broker.port, "ListPartitionReassignments", 0, {"timeout_ms": 30000, "topics": None})["topics"]


def append(node, topic, records, partition=0):
    """Produces a batch, and retries until the node accepts it."""
    def appended():
        response = node.call("Produce", 9, bodies.produce(topic, records, partition=partition))
        return response["responses"][0]["partition_responses"][0]["error_code"] == 0
    wait_until(appended, PATIENCE_S, f"an append to {topic}-{partition}")


def alter_configs(port, name, values, kind=TOPIC):
    """Sets the values, and deletes those that are None."""
    changes = [(DELETE if value is None else SET, key, value) for key, value in values.items()]
    response = call(port, "IncrementalAlterConfigs", 1, alter(kind, name, *changes))
    assert response["responses"][0]["error_code"] == 0, response
