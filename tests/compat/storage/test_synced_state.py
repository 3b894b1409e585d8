"""The coordinators' topics are synced for as long as a client's topic is."""
from compat.healing.power_loss import SYNCED, listed_topics
from harness.coordinators import coordinator
from harness.topics import alter_configs, create_on, delete_on
from harness.waiting import wait_until


def test_internal_topics_follow_the_synced_topics_unless_they_have_a_setting(context):
    context.use_kafka_defaults()
    node = context.broker

    def expect_synced(count):
        wait_until(lambda: listed_topics(node) == count, 30, f"{count} synced topics")
    coordinator(node, "g")
    create_on(node, "t", [1], configs=SYNCED)
    expect_synced(2)
    alter_configs(node.port, "__consumer_offsets", {"flush.messages": "1000"})
    expect_synced(1)
    alter_configs(node.port, "__consumer_offsets", {"flush.messages": None})
    expect_synced(2)
    delete_on(node, "t")
    expect_synced(0)
