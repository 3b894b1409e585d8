"""Debezium reads MariaDB on Kafka Connect, and moves from Apache Kafka as docs/deploy/mirror.md says. (--all)"""
import json

import pytest

from clients.debezium import Database, Worker
from compat.mirror.mirroring import Mirror, node
from compat.transactions.transactional import PROPERTIES
from harness.commands import receive
from harness.topics import knows
from harness.waiting import wait_until

pytestmark = [pytest.mark.full, pytest.mark.timeout(1200)]
AUTO_CREATION = {"auto.create.topics.enable": "true"}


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
