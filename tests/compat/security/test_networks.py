"""Who gets in without a login: docs/deploy/networks.md. The machines are network namespaces."""
import sys

import pytest
from harness import network
from harness.broker import MOLDAU
from harness.processes import Process, run
from harness.waiting import wait_until

PUBLIC = "203.0.113.9"  # reserved for examples; only the namespaces have a route to it
BASE = "process.roles=broker,controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\nlog.dirs=data\n"
SAMPLE = BASE + ("listeners=PLAINTEXT://:9092,CONTROLLER://:9093\ncontroller.quorum.voters=1@localhost:9093\n"
                 "advertised.listeners=PLAINTEXT://localhost:9092\nmoldau.schema.registry.listener=PLAINTEXT://:8081\n")
LOGINS = """listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name=CLIENT
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
listener.name.client.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b" user_a="b";
"""
# Prints whether ApiVersions gets a response, or the status of a GET. With a path of "hold", it then waits until it is closed.
CLIENT = """
import http.client, socket, struct, sys
host, port, source, path = sys.argv[1:]
if path.startswith("/"):
    connection = http.client.HTTPConnection(host, int(port), 10, (source, 0))
    connection.request("GET", path)
    sys.exit(print(connection.getresponse().status))
with socket.create_connection((host, int(port)), 60, (source, 0)) as connection:
    try:
        connection.sendall(struct.pack(">ihhih", 10, 18, 0, 1, -1))
        print("served" if connection.recv(4) else "refused", flush=True)
        while path == "hold" and connection.recv(4096):
            pass
    except ConnectionError:
        print("refused")
"""


