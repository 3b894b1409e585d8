"""The one builder of clusters. Each node is Moldau or Apache Kafka."""
import contextlib
import signal

from .broker import CLUSTER_ID, CONTROLLER_ID, MOLDAU
from .client import Closed
from .disks import Disk
from .metadata_log import DESCRIBE_QUORUM
from .network import Network
from .processes import run
from .topics import topic_metadata
from .waiting import wait_until

SHORT_SESSION = {"broker.session.timeout.ms": "3000"}
SHORT_TIMEOUTS = {**SHORT_SESSION, "broker.heartbeat.interval.ms": "500", "replica.lag.time.max.ms": "5000"}


class Cluster:
    """`kinds`: of the brokers, whose ids begin at 1. start() starts the nodes; the end of the context ends them.

    `controller`: the kind of the only voter, a node of its own. With None the brokers vote, except the last `only_brokers`.
    `only_controllers`: more voters that are not brokers, as kinds by id.
    `properties`: for the brokers. `overrides`: for all nodes.
    `formatted`: otherwise the nodes start with empty directories.
    `dynamic`: the first voter founds a KIP-853 quorum alone, and the others start as observers.
    `namespaces`: each broker has an address of its own in `self.network`; needs root and controller=None.
    `disks`: each broker has a disk that can be filled; needs root.
    `prefix`: of the brokers' folders."""

    def __init__(self, context, kinds, controller="moldau", properties=None, *, overrides=None, only_brokers=0, only_controllers=None,
                 formatted=True, dynamic=False, namespaces=False, disks=False, prefix="broker"):
        self.formatted = formatted
        self.network = context.close_at_end(Network(len(kinds))) if namespaces else None
        self.controller = context.new_controller(SHORT_SESSION, controller) if controller else None
        self.controllers = {CONTROLLER_ID: self.controller} if controller else {
            n: context.new_controller(kind=kind, folder=f"controller-{n}") for n, kind in (only_controllers or {}).items()}
        self.brokers, voters = {}, {}
        defaults = {**SHORT_TIMEOUTS, "offsets.topic.replication.factor": str(min(3, len(kinds)))}
        for number, kind in enumerate(kinds, 1):
            broker = self.brokers[number] = context.new_broker(defaults, kind, f"{prefix}-{number}")
            if namespaces:
                broker.host, broker.wrapper = self.network.address(number), self.network.command(number, [])
            if disks:
                broker.disk = context.close_at_end(Disk(broker.folder / "disk"))
                broker.data = broker.disk.folder / "data"
            listener = f"PLAINTEXT://{broker.bootstrap}"
            broker.properties |= {"process.roles": "broker", "listeners": listener, "advertised.listeners": listener, "log.dirs": str(broker.data)}
            if not controller and number <= len(kinds) - only_brokers:
                voters[number] = f"{broker.host}:{broker.controller_port}"
                broker.properties |= {"process.roles": "broker,controller", "listeners": f"{listener},CONTROLLER://{voters[number]}"}
            broker.properties |= properties or {}
        voters |= {n: node.bootstrap for n, node in self.controllers.items()}
        for number, node in self.nodes.items():
            node.formatted = formatted
            node.properties |= {"node.id": str(number), "controller.quorum.voters": ",".join(f"{n}@{at}" for n, at in voters.items())}
            if dynamic:
                del node.properties["controller.quorum.voters"]
                node.properties["controller.quorum.bootstrap.servers"] = ",".join(voters.values())
                node.properties.setdefault("advertised.listeners", node.properties["listeners"])
                node.format_arguments = ("--standalone" if number == min(voters) else "--no-initial-controllers",)
            node.properties |= overrides or {}

    @property
    def nodes(self):
        return self.controllers | self.brokers

    @property
    def alive(self):
        return all(node.alive for node in self.nodes.values())

    @property
    def bootstrap(self):
        return ",".join(b.bootstrap for b in self.brokers.values())

    def start(self, numbers=None):
        """All brokers, or those of these numbers; the others are ready to start."""
        for node in self.nodes.values():
            if self.formatted:
                format_storage(node)
        if self.controller:
            self.controller.start()
        else:
            for node in self.controllers.values():
                node.launch()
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
            return ids <= {listed["node_id"] for listed in broker.call("Metadata", 1, {"topics": []})["brokers"]}
        for broker in brokers:
            if broker.properties["listeners"].startswith(f"PLAINTEXT://{broker.bootstrap}"):  # a case may have moved it
                wait_until(lambda b=broker: lists_all(b), 60, f"brokers {sorted(ids)} in the metadata of each")

    def stop(self):
        if self.controller:
            for broker in self.brokers.values():
                broker.stop()
            return self.controller.stop()
        # The last ones have no majority left that would let them go in order: all at once.
        for node in self.nodes.values():
            node.process.signal(signal.SIGTERM)
        for node in self.nodes.values():
            node.stop()

    def any_alive(self):
        return next(b for b in self.brokers.values() if b.alive)

    def partitions(self, topic, broker=None):
        """By index, as a broker tells, or some that runs: leader, replicas, ISR."""
        return {p["partition_index"]: p for p in topic_metadata(broker or self.any_alive(), topic)["partitions"]}

    def wait_for(self, topic, condition, what, within=60, among=None):
        """Until condition(partition) holds for every partition in the metadata of each running broker, or of each id in `among`."""
        seen = None

        def holds():
            nonlocal seen
            try:
                seen = [self.partitions(topic, b) for n, b in self.brokers.items() if (n in among if among else b.alive)]
            except (OSError, Closed) as error:
                seen = repr(error)
                return None
            return seen[0] if all(partitions and all(map(condition, partitions.values())) for partitions in seen) else None
        return wait_until(holds, within, lambda: f"{what}: {seen}")

    def in_sync(self, topic, replicas, within=90):
        return self.wait_for(topic, lambda p: p["leader_id"] >= 0 and len(p["isr_nodes"]) == replicas,
                             f"{replicas} replicas in sync", within)


def format_storage(node):
    """Its properties are complete. Apache Kafka's directory is formatted by its own tool when it starts."""
    if node.kind != "moldau":
        return
    node.folder.mkdir(parents=True, exist_ok=True)
    path = node.write_properties()
    run([MOLDAU, "storage", "format", "--cluster-id", CLUSTER_ID, "--config", path, "--ignore-formatted", *node.format_arguments], check=True)


def quorum_leader(node):
    answer = node.call("DescribeQuorum", 2, DESCRIBE_QUORUM)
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


def long_timeouts(ms):
    """Overrides with which a stalled broker stays unfenced and in the ISR for that long."""
    return {"broker.session.timeout.ms": str(ms), "replica.lag.time.max.ms": str(ms)}
