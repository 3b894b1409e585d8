"""TLS listeners, on loopback: stores, client certificates, bad handshakes, new certificates, the admin port and the commands."""
import fcntl
import os
import signal
import socket
import ssl
import struct
import time
import urllib.request
import warnings

import pytest

from compat.security.tls_nodes import PREFIX, alteration, is_served, moldau, set_configs, tls_broker
from harness import bodies
from harness.admin_port import metrics
from harness.batches import batch, read_batches
from harness.bodies_admin import BROKER, SET
from harness.cases import case
from harness.certificates import Authority, openssl, write_properties
from harness.client import Closed, Connection, call
from harness.processes import raise_descriptor_limit, run
from harness.waiting import wait_until


def serial_number(broker, authority):
    with Connection(broker.safe_port, tls=authority.client()) as connection:
        return connection.socket.getpeercert()["serialNumber"]


@case()
def tls_carries_large_and_pipelined_requests(context):
    authority = Authority(context.folder / "ca")
    broker = tls_broker(context, authority.issue("server").key_store()).start()
    values = [os.urandom(size) for size in (1, 16384, 200_000, 7, 70_000)]
    batches = [batch([value], int(time.time() * 1000)) for value in values]
    for number, version in enumerate((ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)):
        tls, topic = authority.client(), f"topic-{number}"
        tls.maximum_version = version
        with Connection(broker.safe_port, tls=tls) as connection:
            assert connection.call("CreateTopics", 7, bodies.create(topic))["topics"][0]["error_code"] == 0
            wait_until(lambda c=connection, t=topic: c.call("Fetch", 12, bodies.fetch(t))["responses"][0]["partitions"][0]["error_code"] == 0,
                       30, "a leader")
            connection.send_bytes(b"".join(connection.frame("Produce", 9, bodies.produce(topic, records)) for records in batches))
            assert [connection.receive()["responses"][0]["partition_responses"][0]["base_offset"] for _ in batches] == list(range(5))
            for _ in range(40):  # more than the sockets hold
                connection.send("Fetch", 12, bodies.fetch(topic))
            fetched = {connection.receive()["responses"][0]["partitions"][0]["records"] for _ in range(40)}
        assert len(fetched) == 1
        records = fetched.pop()
        assert len(read_batches(records)) == 5 and all(value in records for value in values)


@case()
def tls_reads_each_kind_of_key_store(context):
    authority = Authority(context.folder / "ca")
    server = authority.issue("server")
    encrypted = openssl(authority.folder, "pkcs8", "-topk8", "-in", server.key, "-passout", "pass:canary-1")
    (context.folder / "secrets").write_text("store=canary-2\n")
    stores = {
        "inline": {"ssl.keystore.type": "PEM", "ssl.key.password": "canary-1", "ssl.keystore.key": encrypted.replace("\n", " \\\n  ").rstrip("\\\n "),
                   "ssl.keystore.certificate.chain": server.certificate.read_text().replace("\n", " ")},
        "pkcs12": {"config.providers": "file", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
                   "ssl.keystore.location": "/nowhere", PREFIX + "ssl.keystore.location": server.pkcs12("canary-2"),
                   PREFIX + "ssl.keystore.password": f"${{file:{context.folder / 'secrets'}:store}}"}}
    for name, properties in stores.items():
        broker = tls_broker(context, properties, folder=name).start()
        assert is_served(broker, authority.client())
        described = call(broker.port, "DescribeConfigs", 4, {"include_synonyms": True, "resources": [
            {"resource_type": BROKER, "resource_name": "1", "configuration_keys": None}]})
        for text in (str(described), broker.log.read_text()):
            assert "canary" not in text and "PRIVATE KEY" not in text


