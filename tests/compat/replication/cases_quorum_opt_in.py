"""quorum.acks.opt.in (docs/features/quorum-acks.md) on real nodes."""
from concurrent.futures import ThreadPoolExecutor

from compat.replication.quorum_acks import TIMED_OUT, produce, quorum_topic, start
from harness import rdkafka
from harness.cases import case
from harness.cluster import stalled
from harness.commands import moldau
from harness.topics import alter_configs

KEY = "quorum.acks.opt.in"


@case()
def with_opt_in_plain_acks_all_waits_for_a_stalled_follower(context):
    cluster = start(context, session_ms=60000)
    leader = cluster.brokers[1]
    assert moldau(leader, "config", "alter", "broker", "1", "--set", f"{KEY}=true", check=False).returncode == 1
    assert moldau(leader, "topic", "create", "__transaction_state", "--config", f"{KEY}=true", check=False).returncode == 1
    moldau(leader, "config", "alter", "broker", "default", "--set", f"{KEY}=true")
    topic = quorum_topic(context, cluster)
    assert produce(leader, topic)["error_code"] == 0
    with ThreadPoolExecutor() as pool, stalled(cluster.brokers[3]):
        waiting = pool.submit(produce, leader, topic)
        assert produce(leader, topic, timeout_ms=200)["error_code"] == TIMED_OUT
        assert produce(leader, topic, acks=2)["error_code"] == 0
        assert produce(leader, topic, client_id="java-quorum.required.acks=2")["error_code"] == 0
        assert len(rdkafka.read(leader, topic, 5)) == 5, "records are visible after k copies"
        assert not waiting.done()
        alter_configs(leader.port, topic, {KEY: "false"})
        assert waiting.result()["error_code"] == 0
        assert sorted(cluster.partitions(topic, leader)[0]["isr_nodes"]) == [1, 2, 3]
