"""Nodes on hosts of their own: empty hosts, wildcards, IPv6 and names with several addresses, as Kafka handles them."""
import re
import socket

from harness import manual
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import Connection
from harness.hosts import Hosts
from harness.islands import network_case
from harness.waiting import wait_until


def first_example(name, number):
    """The first file of docs/deploy/first-cluster.md, with the node id and the advertised host of this machine."""
    (text,) = manual.blocks("docs/deploy/first-cluster.md", "properties")
    return text.replace("node.id=1", f"node.id={number}").replace("PLAINTEXT://a:", f"PLAINTEXT://{name}:")


@network_case(within=120, full=False)
def the_manuals_cluster_without_logins_runs_on_three_hosts(context):
    hosts = Hosts(context)
    for name, number in hosts.numbers.items():
        hosts.launch(name, first_example(name, number))
    hosts.wait_ready()
    hosts.assert_replicates()
    voters = {1: ("a", 9093), 2: ("b", 9093), 3: ("c", 9093)}
    wait_until(lambda: hosts.endpoints("b", 9093, 2) == voters, 30, lambda: hosts.endpoints("b", 9093, 2))


@network_case(within=120, full=False)
def empty_hosts_are_advertised_by_name_in_a_dynamic_quorum(context):
    hosts = Hosts(context)
    for name, number in hosts.numbers.items():
        text = re.sub(r"advertised.*\n", "", first_example(name, number))
        text = re.sub(r"controller.quorum.voters.*", "controller.quorum.bootstrap.servers=a:9093", text)
        if name == "a":
            (context.folder / "first").write_text(text)
            hosts.run(name, MOLDAU, "storage", "format", "--standalone", "-t", "bW9sZGF1LXRlc3RzLTAwMQ",
                      "--release-version", "moldau-1.0-IV0", "-c", context.folder / "first")
        hosts.launch(name, text + "controller.quorum.auto.join.enable=true\n")
    hosts.wait_ready()
    hosts.assert_replicates()
    for port, endpoint_type in ((9092, 1), (9093, 2)):
        expected = {number: (f"{name}.example", port) for name, number in hosts.numbers.items()}
        wait_until(lambda p=port, t=endpoint_type, e=expected: hosts.endpoints("a", p, t) == e, 30, expected)


@network_case(within=120, full=False)
def a_name_whose_first_addresses_are_silent_is_reached(context):
    def silent(network):  # nobody answers ARP for these, which takes 3 s each to find out
        return "".join(f"{network.address(100 + n)} voter-{name}\n" for name in "abc" for n in range(4)) + "".join(
            f"{network.address(number)} voter-{name}\n" for number, name in enumerate("abc", 1))
    hosts = Hosts(context, hosts=silent)
    for name, number in hosts.numbers.items():
        hosts.launch(name, first_example(name, number).replace("@", "@voter-"))
    hosts.wait_ready()
    hosts.assert_replicates()


@network_case(within=60, full=False)
def the_stock_file_of_kafka_starts_unformatted_and_localhost_is_ipv4(context):
    hosts = Hosts(context)
    text = ("process.roles=broker,controller\nnode.id=1\ncontroller.quorum.bootstrap.servers=localhost:9093\n"
            "listeners=PLAINTEXT://localhost:9092,CONTROLLER://:9093\ncontroller.listener.names=CONTROLLER\n"
            "advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093\nlog.dirs=/var/lib/moldau\n")
    for value in (b"first\n", b"second\n"):
        hosts.launch("a", text)
        hosts.wait_ready()
        hosts.run("a", "kcat", "-b", "127.0.0.1:9092", "-P", "-t", "t", input=value)
        read = hosts.run("a", "kcat", "-b", "127.0.0.1:9092", "-C", "-t", "t", "-e", "-q")
        assert hosts.named["a"].process.terminate()[0] == 0
    assert read == "first\nsecond\n"


@case()
def the_ipv4_wildcard_accepts_ipv6_too(context):
    broker = context.new_broker()
    broker.properties["listeners"] = f"PLAINTEXT://0.0.0.0:{broker.port},CONTROLLER://127.0.0.1:{broker.controller_port}"
    broker.start()
    with Connection(broker.port, host="::1") as connection:
        assert connection.socket.family == socket.AF_INET6
        assert connection.call("ApiVersions", 0, {})["error_code"] == 0
