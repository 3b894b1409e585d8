"""The shipped alert rules, promtool, and the setup that makes a node report their series."""
import shutil

from harness import ROOT
from harness.client import call
from harness.processes import free_port, run
from user_cache import install_once

RULES = ROOT / "packaging/prometheus-alerts.yml"


def commit_offset(cluster):
    """Whether group g has committed an offset of t-0."""
    node = cluster.any_alive()
    coordinator = call(node.port, "FindCoordinator", 3, {"key": "g"})
    if coordinator["error_code"] != 0:
        return False
    topics = [{"name": "t", "partitions": [{"partition_index": 0, "committed_offset": 1}]}]
    response = call(coordinator["port"], "OffsetCommit", 8, {"group_id": "g", "topics": topics})
    return response["topics"][0]["partitions"][0]["error_code"] == 0


def add_tls_listener(broker, identity):
    broker.properties["listeners"] += f",SSL://127.0.0.1:{free_port()}"
    broker.properties |= {"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL", **identity.key_store()}


def prometheus_program(name):
    """Debian's package is only unpacked, because installing it may start a server."""
    def unpack(folder):
        run(["apt-get", "download", "prometheus"], cwd=folder, within=600, check=True)
        (package,) = folder.glob("*.deb")
        run(["dpkg-deb", "--extract", package, folder], within=600, check=True)
        package.unlink()
    return shutil.which(name) or install_once("promtool", [], unpack) / "usr/bin" / name


def promtool(*arguments, check=True):
    return run([prometheus_program("promtool"), *arguments], check=check)
