"""Client quotas and connection rates. All cases but the last two also pass with --broker kafka.

Windows are long, so that usage does not expire on a slow machine. Waits are checked only against lower bounds.
"""
import json
import select
import time
import urllib.request

from harness import bodies
from harness.acls import add_users, log_in
from harness.batches import batch
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import Closed, Connection, call
from harness.cluster import Cluster
from harness.processes import free_port, run
from harness.waiting import wait_until

WINDOW_S = 600
LONG_WINDOWS = {f"{prefix}quota.window.{key}": str(value) for prefix in ("", "controller.")
                for key, value in (("num", 2), ("size.seconds", WINDOW_S))}
THROTTLING_QUOTA_EXCEEDED = 89
METADATA = ("Metadata", 12, {"topics": []})


def set_quota(connection, entity, key, value, known_to=()):
    """None deletes the quota. Returns when the brokers of all connections know the change."""
    parts = [{"entity_type": kind, "entity_name": name} for kind, name in entity.items()]
    entry = {"entity": parts, "ops": [{"key": key, "value": float(value or 0), "remove": value is None}]}
    assert connection.call("AlterClientQuotas", 1, {"entries": [entry]}, "")["entries"][0]["error_code"] == 0
    components = [{"entity_type": kind, "match_type": int(name is None), "match": name} for kind, name in entity.items()]

    def known(at):
        entries = at.call("DescribeClientQuotas", 1, {"components": components, "strict": True}, "")["entries"]
        return {v["key"]: v["value"] for e in entries for v in e["values"]}.get(key) == value
    wait_until(lambda: all(known(at) for at in (connection, *known_to)), 30, f"the quota {key}")


def create(connection, topic, **options):
    assert connection.call("CreateTopics", 7, bodies.create(topic, **options), "")["topics"][0]["error_code"] == 0
    wait_until(lambda: produced(connection.call(*produce(topic, 1), "")), 30, f"a leader for {topic}")


def produce(topic, size, acks=-1):
    return "Produce", 9, bodies.produce(topic, batch([b"x" * size]), acks=acks)


def produced(response):
    return response["responses"][0]["partition_responses"][0]["error_code"] == 0


def fetched(response):
    return sum(len(p["records"] or b"") for topic in response["responses"] for p in topic["partitions"])


def throttle_of(port, request, client_id):
    with Connection(port) as connection:
        return connection.call(*request, client_id)["throttle_time_ms"]


def is_muted(connection):
    """A connection that is not muted can be this slow too, so no case relies on False."""
    connection.send(*METADATA, "")
    return not select.select([connection.socket], [], [], 0.2)[0]


@case()
def quota_on_produce_throttles_and_mutes(context):
    port = context.new_broker(LONG_WINDOWS).start().port
    with Connection(port) as admin, Connection(port) as loud, Connection(port) as silent:
        create(admin, "t")
        set_quota(admin, {"client-id": None}, "producer_byte_rate", 10)
        assert loud.call(*produce("t", 3000), "loud")["throttle_time_ms"] == 0

        frame = loud.frame(*produce("t", 9000), "louder")
        loud.send_bytes(frame)
        response = loud.receive()
        assert produced(response)
        expected_ms = ((len(frame) - 4) / 10 - WINDOW_S) * 1000
        assert abs(response["throttle_time_ms"] - expected_ms) <= 1, (response, expected_ms)
        assert is_muted(loud)
        assert throttle_of(port, produce("t", 1), "louder") > 0, "connections of one client id share the quota"
        assert throttle_of(port, produce("t", 1), "other") == 0, "each client id has its own default quota"
        assert throttle_of(port, produce("t", 9000), "") == 0, "an empty client id matches no client id"

        # Of pipelined produces without acks, the one that exceeds the quota is the last to be appended.
        def log_end():
            return admin.call("ListOffsets", 7, bodies.list_offsets("t", -1), "")["topics"][0]["partitions"][0]["offset"]
        before = log_end()
        silent.send_bytes(b"".join(silent.frame(*produce("t", 5000, acks=0), "silent") for _ in range(6)))
        wait_until(lambda: log_end() >= before + 2, 30, "two appends")
        assert is_muted(silent)
        assert log_end() == before + 2

        set_quota(admin, {"user": "ANONYMOUS"}, "producer_byte_rate", 1_000_000)
        wait_until(lambda: throttle_of(port, produce("t", 1), "louder") == 0, 30, "the user's quota to take precedence")
        set_quota(admin, {"user": "ANONYMOUS"}, "producer_byte_rate", 1)
        wait_until(lambda: throttle_of(port, produce("t", 1000), "one") > 0, 30, "the lower quota")
        assert throttle_of(port, produce("t", 1), "two") > 0, "all client ids share the user's quota"