def make_jks_stores(authority):
    """As in Kafka's manual: keytool makes the key, and imports the authority's certificate and the signed one."""
    def keytool(action, store, *arguments):
        run(["keytool", action, "-keystore", f"{store}.jks", "-storetype", "JKS", "-storepass", f"canary-{store}", "-noprompt", *arguments],
            cwd=authority.folder, check=True)
    key = ("-alias", "node", "-keypass", "canary-key")
    keytool("-genkeypair", "keystore", *key, "-keyalg", "RSA", "-keysize", "2048", "-dname", "CN=node")
    keytool("-certreq", "keystore", *key, "-ext", "SAN=IP:127.0.0.1,DNS:localhost", "-file", "node.csr")
    openssl(authority.folder, "x509", "-req", "-in", "node.csr", "-CA", "ca.pem", "-CAkey", "ca.key", "-copy_extensions", "copy", "-out", "node.crt")
    for store in ("keystore", "truststore"):
        keytool("-importcert", store, "-alias", "ca", "-file", "ca.pem")
    keytool("-importcert", "keystore", *key, "-file", "node.crt")
    return {"ssl.keystore.location": authority.folder / "keystore.jks", "ssl.keystore.password": "canary-keystore", "ssl.key.password": "canary-key",
            "ssl.truststore.location": authority.folder / "truststore.jks", "ssl.truststore.password": "canary-truststore"}


@case(full=True)
def tls_nodes_and_commands_read_jks_stores_of_keytool(context):
    authority, other = Authority(context.folder / "ca"), Authority(context.folder / "other", "Other CA")
    stores = make_jks_stores(authority)
    broker = tls_broker(context, {**stores, "ssl.client.auth": "required", "inter.broker.listener.name": "SAFE"}).start()
    assert is_served(broker, authority.client(authority.issue("client")))
    assert not is_served(broker, authority.client(other.issue("client"))) and not is_served(broker, authority.client())
    file = write_properties(context.folder / "client.properties", {"security.protocol": "SSL", **stores})
    done = moldau("topic", "create", "orders", "-b", f"127.0.0.1:{broker.safe_port}", "--command-config", file)
    assert done.returncode == 0, done
    assert "canary" not in broker.log.read_text()


@case()
def tls_mistakes_stop_the_start(context):
    authority, other = Authority(context.folder / "ca"), Authority(context.folder / "other", "Other CA")
    server = authority.issue("server")
    store = server.pkcs12("canary")
    mistakes = {
        "has no key store": {},
        "the password is wrong": {"ssl.keystore.location": store, "ssl.keystore.password": "canary-wrong"},
        "check ssl.key.password": {"ssl.keystore.location": store, "ssl.keystore.password": "canary", "ssl.key.password": "canary-wrong"},
        "set ssl.keystore.type=PEM": {"ssl.keystore.location": server.pem},
        "ssl.truststore.location=/nowhere": {**server.key_store(), "ssl.truststore.location": "/nowhere"},
        "cannot load Java classes": {**server.key_store(), PREFIX + "ssl.engine.factory.class": "com.example.Factory"},
        "ssl.principal.mapping.rules": {**server.key_store(), "ssl.principal.mapping.rules": "RULE:(/x/"},
        "cannot connect to each other": {**server.key_store(), **other.trust_store(), "inter.broker.listener.name": "SAFE"},
        "moldau.admin.security.protocol is not": {**server.key_store(), "moldau.admin.ssl.client.auth": "required"}}
    for number, (expected, properties) in enumerate(mistakes.items()):
        broker = tls_broker(context, properties, folder=f"broker-{number}", kind="moldau")
        broker.formatted = False
        broker.launch()
        assert broker.process.wait(30) == 1
        assert expected in broker.process.output() and "canary" not in broker.process.output(), broker.process.output()
        assert not broker.data.exists()
        checked = moldau("config", "check", broker.folder / "server.properties")
        assert checked.returncode == 1 and expected in checked.stdout, checked


@case()
def tls_certificate_outside_its_dates_is_reported_by_start_and_check(context):
    authority = Authority(context.folder / "ca")
    for name, server, words in (("expired", authority.issue("expired", days=-1), "expired on"),
                                ("early", authority.issue_expiring("early", 100 * 86400, valid_in=3600), "is not valid before")):
        expected = f"the certificate of CN={name}, which {words} 20"
        stores = {**server.key_store(), **authority.trust_store()}
        refused = tls_broker(context, {**stores, "inter.broker.listener.name": "SAFE"}, folder=f"refused-{name}", kind="moldau")
        refused.formatted = False
        refused.launch()
        assert refused.process.wait(30) == 1
        checked = moldau("config", "check", refused.folder / "server.properties")
        assert checked.returncode == 1, checked
        for output in (checked.stdout, refused.process.output()):
            assert f"this node's key store {server.pem} has {expected}" in output, output

        warned = tls_broker(context, stores, folder=f"warned-{name}", kind="moldau")
        warned.start()
        assert any("WARN" in line and expected in line for line in warned.process.output().splitlines()), warned.process.output()
        checked = moldau("config", "check", warned.folder / "server.properties")
        assert checked.returncode == 0 and f"warning: the listener SAFE has {expected}" in checked.stdout, checked


