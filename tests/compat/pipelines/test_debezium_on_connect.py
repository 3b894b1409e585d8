"""Debezium reads MariaDB exactly once, on two workers of Kafka Connect. (./dev release-check pipelines)"""
import json

from clients.debezium import Database, Worker
from compat.pipelines.pipeline import (MARKS, PATIENCE_S, PROPERTIES, Reader, Steady, assert_same_by_key, delete_and_undelete,
                                       kill_and_restart, slow_down_and_recover)
from compat.recovery.undoing import Store, destroy_after_a_point
from harness.cluster import Cluster
from harness.topics import knows
from harness.waiting import wait_until

pytestmark = MARKS
TOPIC = "db.shop.orders"
SNAPSHOT_ROWS = 1000
ROWS_PER_STEP = 20
STEPS_PER_COLUMN = 25
CONNECTOR = {"exactly.once.support": "required", "topic.creation.default.replication.factor": 3, "topic.creation.default.partitions": 3,
             # By default, Debezium writes its schema history with acks=1 and one retry.
             "schema.history.internal.producer.acks": "all", "schema.history.internal.producer.retries": 1000,
             "schema.history.internal.producer.enable.idempotence": "true"}


class Shop:
    """Changes the table, and lists the events that each change must cause: the row's id, and the operation with the row before and after."""

    def __init__(self, database):
        self._database, self._added = database, {}
        database.execute("create database shop; use shop; create table orders (id int primary key, price int);"
                         f"insert into orders select seq, 0 from seq_0_to_{SNAPSHOT_ROWS - 1}")
        self.events = [(n, ("r", None, self._row(n, 0))) for n in range(SNAPSHOT_ROWS)]

    def _row(self, number, price):
        return {"id": number, "price": price, **self._added}

    def step(self, step):
        """One transaction that inserts rows, updates one row of the snapshot, and deletes a row."""
        if step % STEPS_PER_COLUMN == STEPS_PER_COLUMN - 1:  # a new task needs the schema history to read the later rows
            self._database.execute(f"alter table shop.orders add extra{step} int")
            self._added[f"extra{step}"] = None
        new = range(SNAPSHOT_ROWS + step * ROWS_PER_STEP, SNAPSHOT_ROWS + (step + 1) * ROWS_PER_STEP)
        price, updated = divmod(step, 10)
        self._database.execute(f"use shop; begin; insert into orders (id, price) values {', '.join(f'({n}, {step})' for n in new)};"
                               f"update orders set price = price + 1 where id = {updated}; delete from orders where id = {new[0]}; commit")
        self.events += [*((n, ("c", None, self._row(n, step))) for n in new),
                        (updated, ("u", self._row(updated, price), self._row(updated, price + 1))),
                        (new[0], ("d", self._row(new[0], step), None)), (new[0], "tombstone")]


def event(record):
    value = record.value and json.loads(record.value)
    return json.loads(record.key)["payload"]["id"], (value["op"], value["before"], value["after"]) if value else "tombstone"


def test_debezium_on_connect_survives_kills(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties=PROPERTIES).start()
    database = context.close_at_end(Database(context.folder))
    shop = Shop(database)
    workers = [Worker(context.folder, cluster, replicas=3, name=f"worker-{n}") for n in (1, 2)]
    workers[0].add_connector(database, CONNECTOR)
    wait_until(lambda: all(knows(broker, TOPIC) for broker in cluster.brokers.values()), PATIENCE_S, lambda: workers[0].status())
    output = context.close_at_end(Reader(cluster, TOPIC))
    output.wait_for(SNAPSHOT_ROWS)
    changes = context.close_at_end(Steady(shop.step, 10))

    def task_has_not_failed():  # Connect does not restart a failed task
        assert all(task["state"] != "FAILED" for task in workers[0].status()["tasks"]), workers[0].status()

    def progress():
        output.wait_for(len(shop.events) + STEPS_PER_COLUMN * ROWS_PER_STEP, changes.check, task_has_not_failed)

    progress()
    slow_down_and_recover(cluster, TOPIC, progress)
    delete_and_undelete(cluster, TOPIC, output, changes, 30, progress)
    for broker in cluster.brokers.values():
        kill_and_restart(cluster, broker, progress)
    (task,) = workers[0].status()["tasks"]
    (owner,) = [worker for worker in workers if task["worker_id"] == f"127.0.0.1:{worker.port}"]
    workers.remove(owner)
    owner.process.kill9()
    progress()

    changes.finish()
    output.wait_for(len(shop.events), task_has_not_failed)
    assert_same_by_key(map(event, output.confirmed(cluster)), shop.events)
    assert [(task["state"], task["worker_id"]) for task in workers[0].status()["tasks"]] == [("RUNNING", f"127.0.0.1:{workers[0].port}")]


def test_debezium_continues_in_a_restored_cluster(context):
    cluster, store = Cluster(context, ["moldau"] * 3, controller=None, properties=PROPERTIES).start(), Store(context)
    database = context.close_at_end(Database(context.folder))
    shop = Shop(database)
    worker = Worker(context.folder, cluster, replicas=3)
    worker.add_connector(database, CONNECTOR)
    wait_until(lambda: all(knows(broker, TOPIC) for broker in cluster.brokers.values()), PATIENCE_S, worker.status)
    output = context.close_at_end(Reader(cluster, TOPIC))
    output.wait_for(SNAPSHOT_ROWS)
    changes = context.close_at_end(Steady(shop.step, 10))
    output.wait_for(SNAPSHOT_ROWS + STEPS_PER_COLUMN * ROWS_PER_STEP, changes.check)
    point = destroy_after_a_point(cluster, store, worker.process)

    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties=PROPERTIES, formatted=False, prefix="restored").start()
    store.call(cluster, "restore", f"--at {point}")
    changes.finish()
    output = context.close_at_end(Reader(cluster, TOPIC))
    Worker(context.folder, cluster, replicas=3, name="restored-worker")
    output.wait_for(len(shop.events))
    assert_same_by_key(map(event, output.confirmed(cluster)), shop.events)
