"""Every API on both kinds of listener and in an Envelope, for a user without ACLs, with each single operation, with all but
each single operation, and for a super user. The error codes, names and authorized operations must be Apache Kafka's.

    ./dev pytest --broker kafka --record --case acl_matrix      # after the requests have changed
"""
import collections
import contextlib
import json

import recording
from acl_requests import MISSING_ID, ROWS
from harness import bodies_groups as groups
from harness import bodies_streams as streams
from harness import coordinators
from harness import share_groups
from harness.acls import CLUSTER, acl, add_users, create_acls, log_in
from harness.bodies_groups import joining, owning
from harness.cases import case
from harness.client import Connection
from harness.coordinators import coordinator_is_ready
from harness.messages import Apis, read_response, request_frame
from harness.waiting import wait_until

# The resources that the ACLs name, and the operations on them.
RESOURCES = {
    ("Topic", "t-", True): ("Read", "Write", "Create", "Delete", "Alter", "Describe", "DescribeConfigs", "AlterConfigs"),
    ("Group", "g-", True): ("Read", "Delete", "Describe", "DescribeConfigs", "AlterConfigs"),
    ("Cluster", CLUSTER, False): ("Create", "Delete", "Alter", "Describe", "ClusterAction", "DescribeConfigs", "AlterConfigs",
                                  "IdempotentWrite"),
    ("TransactionalId", "i-", True): ("Write", "Describe"),
    ("DelegationToken", "*", False): ("Describe",),
    ("User", "User:", True): ("CreateTokens", "DescribeTokens"),
}
LOGIN_APIS = {17, 36}  # SaslHandshake and SaslAuthenticate: each user begins with them
NOT_ON_KAFKA_CONTROLLERS = {41, 50}  # compat/security/cases_controller_lookups.py tests them
DENIALS = {29, 30, 31, 53, 65}
NAMES = {"name", "topic", "topic_name", "group_id", "transactional_id", "key", "resource_name", "principal_name"}
PROPERTIES = {"offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1", "delegation.token.secret.key": "matrix",
              **streams.WITHOUT_DELAYS,
              "group.consumer.session.timeout.ms": "900000", "group.consumer.max.session.timeout.ms": "900000", **share_groups.TIMELESS}


def acls_by_user():
    def everything(user, but=None):
        return [acl(user, "All", kind, name, prefixed=prefixed) for kind, name, prefixed in RESOURCES if kind != but]
    users = {"nobody": [], "all": everything("all"), "all_but_Cluster": everything("all_but_Cluster", "Cluster"),
             "admin": [acl("admin", "All", kind, "*", deny=True) for kind in ("Topic", "Group", "TransactionalId")]}
    for (kind, name, prefixed), operations in RESOURCES.items():
        for operation in operations:
            only, denied = f"only_{operation}_{kind}", f"denied_{operation}_{kind}"
            users[only] = [acl(only, operation, kind, name, prefixed=prefixed)]
            # An operation on the cluster would replace Create and Delete on a topic.
            users[denied] = [*everything(denied, "Cluster" if kind == "Topic" else None),
                             acl(denied, operation, kind, name, prefixed=prefixed, deny=True)]
    return users


USERS = acls_by_user()


def summary(value, denials_only):
    """The error codes, names and authorized operations of a response, in a fixed order."""
    if isinstance(value, list):
        rows = [summary(row, denials_only) for row in value]
        return sorted(filter(None, rows), key=json.dumps)
    if not isinstance(value, dict) or ("partitions" in value and str(value.get("name")).startswith("t-doomed-")):
        return None  # a broker lists a deleted topic a little longer
    out = {}
    for key, field in value.items():
        if key.endswith("error_code"):
            if field in DENIALS or not denials_only:
                out[key] = field
        elif key == "configs":
            if not denials_only:
                out[key] = bool(field)
        elif key in NAMES or key.endswith("authorized_operations"):
            if not denials_only:
                out[key] = field
        elif inner := summary(field, denials_only):
            out[key] = inner
    return out


