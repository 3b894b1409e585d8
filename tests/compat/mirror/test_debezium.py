"""Debezium reads MariaDB on Kafka Connect, and moves from Apache Kafka as docs/deploy/mirror.md says. (--all)"""
import json
import os
import urllib.request

import pytest

from clients import clients
from compat.mirror.mirroring import Mirror, node
from compat.transactions.transactional import PROPERTIES
from harness import released
from harness.broker import MOLDAU
from harness.certificates import write_properties
from harness.commands import moldau, receive
from harness.processes import Process, free_port, run
from harness.topics import knows
from harness.waiting import wait_until
from kafka import kafka

pytestmark = [pytest.mark.full, pytest.mark.timeout(1200)]
JSON = "org.apache.kafka.connect.json.JsonConverter"
AUTO_CREATION = {"auto.create.topics.enable": "true"}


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
    """The connector's stored configuration takes the cluster's address from the worker's environment."""

    def __init__(self, folder, broker):
        self.port = free_port()
        topics = {f"{kind}.storage.{key}": value for kind in ("offset", "config", "status")
                  for key, value in (("topic", f"connect-{kind}"), ("replication.factor", "1"))}
        write_properties(folder / "worker", {
            "bootstrap.servers": broker.bootstrap, "group.id": "connect", "listeners": f"http://127.0.0.1:{self.port}", **topics,
            "key.converter": JSON, "value.converter": JSON, "value.converter.schemas.enable": "false", "plugin.discovery": "service_load",
            "exactly.once.source.support": "enabled", "scheduled.rebalance.max.delay.ms": "0", "config.providers": "env",
            "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider"})
        self.process = Process(["java", *kafka.TOOL_JVM, "-cp", f"{clients.debezium_jars()}/*", "org.apache.kafka.connect.cli.ConnectDistributed",
                                folder / "worker"], folder / "worker.log", env={**os.environ, "BOOTSTRAP": broker.bootstrap})
        for line in ("REST resources initialized", "Finished starting connectors and tasks"):  # in either order
            self.process.wait_for_line(line, 300)

    def add_connector(self, database):
        config = {"connector.class": "io.debezium.connector.mariadb.MariaDbConnector",
                  "database.hostname": "127.0.0.1", "database.port": database.port,
                  "database.user": "root", "database.password": "", "database.server.id": 2, "database.include.list": "shop", "topic.prefix": "db",
                  "schema.history.internal.kafka.bootstrap.servers": "${env:BOOTSTRAP}", "schema.history.internal.kafka.topic": "history"}
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/connectors/shop/config", json.dumps(config).encode(),
                                         {"Content-Type": "application/json"}, method="PUT")
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120).close()

    def close(self):
        if self.process.alive:
            self.process.terminate(120)


def await_changes(broker, worker, expected):
    def changes():
        lines = receive(broker, "db.shop.orders", form="%s\\n") if knows(broker, "db.shop.orders") else []
        return [(event["op"], event["after"] or event["before"]) for event in map(json.loads, filter(None, lines))]
    wait_until(lambda: len(changes()) >= len(expected), 180, lambda: worker.process.output()[-3000:])
    assert changes() == expected


def test_a_connector_with_a_schema_history_moves_with_exact_results(context):
    source = context.new_broker(PROPERTIES | AUTO_CREATION, kind="kafka", folder="source").start()
    database = context.close_at_end(Database(context.folder))
    database.execute("create database shop; create table shop.orders (id int primary key); insert into shop.orders values (1)")
    worker = context.close_at_end(Worker(context.folder, source))
    worker.add_connector(database)
    expected = [("r", {"id": 1})]
    await_changes(source, worker, expected)
    mirror = Mirror(context, source, node(context, "target", AUTO_CREATION)).create()
    database.execute("alter table shop.orders add price int; insert into shop.orders values (2, 20)")
    expected.append(("c", {"id": 2, "price": 20}))
    await_changes(source, worker, expected)

    worker.close()
    database.execute("update shop.orders set price = 10 where id = 1")
    mirror.until_equal()
    mirror.run("promote")
    source.kill9()
    worker = context.close_at_end(Worker(context.folder, mirror.target))
    database.execute("alter table shop.orders add note text; insert into shop.orders values (3, 30, 'new')")
    expected += [("u", {"id": 1, "price": 10}), ("c", {"id": 3, "price": 30, "note": "new"})]
    await_changes(mirror.target, worker, expected)

    worker.close()  # the history now has a seal between its records
    worker = context.close_at_end(Worker(context.folder, mirror.target))
    database.execute("delete from shop.orders where id = 2")
    await_changes(mirror.target, worker, [*expected, ("d", {"id": 2, "price": 20, "note": None})])


def test_a_null_record_lets_a_connector_start_after_a_move_with_release_0_4(context):
    """The remedy of docs/runbooks/mirror-failure.md."""
    source = context.new_broker(PROPERTIES | AUTO_CREATION, folder="source").start()
    database = context.close_at_end(Database(context.folder))
    database.execute("create database shop; create table shop.orders (id int primary key); insert into shop.orders values (1)")
    worker = context.close_at_end(Worker(context.folder, source))
    worker.add_connector(database)
    await_changes(source, worker, [("r", {"id": 1})])
    database.execute("insert into shop.orders values (2)")
    expected = [("r", {"id": 1}), ("c", {"id": 2})]
    await_changes(source, worker, expected)
    worker.close()

    mirror = Mirror(context, source, node(context, "target", AUTO_CREATION, released.program("0.4"))).create()
    mirror.until_equal()
    mirror.run("promote")
    mirror.target.stop()
    mirror.target.program = MOLDAU
    mirror.target.start()
    moldau(mirror.target, "produce", "history", "--null-value", "null", input=b"null\n")
    worker = context.close_at_end(Worker(context.folder, mirror.target))
    database.execute("insert into shop.orders values (3)")
    await_changes(mirror.target, worker, [*expected, ("c", {"id": 3})])