@case()
def quota_on_fetch_caps_and_empties_responses(context):
    port = context.new_broker(LONG_WINDOWS).start().port
    with Connection(port) as admin, Connection(port) as consumer:
        create(admin, "t")
        for _ in range(6):
            assert produced(admin.call(*produce("t", 2400), ""))
        set_quota(admin, {"client-id": "reader"}, "consumer_byte_rate", 10)

        response = consumer.call("Fetch", 12, bodies.fetch("t", 1, session_epoch=0, max_bytes=2500), "reader")
        assert response["throttle_time_ms"] == 0 and 2400 < fetched(response) <= 2500, response
        session = response["session_id"]
        assert session != 0
        response = consumer.call("Fetch", 12, bodies.fetch("t", 2, session_id=session, session_epoch=1), "reader")
        assert (response["error_code"], response["session_id"], response["responses"]) == (0, session, []), response
        assert 0 < response["throttle_time_ms"] < 300_000, "without the cap on the size, it would be 600 s or more"
        assert is_muted(consumer)

        with Connection(port) as again:
            response = again.call("Fetch", 12, bodies.fetch("t", 2, max_bytes=2500), "reader")
            assert response["throttle_time_ms"] == 0 and fetched(response) > 2400, "the throttled fetch was not recorded"
            response = again.call("Fetch", 12, bodies.fetch("t", 3, session_epoch=0), "reader")
            assert response["throttle_time_ms"] > 0 and (response["session_id"], response["responses"]) == (0, []), response


@case()
def quota_on_request_time_throttles_for_one_window(context):
    port = context.new_broker().start().port
    with Connection(port) as admin, Connection(port) as busy:
        set_quota(admin, {"client-id": "busy"}, "request_percentage", 1e-9)

        def throttled():
            sent = time.monotonic()
            return sent if busy.call(*METADATA, "busy")["throttle_time_ms"] == 1000 else None
        sent = wait_until(throttled, 30, "a throttled response")
        busy.call(*METADATA, "")
        assert time.monotonic() - sent >= 0.99, "the connection is muted, and resumes"
        assert throttle_of(port, METADATA, "other") == 0


@case()
def quota_spares_api_versions_before_authentication(context):
    broker = add_users(context.new_broker(LONG_WINDOWS), ["alice"]).start()
    versions = ("ApiVersions", 2, {})
    with Connection(broker.port) as admin:
        set_quota(admin, {"client-id": "busy"}, "request_percentage", 1e-9)
    wait_until(lambda: throttle_of(broker.port, versions, "busy") > 0, 30, "a throttled response")
    assert throttle_of(broker.users_port, versions, "busy") == 0
    with log_in(broker.users_port, "alice") as alice:
        assert alice.call(*versions, "busy")["throttle_time_ms"] > 0


def check_mutations(port, admin):
    def mutate(name, version, request, field, client_id="ops"):
        with Connection(port) as connection:
            response = connection.call(name, version, request, client_id)
            assert response["throttle_time_ms"] == 0 or is_muted(connection)
            return [result["error_code"] for result in response[field]], response["throttle_time_ms"] > 0

    def grow(count):
        return {"topics": [{"name": "a", "count": count, "assignments": None}], "timeout_ms": 30000}
    delete = {"topic_names": ["b"], "timeout_ms": 30000}
    refused, throttled = ([THROTTLING_QUOTA_EXCEEDED], True), ([0], True)

    set_quota(admin, {"client-id": None}, "controller_mutation_rate", 0.001)  # a burst of 1.2
    assert mutate("CreateTopics", 6, bodies.create("a", 3), "topics") == ([0], False)
    assert mutate("CreateTopics", 6, bodies.create("b"), "topics") == refused
    assert mutate("CreateTopics", 5, bodies.create("b"), "topics") == throttled
    assert mutate("CreatePartitions", 3, grow(4), "results") == refused
    assert mutate("CreatePartitions", 2, grow(4), "results") == throttled
    assert mutate("DeleteTopics", 5, delete, "responses") == refused
    assert mutate("DeleteTopics", 4, delete, "responses") == throttled
    assert mutate("CreateTopics", 7, bodies.create("c", 3, validate_only=True), "topics", "dry") == ([0], False)
    assert mutate("CreateTopics", 7, bodies.create("c"), "topics", "dry") == refused


@case()
def quota_on_mutations_refuses_new_versions(context):
    port = context.new_broker(LONG_WINDOWS).start().port
    with Connection(port) as admin:
        check_mutations(port, admin)


