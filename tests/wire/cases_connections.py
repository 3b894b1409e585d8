"""The end of a connection, limits on connections and descriptors, and the memory of requests on the data path."""
import contextlib
import pathlib
import socket
import struct

from harness.batches import batch
from harness.bodies import create, fetch, list_offsets, produce
from harness.cases import case
from harness.client import Closed, Connection, call
from harness.processes import free_port
from harness.waiting import wait_until

FOLLOWER = "broker-2-fetcher-0"


def end_offset(connection, topic, partition=0):
    """-1 until the partition has a leader."""
    response = connection.call("ListOffsets", 5, list_offsets(topic, -1, partition=partition))
    return response["topics"][0]["partitions"][0]["offset"]


def create_topic(connection, topic, partitions=1):
    assert connection.call("CreateTopics", 4, create(topic, partitions))["topics"][0]["error_code"] == 0
    wait_until(lambda: all(end_offset(connection, topic, p) == 0 for p in range(partitions)), 90, "the new topic")


def is_served(connection, client_id="raw"):
    try:
        return connection.call("ApiVersions", 0, {}, client_id)["error_code"] == 0
    except Closed:
        return False


def is_admitted(port, client_id="raw", host="127.0.0.1"):
    with Connection(port, host=host) as connection:
        return is_served(connection, client_id)


def hold_connections(stack, port, count):
    """Retries, because the broker may not have noticed yet that earlier connections are closed."""
    def served():
        connection = stack.enter_context(Connection(port))
        return connection if is_served(connection) else None
    return [wait_until(served, 30, "a connection within the limit") for _ in range(count)]


def set_broker_config(connection, **values):
    configs = [{"name": key, "config_operation": 0, "value": value} for key, value in values.items()]
    response = connection.call("IncrementalAlterConfigs", 1, {
        "resources": [{"resource_type": 4, "resource_name": "1", "configs": configs}]})
    assert response["responses"][0]["error_code"] == 0, response


def start_with_descriptors(context, limit):
    broker = context.new_broker()
    command = broker._command
    broker._command = lambda path: ["sh", "-c", f'ulimit -n {limit} && exec "$@"', "sh", *command(path)]
    return broker.start()


