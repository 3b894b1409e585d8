"""A cluster and a command timeout for the cases in which a broker fails."""
from harness.broker import MOLDAU
from harness.cluster import Cluster
from harness.processes import run


def moldau(bootstrap, *arguments, input=None):
    return run([MOLDAU, *arguments, "-b", bootstrap, "--timeout", "60"], input=input, check=True)


def three_nodes(context):
    """With the topic `t`: three partitions, each led by another node."""
    cluster = Cluster(context, ["moldau"] * 3, controller=None).start()
    moldau(cluster.bootstrap, "topic", "create", "t", "--replica-assignment", "1:2:3,2:3:1,3:1:2")
    cluster.in_sync("t", 3)
    return cluster