@case()
def quota_connection_rates_delay_or_close(context):
    broker, clients = context.new_broker({"quota.window.num": "2"}), free_port()
    for key in ("listeners", "advertised.listeners"):
        broker.properties[key] += f",CLIENTS://127.0.0.1:{clients}"
    broker.properties.update({"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT",
                              "listener.name.clients.max.connection.creation.rate": "2"})
    port = broker.start().port
    began = time.monotonic()
    for _ in range(6):
        call(clients, *METADATA)
    assert time.monotonic() - began >= 0.9, "the connections above the listener's rate waited"

    def is_refused():
        try:
            call(port, *METADATA)
        except Closed:
            return True
        return False
    with Connection(port) as admin:
        for address in ("127.0.0.1", "localhost"):
            set_quota(admin, {"ip": address}, "connection_creation_rate", 1)
            wait_until(is_refused, 30, f"a connection of {address} to be closed")
            set_quota(admin, {"ip": address}, "connection_creation_rate", None)
        wait_until(lambda: not is_refused(), 30, "a connection to be accepted")


@case()
def quota_passes_envelopes_and_spares_nodes(context):
    cluster = Cluster(context, ["moldau"] * 2, properties=LONG_WINDOWS)
    cluster.controller.properties.update(LONG_WINDOWS)
    cluster.start()
    port = cluster.brokers[1].port
    with Connection(port) as first, Connection(cluster.brokers[2].port) as second:
        check_mutations(port, first)
        set_quota(first, {"client-id": None}, "consumer_byte_rate", 1, [second])
        set_quota(first, {"client-id": None}, "request_percentage", 1e-9, [second])
        create(first, "t", partitions=-1, replicas=-1, assignments=[{"partition_index": 0, "broker_ids": [1, 2]}],
               configs=[("min.insync.replicas", "2")])
        for _ in range(3):
            assert produced(first.call(*produce("t", 50_000), ""))
        for _ in range(3):
            second.call("ReadShareGroupStateSummary", 1, {"group_id": "g", "topics": []}, "node")
        assert second.call(*METADATA, "node")["throttle_time_ms"] == 0, "no time was charged before"


@case()
def quota_command_and_metrics(context):
    broker = context.new_broker(LONG_WINDOWS, kind="moldau").start()

    def moldau(line, code=0):
        done = run([MOLDAU, "quota", *line.split(), "-b", broker.bootstrap])
        assert done.returncode == code, done
        return done.stderr if code else done.stdout

    def rows(line):
        return [tuple(row.values()) for row in json.loads(moldau(f"{line} --format json"))]
    assert "can be set to 5" in moldau("set --user bob producer_byte_rate=5 --dry-run")
    moldau("set --default-client-id producer_byte_rate=10 request_percentage=99.5")
    moldau("set --user alice --client-id app producer_byte_rate=1e7")
    assert rows("set --default-ip connection_creation_rate=1000") == [(None, None, "<default>", "connection_creation_rate", "1000")]
    assert rows("delete --default-ip --dry-run") == [(None, None, "<default>", "connection_creation_rate", None)]
    alice = ("alice", "app", None, "producer_byte_rate", "10000000")
    time_quota = (None, "<default>", None, "request_percentage", "99.5")
    assert len(rows("list")) == 4
    assert rows("list --user alice") == [alice]
    assert rows("describe --user alice --client-id app") == [alice, time_quota]
    assert rows("describe --ip 10.0.0.1") == [(None, None, "<default>", "connection_creation_rate", "1000")]
    for line, message in (("set producer_byte_rate=1", "give --user"), ("set --ip ::1 producer_byte_rate=1", "use connection_creation_rate"),
                          ("set --user a producer_byte_rate=fast", "must be a number"), ("set --user a producer_byte_rate=1.5", "fractional"),
                          ("list --user a --ip ::1", "cannot be combined"), ("delete --user alice", "has no quota")):
        assert message in moldau(line, 2), line

    with Connection(broker.port) as admin:
        create(admin, "t")
    for client_id in ("one", "two"):
        assert throttle_of(broker.port, produce("t", 9000), client_id) > 0
    with urllib.request.urlopen(f"http://127.0.0.1:{broker.admin_port}/metrics", timeout=30) as page:
        assert 'moldau_quota_throttled_total{quota="producer_byte_rate",user="",client_id="<default>"} 2\n' in page.read().decode()

    moldau("delete --default-client-id producer_byte_rate")
    assert throttle_of(broker.port, produce("t", 9000), "one") == 0
    moldau("delete --user alice --client-id app")
    moldau("delete --default-ip")
    assert rows("list") == [time_quota]
