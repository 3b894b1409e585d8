"""Gives a classic group committed offsets for topic t, or a member, without a client library."""
from harness.bodies_groups import commit, join, sync
from harness.client import Connection, call
from harness.waiting import wait_until


def commit_all(node, group, offsets):
    def stored():
        response = call(node.port, "OffsetCommit", 7, commit(group, "t", list(enumerate(offsets))))
        return not any(p["error_code"] for p in response["topics"][0]["partitions"])
    wait_until(stored, 60, f"a commit of {group}")


def become_member(node, group):
    with Connection(node.port) as connection:
        member = connection.call("JoinGroup", 9, join(group), "shop")["member_id"]
        joined = connection.call("JoinGroup", 9, join(group, member, session=600_000), "shop")
        assert connection.call("SyncGroup", 5, sync(group, joined["generation_id"], member), "shop")["error_code"] == 0
    return member
