"""Quorums whose voters are in their log (KIP-853): one controller that grows to three, formatted and changed by Moldau's commands
and by Apache Kafka's, with members of either kind. (--all)"""
import base64

from compat.controller.quorum import Quorum
from harness.broker import CLUSTER_ID
from harness.cases import case
from harness.client import Closed, call
from harness.kafka_tools import tool
from harness.metadata_log import DESCRIBE_QUORUM
from harness.topics import PATIENCE_S
from harness.waiting import wait_until
from kafka import kafka


def text_of(uuid):
    """As Kafka writes ids."""
    return base64.urlsafe_b64encode(uuid.bytes).decode().rstrip("=")


class DynamicQuorum(Quorum):
    """Reads and changes the voters."""

    def directory(self, number):
        lines = (self.nodes[number].data / "meta.properties").read_text().splitlines()
        return next(line.partition("=")[2] for line in lines if line.startswith("directory.id="))

    def voters(self, leader):
        answer = call(self.nodes[leader].port, "DescribeQuorum", 2, DESCRIBE_QUORUM)["topics"][0]["partitions"][0]
        voters = {v["replica_id"]: text_of(v["replica_directory_id"]) for v in answer["current_voters"]}
        assert not voters.keys() & {o["replica_id"] for o in answer["observers"]}, answer
        return voters

    def change_voters(self, leader, wanted, *command, config=None):
        """By Kafka's tool, again as long as an earlier change isn't committed yet."""
        at = ["--bootstrap-controller", f"127.0.0.1:{self.nodes[leader].port}"]
        config = ["--command-config", config] if config else []

        def changed():
            try:
                if set(self.voters(leader)) == wanted:
                    return True
                tool("metadata-quorum", *at, *config, *command)
            except (AssertionError, OSError, Closed, RuntimeError):
                pass
            return False
        wait_until(changed, PATIENCE_S, f"the voters {wanted}: {command}")

    def add(self, leader, number):
        wanted = {*self.voters(leader), number}
        self.change_voters(leader, wanted, "add-controller", config=self.nodes[number].folder / "server.properties")
        assert self.voters(leader)[number] == self.directory(number)

    def remove(self, leader, number):
        wanted = {*self.voters(leader)} - {number}
        self.change_voters(leader, wanted, "remove-controller", "--controller-id", number, "--controller-directory-id",
                           self.directory(number))


def grows_and_moves(context, kinds, formatted_by_kafka=False):
    quorum = DynamicQuorum(context, kinds, dynamic=True)
    for node in quorum.nodes.values():
        if formatted_by_kafka or node.kind == "kafka":
            kafka.format_storage(node.write_properties(), CLUSTER_ID, *node.format_arguments)
    quorum.nodes[1].launch()
    leader = quorum.active()
    for _ in range(30):
        quorum.change(leader)
    for n in (2, 3):
        quorum.nodes[n].launch()
    for n in (2, 3):
        quorum.add(1, n)
    quorum.change(1)
    quorum.nodes[1].kill9()
    leader = quorum.active(but=1)
    quorum.change(leader)
    quorum.has_all(leader)
    quorum.nodes[1].launch()
    quorum.caught_up(1, leader)
    quorum.remove(leader, 1)
    for _ in range(30):
        quorum.change(leader)
    quorum.nodes[1].kill9()
    quorum.change(leader)  # two of two
    # Restarted, all have it from their files.
    for n in (2, 3):
        quorum.nodes[n].stop()
    for n in (2, 3):
        quorum.nodes[n].launch()
    leader = quorum.active(but=1)
    assert set(quorum.voters(leader)) == {2, 3}
    quorum.change(leader)
    quorum.has_all(leader)


@case(full=True, within=300)
def a_static_quorum_becomes_a_dynamic_one(context):
    """kafka-features raises kraft.version; then a voter can go and come."""
    quorum = DynamicQuorum(context, ["moldau", "moldau", "kafka"])
    leader = quorum.start().active()
    quorum.change(leader)
    at = ["--bootstrap-controller", f"127.0.0.1:{quorum.nodes[leader].port}"]

    def raised():
        try:
            return "was upgraded to 1" in tool("features", *at, "upgrade", "--feature", "kraft.version=1")
        except AssertionError:
            return False  # its voters haven't told yet what they can do
    wait_until(raised, PATIENCE_S, "kraft.version 1")
    assert quorum.voters(leader) == {n: quorum.directory(n) for n in quorum.nodes}
    gone = next(n for n in quorum.nodes if n != leader)
    quorum.remove(leader, gone)
    for _ in range(30):
        quorum.change(leader)
    for node in quorum.nodes.values():
        node.stop()
    for node in quorum.nodes.values():
        node.launch()
    leader = quorum.active()
    assert gone not in quorum.voters(leader)
    quorum.add(leader, gone)
    quorum.change(leader)
    quorum.has_all(leader)


@case(full=True, within=300)
def a_quorum_of_one_grows_and_loses_its_first(context):
    grows_and_moves(context, ["moldau"] * 3)


@case(full=True, within=300)
def a_dynamic_quorum_of_both_kinds_that_kafka_began(context):
    grows_and_moves(context, ["kafka", "moldau", "moldau"])


@case(full=True, within=300)
def a_dynamic_quorum_of_both_kinds_that_moldau_began(context):
    grows_and_moves(context, ["moldau", "kafka", "moldau"], formatted_by_kafka=True)
