"""Waits for the coordinators of groups and transactions, and reads committed offsets."""
from .client import Connection, call
from .waiting import wait_until


def coordinator(node, group):
    def found():
        response = call(node.port, "FindCoordinator", 3, {"key": group})
        return response["error_code"] == 0 and response["node_id"]
    return wait_until(found, 60, f"the coordinator of {group}")


def committed(broker, group, topic, partitions):
    """Offsets by partition, once the coordinator has loaded the group; -1: none."""
    coordinator(broker, group)

    def answer():
        got = call(broker.port, "OffsetFetch", 7, {"group_id": group, "topics": [
            {"name": topic, "partition_indexes": list(range(partitions))}], "require_stable": True})
        assert got["error_code"] in (0, 14, 16), got
        return got if got["error_code"] == 0 else None
    return {p["partition_index"]: p["committed_offset"] for p in wait_until(answer, 60, "the offsets")["topics"][0]["partitions"]}


def ready(s, group):
    """Until the group's coordinator is there and has loaded all of its partitions: scenarios use other groups, too."""
    groups = [group, *map(chr, range(48, 98))]  # one for each of the 50 partitions

    def answers():
        found = s.prepare("FindCoordinator", 3, {"key": group, "key_type": 0})
        return found["error_code"] == 0 and not any(g["error_code"] for g in s.prepare("DescribeGroups", 0, {"groups": groups})["groups"])
    wait_until(answers, 60, f"the coordinator of {group}")


def coordinator_is_ready(s):
    def loaded():
        found = s.prepare("FindCoordinator", 3, {"key": "any", "key_type": 1})
        ids = [chr(code) for code in range(48, 98)]  # one for each of the 50 partitions
        states = s.prepare("DescribeTransactions", 0, {"transactional_ids": ids})["transaction_states"]
        return found["error_code"] == 0 and all(state["error_code"] == 105 for state in states)
    wait_until(loaded, 60, "the transaction coordinator")
    s.producer_id()


def wait_for_coordinators(port=9092, host="127.0.0.1"):
    with Connection(port, host=host) as connection:
        wait_until(lambda: all(connection.call("FindCoordinator", 3, {"key": "k", "key_type": kind})["error_code"] == 0 for kind in (0, 1)),
                   60, "the coordinators of groups and transactions")
