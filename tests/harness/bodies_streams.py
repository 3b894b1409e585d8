"""The bodies of the requests of streams groups (KIP-1071)."""

# No result depends on the time between two requests.
WITHOUT_DELAYS = {"group.streams.initial.rebalance.delay.ms": "0", "group.streams.assignment.interval.ms": "0",
                  "group.streams.session.timeout.ms": "900000", "group.streams.max.session.timeout.ms": "900000"}
MISSING_INTERNAL_TOPICS = 3


def subtopology(sources, changelog=None, **more):
    return {"subtopology_id": "0", "source_topics": sources, "state_changelog_topics": [{"name": changelog}] if changelog else [], **more}


def beat(group, member, epoch, active=None, standby=(), **more):
    """`active` and `standby` are partitions of subtopology 0. Without `active` the member reports no change."""
    body = {"group_id": group, "member_id": member, "member_epoch": epoch}
    if active is not None:
        for role, partitions in (("active", active), ("standby", standby), ("warmup", ())):
            body[f"{role}_tasks"] = [{"subtopology_id": "0", "partitions": list(partitions)}] if partitions else []
    return body | more


def join(group, member, *subtopologies, epoch=0, **more):
    return beat(group, member, 0, [], rebalance_timeout_ms=600_000, process_id=f"process-{member}",
                topology={"epoch": epoch, "subtopologies": list(subtopologies)}) | more


def description(group, member, topic):
    source = {"name": "source", "node_type": 1, "source_topics": [topic], "sink_topic": None, "stores": [], "successors": ["count"]}
    processor = source | {"name": "count", "node_type": 2, "source_topics": [], "stores": ["counts"], "successors": []}
    return {"group_id": group, "member_id": member, "topology_epoch": 0, "topology_description": {
        "subtopologies": [{"subtopology_id": "0", "nodes": [source, processor]}], "global_stores": [{"source": source, "processor": processor}]}}
