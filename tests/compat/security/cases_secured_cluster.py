"""Whole secured setups: the steps of docs/deploy/security.md, and other people's clients with TLS and SCRAM."""
import json
import os
import re
import types

import pytest

from clients.clients import CLIENTS
from compat.clients.programs import PROPERTIES, assert_read, records
from compat.security.tls_nodes import tls_broker
from harness import ROOT, bodies, rdkafka
from harness.admin_port import get
from harness.broker import MOLDAU, READY
from harness.cases import Context, case, client_case
from harness.certificates import RSA, Authority
from harness.client import call
from harness.cluster import Cluster
from harness.console import Console
from harness.load import SteadyLoad, verify
from harness.processes import free_port, run
from harness.waiting import wait_until


class Manual:
    """The code blocks of the page. The machines a, b and c are three sets of ports on loopback."""

    def __init__(self, context, cluster):
        self.folder = context.folder
        self.nodes = dict(zip("abc", cluster.brokers.values(), strict=True))
        self.ports = {host: {"9092": node.port, "9093": node.controller_port, **{port: free_port() for port in ("9094", "9095", "9096")}}
                      for host, node in self.nodes.items()}
        page = (ROOT / "docs/deploy/security.md").read_text().replace("DNS:$host", "IP:127.0.0.1").replace("/etc/moldau", str(self.folder))
        self.blocks = re.findall(r"```\w+\n(.*?)```", page, re.S)

    def on_loopback(self, text, own="a"):
        return re.sub(r"(?:\b([abc])|(?<=//)):(909\d)", lambda found: f"127.0.0.1:{self.ports[found[1] or own][found[2]]}", text)

    def shell(self, script):
        return run(["bash", "-ec", self.on_loopback(script)], cwd=self.folder, env={
            **os.environ, "PATH": f"{MOLDAU.parent}:{os.environ['PATH']}", "XDG_CONFIG_HOME": str(self.folder), "MOLDAU_CONTEXT": ""})

    def configure(self, host, block):
        text = self.on_loopback(block.replace("//a:", f"//{host}:").replace("/a.pem", f"/{host}.pem"), host)
        self.nodes[host].properties |= dict(line.split("=", 1) for line in text.splitlines() if line)

    def wait_for_alice(self, port):
        for host in self.nodes:  # brokers learn of the user and its ACLs at different times
            wait_until(lambda h=host: "payments" in self.shell(f"moldau topic list -b {h}:{port} --command-config alice.properties").stdout,
                       60, "alice's topic")

    def roll(self, block, load):
        for host, node in self.nodes.items():
            wait_until(lambda n=node: get(n, "/safe-to-stop")[0] == 200, 60, f"that {host} may stop")
            node.stop()
            load.wait_for(100)
            self.configure(host, block)
            node.launch()
            node.process.wait_for_line(READY, 60)
            wait_until(lambda n=node: get(n, "/health")[0] == 200, 60, lambda n=node: get(n, "/health")[1])


def add_a_broker(context: Context, manual: Manual) -> None:
    """The page's section "Add a node": the machine d is only a broker."""
    certificate, server = manual.blocks[9:]
    definitions = re.sub(r"(?m)^(openssl|for|issue) .*\n", "", manual.blocks[0])
    assert (done := manual.shell(definitions + certificate)).returncode == 0, done
    broker = context.new_broker(folder="d")
    broker.formatted = False
    manual.ports["d"] = {"9092": broker.port, "9094": free_port()}
    text = manual.on_loopback(server.replace("//d:", "//:"), "d").replace("/var/lib/moldau", str(broker.data))
    broker.properties = dict(line.split("=", 1) for line in text.splitlines() if line) | {"moldau.admin.listener": "none"}
    broker.start()


