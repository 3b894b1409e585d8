"""Three nodes on the machines a, b and c of the manual. Needs root."""
from .broker import MOLDAU, READY
from .client import Connection
from .cluster import Cluster
from .processes import run
from .waiting import wait_until

# Runs a command with a host name, an /etc/hosts and a /var/lib of its own.
AS_HOST = 'hostname "$0" && mount --bind "$1" /etc/hosts && mount --bind "$2" /var/lib && shift 2 && exec "$@"'


class Hosts(Cluster):
    """Machines a, b and c, which share no loopback. `hosts` is a function of the network that returns more lines for /etc/hosts."""
    numbers = {"a": 1, "b": 2, "c": 3}

    def __init__(self, context, hosts=lambda network: ""):
        super().__init__(context, ["moldau"] * 3, controller=None, formatted=False, namespaces=True)
        self.named = {name: self.brokers[number] for name, number in self.numbers.items()}
        for name, node in self.named.items():
            node.data.mkdir()
            node.wrapper += ["unshare", "--uts", "sh", "-c", AS_HOST, name, context.folder / "hosts", node.data]
        (context.folder / "hosts").write_text("::1 localhost\n127.0.0.1 localhost\n" + hosts(self.network) + "".join(
            f"{node.host} {name}.example {name}\n" for name, node in self.named.items()))

    def run(self, name, *command, **options):
        return run([*self.named[name].wrapper, *command], check=True, **options).stdout

    def launch(self, name, properties):
        path = self.named[name].folder / "server.properties"
        path.write_text(properties)
        self.named[name].launch(path)

    def wait_ready(self):
        for node in self.nodes.values():
            if node.process:
                node.process.wait_for_line(READY, 60)

    def endpoints(self, name, port, endpoint_type):
        """By node id, as DescribeCluster reports them: type 1 for brokers, 2 for controllers."""
        with Connection(port, host=self.named[name].host) as connection:
            response = connection.call("DescribeCluster", 1, {"endpoint_type": endpoint_type})
        return {node["broker_id"]: (node["host"], node["port"]) for node in response["brokers"]}

    def assert_replicates(self):
        wait_until(lambda: len(self.endpoints("a", 9092, 1)) == 3, 60, "three brokers")
        self.run("b", MOLDAU, "topic", "create", "t", "--replication-factor", "3", "--config", "min.insync.replicas=3", "-b", "a:9092")
        self.run("b", "kcat", "-b", "c:9092", "-P", "-t", "t", "-X", "acks=all", input=b"one\ntwo\n")
        assert self.run("c", "kcat", "-b", "b:9092", "-C", "-t", "t", "-e", "-q") == "one\ntwo\n"
