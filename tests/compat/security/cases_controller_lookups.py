"""Kafka advertises these two APIs on controller listeners, but has no handlers there. So the broker's response is the reference."""
from harness.acls import add_users, log_in
from harness.cases import case


@case()
def controllers_describe_tokens_and_scram_users(context):
    node = add_users(context.new_broker({"delegation.token.secret.key": "secret"}, kind="moldau"), ["nobody"]).start()
    with log_in(node.users_port, "admin") as admin:
        admin.call("CreateDelegationToken", 2, {"max_lifetime_ms": -1})
        admin.call("AlterUserScramCredentials", 0, {"upsertions": [
            {"name": "alice", "mechanism": 1, "iterations": 4096, "salt": b"salt", "salted_password": b"x" * 32}]})
    for user in ("admin", "nobody"):
        with log_in(node.users_port, user) as broker, log_in(node.controller_users_port, user) as controller:
            for field, request in (("tokens", ("DescribeDelegationToken", 3, {"owners": None})),
                                   ("results", ("DescribeUserScramCredentials", 0, {"users": None}))):
                response = controller.call(*request)
                assert response == broker.call(*request)
                assert bool(response[field]) == (user == "admin")