class Machines:
    """The node runs on machine 1. Machine 2 has a private and a public address."""

    def __init__(self, context):
        if problem := network.why_not():
            pytest.skip(problem)
        self.context, self.network = context, context.close_at_end(network.Network(2))
        self.host, self.private = self.network.address(1), self.network.address(2)
        run(self.network.command(2, ["ip", "addr", "add", f"{PUBLIC}/32", "dev", "eth0"]), check=True)
        run(self.network.command(1, ["ip", "route", "add", PUBLIC, "dev", "eth0"]), check=True)

    def start(self, text, *options, machine=1, waits=True):
        folder = self.context.folder / str(machine)
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "server.properties").write_text(text)
        node = Process(self.network.command(machine, [MOLDAU, "start", "server.properties", *options]), folder / "log", cwd=folder,
                       env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"})
        self.context.close_at_end(type("Stopper", (), {"close": staticmethod(lambda: node.alive and node.kill9())}))
        if waits:
            node.wait_for_line(" is ready", 60)
        return node

    def client(self, port, source, path="", machine=2):
        return self.network.command(machine, [sys.executable, "-IS", "-c", CLIENT, self.host, str(port), source, path])

    def ask(self, port, source, path="", machine=2):
        return run(self.client(port, source, path, machine), check=True).stdout.strip()

    def moldau(self, line):
        return run(self.network.command(1, [MOLDAU, *line.split()]), cwd=self.context.folder / "1")


@pytest.fixture
def machines(context):
    return Machines(context)


def test_a_node_for_localhost_serves_only_its_machine_until_it_is_told_otherwise(machines):
    node = machines.start(SAMPLE)
    assert [machines.ask(port, machines.private) for port in (9092, 9093)] == ["refused", "refused"]
    assert machines.ask(8081, machines.private, "/subjects") == "403"
    assert machines.ask(9092, machines.host, machine=1) == "served"
    node.wait_for_line(f"set moldau.trusted.networks={machines.private} ", 30)
    assert "Give IP addresses" in machines.moldau("config alter broker default --set moldau.trusted.networks=office").stderr
    assert machines.moldau("config alter broker default --set moldau.trusted.networks=private").returncode == 0
    wait_until(lambda: machines.ask(9093, machines.private) == "served", 30, "the new networks")
    held = Process(machines.client(9092, machines.private, "hold"), machines.context.folder / "held")
    held.wait_for_line("served", 30)
    checked = machines.moldau("config check server.properties --override log.dirs=other").stdout
    assert f"has connections from {machines.private}, which would be refused" in checked
    assert "refused" not in machines.moldau("config check server.properties").stdout
    (machines.context.folder / "1/next.properties").write_text(SAMPLE.replace("=data", "=other"))
    assert f"blocker: next.properties: port 9092 (the listener PLAINTEXT) has connections from {machines.private}" in (
        machines.moldau("migrate check --config next.properties").stdout)
    machines.moldau("config alter broker default --delete moldau.trusted.networks")
    assert held.wait(30) == 0
    assert (machines.context.folder / "1/data").stat().st_mode & 0o007 == 0


@pytest.mark.parametrize(("text", "options"), [(SAMPLE, ["--container"]), (SAMPLE.replace("//localhost", "//example"), [])],
                         ids=["container", "named"])
def test_other_nodes_serve_private_networks_and_not_the_internet(machines, text, options):
    machines.start(text, *options)
    assert [machines.ask(port, machines.private) for port in (9092, 9093)] == ["served", "served"]
    assert [machines.ask(port, PUBLIC) for port in (9092, 9093)] == ["refused", "refused"]
    assert [machines.ask(8081, source, "/subjects") for source in (machines.private, PUBLIC)] == ["200", "403"]
    if options:
        assert [machines.ask(9404, source, "/metrics") for source in (machines.private, PUBLIC)] == ["200", "403"]


def with_logins(machines, number, listeners):
    return (BASE.replace("node.id=1", f"node.id={number}") + LOGINS + f"controller.quorum.voters=1@{machines.host}:9093\nlisteners={listeners}\n"
            f"advertised.listeners=CLIENT://{machines.network.address(number)}:9092\n")


def test_a_container_with_logins_shows_other_machines_only_its_probes(machines):
    text = with_logins(machines, 1, "CLIENT://:9092,CONTROLLER://:9093")
    node = machines.start(text, "--container")
    paths = ("/ready", "/live", "/replicas", "/metrics", "/health", "/controller", "/")
    assert [machines.ask(9404, machines.private, path) for path in paths] == ["204", "204", "200", "403", "403", "403", "403"]
    node.terminate()
    machines.start(text + "moldau.admin.listener=:9404\n", "--container")
    assert machines.ask(9404, machines.private, "/metrics") == "200"


def test_beside_logins_the_controllers_port_serves_only_nodes(machines):
    text = with_logins(machines, 1, "CLIENT://:9092,CONTROLLER://:9093")
    controller = machines.start(text)
    assert [machines.ask(port, PUBLIC) for port in (9092, 9093)] == ["served", "refused"]
    assert machines.ask(9093, machines.private) == "refused"
    controller.terminate()
    controller = machines.start(text + f"moldau.trusted.networks={machines.private}\n")
    broker_file = with_logins(machines, 2, "CLIENT://:9092").replace("broker,controller", "broker")
    machines.start(broker_file, machine=2).terminate()
    controller.terminate()
    controller = machines.start(text)  # the broker is registered now
    machines.start(broker_file, machine=2)
    assert "refused" not in controller.output() and machines.ask(9093, PUBLIC) == "refused"


def test_a_separate_controller_learns_from_the_brokers_that_applications_need_logins(machines):
    machines.start(BASE.replace("broker,", "") + f"listeners=CONTROLLER://:9093\ncontroller.quorum.voters=1@{machines.host}:9093\n")
    other = machines.network.address(77)
    run(machines.network.command(2, ["ip", "addr", "add", f"{other}/32", "dev", "eth0"]), check=True)
    assert machines.ask(9093, other) == "served"
    machines.start(with_logins(machines, 2, "CLIENT://:9092").replace("broker,controller", "broker"), machine=2)
    assert [machines.ask(9093, source) for source in (other, machines.private)] == ["refused", "served"]
