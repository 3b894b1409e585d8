"""/health and /safe-to-stop on the admin port."""
import contextlib
import http.client
import json
import signal

from harness.admin_port import get
from harness.cases import case
from harness.cluster import Cluster, long_timeouts
from harness.commands import moldau_json, reasons
from harness.islands import Islands, network_case
from harness.waiting import wait_until


def probe(node, path):
    status, body = get(node, path)
    verdict = json.loads(body)
    assert status == (503 if verdict["reasons"] else 200), (status, body)
    return verdict


@case()
def probes_agree_with_the_commands(context):
    cluster = Cluster(context, ["moldau"] * 4, controller=None, only_brokers=1, formatted=False, overrides=long_timeouts(600_000)).start()
    moldau_json(cluster, "topic create t --replica-assignment 1:2:3 --config min.insync.replicas=2")
    healthy = moldau_json(cluster, "cluster health --wait")
    for number, node in cluster.brokers.items():
        wait_until(lambda node=node: list(probe(node, "/health").items()) == list(healthy.items()), 60, "the command's output")
        wait_until(lambda node=node: probe(node, "/safe-to-stop")["safe_to_stop"], 60, f"that {number} may stop")
    leader = healthy["controller"]
    stalled, other = (n for n in (1, 2, 3) if n != leader)

    cluster.brokers[stalled].process.signal(signal.SIGSTOP)
    for node in (cluster.brokers[n] for n in (leader, other, 4)):
        assert not probe(node, "/health")["healthy"]
    wait_until(lambda: reasons(probe(cluster.brokers[4], "/health")) == {"lagging_voter", "unresponsive_broker"}, 60, "the reasons")
    wait_until(lambda: probe(cluster.brokers[4], f"/safe-to-stop?broker={other}") == moldau_json(cluster, f"broker safe-to-stop {other}", 1),
               60, "the command's output")

    # The leader is alone now. Its metadata still shows a full ISR, and for a moment it still leads.
    cluster.brokers[other].process.signal(signal.SIGSTOP)
    for number in (leader, 4):
        assert reasons(probe(cluster.brokers[number], "/safe-to-stop?broker=4")) == {"no_active_controller"}
        assert get(cluster.brokers[number], "/ready")[0] == 204
    for number in (stalled, other):
        cluster.brokers[number].process.signal(signal.SIGCONT)
    wait_until(lambda: probe(cluster.brokers[4], "/health")["healthy"], 60, "a healthy cluster")


@network_case(within=240)
def probes_of_a_node_that_is_cut_off_say_no(context):
    """The active controller is cut off first, then a follower."""
    islands = Islands(context, overrides={"moldau.admin.listener": "0.0.0.0:9404"}).start()

    def status(number, path):
        with contextlib.closing(http.client.HTTPConnection(islands.network.address(number), 9404, timeout=30)) as connection:
            connection.request("GET", path)
            return connection.getresponse().status
    for of_leader in (True, False):
        leader = moldau_json(islands, "cluster health --wait")["controller"]
        cut_off = leader if of_leader else islands.others(leader)[0]
        wait_until(lambda at=cut_off: status(at, "/safe-to-stop") == 200, 60, "a safe node")
        for other in islands.others(cut_off):
            islands.network.cut_both(cut_off, other)
        assert [status(cut_off, path) for path in ("/safe-to-stop", "/health", "/ready")] == [503, 503, 204]
        islands.network.heal()
