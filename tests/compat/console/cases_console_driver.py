"""The Kafka clients behind the console: which node serves, brokers that restart or stall, addresses, logins and threads."""
import concurrent.futures
import contextlib
import pathlib
import signal

from harness import sasl
from harness.acls import AUTHORIZER
from harness.cases import case
from harness.certificates import Authority
from harness.cluster import Cluster
from harness.console import ApiError, Console
from harness.processes import free_port
from harness.waiting import wait_until


def console_threads(node):
    names = []
    for task in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir():
        with contextlib.suppress(OSError):  # the thread has ended
            names.append((task / "comm").read_text())
    return sum(name.startswith("console") for name in names)


def error_of(function, *arguments):
    try:
        function(*arguments)
    except ApiError as error:
        return error
    return None


def topic_names(console):
    return [topic["name"] for topic in console.get("/topics")["topics"]]


def unread_connections(port):
    """The established connections to a local port that hold bytes which their server has not read, by client address."""
    rows = [line.split() for table in ("tcp", "tcp6") if (path := pathlib.Path("/proc/net", table)).exists()
            for line in path.read_text().splitlines()[1:]]
    return {row[2] for row in rows if row[1].endswith(f":{port:04X}") and row[3] == "01" and int(row[4].split(":")[1], 16)}


@case()
def console_of_a_controller_outlasts_a_restart_and_a_move_of_the_broker(context):
    cluster = Cluster(context, ["moldau"]).start()
    console, broker = Console(cluster.controller), cluster.brokers[1]
    wait_until(lambda: not error_of(console.get, "/cluster"), 30, "the broker in the controller's image")
    assert [listed["id"] for listed in console.get("/cluster")["brokers"]] == [1]

    broker.stop()
    broker.start()
    console.post("/topics", {"name": "restarted"})  # the client still has its connection to the former process

    broker.stop()
    assert error_of(console.get, "/topics").code == "BROKER_NOT_AVAILABLE"
    broker.port = free_port()
    broker.properties["listeners"] = broker.properties["advertised.listeners"] = f"PLAINTEXT://{broker.bootstrap}"
    broker.start()
    wait_until(lambda: not error_of(console.get, "/topics"), 30, "the new address in the controller's image")
    assert topic_names(console) == ["restarted"]


@case(alone=True)
def console_call_to_a_stalled_broker_does_not_delay_the_shutdown(context):
    cluster = Cluster(context, ["moldau"]).start()
    console, broker = Console(cluster.controller), cluster.brokers[1]
    wait_until(lambda: not error_of(console.get, "/topics"), 30, "the broker in the controller's image")
    broker.process.signal(signal.SIGSTOP)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        call = pool.submit(console.get, "/topics")
        wait_until(lambda: unread_connections(broker.port), 30, "the console's request at the stalled broker")
        assert cluster.controller.stop() < 4  # the call would wait for 8 s
        assert call.exception() is not None


@case()
def console_works_at_an_unreachable_advertised_address_and_has_threads_only_when_used(context):
    broker = context.new_broker({"advertised.listeners": f"PLAINTEXT://127.0.0.1:{free_port()}"}).start()
    console = Console(broker)
    broker.process.wait_for_line(f"console     {console.url}", 30)
    assert console_threads(broker) == 0
    console.post("/topics", {"name": "orders"})
    wait_until(lambda: topic_names(console) == ["orders"], 30, "the topic")
    assert console_threads(broker) == 1


@case()
def console_login_finds_the_mechanism_and_logout_ends_the_thread(context):
    password = 'p" ${file:/x:y};\\'  # neither JAAS nor a config provider may interpret it
    broker = context.new_broker({"connection.failed.authentication.delay.ms": "0"})
    sasl.add_listener(broker, {"SCRAM-SHA-512": {}, "SCRAM-SHA-256": {}, "PLAIN": {"user_bob": "bob-secret"}})
    broker.format_arguments = ("--add-scram", "SCRAM-SHA-256=[name=alice,password=alice-secret]")
    broker.start()
    console = Console(broker)
    for user, wrong in (("alice", password), ("nobody", "alice-secret"), ("bob", password)):
        assert error_of(console.log_in, user, wrong).code == "SASL_AUTHENTICATION_FAILED"
    for user in ("alice", "bob"):
        assert topic_names(console.log_in(user, f"{user}-secret")) == []
        console.delete("/session")
    wait_until(lambda: console_threads(broker) == 0, 30, "the end of the console's threads")
    assert "-secret" not in broker.log.read_text() and password not in broker.log.read_text()


@case()
def console_verifies_the_advertised_name_and_never_shows_the_nodes_certificate(context):
    authority = Authority(context.folder / "ca")
    stores = authority.issue("node", hosts="DNS:localhost").key_store() | authority.trust_store()

    def console_with(folder, advertised_host, properties):
        broker, port = context.new_broker(stores | properties | {"moldau.console.listener.name": "SSL"}, folder=folder), free_port()
        broker.properties["listeners"] += f",SSL://127.0.0.1:{port}"
        broker.properties["advertised.listeners"] += f",SSL://{advertised_host}:{free_port()}"
        broker.properties["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL"
        return Console(broker.start())

    # With the node's certificate, the console would be a user without rights.
    console = console_with("requested", "localhost", AUTHORIZER | {"ssl.client.auth": "requested", "super.users": "User:ANONYMOUS"})
    console.post("/topics", {"name": "orders"})
    assert "127.0.0.1" in error_of(console_with("misnamed", "127.0.0.1", {}).get, "/topics").message
    assert "needs a SASL listener" in error_of(console_with("required", "localhost", {"ssl.client.auth": "required"}).get, "/topics").message