@case()
def tls_client_certificates_are_verified(context):
    authority, other = Authority(context.folder / "ca"), Authority(context.folder / "other", "Other CA")
    revoked = authority.issue("revoked")
    trust = context.folder / "trust.pem"
    below_revoked = Authority(context.folder / "intermediate", "Intermediate", parent=authority)
    authority.revoke(below_revoked)
    trust.write_text(authority.certificate.read_text() + authority.revoke(revoked))
    broker = tls_broker(context, {**authority.issue("server").key_store(), "ssl.truststore.type": "PEM", "ssl.truststore.location": trust,
                                  "ssl.client.auth": "required", "ssl.principal.mapping.rules": "RULE:^CN=(?:revoked|client)$/user/"},
                        kind="moldau").start()
    refused = {"none": None, "revoked": revoked, "foreign": other.issue("client"), "unmapped": authority.issue("unmapped"),
               "expired": authority.issue("expired", "/CN=client", days=-1),
               "server only": authority.issue("usage", "/CN=client", usage="serverAuth"),
               "of a revoked authority": below_revoked.issue("client"), "self-signed": authority.issue("own", "/CN=client", self_signed=True)}
    good = authority.issue("client")
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        for name, identity in {**refused, "good": good}.items():
            tls = authority.client(identity)
            tls.maximum_version = version
            assert is_served(broker, tls) == (name == "good"), (name, version)
    assert is_served(broker, authority.client(Authority(context.folder / "valid", "Valid", parent=authority).issue("client")))
    assert "the client showed no certificate" in broker.log.read_text()


