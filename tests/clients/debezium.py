"""MariaDB, and a Kafka Connect worker on which Debezium reads the database `shop` exactly once."""
import json
import os
import urllib.request

from clients import clients
from harness.certificates import write_properties
from harness.processes import Process, free_port, run
from kafka import kafka

JSON = "org.apache.kafka.connect.json.JsonConverter"


class Database:
    def __init__(self, folder):
        self.port, files = free_port(), folder / "database"
        run(["mariadb-install-db", "--no-defaults", "--user=root", f"--datadir={files}", "--skip-test-db", "--force"], within=300, check=True)
        self.process = Process(["/usr/sbin/mariadbd", "--no-defaults", "--user=root", f"--datadir={files}", "--skip-grant-tables", "--socket=socket",
                                "--bind-address=127.0.0.1", f"--port={self.port}", "--log-bin=log", "--binlog-format=ROW", "--server-id=1"],
                               folder / "database.log", cwd=files)
        self.process.wait_for_line("ready for connections", 120)

    def execute(self, statements):
        run(["mariadb", "--no-defaults", "--protocol=tcp", "--host=127.0.0.1", f"--port={self.port}", "--execute", statements], check=True)

    def close(self):
        self.process.kill9()


class Worker:
    """The connector's stored configuration takes the cluster's address from the worker's environment.
    `replicas`: of Connect's own topics. `name`: of the worker's files."""

    def __init__(self, folder, broker, replicas=1, name="worker"):
        self.port = free_port()
        topics = {f"{kind}.storage.{key}": value for kind in ("offset", "config", "status")
                  for key, value in (("topic", f"connect-{kind}"), ("replication.factor", replicas))}
        write_properties(folder / name, {
            "bootstrap.servers": broker.bootstrap, "group.id": "connect", "listeners": f"http://127.0.0.1:{self.port}", **topics,
            "key.converter": JSON, "value.converter": JSON, "value.converter.schemas.enable": "false", "plugin.discovery": "service_load",
            "exactly.once.source.support": "enabled", "scheduled.rebalance.max.delay.ms": "0", "config.providers": "env",
            "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider"})
        self.process = Process(["java", *kafka.TOOL_JVM, "-cp", f"{clients.debezium_jars()}/*", "org.apache.kafka.connect.cli.ConnectDistributed",
                                folder / name], folder / f"{name}.log", env={**os.environ, "BOOTSTRAP": broker.bootstrap})
        for line in ("REST resources initialized", "Finished starting connectors and tasks"):  # in either order
            self.process.wait_for_line(line, 300)

    def add_connector(self, database, more=None):
        config = {"connector.class": "io.debezium.connector.mariadb.MariaDbConnector",
                  "database.hostname": "127.0.0.1", "database.port": database.port,
                  "database.user": "root", "database.password": "", "database.server.id": 2, "database.include.list": "shop", "topic.prefix": "db",
                  "schema.history.internal.kafka.bootstrap.servers": "${env:BOOTSTRAP}", "schema.history.internal.kafka.topic": "history"}
        self._call("PUT", "config", config | (more or {}))

    def status(self):
        return self._call("GET", "status")

    def _call(self, method, resource, body=None):
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/connectors/shop/{resource}", body and json.dumps(body).encode(),
                                         {"Content-Type": "application/json"}, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120) as response:
            return json.load(response)

    def close(self):
        if self.process.alive:
            self.process.terminate(120)