class Matrix:
    """A node with the users, their ACLs, and the topics, groups and transactions that the requests name."""

    def __init__(self, context):
        self.node = add_users(context.new_broker(PROPERTIES), [user for user in USERS if user != "admin"]).start()
        s = recording.Scenario(self.node)
        self.ids = {name: s.topic(name) for name in ("t-real", "x-real")}
        doomed = [f"t-doomed-{how}-{user}" for user in USERS for how in ("name", "id")]
        created = s.prepare("CreateTopics", 7, {"timeout_ms": 30000, "topics": [
            {"name": name, "num_partitions": 1, "replication_factor": 1} for name in doomed]})
        self.ids.update({topic["name"]: topic["topic_id"] for topic in created["topics"]})
        self._make_groups(s)
        self._make_transactions(s)
        with log_in(self.node.users_port, "admin") as admin:
            token = admin.call("CreateDelegationToken", 3, {"owner_principal_type": "User", "owner_principal_name": "holder",
                                                            "max_lifetime_ms": -1})
            assert token["error_code"] == 0, token
        create_acls([self.node.port, self.node.controller_port], [one for acls in USERS.values() for one in acls])
        self.apis = {"broker": self._advertised(self.node.port), "controller": self._advertised(self.node.controller_port)}
        self.forwarder = Connection(self.node.controller_port)

    def _make_groups(self, s):
        coordinators.ready(s, "g-real")
        for group in ("g-real", "x-real"):
            for topic in ("t-real", "x-real"):
                s.prepare("OffsetCommit", 8, groups.commit(group, topic, [(0, 0)]))
        share_groups.join(self.node, "g-members", "t-real", 1)
        share_groups.reset(self.node, "g-reset", "t-real", {0: 0})
        s.prepare("StreamsGroupHeartbeat", 1, streams.join("g-streams", "m", streams.subtopology(["t-real"])))
        member = s.prepare("ConsumerGroupHeartbeat", 1, joining("g-consumer", "m", ["t-real"]))

        def is_assigned():
            member.update(s.prepare("ConsumerGroupHeartbeat", 1, owning("g-consumer", "m", member["member_epoch"])))
            return s.prepare("ConsumerGroupDescribe", 1, {"group_ids": ["g-consumer"]})["groups"][0]["members"][0]["assignment"]["topic_partitions"]
        wait_until(is_assigned, 30, "an assignment")

    @staticmethod
    def _make_transactions(s):
        coordinator_is_ready(s)
        for name in ("i-idle", "x-idle", "i-open"):
            producer = s.prepare("InitProducerId", 5, {"transactional_id": name, "transaction_timeout_ms": 900000})
            assert producer["error_code"] == 0, producer
        s.prepare("AddPartitionsToTxn", 3, {
            "v3_and_below_transactional_id": "i-open", "v3_and_below_producer_id": producer["producer_id"],
            "v3_and_below_producer_epoch": producer["producer_epoch"],
            "v3_and_below_topics": [{"name": name, "partitions": [0]} for name in ("t-real", "x-real")]})

    @staticmethod
    def _advertised(port):
        with Connection(port) as connection:
            return {api["api_key"] for api in connection.call("ApiVersions", 0, {})["api_keys"]}

    def listeners_of(self, row):
        return [kind for kind, keys in self.apis.items() if Apis.get(row.api).key in keys and row.listener in (None, kind)]

    def body(self, row, user, topics=None):
        if not callable(row.body):
            return row.body
        names = [f"{name}-{user}" if name.startswith("t-doomed") else name for name in topics or row.topics]
        return row.body([(name, self.ids.get(name, MISSING_ID)) for name in names])

    def in_envelope(self, user, api, version, body):
        """A super user forwards the user's request."""
        principal = b"\x00\x00\x05User" + bytes([len(user) + 1]) + user.encode() + b"\x00\x00"
        response = self.forwarder.call("Envelope", 0, {"request_data": request_frame(Apis.get(api), version, 1, body),
                                                       "request_principal": principal, "client_host_address": bytes([127, 0, 0, 1])})
        return response if response["error_code"] else read_response(Apis.get(api), version, response["response_data"])[1]

    @contextlib.contextmanager
    def requests_of(self, user):
        """A list of (label, row, send), where send(body) returns the response."""
        with log_in(self.node.users_port, user) as broker, log_in(self.node.controller_users_port, user) as controller:
            senders = {"broker": broker.call, "controller": controller.call, "envelope": lambda *request: self.in_envelope(user, *request)}
            requests = []
            for row in ROWS:
                ways = self.listeners_of(row)
                if len(ways) == 2 and row.api not in ("ApiVersions", "DescribeConfigs", "DescribeAcls"):
                    ways.append("envelope")
                requests += [(" ".join(filter(None, (row.api, f"v{version}", row.label, f"({way})"))), row,
                              lambda body, way=way, row=row, version=version: senders[way](row.api, version, body))
                             for way in ways for version in row.versions]
            yield requests


def check_rows_are_complete(matrix):
    for kind, keys in matrix.apis.items():
        covered = {Apis.get(row.api).key for row in ROWS if kind in matrix.listeners_of(row)}
        if kind == "controller":
            covered |= NOT_ON_KAFKA_CONTROLLERS
        assert not keys - covered - LOGIN_APIS, f"acl_requests.py lacks these API keys of the {kind} listener: {keys - covered - LOGIN_APIS}"


def check_forbidden_topics_look_missing(matrix):
    """The whole response is compared, messages too. A topic id that the client knows is no secret, but its name is."""
    for user in ("nobody", "all_but_Cluster"):
        with matrix.requests_of(user) as requests:
            for label, row, send in requests:
                # Kafka returns the id of a forbidden topic there.
                if not callable(row.body) or (row.api, matrix.node.kind) == ("AlterShareGroupOffsets", "kafka"):
                    continue
                real, missing = (str(send(matrix.body(row, user, [name]))) for name in ("x-real", "x-none"))
                if str(matrix.ids["x-real"]) in real and "x-none" not in missing:
                    assert "'x-real'" not in real.replace("'group_id': 'x-real'", ""), (label, real)
                else:
                    assert real.replace("x-real", "x-none") == missing.replace("x-real", "x-none"), (user, label)


@case(within=240)
def acl_matrix(context):
    matrix = Matrix(context)
    results = collections.defaultdict(dict)  # by request, then by user
    for user in USERS:
        with matrix.requests_of(user) as requests:
            for label, row, send in requests:
                assert user not in results[label], f"two rows are called {label}"
                results[label][user] = summary(send(matrix.body(row, user)), row.denials_only)
    if context.options.record:
        recording.save("acl_matrix", list(results.items()))
    check_forbidden_topics_look_missing(matrix)
    if matrix.node.kind == "moldau":
        check_rows_are_complete(matrix)
    expected = dict(recording.load("acl_matrix"))
    assert set(results) <= set(expected), f"record again: {set(results) - set(expected)}"
    differences = []
    for label, by_user in results.items():
        if users := [user for user in USERS if by_user[user] != expected[label][user]]:
            differences.append(f"{label}, {len(users)} users such as {users[0]}:\n"
                               f"  ours    {by_user[users[0]]}\n  Kafka's {expected[label][users[0]]}")
    assert not differences, "\n".join(differences)
