"""Crash detection (docs/operate/recover.md#crash-detection) on real nodes."""
import json
import time

import rdkafka
from cases_admin import get
from cases_cluster import quorum_leader
from cases_requirements import create
from harness.cases import case
from harness.cluster import Cluster
from harness.waiting import wait_until


@case()
def a_killed_leader_is_replaced_without_its_session_timeout(context):
    """No session can expire during this case. The first node to die is the active controller, the second is only a broker."""
    cluster = Cluster(context, ["moldau"] * 4, controller=None, only_brokers=1, formatted=False)
    for node in cluster.brokers.values():
        node.properties.update({"broker.session.timeout.ms": "600000", "broker.heartbeat.interval.ms": "2000"})
    cluster.start()
    first = quorum_leader(cluster.brokers[4])
    others = [n for n in (1, 2, 3) if n != first]
    producer = rdkafka.producer(cluster, enable_idempotence=True)

    def produce(topics):
        errors = []
        for topic in topics:
            producer.produce(topic, b"x", on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(60) == 0 and errors == [None] * len(topics), errors

    for victim in (first, 4):
        topics = {context.topic(f"isr-{victim}"): "-1", context.topic(f"quorum-{victim}"): "2"}
        for topic, copies in topics.items():
            create(cluster, topic, [victim, *others], configs={"quorum.required.acks": copies})
        produce(topics)
        killed = time.monotonic()
        cluster.brokers[victim].kill9()
        produce(topics)
        print(f"  node {victim}: the producer waited {time.monotonic() - killed:.2f} s")

        active = cluster.brokers[wait_until(lambda: max(quorum_leader(cluster.brokers[others[0]]), 0), 60, "an active controller")]
        crash = json.loads(get(active, "/controller")[1])["detected_crashes"]["last"][-1]
        assert crash["broker"] == victim and f":{cluster.brokers[victim].port} refuses" in crash["evidence"], crash
        history = json.loads(get(active, f"/controller/partition?topic={next(iter(topics))}&partition=0")[1])["transitions"]
        assert [(t["cause"], t["broker"]) for t in history if t.get("crashed")] == [("onBrokerFailure", victim)], history
        active.process.wait_for_line(f"fenced broker {victim}; cause: broker {victim} crashed", 60)
        cluster.brokers[victim].start()
        assert "DUPLICATE_BROKER_REGISTRATION" not in cluster.brokers[victim].log.read_text()
