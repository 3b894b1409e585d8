"""Crash detection (docs/concepts/failures.md#crash-detection) on real nodes."""
import json
import time

from harness import rdkafka
from harness.admin_port import get
from harness.cases import case
from harness.cluster import Cluster, quorum_leader
from harness.topics import create
from harness.waiting import wait_until


@case()
def a_killed_leader_is_replaced_without_its_session_timeout(context):
    """No session can expire during this case. The killed node is also the active controller."""
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False,
                      overrides={"broker.session.timeout.ms": "600000", "broker.heartbeat.interval.ms": "2000"}).start()
    victim = quorum_leader(cluster.brokers[1])
    others = [n for n in (1, 2, 3) if n != victim]
    producer = rdkafka.producer(cluster, enable_idempotence=True)

    def produce(topics):
        errors = []
        for topic in topics:
            producer.produce(topic, b"x", on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(60) == 0 and errors == [None] * len(topics), errors

    topics = {context.topic("isr"): "-1", context.topic("quorum"): "2"}
    for topic, copies in topics.items():
        create(cluster, topic, [victim, *others], configs={"quorum.required.acks": copies})
    produce(topics)
    killed = time.time()
    cluster.brokers[victim].kill9()
    produce(topics)
    waited = time.time() - killed

    active = cluster.brokers[wait_until(lambda: max(quorum_leader(cluster.brokers[others[0]]), 0), 60, "an active controller")]
    crash = json.loads(get(active, "/controller")[1])["detected_crashes"]["last"][-1]
    assert crash["broker"] == victim and f":{cluster.brokers[victim].port} refuses" in crash["evidence"], crash
    print(f"  node {victim}: fenced after {crash['at_ms'] / 1000 - killed:.3f} s; the producer waited {waited:.2f} s")
    history = json.loads(get(active, f"/controller/partition?topic={next(iter(topics))}&partition=0")[1])["transitions"]
    assert [(t["cause"], t["broker"]) for t in history if t.get("crashed")] == [("onBrokerFailure", victim)], history
    active.process.wait_for_line(f"fenced broker {victim}; cause: broker {victim} crashed", 60)
    cluster.brokers[victim].start()
    assert "DUPLICATE_BROKER_REGISTRATION" not in cluster.brokers[victim].log.read_text()