@case()
def tls_subjects_are_principals_as_java_writes_them(context):
    """The principal shows in what super.users lets through."""
    authority = Authority(context.folder / "ca")
    written = r"1.2.840.113549.1.9.1=#1603614062,CN=Doe\, J\u00f6rg,O=Acme".replace("\\,", "\\\\,")
    broker = tls_broker(context, {
        **authority.issue("server").key_store(), **authority.trust_store(), "ssl.client.auth": "requested",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": f"User:ANONYMOUS;User:{written};User:CN=a+OU=b"}).start()
    subjects = {"/O=Acme/CN=Doe, Jörg/emailAddress=a@b": 0, "/O=Acme/CN=Doe": 29, "/CN=a+OU=b": 0, None: 0}
    for number, (subject, code) in enumerate(subjects.items()):
        with Connection(broker.safe_port, tls=authority.client(subject and authority.issue("client", subject))) as connection:
            assert connection.call("CreateTopics", 7, bodies.create(f"topic-{number}"))["topics"][0]["error_code"] == code, subject


@case()
def tls_certificate_without_a_subject_is_the_user_without_a_name(context):
    authority = Authority(context.folder / "ca")
    broker = tls_broker(context, {
        **authority.issue("server").key_store(), **authority.trust_store(), "ssl.client.auth": "requested",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}).start()
    with Connection(broker.safe_port, tls=authority.client(authority.issue("client", "/", hosts="critical,URI:spiffe://test/a"))) as connection:
        assert connection.call("CreateTopics", 7, bodies.create("orders"))["topics"][0]["error_code"] == 29
        allow = {"resource_type": 2, "resource_name": "orders", "resource_pattern_type": 3, "principal": "User:", "host": "*",
                 "operation": 2, "permission_type": 3}
        assert call(broker.port, "CreateAcls", 3, {"creations": [allow]})["results"][0]["error_code"] == 0
        wait_until(lambda: connection.call("CreateTopics", 7, bodies.create("orders"))["topics"][0]["error_code"] == 0, 30, "the ACL")


def client_hello(tls, name="localhost"):
    out = ssl.MemoryBIO()
    with pytest.raises(ssl.SSLWantReadError):
        tls.wrap_bio(ssl.MemoryBIO(), out, server_hostname=name).do_handshake()
    return out.read()


@case()
def tls_bad_handshakes_end_only_their_connection(context):
    authority = Authority(context.folder / "ca")
    broker = tls_broker(context, {**authority.issue("server").key_store(), "socket.connection.setup.timeout.max.ms": "2000",
                                  "ssl.enabled.protocols": "TLSv1.3,TLSv1.2,TLSv1.1,TLSv1",
                                  "ssl.cipher.suites": "TLS_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA"}, kind="moldau").start()
    hello = client_hello(authority.client())
    sent = {"plain text": struct.pack(">i", 100) + bytes(100), "nothing": b"", "half a hello": hello[:100], "a hello only": hello,
            "a junk name": hello.replace(b"localhost", b"\0\xff\n%s%n\x1b["), "a huge message": b"\x16\x03\x01\x00\x04\x01\xff\xff\xff"}
    connections = {name: Connection(broker.safe_port) for name in sent}
    for name, connection in connections.items():
        connection.send_bytes(sent[name])
    with Connection(broker.safe_port, tls=authority.client()) as good:
        assert good.socket.cipher()[0] == "TLS_AES_128_GCM_SHA256"
        old = authority.client()
        with warnings.catch_warnings(action="ignore"):
            old.minimum_version, old.maximum_version = ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1
        old.set_ciphers("ALL:@SECLEVEL=0")
        with pytest.raises(ssl.SSLError, match="PROTOCOL_VERSION"):
            Connection(broker.safe_port, tls=old)
        renegotiated = run(["openssl", "s_client", "-tls1_2", "-connect", f"127.0.0.1:{broker.safe_port}"], input=b"R\n")
        assert "RENEGOTIATING" in renegotiated.stderr and "no renegotiation" in renegotiated.stderr, renegotiated.stderr
        with Connection(broker.safe_port, tls=authority.client()) as damaged:
            os.write(damaged.socket.fileno(), b"\x17\x03\x03\x00\x20" + bytes(32))
            with pytest.raises((ssl.SSLError, Closed)):
                damaged.receive_frame()
        for name, connection in connections.items():
            assert connection.is_closed_by_broker(30), name
        assert good.call("ApiVersions", 3, {"client_software_name": "a", "client_software_version": "1"})["error_code"] == 0
    assert "the client does not speak TLS" in broker.log.read_text()


@case(full=True)
def tls_idle_connections_hold_no_buffers(context):
    count = 150
    raise_descriptor_limit(4 * count)
    authority = Authority(context.folder / "ca")
    broker = tls_broker(context, {**authority.issue("server").key_store(), "moldau.lanes": "1",
                                  "socket.listen.backlog.size": "1000"}, kind="moldau").start()
    tls, held = authority.client(), []

    def resident_after(more, secured):
        for _ in range(more):
            held.append(Connection(broker.safe_port, tls=tls) if secured else socket.create_connection(("127.0.0.1", broker.safe_port)))
            if secured:
                held[-1].call("Metadata", 12, {"topics": []})
        assert is_served(broker, tls)
        return broker.process.resident_bytes()
    warm = resident_after(20, True)
    silent = resident_after(count, False)
    idle = resident_after(count, True)
    print(f"bytes of a silent connection: {(silent - warm) // count}; of an idle one: {(idle - silent) // count}")
    assert context.sanitized or (silent - warm < count * 8_000 and idle - silent < count * 30_000)  # the two record buffers take 33,000


@case()
def tls_store_that_hangs_blocks_no_other_client(context):
    authority = Authority(context.folder / "ca")
    broker = tls_broker(context, {**authority.issue("server").key_store(), "moldau.lanes": "1"}, kind="moldau").start()
    store = authority.issue("second", "/CN=server").pem
    with Connection(broker.port) as altering:
        with store.open("r+") as leased:  # another process's open() waits until the lease ends
            fcntl.fcntl(leased, fcntl.F_SETSIG, signal.SIGURG)  # the default, SIGIO, would end this process
            fcntl.fcntl(leased, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            altering.send(*alteration({"ssl.keystore.location": store}))
            wait_until(lambda: fcntl.fcntl(leased, fcntl.F_GETLEASE) != fcntl.F_WRLCK, 30, "the broker's open()")
            assert call(broker.port, "Metadata", 12, {"topics": []})["brokers"]
        assert altering.receive()["responses"][0]["error_code"] == 0


@case()
def tls_expiry_is_a_metric(context):
    authority = Authority(context.folder / "ca")
    broker = tls_broker(context, authority.issue("server").key_store(), kind="moldau").start()

    def days_left():
        return round((float(metrics(broker)['moldau_tls_certificate_expiry_timestamp_seconds{listener="SAFE"}']) - time.time()) / 86400)
    assert days_left() == 30
    assert set_configs(broker, {"ssl.keystore.location": authority.issue("second", "/CN=server", days=20).pem})["error_code"] == 0
    wait_until(lambda: days_left() == 20, 30, "the expiry of the new certificate")


@case()
def tls_certificates_change_by_dynamic_configuration(context):
    authority = Authority(context.folder / "ca")
    broker = tls_broker(context, authority.issue("server").key_store()).start()
    first = serial_number(broker, authority)
    with Connection(broker.safe_port, tls=authority.client()) as earlier:
        for wrong in ("/nowhere", authority.issue("renamed").pem, authority.issue("narrow", "/CN=server", hosts="DNS:localhost").pem):
            assert set_configs(broker, {"ssl.keystore.location": wrong})["error_code"] == 42, wrong
        assert set_configs(broker, {"ssl.keystore.location": authority.issue("second", "/CN=server").pem})["error_code"] == 0
        second = wait_until(lambda: (now := serial_number(broker, authority)) != first and now, 30, "the new certificate")
        assert earlier.call("Metadata", 12, {"topics": []})["brokers"]
    broker.stop()
    broker.start()
    wait_until(lambda: serial_number(broker, authority) == second, 30, "the new certificate after a restart")


@case()
def tls_stored_values_apply_at_the_start_although_their_certificate_has_expired(context):
    authority = Authority(context.folder / "ca")
    broker = tls_broker(context, authority.issue("server").key_store(), kind="moldau").start()
    assert set_configs(broker, {"ssl.keystore.location": authority.issue("second", "/CN=server").pem})["error_code"] == 0
    broker.stop()
    authority.issue("second", "/CN=server", days=-1)
    broker.start()
    broker.process.wait_for_line("reloaded its stores and uses the certificate of CN=server, which expired", 30)


@case()
def tls_ignores_dynamic_values_that_only_a_controller_accepts(context):
    authority = Authority(context.folder / "ca")
    broker = tls_broker(context, {**authority.issue("server").key_store(), **authority.trust_store(), "ssl.client.auth": "required",
                                  "moldau.admin.security.protocol": "SSL", "moldau.admin.ssl.client.auth": "required"}, kind="moldau").start()

    def store(name, configs):
        response = call(broker.controller_port, "IncrementalAlterConfigs", 1, {"resources": [{"resource_type": BROKER, "resource_name": name,
            "configs": [{"name": key, "config_operation": SET, "value": str(value)} for key, value in configs.items()]}]})
        assert response["responses"][0]["error_code"] == 0, response
    store("", {"ssl.client.auth": "none", PREFIX + "ssl.client.auth": "none", "moldau.admin.ssl.client.auth": "none"})
    wait_until(lambda: "ssl.client.auth" in str(call(broker.port, "DescribeConfigs", 4, {"resources": [
        {"resource_type": BROKER, "resource_name": "", "configuration_keys": None}]})), 30, "the cluster's default")
    store("1", {"moldau.admin.ssl.client.auth": "none", "ssl.allow.dn.changes": "true",
                PREFIX + "ssl.keystore.location": authority.issue("renamed").pem})
    broker.process.wait_for_line("keeps its previous certificates: the new certificate is for CN=renamed", 30)
    assert "reloaded" not in broker.log.read_text() and not is_served(broker, authority.client())


@case(full=True)
def tls_certificates_change_with_their_files(context):
    authority = Authority(context.folder / "ca")
    server = authority.issue("server")
    broker = tls_broker(context, server.key_store(), kind="moldau").start()
    first = serial_number(broker, authority)
    server.pem.write_text(server.key.read_text())  # half written
    broker.process.wait_for_line("keeps its previous certificates", 30)
    assert serial_number(broker, authority) == first
    authority.issue("expired", "/CN=server", days=-1).pem.replace(server.pem)
    broker.process.wait_for_line("keeps its previous certificates: the new certificate has expired", 30)
    assert serial_number(broker, authority) == first
    authority.issue("second", "/CN=server").pem.replace(server.pem)
    broker.process.wait_for_line("reloaded its stores", 30)
    assert serial_number(broker, authority) != first


@case(full=True)
def tls_expiry_is_logged(context):
    server = Authority(context.folder / "ca").issue_expiring("server", 6)
    inline = {"ssl.keystore.type": "PEM", "ssl.keystore.key": server.key.read_text().replace("\n", " "),
              "ssl.keystore.certificate.chain": server.certificate.read_text().replace("\n", " ")}
    broker = tls_broker(context, inline, kind="moldau").start()
    broker.process.wait_for_line("the listener SAFE uses the certificate of CN=server, which expired on", 60)
    assert all("WARN" in line for line in broker.log.read_text().splitlines() if "CN=server" in line)


@case()
def tls_commands_connect_and_name_mistakes(context):
    authority, other = Authority(context.folder / "ca"), Authority(context.folder / "other", "Other CA")
    client = authority.issue("client")
    broker = tls_broker(context, {**authority.issue("server", hosts="IP:127.0.0.1").key_store(), **authority.trust_store(),
                                  "ssl.client.auth": "required",
                                  "moldau.admin.security.protocol": "SSL", "moldau.admin.ssl.client.auth": "required"}, kind="moldau").start()
    good = {"security.protocol": "ssl", "moldau.admin.security.protocol": "SSL", **authority.trust_store(),
            "ssl.keystore.location": client.pkcs12("canary"), "ssl.keystore.password": "canary", "linger.ms": "5"}
    safe, file = f"127.0.0.1:{broker.safe_port}", context.folder / "client.properties"
    mistakes = [("speaks TLS", safe, {}), ("may not use TLS", broker.bootstrap, good),
                ("not signed by a trusted authority", safe, good | other.trust_store()),
                ("not valid for localhost", f"localhost:{broker.safe_port}", good),
                ("requires a certificate", safe, {"security.protocol": "SSL", **authority.trust_store()}),
                ("the password is wrong", safe, good | {"ssl.keystore.password": "canary-wrong"}),
                ("did you mean ssl.truststore.location", safe, good | {"ssl.truststore.locaton": "x"}),
                ("a key of librdkafka", safe, good | {"ssl.ca.location": "x"}), ("must be one of", safe, {"security.protocol": "TLS"})]
    for expected, at, properties in mistakes:
        done = moldau("topic", "list", "-b", at, "--command-config", write_properties(file, properties))
        assert done.returncode != 0 and expected in done.stderr and "canary" not in done.stderr, (expected, done)
    write_properties(file, good)
    home = {"XDG_CONFIG_HOME": str(context.folder / "home")}
    admin = f"127.0.0.1:{broker.admin_port}"
    assert moldau("context", "add", "safe", "-b", safe, "--admin", admin, "--command-config", file, env=home).returncode == 0
    for command in (("topic", "create", "orders"), ("cluster", "describe"), ("controller", "status")):
        done = moldau(*command, "--context", "safe", env=home)
        assert done.returncode == 0, done
    assert "speaks TLS" in moldau("controller", "status", "--admin", admin).stderr
    with urllib.request.urlopen(f"https://{admin}/metrics", context=authority.client(client)) as page:
        assert b"moldau_" in page.read()
    for path in ("/metrics", "/live", "//metrics", "/x/../metrics"):
        with pytest.raises(OSError):
            urllib.request.urlopen(f"https://{admin}{path}", context=authority.client())
