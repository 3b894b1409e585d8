"""Requests to a share coordinator, as brokers send them."""
import base64

from .waiting import wait_until

STATE_TOPIC = "__share_group_state"
AVAILABLE, ACKNOWLEDGED, ARCHIVING, ARCHIVED = 0, 2, 3, 4


def state_key(group, topic_id, partition=0):
    return f"{group}:{base64.urlsafe_b64encode(topic_id.bytes).decode().rstrip('=')}:{partition}"


def state_request(group, topic_id, partition=0, **fields):
    return {"group_id": group, "topics": [{"topic_id": topic_id, "partitions": [{"partition": partition, **fields}]}]}


def state_batches(*batches):
    return [dict(zip(("first_offset", "last_offset", "delivery_state", "delivery_count"), batch, strict=True)) for batch in batches]


def call_state(node, api, group, topic_id, **fields):
    """The partition's result, once `node` is its coordinator."""
    def served():
        node.call("FindCoordinator", 6, {"key_type": 2, "coordinator_keys": [state_key(group, topic_id)]})
        result = node.call(api, 0, state_request(group, topic_id, **fields))["results"][0]["partitions"][0]
        return result["error_code"] not in (14, 15, 16) and result
    return wait_until(served, 60, f"the share coordinator of {group}")
