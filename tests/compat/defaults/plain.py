"""Nodes whose files have only ids, addresses and directories."""
from harness.bodies_admin import TOPIC, describe
from harness.cluster import Cluster
from harness.topics import topic_metadata

PLACES = ("process.roles", "node.id", "controller.quorum.voters", "listeners", "advertised.listeners", "controller.listener.names", "log.dirs",
          "moldau.admin.listener")
DEFAULT_CONFIG = 5


def made_plain(node, **more):
    node.properties = {key: value for key, value in node.properties.items() if key in PLACES} | more
    node.formatted = False
    return node


def plain_node(context, folder="broker"):
    return made_plain(context.new_broker(kind="moldau", folder=folder))


def plain_cluster(context, kinds=("moldau",) * 3, **options):
    """Not started. Unless `options` say otherwise, all nodes vote."""
    cluster = Cluster(context, list(kinds), **{"controller": None, "formatted": False} | options)
    for node in cluster.nodes.values():
        made_plain(node).formatted = cluster.formatted
    return cluster


def shown(node, name, key, kind=TOPIC):
    """The value in force, and its source."""
    config = node.call("DescribeConfigs", 4, describe(kind, name, [key]))["results"][0]["configs"][0]
    return config["value"], config["config_source"]


def factors(node, topic):
    """The sizes of its ISRs and of its lists of replicas."""
    return {len(partition[field]) for partition in topic_metadata(node, topic)["partitions"] for field in ("replica_nodes", "isr_nodes")}
