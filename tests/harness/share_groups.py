"""Raw requests about the members and offsets of share groups. `node` is the group's coordinator."""
from .coordinators import coordinator
from .waiting import wait_until

# No result depends on the time between two requests.
TIMELESS = {"group.share.assignment.interval.ms": "0", "group.share.session.timeout.ms": "900000", "group.share.max.session.timeout.ms": "900000",
            "share.coordinator.state.topic.num.partitions": "1", "share.coordinator.state.topic.replication.factor": "1",
            "share.coordinator.state.topic.min.isr": "1"}
RETRIABLE = (14, 15, 16)


def heartbeat_body(group, epoch=0, topics=None, member="m"):
    return {"group_id": group, "member_id": member, "member_epoch": epoch, "subscribed_topic_names": topics}


def reset_body(group, topic, offsets):
    partitions = [{"partition_index": index, "start_offset": offset} for index, offset in offsets.items()]
    return {"group_id": group, "topics": [{"topic_name": topic, "partitions": partitions}]}


def served(node, api, version, body):
    """The response, or its first group, once the coordinator has loaded."""
    def result():
        response = node.call(api, version, body)
        response = response.get("groups", [response])[0]
        return response["error_code"] not in RETRIABLE and response
    return wait_until(result, 60, f"a response to {api}")


def heartbeat(node, *arguments, **named):
    return served(node, "ShareGroupHeartbeat", 1, heartbeat_body(*arguments, **named))


def join(node, group, topic, partitions, member="m"):
    """The member's epoch, once it has that many partitions."""
    def assigned():
        response = heartbeat(node, group, 0, [topic], member)
        assert response["error_code"] == 0, response
        return sum(len(each["partitions"]) for each in response["assignment"]["topic_partitions"]) == partitions and response["member_epoch"]
    coordinator(node, group)
    return wait_until(assigned, 60, f"{partitions} partitions in {group}")


def describe(node, group):
    return served(node, "ShareGroupDescribe", 1, {"group_ids": [group]})


def offsets(node, group, topics=None):
    """(start offset, lag) by (topic, partition)."""
    described = served(node, "DescribeShareGroupOffsets", 1, {"groups": [{"group_id": group, "topics": topics}]})
    return {(topic["topic_name"], each["partition_index"]): (each["start_offset"], each["lag"])
            for topic in described["topics"] for each in topic["partitions"]}


def reset(node, group, topic, starts):
    coordinator(node, group)
    response = served(node, "AlterShareGroupOffsets", 0, reset_body(group, topic, starts))
    assert [each["error_code"] for each in response["responses"][0]["partitions"]] == [0] * len(starts), response
    wait_until(lambda: {(topic, index) for index in starts} <= offsets(node, group).keys(), 30, "the offsets")  # Kafka responds earlier


def delete_group(node, group):
    return node.call("DeleteGroups", 2, {"groups_names": [group]})["results"][0]["error_code"]
