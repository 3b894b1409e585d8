"""ACLs, SCRAM credentials and delegation tokens through their admin APIs, compared with Apache Kafka's recorded responses."""
import json

from harness.acls import add_users, count_acls, create_acls, log_in
from harness.bodies_admin import ACL, FILTER
from harness.cases import case
from harness.client import Connection
from harness.waiting import wait_until
from recording import HOUR_MS, Scenario, compare, load, save

USERS = ("alice", "bob", "carol", "dave")


def in_order(value):
    """Kafka builds most lists of these responses from hash maps. The results of ACL requests follow the request."""
    if isinstance(value, dict):
        return {key: in_order(v) if key != "filter_results" else [in_order(row) for row in v] for key, v in value.items()}
    return sorted(map(in_order, value), key=lambda row: repr(sorted(row.items(), reverse=True))) if isinstance(value, list) else value


def note_sorted(s, label, api, version, request):
    s.note(f"{label} ({api} v{version})", in_order(s.prepare(api, version, request)))


def wait_for_acls(s, count):
    wait_until(lambda: count_acls(s.broker.port) == count, 30, f"{count} ACLs")


def valid_and_invalid_acls(s, version):
    valid = [{}, {}, {"operation": 4}, {"resource_name": "*"}, {"resource_pattern_type": 4}, {"resource_name": "t2", "permission_type": 2},
             {"resource_type": 4, "resource_name": "kafka-cluster"}, {"resource_type": 3, "principal": ":"}, {"resource_type": 7},
             {"host": "10.0.0.0/8"}, {"host": "2001:db8::/32"}, {"host": "no address"}]
    s.call("valid ones", "CreateAcls", version, {"creations": [{**ACL, **change} for change in valid]})
    invalid = [{}, {"resource_name": ""}, {"resource_type": 4}, {"principal": "a"}, {"host": ""}, {"host": "10.0.0.0/33"}, {"host": "a/8"},
               {"host": "::1/129"}, {"resource_type": 99}, {"resource_pattern_type": -3}, {"operation": 16}, {"permission_type": 4}]
    s.call("one that exists, and invalid ones", "CreateAcls", version, {"creations": [{**ACL, **change} for change in invalid]})
    for change in ({"resource_type": 1}, {"resource_pattern_type": 1}, {"resource_pattern_type": 2}, {"operation": 1}, {"permission_type": 1}):
        s.call(f"the filter {change}", "CreateAcls", version, {"creations": [{**ACL, "resource_name": "never"}, {**ACL, **change}]})
    s.call("none", "CreateAcls", version, {"creations": []})
    wait_for_acls(s, len(valid) - 1)


def acls(s):
    filters = [{}, {"resource_type_filter": 3}, {"principal_filter": "User:*"}, {"host_filter": "10.0.0.0/8"}, {"operation": 4}, {"operation": 2},
               {"permission_type": 2}, {"operation": 99}, {"resource_name_filter": ""}, {"pattern_type_filter": 2},
               *({"resource_name_filter": name, "pattern_type_filter": kind} for name in ("t", "t2") for kind in (1, 2, 3, 4))]
    for version in range(1, 4):
        valid_and_invalid_acls(s, version)
        for change in filters:
            note_sorted(s, str(change), "DescribeAcls", version, {**FILTER, **change})
        overlapping = [{"resource_name_filter": "t2", "pattern_type_filter": 2}, {"operation": 99},
                       {"resource_name_filter": "t2"}, {"host_filter": "h"}]
        note_sorted(s, "overlapping", "DeleteAcls", version, {"filters": [{**FILTER, **change} for change in overlapping]})
        note_sorted(s, "the rest", "DeleteAcls", version, {"filters": [FILTER]})
        wait_for_acls(s, 0)


def scram_users(s):
    def upsertion(name, mechanism=1, iterations=4096, **other):
        return {"name": name, "mechanism": mechanism, "iterations": iterations, "salt": b"salt", "salted_password": b"p" * 32, **other}

    def alter(label, upsertions=(), deletions=()):
        deletions = [{"name": name, "mechanism": mechanism} for name, mechanism in deletions]
        note_sorted(s, label, "AlterUserScramCredentials", 0, {"upsertions": list(upsertions), "deletions": deletions})

    def describe(label, count, users=None):
        def credentials():
            return sum(len(r["credential_infos"]) for r in s.prepare("DescribeUserScramCredentials", 0, {"users": None})["results"])
        wait_until(lambda: credentials() == count, 30, f"{count} credentials")
        note_sorted(s, label, "DescribeUserScramCredentials", 0, {"users": users and [{"name": name} for name in users]})

    alter("nothing")
    alter("valid and invalid ones", [
        upsertion("a"), upsertion("b", 2, 16384), upsertion("c", salt=b""), upsertion(""), upsertion("few", 1, 4095), upsertion("many", 2, 16385),
        upsertion("unknown", 0), upsertion("later", 3), upsertion("twice"), upsertion("twice", 2), upsertion("empty", salted_password=b""),
        upsertion("bad first", 0), upsertion("bad first")])
    alter("a change and a second mechanism", [upsertion("b", 2, 5000), upsertion("a", 2, 8192)])
    describe("all", 4)
    describe("an empty list", 4, [])
    describe("some", 4, ["a", "missing", "b", "b"])
    alter("deletions", [upsertion("b")], [("a", 1), ("b", 2), ("c", 1), ("c", 1), ("missing", 1), ("", 1), ("unknown", 0)])
    describe("the rest", 3)


