"""Which peers a node trusts: during a start, by JVM options, and with unusual certificates. Secrets stay out of its output."""
import json
import os
import socket
import ssl

import pytest

from compat.security.tls_nodes import is_served, moldau, set_configs, tls_broker
from harness.admin_port import get
from harness.bodies_admin import BROKER, SET
from harness.cases import case
from harness.certificates import Authority, openssl
from harness.client import Closed, Connection, call
from harness.cluster import Cluster
from harness.processes import free_port
from harness.waiting import wait_until

REFUSED = (ssl.SSLError, ConnectionError, Closed)


def two_authorities(context):
    return Authority(context.folder / "old", "Old CA"), Authority(context.folder / "new", "New CA")


def mutual_tls(authority):
    return {**authority.issue("server").key_store(), **authority.trust_store(), "ssl.client.auth": "required"}


def responds(port, tls):
    try:
        with Connection(port, tls=tls) as connection:
            return connection.call("ApiVersions", 0, {})["error_code"] == 0
    except REFUSED:
        return False


@case()
def tls_withdrawn_authority_is_refused_during_a_start(context):
    """The node is one of two voters, so its start waits for the other. Its listener EXTRA is a controller listener."""
    old, new = two_authorities(context)
    withdrawn, trusted = old.client(old.issue("client")), old.client(new.issue("client"))
    cluster = Cluster(context, ["moldau"] * 2, controller=None)
    node, other = cluster.brokers.values()
    safe, extra = free_port(), free_port()
    node.properties["listeners"] += f",SAFE://127.0.0.1:{safe},EXTRA://127.0.0.1:{extra}"
    node.properties |= {**mutual_tls(old), "controller.listener.names": "CONTROLLER,EXTRA",
                        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SAFE:SSL,EXTRA:SSL"}
    cluster.start()
    call(node.port, "IncrementalAlterConfigs", 1, {"resources": [{"resource_type": BROKER, "resource_name": "1", "configs": [
        {"name": f"listener.name.{name}.ssl.truststore.location", "config_operation": SET, "value": str(new.certificate)}
        for name in ("safe", "extra")]}]})
    wait_until(lambda: responds(safe, trusted), 30, "the new trust store")
    node.kill9()
    other.kill9()
    node.launch()
    wait_until(lambda: responds(extra, trusted), 30, "the stored trust store on the controller listener")
    assert not responds(extra, withdrawn)
    with socket.create_connection(("127.0.0.1", safe), 30) as early:
        other.start()
        node.start_waiting()
        with pytest.raises(ssl.SSLError, match="UNKNOWN_CA"), withdrawn.wrap_socket(early, server_hostname="localhost") as secured:
            secured.recv(1)


@case()
def tls_missing_dynamic_trust_store_does_not_restore_the_old_one(context):
    old, new = two_authorities(context)
    withdrawn, trusted = old.client(old.issue("client")), old.client(new.issue("client"))
    broker = tls_broker(context, mutual_tls(old), kind="moldau").start()
    assert set_configs(broker, {"ssl.truststore.location": new.certificate})["error_code"] == 0
    broker.stop()
    away = new.certificate.rename(context.folder / "away")
    broker.start()
    assert not is_served(broker, withdrawn) and "refuses connections until" in broker.process.output()
    away.rename(new.certificate)
    wait_until(lambda: is_served(broker, trusted), 30, "the restored trust store")


@case()
def tls_trust_store_of_the_jvm_replaces_the_systems(context):
    own, public = two_authorities(context)
    openssl(own.folder, "pkcs12", "-export", "-nokeys", "-in", "ca.pem", "-out", "trust.p12", "-passout", "pass:canary")
    options = f"-Djavax.net.ssl.trustStore={own.folder}/trust.p12 -Djavax.net.ssl.trustStorePassword=canary"
    broker = tls_broker(context, {**own.issue("server").key_store(), "ssl.client.auth": "required"}, kind="moldau")
    broker.environment = {**os.environ, "SSL_CERT_FILE": str(public.certificate), "JAVA_TOOL_OPTIONS": options}
    broker.start()
    assert is_served(broker, own.client(own.issue("client"))) and not is_served(broker, own.client(public.issue("client")))
    checked = moldau("config", "check", broker.folder / "server.properties", env={"KAFKA_OPTS": options + "-wrong"})
    assert checked.returncode == 1 and "-Djavax.net.ssl.trustStore" in checked.stdout and "canary" not in checked.stdout, checked


@case()
def tls_reads_unusual_pem_and_key_usages(context):
    root, rejected = two_authorities(context)
    middle = Authority(context.folder / "middle", "Middle", parent=root)
    server, trust = middle.issue("server"), context.folder / "trust.pem"
    server.pem.write_text(server.key.read_text() + server.certificate.read_text() + openssl(middle.folder, "x509", "-in", "ca.pem", "-trustout"))
    trust.write_text(root.certificate.read_text() + openssl(rejected.folder, "x509", "-in", "ca.pem", "-addreject", "clientAuth"), encoding="utf-16")
    broker = tls_broker(context, {**mutual_tls(root), **server.key_store(), "ssl.truststore.location": trust}, kind="moldau").start()
    assert not is_served(broker, root.client(root.issue("web", usage="serverAuth")))
    broker.process.wait_for_line("the key usage in the certificate of CN=web does not allow clientAuth", 30)
    for authority in (root, rejected):
        assert is_served(broker, root.client(authority.issue("client", usage="anyExtendedKeyUsage"))) == (authority is root)


@case()
def tls_checks_name_obsolete_algorithms(context):
    authority = Authority(context.folder / "ca")
    broker = tls_broker(context, {**mutual_tls(authority), "ssl.key.password": "canary"}, kind="moldau").start()
    server = authority.issue("server")

    def encrypted(*command):
        return server.certificate.read_text() + openssl(
            authority.folder, *command, "-provider", "legacy", "-provider", "default", "-in", server.key, "-passout", "pass:canary")
    sha1 = openssl(authority.folder, "x509", "-req", "-in", "request", "-CA", "ca.pem", "-CAkey", "ca.key", "-sha1")
    for expected, store in (("cipher RC4", encrypted("pkcs8", "-topk8", "-v1", "PBE-SHA1-RC4-128")),
                            ("cipher RC2", encrypted("pkcs8", "-topk8", "-v2", "rc2")), ("cipher DES-CBC", encrypted("ec", "-des")),
                            ("CN=server is signed with SHA-1", server.key.read_text() + sha1)):
        server.pem.write_text(store)
        done = moldau("migrate", "check", "-b", broker.bootstrap, "--config", broker.folder / "server.properties", "--format", "json")
        report = json.loads(done.stdout)
        assert expected in str(report["blockers"]) and "client_certificates" in str(report["warnings"]), report


@case()
def tls_misplaced_secrets_are_not_shown(context):
    key = Authority(context.folder / "ca").issue("server").key.read_text()
    broker = context.new_broker({"ssl.keystore.key": key, "ssl.key.password": "\ncanary"}, kind="moldau").start()
    shown = broker.log.read_text() + str(call(broker.port, "DescribeConfigs", 4, {"resources": [
        {"resource_type": BROKER, "resource_name": "1", "configuration_keys": None}]}))
    assert "the PEM text of ssl.keystore.key has no END line" in shown
    for override in (f"num.partitions={key}", "ssl.key.password:canary", "num.partitions=1 ssl.key.password=canary"):
        done = moldau("config", "check", broker.folder / "server.properties", "--override", override)
        assert done.returncode == 1, done
        shown += done.stdout + done.stderr
    assert not [secret for secret in ("canary", *key.splitlines()[1:-1]) if secret.rstrip("=") in shown]
    files = list(broker.data.glob("__cluster_metadata-0/*"))
    assert files and not [file for file in files if file.stat().st_mode & 0o007]


@case(full=True)
def tls_probes_report_the_expired_certificate_of_a_peer(context):
    authority = Authority(context.folder / "ca")
    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties={
        **authority.trust_store(), "ssl.endpoint.identification.algorithm": "", "ssl.allow.san.changes": "true",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL"})
    for number, broker in cluster.brokers.items():
        broker.properties |= authority.issue(f"n{number}").key_store()
    request = {"topics": [{"topic_name": "__cluster_metadata", "partitions": [{"partition_index": 0}]}]}
    leader = cluster.start().brokers[1].call("DescribeQuorum", 1, request)["topics"][0]["partitions"][0]["leader_id"]
    asked, follower = cluster.brokers.keys() - {leader}
    node = cluster.brokers[asked]

    def expire(peer):
        authority.issue_expiring(f"n{peer}", 15)
        wait_until(lambda: f"certificate of CN=n{peer} has expired" in get(node, "/health")[1], 60, "the expiry")
        status, body = get(node, "/safe-to-stop")
        assert status == 503 and f"CN=n{peer} has expired" in body, body
        return body
    assert f"node {follower}" in expire(follower)
    assert "tls_failure" not in get(node, f"/safe-to-stop?broker={follower}")[1]
    authority.issue(f"n{follower}")
    wait_until(lambda: get(node, "/safe-to-stop")[0] == 200, 60, "the renewed certificate")
    expire(leader)
