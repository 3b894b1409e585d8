"""A cluster of an Apache Kafka release that runs with ZooKeeper."""
from harness.broker import KafkaBroker
from harness.certificates import write_properties
from harness.cluster import Cluster
from harness.processes import Process, free_port
from harness.waiting import wait_until
from kafka import kafka


class ZooKeeperBroker(KafkaBroker):
    def _base_properties(self):
        return {"listeners": f"PLAINTEXT://{self.bootstrap}", "log.dirs": str(self.data), "zookeeper.session.timeout.ms": "6000",
                "zookeeper.connection.timeout.ms": "60000", "log.cleaner.dedupe.buffer.size": "8000000"}

    def _command(self, path):
        return kafka.node_command(path, self.heap, self.version)

    def start_waiting(self, within=90):
        wait_until(self._accepts, within, "Kafka's port")
        return self


class ZooKeeperCluster(Cluster):
    def __init__(self, context, version, size, properties):
        super().__init__(context, [], None, formatted=False)
        port = free_port()
        for number in range(1, size + 1):
            self.brokers[number] = ZooKeeperBroker(context.folder / f"kafka-{number}", {
                "broker.id": number, "node.id": number, "zookeeper.connect": f"127.0.0.1:{port}", **properties})
            self.brokers[number].version = version
        settings = write_properties(context.folder / "zookeeper.properties", {
            "dataDir": context.folder / "zookeeper", "clientPort": port, "clientPortAddress": "127.0.0.1", "admin.enableServer": "false"})
        Process(kafka.java("org.apache.zookeeper.server.ZooKeeperServerMain", [settings], version=version), context.folder / "zookeeper.log")

    def partitions(self, topic, broker=None):
        request = {"topics": [{"name": topic}], "allow_auto_topic_creation": False}
        return {p["partition_index"]: p for p in (broker or self.any_alive()).call("Metadata", 9, request)["topics"][0]["partitions"]}
