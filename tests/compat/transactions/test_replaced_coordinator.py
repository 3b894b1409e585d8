"""A transaction coordinator that does not know yet that it was replaced."""
import pytest

from compat.copies.nodes import new_cluster
from harness.client import Connection
from harness.cluster import stalled
from harness.raw_producer import RETRIABLE, RawProducer
from harness.topics import create

STATE = "__transaction_state"


@pytest.mark.parametrize("new", ["transaction", "epoch", "id"])
def test_a_replaced_coordinator_does_not_fail_a_transaction_that_began_at_its_successor(context, new):
    cluster = new_cluster(context, 3, {"transaction.state.log.num.partitions": "1"}).start()
    former, successor = cluster.brokers[1], cluster.brokers[2]
    create(cluster, STATE, [1, 2, 3])
    create(cluster, "t", [2])
    producer = RawProducer(former, "writer", "t")
    producer.broker = successor
    with Connection(former.port) as connection:
        connection.call("ApiVersions", 0, {})
        with stalled(former):
            cluster.wait_for(STATE, lambda partition: partition["leader_id"] == 2, "a new coordinator", among=[2])
            if new != "transaction":
                producer = RawProducer(successor, "writer" if new == "epoch" else "other", "t")
            producer.send(b"a")
            connection.send("EndTxn", 5, {"transactional_id": producer.name, "committed": True, **producer.ids})
        assert connection.receive()["error_code"] in RETRIABLE
    producer.end(commit=True)