def peak_resident_bytes(broker):
    status = pathlib.Path(f"/proc/{broker.process.pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) << 10


@case()
def requests_before_a_close_or_reset_are_processed(context):
    """The records wait behind a fetch. There are more of them than a connection takes in at a time."""
    topic, port = context.topic(), context.broker.port
    with Connection(port) as observer:
        create_topic(observer, topic, 2)
        for number, reset in enumerate((False, True), 1):
            with Connection(port) as client:
                frames = [client.frame("Fetch", 11, fetch(topic, partitions=(1,), wait_ms=300)),
                          client.frame("ApiVersions", 0, {})]
                frames += [client.frame("Produce", 7, produce(topic, batch([b"x"]), acks=0))] * 200
                client.send_bytes(b"".join(frames))
                client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", reset, 0))
            wait_until(lambda number=number: end_offset(observer, topic) == 200 * number, 30, f"all records, reset={reset}")


@case()
def responses_are_sent_after_a_half_close(context):
    topic = context.topic()
    with Connection(context.broker.port) as client:
        create_topic(client, topic)
        client.send("Fetch", 11, fetch(topic, wait_ms=200))
        client.send("Produce", 7, produce(topic, batch([b"x"])))
        client.send("Fetch", 11, fetch(topic))
        client.socket.shutdown(socket.SHUT_WR)
        assert not client.receive()["responses"][0]["partitions"][0]["records"]
        assert client.receive()["responses"][0]["partition_responses"][0]["base_offset"] == 0
        assert client.receive()["responses"][0]["partitions"][0]["records"]
        assert client.is_closed_by_broker(30)


@case()
def fetch_of_a_departed_client_stops_waiting(context):
    """Apache Kafka waits until max_wait_ms is over."""
    topic = context.topic()
    with Connection(context.broker.port) as client, Connection(context.broker.port) as in_session:
        create_topic(client, topic)
        session = in_session.call("Fetch", 11, fetch(topic, session_epoch=0))["session_id"]
        in_session.call("Fetch", 11, fetch(topic, partitions=(), wait_ms=50, session_id=session, session_epoch=1))
        in_session.send("Fetch", 11, fetch(topic, partitions=(), wait_ms=2**31 - 1, session_id=session, session_epoch=2))
        client.send("Fetch", 11, fetch(topic, wait_ms=2**31 - 1))
        for connection in (client, in_session):
            connection.socket.shutdown(socket.SHUT_WR)
        assert client.is_closed_by_broker(30) and in_session.is_closed_by_broker(30)


@case()
def max_connections_keeps_no_node_out(context):
    broker = context.new_broker({"max.connections": "4"}).start()
    with contextlib.ExitStack() as stack:
        hold_connections(stack, broker.port, 4)
        assert not is_admitted(broker.port)
        assert is_admitted(broker.controller_port), "the controller counts for itself"
        assert is_admitted(broker.port, FOLLOWER)
    broker.stop()


@case()
def listeners_have_their_own_connection_limits(context):
    internal = free_port()
    broker = context.new_broker({"max.connections": "3", "listener.name.controller.max.connections": "20",
                                 "inter.broker.listener.name": "INTERNAL",
                                 "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT"})
    for key in ("listeners", "advertised.listeners"):
        broker.properties[key] += f",INTERNAL://127.0.0.1:{internal}"
    broker.start()
    with contextlib.ExitStack() as stack:
        clients = hold_connections(stack, broker.port, 3)
        admin = stack.enter_context(Connection(internal))
        assert is_served(admin), "the inter-broker listener is protected"
        wait_until(lambda: sum(map(is_served, clients)) == 2, 30, "one client closed in its place")
        set_broker_config(admin, **{"max.connections": "100", "listener.name.internal.max.connections": "1"})
        wait_until(lambda: is_admitted(broker.port), 30, "the higher limit of the broker")
        assert not is_admitted(internal)
    broker.stop()


@case()
def connection_overrides_match_names_and_spellings(context):
    broker = context.new_broker({"max.connections.per.ip": "0", "max.connections.per.ip.overrides": "localhost:50"}).start()
    with Connection(broker.port) as admin:
        for spelling in ("[::ffff:127.0.0.1]", "0:0:0:0:0:FFFF:7F00:1"):
            set_broker_config(admin, **{"max.connections.per.ip.overrides": "127.0.0.2:50"})
            wait_until(lambda: not is_admitted(broker.port), 30, "the override removed")
            set_broker_config(admin, **{"max.connections.per.ip.overrides": f"{spelling}:50"})
            wait_until(lambda: is_admitted(broker.port), 30, f"the override for {spelling}")
    broker.stop()


@case()
def clients_cannot_take_the_descriptors_of_logs_and_nodes(context):
    """Idle connections on all three ports, and a fetch of more partitions than there are descriptors."""
    partitions = 150
    broker = start_with_descriptors(context, 128)
    with contextlib.ExitStack() as stack:
        client = stack.enter_context(Connection(broker.port, 90))
        create_topic(client, "t", partitions)
        for port in (broker.port, broker.controller_port, broker.admin_port):
            for _ in range(45):  # fewer than the listen backlog
                stack.enter_context(Connection(port))
        wait_until(lambda: is_admitted(broker.port, FOLLOWER), 30, "a follower's connection")
        wait_until(lambda: is_admitted(broker.controller_port, "raft-client-2"), 30, "a voter's connection")
        written = [batch([b"%d" % p * 100]) for p in range(partitions)]
        for p, records in enumerate(written):
            response = client.call("Produce", 7, produce("t", records, partition=p))
            assert response["responses"][0]["partition_responses"][0]["error_code"] == 0, response
        fetched = client.call("Fetch", 11, fetch("t", partitions=range(partitions)))["responses"][0]["partitions"]
        assert [p["error_code"] for p in fetched] == [0] * partitions
        assert [p["records"][21:] for p in fetched] == [r[21:] for r in written]
    wait_until(lambda: is_admitted(broker.port), 30, "a connection after the others have left")
    broker.stop()


@case()
def long_topic_name_is_not_copied_for_each_partition(context):
    """A copy for each partition would take 60 MB, and as much again in the session's index."""
    name, count = "n" * 30_000, 2000
    broker = context.new_broker().start()
    before = peak_resident_bytes(broker)
    response = call(broker.port, "Fetch", 11, fetch(name, partitions=range(count), session_epoch=0))
    assert [len(topic["partitions"]) for topic in response["responses"]] == [count]
    assert response["session_id"] == 0, "a session of unknown partitions is not kept"
    assert peak_resident_bytes(broker) - before < 50 << 20 or context.sanitized
    broker.stop()


@case()
def equal_entries_do_not_multiply_the_records(context):
    topic, count = context.topic(), 2000
    with Connection(context.broker.port) as client:
        create_topic(client, topic)
        request = produce(topic, batch([b"x" * 100]))
        request["topic_data"] *= count
        assert len(client.call("Produce", 7, request)["responses"]) == 1
        assert end_offset(client, topic) == 1
        response = client.call("Fetch", 11, fetch(topic, partitions=[0] * count))
        assert [len(topic["partitions"]) for topic in response["responses"]] == [1]
