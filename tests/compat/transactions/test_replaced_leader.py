"""A leader that does not know yet that it was replaced, and lacks the marker that its successor has."""
import signal

import pytest

from compat.copies.nodes import new_cluster
from harness.cluster import stalled
from harness.raw_producer import RETRIABLE, RawProducer
from harness.topics import OFFSETS, STATE, create

WRITES = {"records": lambda producer: producer.send(b"a"), "offsets": lambda producer: producer.commit_offset("group", 1)}
RETRIABLE_ERROR = "|".join(rf"'error_code': {code}\b" for code in RETRIABLE)


@pytest.mark.parametrize("kind", WRITES)
def test_a_replaced_leader_does_not_fail_the_next_transaction(context, kind):
    write = WRITES[kind]
    cluster = new_cluster(context, 3, {"transaction.state.log.num.partitions": "1", "offsets.topic.num.partitions": "1"}).start()
    former, successor = cluster.brokers[1], cluster.brokers[2]
    create(cluster, STATE, [2, 3])
    for topic in ("t", OFFSETS):
        create(cluster, topic, [1, 2, 3])
    producer = RawProducer(successor, "writer", "t")
    producer.broker = former
    write(producer)
    with stalled(former):
        for topic in ("t", OFFSETS):
            cluster.wait_for(topic, lambda partition: partition["leader_id"] == 2, "a new leader", among=[2])
        producer.broker = successor
        producer.end(commit=True)
        write(producer)
        producer.broker, producer.sequence, producer.retriable = former, 0, ()
        with stalled(cluster.controller), pytest.raises(AssertionError, match=RETRIABLE_ERROR):
            former.process.signal(signal.SIGCONT)  # the stalled controller cannot notify it
            write(producer)