@case()
def the_manual_secures_a_cluster(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False).start()
    assert call(cluster.brokers[1].port, "CreateTopics", 7, bodies.create("earlier", replicas=3))["topics"][0]["error_code"] == 0
    cluster.stop()
    manual = Manual(context, cluster)
    nodes, shell = manual.nodes, manual.shell
    certificates, server, admin, administer, alice, use = manual.blocks[:6]

    def brokers_listed(host):
        done = shell(f"moldau cluster describe -b {host}:9094 --command-config admin.properties --format json")
        return done.returncode == 0 and len(json.loads(done.stdout)["brokers"])

    assert (done := shell(certificates)).returncode == 0, done
    for host, node in nodes.items():
        manual.configure(host, server)
        node.launch()
    for node in nodes.values():
        node.start_waiting()
    (context.folder / "admin.properties").write_text(admin)
    (context.folder / "alice.properties").write_text(alice)
    for host in nodes:
        wait_until(lambda h=host: brokers_listed(h) == 3, 60, "three brokers")
    assert (done := shell(administer)).returncode == 0, done
    manual.wait_for_alice(9092)
    assert (done := shell(use)).returncode == 0 and "paid" in done.stdout, done
    console = Console(nodes["a"]).log_in("admin", (context.folder / "admin.password").read_text().strip())
    assert [user["name"] for user in console.get("/users")["users"]] == ["admin", "alice"]
    assert "earlier" in shell("moldau topic list").stdout
    assert shell("echo x | moldau produce earlier -b a:9092 --command-config alice.properties --timeout 2").returncode == 1
    assert not any("alice-secret" in node.log.read_text() for node in nodes.values())
    add_a_broker(context, manual)
    wait_until(lambda: brokers_listed("a") == 4, 60, "four brokers")
    assert (done := shell("moldau reassign start payments --to 1,2,4 --throttle 50MB && moldau cluster health --wait")).returncode == 0, done


def secure_under_load(context, dynamic):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False, properties={"min.insync.replicas": "2"}).start()
    manual = Manual(context, cluster)
    certificates, server, admin, administer, alice, _, add, switch, close = manual.blocks[:9]
    (context.folder / "admin.properties").write_text(admin)
    (context.folder / "alice.properties").write_text(alice)
    assert (done := manual.shell(certificates)).returncode == 0, done
    if dynamic:
        wait_until(lambda: manual.shell("moldau features upgrade --feature kraft.version=1 -b a:9092").returncode == 0, 60, "a dynamic quorum")
        add += "controller.quorum.voters=\ncontroller.quorum.bootstrap.servers=a:9093,b:9093,c:9093\n"
        switch = re.sub(r"\d@", "", switch.replace("quorum.voters", "quorum.bootstrap.servers"))
    rdkafka.create(cluster, "earlier", 3, replicas=3)
    plain = SteadyLoad(cluster, "earlier", 3, enable_idempotence=True)
    try:
        manual.roll(server + add, plain)
        manual.roll(switch, plain)
        assert (done := manual.shell(administer)).returncode == 0, done
        manual.wait_for_alice(9095)
    finally:
        plain.end()
    verify(cluster, plain, once=True)
    secured = SteadyLoad(types.SimpleNamespace(bootstrap=manual.on_loopback("a:9095,b:9095,c:9095")), "payments", 1, enable_idempotence=True,
                         security_protocol="SASL_SSL", ssl_ca_location=str(context.folder / "ca.pem"), sasl_mechanism="SCRAM-SHA-512",
                         sasl_username="alice", sasl_password="alice-secret")
    try:
        manual.roll(close, secured)
    finally:
        secured.end()
    assert not plain.refused and not secured.refused, (plain.refused, secured.refused)
    assert manual.shell("moldau consume payments --from beginning --exit").stdout.split() == [str(value) for value in range(secured.sent)]
    for node in manual.nodes.values():
        assert "speak TLS" not in node.log.read_text() and "looks like TLS" not in node.log.read_text(), node.log_tail()
        for port in (node.port, node.controller_port):
            with pytest.raises(ConnectionRefusedError):
                call(port, "ApiVersions", 0, {})


@case(full=True, within=300)
def the_manual_secures_a_running_cluster(context):
    secure_under_load(context, dynamic=False)


@case(full=True, within=300)
def the_manual_secures_a_running_cluster_with_a_dynamic_quorum(context):
    secure_under_load(context, dynamic=True)


def connects_with_tls_and_scram(client, context):
    authority = Authority(context.folder / "ca")
    broker = tls_broker(context, {
        **PROPERTIES, **authority.issue("server", key=RSA).key_store(), "sasl.enabled.mechanisms": "SCRAM-SHA-512",
        "listener.name.safe.scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;"}, "SASL_SSL")
    broker.format_arguments = ("--add-scram", "SCRAM-SHA-512=[name=alice,password=alice-secret]")
    broker.start()
    topic = context.topic()
    done = run([*client.ready(), f"127.0.0.1:{broker.safe_port}", f"produce,{topic},500,default", f"consume,{topic},readers,500"], within=100,
               env={**os.environ, "TRUSTED_CA": str(authority.certificate), "SCRAM_USER": "alice", "SCRAM_PASSWORD": "alice-secret"})
    assert done.returncode == 0, (done.stdout + done.stderr)[-1500:]
    assert_read(records(done.stdout.splitlines()), 500)


for each in CLIENTS:
    if each.name in ("java_4_4", "confluent", "franz_go", "sarama", "kafka_python", "kafkajs"):
        client_case(each, connects_with_tls_and_scram, full=True, within=2000)  # the first use builds the client
