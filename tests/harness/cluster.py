"""Several nodes, each Moldau or Apache Kafka: brokers apart from the one that is the controller, or nodes of both roles."""
import contextlib
import signal

from .broker import CLUSTER_ID, CONTROLLER_ID, MOLDAU
from .client import Closed, call
from .metadata_log import TOPIC as METADATA
from .processes import run
from .waiting import wait_until


class Cluster:
    """`kinds` of the brokers, whose ids begin at 1. They are started with start(); the case's end ends them.
    `controller`: the kind of the controller; None: each broker is one, too, but for the last ones that are only `brokers`.
    `formatted`: otherwise the nodes start with empty directories."""

    def __init__(self, context, kinds, controller="moldau", properties=None, only_brokers=0, formatted=True):
        self.formatted = formatted
        self.controller = context.new_controller(kind=controller) if controller else None
        self.brokers = {}
        for number, kind in enumerate(kinds, 1):
            broker = context.new_broker(properties, kind=kind, folder=f"broker-{number}")
            both = not controller and number <= len(kinds) - only_brokers
            broker.properties.update({
                "process.roles": "broker,controller" if both else "broker",
                "node.id": str(number),
                "listeners": f"PLAINTEXT://127.0.0.1:{broker.port}" + (f",CONTROLLER://127.0.0.1:{broker.controller_port}" if both else ""),
                "offsets.topic.replication.factor": str(min(3, len(kinds))),
                "broker.session.timeout.ms": "3000",
                "broker.heartbeat.interval.ms": "500",
                "replica.lag.time.max.ms": "5000",
            })
            self.brokers[number] = broker
        voters = {CONTROLLER_ID: self.controller.port} if controller else {
            n: b.controller_port for n, b in self.brokers.items() if "controller" in b.properties["process.roles"]}
        for broker in self.brokers.values():
            broker.properties["controller.quorum.voters"] = ",".join(f"{n}@127.0.0.1:{port}" for n, port in voters.items())
        for node in (self.controller, *self.brokers.values()):
            if node and not formatted:
                node.formatted = False
        if self.controller:
            self.controller.properties["broker.session.timeout.ms"] = "3000"

    @property
    def alive(self):
        return all(node.alive for node in (self.controller, *self.brokers.values()) if node)

    @property
    def bootstrap(self):
        return ",".join(b.bootstrap for b in self.brokers.values())

    def start(self, numbers=None):
        """All brokers, or those of these numbers; the others are ready to start."""
        for node in (self.controller, *self.brokers.values()):
            if node and self.formatted:
                format_storage(node)
        if self.controller:
            self.controller.start()
        first = [b for n, b in self.brokers.items() if numbers is None or n in numbers]
        for broker in first:
            broker.launch()
        for broker in first:
            broker.start_waiting()
        self._wait_until_listed(first)
        return self

    @staticmethod
    def _wait_until_listed(brokers):
        """A broker is ready before the others have heard of it, and librdkafka drops a broker that a Metadata response lacks."""
        ids = {int(broker.properties["node.id"]) for broker in brokers}

        def lists_all(broker):
            return ids <= {listed["node_id"] for listed in call(broker.port, "Metadata", 1, {"topics": []})["brokers"]}
        for broker in brokers:
            if broker.properties["listeners"].startswith(f"PLAINTEXT://127.0.0.1:{broker.port}"):  # a case may have moved it
                wait_until(lambda b=broker: lists_all(b), 60, f"brokers {sorted(ids)} in the metadata of each")

    def stop(self):
        if self.controller:
            for broker in self.brokers.values():
                broker.stop()
            return self.controller.stop()
        # The last ones have no majority left that would let them go in order: all at once.
        for broker in self.brokers.values():
            broker.process.signal(signal.SIGTERM)
        for broker in self.brokers.values():
            broker.stop()

    def any_alive(self):
        return next(b for b in self.brokers.values() if b.alive)

    def partitions(self, topic, broker=None):
        """By index, as a broker tells, or some that runs: leader, replicas, ISR."""
        answer = call((broker or self.any_alive()).port, "Metadata", 12,
                      {"topics": [{"name": topic}],
                       "allow_auto_topic_creation": False})
        return {p["partition_index"]: p for p in answer["topics"][0]["partitions"]}

    def wait_for(self, topic, condition, what, within=60):
        """Until condition(partition) holds for every partition, as each broker that runs tells: they hear of it one after the other."""
        def holds():
            try:
                told = [self.partitions(topic, b) for b in self.brokers.values() if b.alive]
            except (OSError, Closed):
                return None
            return told[0] if all(partitions and all(map(condition, partitions.values())) for partitions in told) else None
        return wait_until(holds, within, lambda: f"{what}: {self.partitions(topic)}")

    def in_sync(self, topic, replicas, within=90):
        return self.wait_for(topic, lambda p: p["leader_id"] >= 0 and len(p["isr_nodes"]) == replicas,
                             f"{replicas} replicas in sync", within)


def format_storage(node):
    """Its properties are complete. Apache Kafka's directory is formatted by its own tool when it starts."""
    if node.kind != "moldau":
        return
    node.folder.mkdir(parents=True, exist_ok=True)
    path = node.folder / "server.properties"
    path.write_text("".join(f"{key}={value}\n" for key, value in node.properties.items()))
    run([MOLDAU, "storage", "format", "--cluster-id", CLUSTER_ID, "--config", path, "--ignore-formatted", *node.format_arguments], check=True)


def quorum_leader(node):
    asked = {"topics": [{"topic_name": METADATA, "partitions": [{"partition_index": 0}]}]}
    answer = call(node.port, "DescribeQuorum", 2, asked)
    return -1 if answer["error_code"] else answer["topics"][0]["partitions"][0]["leader_id"]


def replacement_for(context, node, kind):
    """A node of this kind with the folder, ports and properties of `node`. It is not started."""
    other = context.new_broker(node.properties, kind=kind, folder=node.folder.name)
    other.port, other.controller_port = node.port, node.controller_port
    return other


@contextlib.contextmanager
def stalled(broker):
    broker.process.signal(signal.SIGSTOP)
    try:
        yield
    finally:
        broker.process.signal(signal.SIGCONT)


def kill_together(*brokers):
    """None of them takes part in the election that follows the first one's death."""
    for broker in brokers:
        broker.process.signal(signal.SIGSTOP)
    for broker in brokers:
        broker.kill9()
