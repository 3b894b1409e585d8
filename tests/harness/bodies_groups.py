"""The bodies of the requests of classic groups and consumer groups."""
import struct


def subscription(*topics, version=1):
    out = struct.pack(">hi", version, len(topics))
    for t in topics:
        out += struct.pack(">h", len(t)) + t.encode()
    return out + struct.pack(">i", -1) + (struct.pack(">i", 0) if version else b"")


def join(group, member="", instance=None, protocols=("range",), metadata=b"", protocol_type="consumer", session=30000, rebalance=30000):
    return {"group_id": group, "session_timeout_ms": session, "rebalance_timeout_ms": rebalance, "member_id": member,
            "group_instance_id": instance, "protocol_type": protocol_type,
            "protocols": [{"name": p, "metadata": metadata or p.encode()} for p in protocols], "reason": "a test"}


def sync(group, generation, member, assignments=(), instance=None, protocol_type="consumer", protocol="range"):
    return {"group_id": group, "generation_id": generation, "member_id": member, "group_instance_id": instance,
            "protocol_type": protocol_type, "protocol_name": protocol,
            "assignments": [{"member_id": m, "assignment": a} for m, a in assignments]}


def beat(group, generation, member, instance=None):
    return {"group_id": group, "generation_id": generation, "member_id": member, "group_instance_id": instance}


def leave(group, *members):
    return {"group_id": group, "member_id": members[0][0],
            "members": [{"member_id": m, "group_instance_id": i, "reason": "done"} for m, i in members]}


def commit(group, topic, offsets, generation=-1, member="", instance=None, metadata="", epoch=-1, topic_id=None, retention=-1):
    return {"group_id": group, "generation_id_or_member_epoch": generation, "member_id": member, "group_instance_id": instance,
            "retention_time_ms": retention,
            "topics": [{"name": topic, "topic_id": topic_id, "partitions": [
                {"partition_index": p, "committed_offset": o, "committed_leader_epoch": epoch, "committed_metadata": metadata}
                for p, o in offsets]}]}


def fetch(version, group, topics, stable=False):
    """`topics`: a list of (name, id, partitions), or None for all."""
    if version < 8:
        return {"group_id": group, "require_stable": stable, "topics": None if topics is None else [
            {"name": n, "partition_indexes": p} for n, _, p in topics]}
    return {"require_stable": stable, "groups": [{"group_id": group, "topics": None if topics is None else [
        {"name": n, "topic_id": i, "partition_indexes": p} for n, i, p in topics]}]}


def joining(group, member, topics, **more):
    return {"group_id": group, "member_id": member, "member_epoch": 0, "rebalance_timeout_ms": 300000, "subscribed_topic_names": topics,
            "topic_partitions": [], **more}


def owning(group, member, epoch, topic_id=None, partitions=None, **more):
    """Without `partitions` the member reports no change."""
    owned = None if partitions is None else [{"topic_id": topic_id, "partitions": partitions}] if partitions else []
    return {"group_id": group, "member_id": member, "member_epoch": epoch, "rebalance_timeout_ms": -1, "subscribed_topic_names": None,
            "topic_partitions": owned, **more}
