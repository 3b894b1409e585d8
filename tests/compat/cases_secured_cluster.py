"""Whole secured setups: the steps of docs/operate/security.md, and other people's clients with TLS and SCRAM."""
import json
import os
import re

import bodies
from cases_clients import PROPERTIES, assert_read, records
from cases_tls import tls_broker
from clients.clients import CLIENTS
from harness import ROOT
from harness.broker import MOLDAU
from harness.cases import case
from harness.certificates import RSA, Authority
from harness.client import call
from harness.cluster import Cluster
from harness.processes import free_port, run
from harness.waiting import wait_until


@case()
def the_manual_secures_a_cluster(context):
    """The machines a, b and c are three sets of ports on loopback."""
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False).start()
    assert call(cluster.brokers[1].port, "CreateTopics", 7, bodies.create("earlier", replicas=3))["topics"][0]["error_code"] == 0
    cluster.stop()
    nodes = dict(zip("abc", cluster.brokers.values(), strict=True))
    ports = {host: {"9092": node.port, "9093": node.controller_port, "9094": free_port()} for host, node in nodes.items()}
    page = (ROOT / "docs/operate/security.md").read_text().replace("DNS:$host", "IP:127.0.0.1").replace("/etc/moldau", str(context.folder))
    certificates, server, admin, administer, alice, use = re.findall(r"```\w+\n(.*?)```", page, re.S)

    def on_loopback(text, own="a"):
        return re.sub(r"(?:\b([abc])|(?<=//)):(909\d)", lambda found: f"127.0.0.1:{ports[found[1] or own][found[2]]}", text)

    def shell(script):
        return run(["bash", "-ec", on_loopback(script)], cwd=context.folder, env={
            **os.environ, "PATH": f"{MOLDAU.parent}:{os.environ['PATH']}", "XDG_CONFIG_HOME": str(context.folder), "MOLDAU_CONTEXT": ""})

    def brokers_listed(host):
        done = shell(f"moldau cluster describe -b {host}:9094 --command-config admin.properties --format json")
        return done.returncode == 0 and len(json.loads(done.stdout)["brokers"])

    assert (done := shell(certificates)).returncode == 0, done
    for host, node in nodes.items():
        text = on_loopback(server.replace("//a:", f"//{host}:").replace("/a.pem", f"/{host}.pem"), host)
        node.properties |= dict(line.split("=", 1) for line in text.splitlines() if line)
        node.launch()
    for node in nodes.values():
        node.start_waiting()
    (context.folder / "admin.properties").write_text(admin)
    (context.folder / "alice.properties").write_text(alice)
    for host in nodes:
        wait_until(lambda h=host: brokers_listed(h) == 3, 60, "three brokers")
    assert (done := shell(administer)).returncode == 0, done
    for host in nodes:  # brokers learn of the user and its ACLs at different times
        wait_until(lambda h=host: "payments" in shell(f"moldau topic list -b {h}:9092 --command-config alice.properties").stdout, 60, "alice's topic")
    assert (done := shell(use)).returncode == 0 and "paid" in done.stdout, done
    assert "earlier" in shell("moldau topic list").stdout
    assert shell("echo x | moldau produce earlier -b a:9092 --command-config alice.properties --timeout 2").returncode == 1
    assert not any("alice-secret" in node.log.read_text() for node in nodes.values())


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


def register(client):
    def function(context):
        connects_with_tls_and_scram(client, context)
    function.__name__ = f"{client.name}_connects_with_tls_and_scram"
    case(full=True, within=2000)(function)  # the first use builds the client


for each in CLIENTS:
    if each.name in ("java_4_4", "confluent", "franz_go", "sarama", "kafka_python", "kafkajs"):
        register(each)
