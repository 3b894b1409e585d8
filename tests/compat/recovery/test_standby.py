"""What health and the registry say on a standby, and after a restore of the metadata alone."""
import shutil

from compat.mirror.mirroring import Mirror, sources
from compat.recovery.undoing import fill, three_nodes
from harness import topics
from harness.broker import MOLDAU
from harness.cluster import kill_together
from harness.commands import moldau
from harness.processes import run
from harness.registry import Registry, record, registry_node
from harness.waiting import wait_until


def test_a_standby_with_a_registry_is_healthy_and_decodes(context):
    source, registry = registry_node(context, folder="source")
    topics.create_unreplicated(source, "orders")
    registry.register("orders-value", record("Order", "item"))
    moldau(source, "produce", "orders", input=b'{"item": "tea"}\n')
    copy = Registry()
    standby = context.new_broker(sources(context) | copy.key(), kind="moldau", folder="standby")
    standby.formatted = False
    mirror = Mirror(context, source, standby.start()).create()
    mirror.until_equal()
    assert '"item":"tea"' in moldau(standby, "consume", "orders", "--decode", "--exit").stdout.replace(" ", "")
    moldau(standby, "cluster", "health", "--wait")
    assert copy.try_register("new-value", record("New"))[0] >= 400
    later = registry.register("later-value", record("Later"))
    wait_until(lambda: copy.request("GET", f"/schemas/ids/{later}")[0] == 200, 30, "the later schema")
    mirror.run("promote")
    assert copy.register("new-value", record("New")) > later


def test_health_does_not_advise_to_wait_for_running_brokers(context):
    cluster, file = three_nodes(context), context.folder / "metadata.backup"
    topics.create(cluster, "orders", 3, 2)
    fill(cluster, "orders", "a")
    moldau(cluster, "metadata", "backup", file)
    kill_together(*cluster.brokers.values())
    for broker in cluster.brokers.values():
        shutil.rmtree(broker.data)
    run([MOLDAU, "metadata", "restore", file, "--without", "1,2,3", "--config", cluster.brokers[1].write_properties()], check=True)
    for broker in cluster.brokers.values():
        broker.launch()

    def health():
        return moldau(cluster, "cluster", "health", check=False).stdout
    wait_until(lambda: (said := health()).count("without its log") == 6 and "Wait until broker" not in said, 60, health)