class Tokens:
    """Token requests of several users. Notes ids and HMACs by the order of their appearance."""

    def __init__(self, s):
        self.s, self.names = s, {"": "", b"": ""}
        self.connections = {"anonymous": s.connection, "controller": Connection(s.broker.controller_port)}
        self.connections |= {user: log_in(s.broker.users_port, user) for user in USERS}

    def stable(self, token):
        out = dict(token)
        for key, value in token.items():
            if key in ("token_id", "hmac"):
                out[key] = self.names.setdefault(value, f"secret {len(self.names)}")
        return out

    def call(self, label, user, api, version, request):
        response = self.connections[user].call(api, version, request)
        stable = self.stable(response)
        if "tokens" in response:
            stable["tokens"] = sorted(map(self.stable, response["tokens"]), key=lambda token: token["token_id"])
        self.s.note(f"{label}, as {user} ({api} v{version})", stable)
        return response

    def create(self, label, user, version=3, renewers=(), **fields):
        renewers = [dict(zip(("principal_type", "principal_name"), name.split(":", 1), strict=True)) for name in renewers]
        return self.call(label, user, "CreateDelegationToken", version, {"renewers": renewers, "max_lifetime_ms": -1, **fields})

    def wait_until_described(self, user, condition):
        """Kafka's controller also finds a token only a little after its creation."""
        wait_until(lambda: condition(self.connections[user].call("DescribeDelegationToken", 3, {"owners": None})["tokens"]), 30, "the tokens")


def allow(s, *entries):
    create_acls([s.broker.port], [{**ACL, **entry} for entry in entries])


def create_and_describe_tokens(s, t):
    of_carol = {"owner_principal_type": "User", "owner_principal_name": "carol"}
    for user in ("anonymous", "controller"):
        t.create("without authentication", user)
    t.call("without authentication", "anonymous", "DescribeDelegationToken", 3, {"owners": None})
    t.create("a renewer that is no user", "alice", renewers=["Group:g"])
    t.create("for another user, denied", "alice", **of_carol)
    allow(s, {"resource_type": 7, "resource_name": "User:carol", "principal": "User:alice", "operation": 13})
    created = [t.create("with a renewer", "alice", 1, ["User:bob", "User:with:colons"]), t.create("short", "bob", 2, max_lifetime_ms=2 * HOUR_MS),
               t.create("for another user, as long as possible", "alice", max_lifetime_ms=2 ** 63 - 1, **of_carol)]
    t.wait_until_described("carol", len)
    for version, user in enumerate(USERS):
        t.call("all", user, "DescribeDelegationToken", min(version + 1, 3), {"owners": None})
    allow(s, {"resource_type": 7, "resource_name": "User:carol", "principal": "User:dave", "operation": 14},
          {"resource_type": 6, "resource_name": created[1]["token_id"], "principal": "User:dave", "operation": 8})
    for owners in (None, [], ["bob"], ["alice", "nobody"]):
        request = {"owners": owners and [{"principal_type": "User", "principal_name": name} for name in owners]}
        t.call(f"by ACLs, of {owners}", "dave", "DescribeDelegationToken", 3, request)
    return created


def tokens(s):
    t = Tokens(s)
    first, second, third = (token["hmac"] for token in create_and_describe_tokens(s, t))
    for api, period in (("RenewDelegationToken", "renew_period_ms"), ("ExpireDelegationToken", "expiry_time_period_ms")):
        for label, user, version, hmac, hours in (
                ("without authentication", "anonymous", 2, first, 1), ("unknown", "alice", 2, b"x" * 64, 1), ("empty", "alice", 2, b"", 1),
                ("of another user", "carol", 2, first, 1), ("by its requester", "alice", 2, third, 1), ("by its owner", "alice", 1, first, 3),
                ("by a renewer, for long", "bob", 2, first, 1000), ("beyond its lifetime", "bob", 2, second, 5)):
            t.call(label, user, api, version, {"hmac": hmac, period: hours * HOUR_MS})
    t.call("by the default period", "alice", "RenewDelegationToken", 2, {"hmac": first, "renew_period_ms": -1})
    t.call("at once", "alice", "ExpireDelegationToken", 2, {"hmac": first, "expiry_time_period_ms": -1})
    t.call("until the next check", "bob", "ExpireDelegationToken", 2, {"hmac": second, "expiry_time_period_ms": 0})
    t.wait_until_described("bob", lambda found: not found)
    t.call("removed", "alice", "RenewDelegationToken", 2, {"hmac": first, "renew_period_ms": -1})
    for connection in t.connections.values():
        connection.close()


@case()
def acls_users_and_tokens_as_in_kafka(context):
    node = context.new_broker({"delegation.token.secret.key": "token-secret", "delegation.token.expiry.check.interval.ms": "100"})
    s = Scenario(add_users(node, USERS).start())
    acls(s)
    scram_users(s)
    tokens(s)
    notes = json.loads(json.dumps(s.notes))
    if context.options.record:
        save(context.name, notes)
    differences = list(compare(load(context.name), notes))
    assert not differences, "\n".join(differences[:50])
