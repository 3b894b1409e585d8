"""Damage is deleted before anything has repaired it."""
import time

import pytest
from compat.copies.records import write, write_many
from harness import bodies
from harness.batches import TRANSACTIONAL, batch
from harness.commands import moldau
from harness.raw_producer import RawProducer
from harness.topics import alter_configs, create_unreplicated
from harness.waiting import wait_until


def wait_until_stable(node, end):
    def fetch():
        return node.call("Fetch", 12, bodies.fetch("t", end, isolation=1))["responses"][0]["partitions"][0]
    wait_until(lambda: fetch()["last_stable_offset"] == end, 30, lambda: f"the last stable offset {end}: {fetch()}")


@pytest.mark.parametrize("deletion", ["trim", "retention"])
def test_a_damaged_marker_leaves_no_open_transaction(context, deletion):
    node = context.new_broker({"transaction.state.log.num.partitions": "1", "log.retention.check.interval.ms": "200",
                               "log.initial.task.delay.ms": "0", "broker.session.timeout.ms": "3000",
                               "broker.heartbeat.interval.ms": "500"}).start()
    create_unreplicated(node, "t")
    producer = RawProducer(node, "writer", "t")
    records = batch([b"a"], int(time.time() * 1000), attributes=TRANSACTIONAL, base_sequence=0, **producer.ids)
    producer._request("Produce", 12, bodies.produce("t", records, transactional_id="writer"),
                      lambda response: response["responses"][0]["partition_responses"][0])
    producer.end(True)
    wait_until_stable(node, 2)
    in_marker = len(node.log_bytes("t")) - 2
    write_many(node, "t", 3)
    node.kill9()
    damaged = bytearray(node.log_bytes("t"))
    damaged[in_marker] ^= 1
    (node.data / "t-0" / f"{0:020}.log").write_bytes(damaged)
    end = write(node.start(), "t", b"later").offset + 1
    if deletion == "trim":
        moldau(node, "topic", "trim", "t", "-p", "0", "--before", "2")
    else:
        alter_configs(node.port, "t", {"retention.ms": "1"})
        wait_until_stable(node, end)  # the log start offset has risen
        alter_configs(node.port, "t", {"retention.ms": "-1"})
        end = write(node, "t", b"kept").offset + 1
    wait_until_stable(node, end)
    node.stop()
    wait_until_stable(node.start(), end)
