"""The image under podman, with the variables and scripts that are written for other Kafka images; and the unit under systemd."""
import os
import shutil
import unittest.mock

import pytest

from compat.packaging.logins import PASSWORD, is_served
from harness import ROOT, kerberos, sasl
from harness.broker import CLUSTER_ID, MOLDAU, READY
from harness.cases import case
from harness.certificates import Authority
from harness.client import Connection, call
from harness.coordinators import wait_for_coordinators
from harness.processes import run
from harness.waiting import wait_until
from system.engines import LIMITS, SYSTEM_PACKAGES, BootedSystem, Podman, in_network_of, require_root
from system.machines import debian_root, package

WITHIN = 900
BITNAMI = {"KAFKA_CFG_NODE_ID": "0", "KAFKA_CFG_PROCESS_ROLES": "controller,broker", "KAFKA_CFG_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
           "KAFKA_CFG_LISTENERS": "PLAINTEXT://:9092,CONTROLLER://:9093", "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS": "0@broker:9093",
           "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"}


def round_trip(text, port=9092):
    """Produces a record, and returns all records of its topic."""
    options = ["t", "-b", f"127.0.0.1:{port}", "--timeout", "90"]
    run([MOLDAU, "topic", "create", *options, "--if-not-exists"], check=True)
    run([MOLDAU, "produce", *options], input=f"{text}\n".encode(), check=True)
    return run([MOLDAU, "consume", *options, "--exit"], check=True).stdout.split()


def mount(context, target, files):
    """podman's option for a read-only folder with these files."""
    folder = context.folder / "mount"
    folder.mkdir(exist_ok=True)
    for name, content in files.items():
        (folder / name).write_bytes(content.encode() if isinstance(content, str) else content.read_bytes())
    return f"--volume={folder}:{target}:ro"


def check_volume_outlives_container(podman):
    for count in (1, 2):
        node = podman.start({}, "--read-only", "--read-only-tmpfs=false", "--cap-drop=ALL", "--volume=data:/var/lib/kafka/data")
        node.wait_for_line(READY, 120)
        with podman.network():
            assert round_trip("hello") == ["hello"] * count
        podman("exec", "node", "wget", "-qO-", "http://127.0.0.1:9404/ready")
        assert int(podman("exec", "node", "grep", "-c", "BEGIN CERTIFICATE", "/usr/lib/ssl/cert.pem")) > 50
        assert podman("exec", "node", "stat", "-c%u:%a", "/etc/confluent/docker/configure", "/tmp").split() == ["1000:755", "0:1777"]
        podman("stop", "--time=90", "node")
        assert node.wait(30) == 0, node.output()


@case(full=True, within=WITHIN)
def package_podman_runs_the_image_read_only(context):
    with Podman(context.folder) as podman:
        check_volume_outlives_container(podman)


@case(full=True, within=WITHIN)
def package_podman_builds_the_containerfile(context):
    """Uses no registry and compiles nothing: the base is a local Debian root, and ./dev is a script that copies the packaged layer."""
    with Podman(context.folder, load=False) as podman:
        base, clone = context.folder / "base.tar", context.folder / "clone"
        run(["tar", "-cf", base, "--exclude=./etc/apt/sources.list", "-C", debian_root(*SYSTEM_PACKAGES), "."], within=300, check=True)
        podman("import", base, "localhost/base")
        (clone / "build").mkdir(parents=True)  # mkdir below fails unless .dockerignore leaves it out
        shutil.copy(ROOT / ".dockerignore", clone)
        shutil.copy(package("image/root.tar"), clone)
        (clone / "dev").write_text('#!/bin/sh -e\n[ "$*" = package ]\nmkdir build build/package build/package/image\nmv root.tar build/*/image\n')
        (clone / "dev").chmod(0o755)
        podman("build", *LIMITS, "--pull=never", "--layers=false", "--build-arg=BASE=localhost/base", "--tag=moldau",
               "--file", ROOT / "packaging/Containerfile", clone)
        check_volume_outlives_container(podman)


@case(full=True, within=WITHIN)
def package_podman_takes_apaches_tls_variables(context):
    identity = (authority := Authority(context.folder / "ca")).issue("node")
    store = identity.pkcs12(PASSWORD, "-certfile", authority.certificate)
    secrets = mount(context, "/etc/kafka/secrets", {"node.p12": store, "password": f"{PASSWORD}\r\n"})
    variables = {"KAFKA_NODE_ID": "1", "KAFKA_PROCESS_ROLES": "broker,controller", "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@broker:29093",
                 "KAFKA_LISTENERS": "SSL://:9093,CONTROLLER://:29093,SSL-INTERNAL://:19093", "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
                 "KAFKA_ADVERTISED_LISTENERS": "SSL://localhost:9093,SSL-INTERNAL://broker:19093", "KAFKA_INTER_BROKER_LISTENER_NAME": "SSL-INTERNAL",
                 "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "SSL:SSL,CONTROLLER:PLAINTEXT,SSL-INTERNAL:SSL", "CLUSTER_ID": CLUSTER_ID,
                 "KAFKA_LOG_DIRS": "/tmp/kraft-combined-logs", "KAFKA_SSL_CLIENT_AUTH": "required", "KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM": "",
                 "KAFKA_SSL_KEYSTORE_FILENAME": "node.p12", "KAFKA_SSL_TRUSTSTORE_FILENAME": "node.p12",
                 **{f"KAFKA_SSL_{name}_CREDENTIALS": "password" for name in ("KEY", "KEYSTORE", "TRUSTSTORE")}}
    with Podman(context.folder) as podman:
        node = podman.start(variables, secrets)
        node.wait_for_line(READY, 120)
        with podman.network():
            assert is_served(9093, authority.client(identity)) and not is_served(9093, authority.client())
        assert "is not known" not in node.output() and PASSWORD not in node.output()


@case(full=True, within=WITHIN)
def package_podman_takes_bitnamis_single_node(context):
    with Podman(context.folder) as podman:
        for count in (1, 2):
            podman.start(BITNAMI | {"KAFKA_CFG_ADVERTISED_LISTENERS": "PLAINTEXT://localhost:9092"}, "--volume=data:/bitnami",
                         "--user=1001", command=["/entrypoint.sh", "/run.sh"]).wait_for_line(READY, 120)
            with podman.network():
                wait_for_coordinators()
                assert round_trip("hello") == ["hello"] * count


@case(full=True, within=WITHIN)
def package_podman_takes_bitnamis_users_and_certificates(context):
    identity = (authority := Authority(context.folder / "ca")).issue("node")
    folder = "/opt/bitnami/kafka/config/certs"
    store = identity.pkcs12("changeit", "-certfile", authority.certificate)
    files = mount(context, folder, {"kafka.keystore.pem": identity.certificate, "kafka.keystore.key": identity.key,
                                    "kafka.truststore.pem": authority.certificate, "kafka.keystore.jks": store, "kafka.truststore.jks": store,
                                    "passwords": f"first,{PASSWORD}\n"})
    variables = BITNAMI | {
        "KAFKA_CFG_LISTENERS": "SASL_SSL://localhost:9092,CONTROLLER://:9093,SSL://localhost:9094",
        "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:SASL_PLAINTEXT,SASL_SSL:SASL_SSL,SSL:SSL",
        "KAFKA_CFG_INTER_BROKER_LISTENER_NAME": "SASL_SSL", "KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL": "SCRAM-SHA-512",
        "KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL": "PLAIN", "KAFKA_CFG_LISTENER_NAME_SASL_SSL_MAX_CONNECTIONS": "100",
        "KAFKA_CLIENT_USERS": "alice,bob", "KAFKA_CLIENT_PASSWORDS_FILE": f"{folder}/passwords", "KAFKA_CONTROLLER_USER": "controller",
        "KAFKA_CONTROLLER_PASSWORD": "second", "KAFKA_INTER_BROKER_USER": "node", "KAFKA_INTER_BROKER_PASSWORD": "third"}
    with Podman(context.folder) as podman:
        for stores in ({"KAFKA_TLS_TYPE": "PEM"}, {"KAFKA_CERTIFICATE_PASSWORD": "changeit"}):
            node = podman.start(variables | stores, files, "--volume=data:/bitnami/kafka")
            node.wait_for_line(READY, 120)
            with podman.network():
                for login in (sasl.plain, sasl.scram):
                    assert is_served(9092, authority.client(), login, "bob", PASSWORD)
                    assert not is_served(9092, authority.client(), login, "bob", "first")
                    assert not is_served(9092, authority.client(), login, "user", "bitnami")
                with pytest.raises(sasl.Rejected):
                    sasl.connect(9093, sasl.plain, "alice", "first")
                assert is_served(9094, authority.client(identity)) and not is_served(9094, authority.client())
            assert "the key " not in node.output() and PASSWORD not in node.output(), node.output()


@case(full=True, within=WITHIN)
def package_podman_has_the_scripts_that_testcontainers_calls(context):
    """The steps of the Kafka modules for Go 0.40, Python 4.15 and Node 12.2, which are written for Confluent's image."""
    scripts = "/etc/confluent/docker"
    zookeeper = {"KAFKA_LISTENERS": "PLAINTEXT://0.0.0.0:9093,BROKER://0.0.0.0:9092", "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
                 "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT", "KAFKA_BROKER_ID": "1",
                 "KAFKA_SASL_ENABLED_MECHANISMS": "SCRAM-SHA-256", "KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL": "SCRAM-SHA-256",
                 "KAFKA_LISTENER_NAME_BROKER_SCRAM-SHA-256_SASL_JAAS_CONFIG": sasl.jaas("SCRAM-SHA-256", username="app", password="secret")}
    cluster = "MkU3OEVBNTcwNTJENDM2Qk"
    kraft = zookeeper | {"CLUSTER_ID": cluster, "KAFKA_NODE_ID": "1", "KAFKA_PROCESS_ROLES": "broker,controller",
                         "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9094", "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER"}
    kraft["KAFKA_LISTENERS"] += ",CONTROLLER://0.0.0.0:9094"
    kraft["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"] += ",CONTROLLER:PLAINTEXT"

    def formats(options):
        return (f"sed -i /KAFKA_ZOOKEEPER_CONNECT/d {scripts}/configure; echo > {scripts}/ensure\n"
                f"echo 'kafka-storage format --ignore-formatted -c /etc/kafka/kafka.properties {options}' >> {scripts}/configure\n")
    launch = f". {scripts}/bash-config; {scripts}/configure; {scripts}/launch"
    starts = [("/usr/sbin/go.sh", kraft, formats('-t "$(kafka-storage random-uuid)"') + launch, READY),
              ("/python.sh", kraft, formats(f"-t {cluster}") + launch, "Kafka Server started"),
              ("/python.sh", zookeeper, f"echo > zookeeper.properties; export KAFKA_ZOOKEEPER_CONNECT=localhost:2181; {launch}",
               "[KafkaServer id=1] started"),
              ("/tmp/node.sh", kraft, formats(f'-t {cluster} --add-scram "SCRAM-SHA-256=[name=app,password=secret]"') + f"{scripts}/run", READY)]
    with Podman(context.folder) as podman:
        for path, variables, steps, line in starts:
            node = podman.start(variables, "--entrypoint=sh", command=["-c", f"echo waiting; until [ -s {path} ]; do sleep 0.1; done; sh -e {path}"])
            node.wait_for_line("waiting", 120)
            script = context.folder / "script"
            script.write_text(f"export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9093,BROKER://$(hostname -i):9092\n{steps}\n")
            podman("cp", script, f"node:{path}")
            node.wait_for_line(line, 120)
            with podman.network():
                assert round_trip("hello", 9093) == ["hello"]
                assert (call(9093, "Metadata", 12, {"topics": []})["cluster_id"] == cluster) == (variables is kraft)
                assert is_served(9092, None, sasl.scram, "app", "secret") == ("--add-scram" in steps)


ALICE = f"alice@{kerberos.REALM}"
KERBEROS_KEYS = {"listeners": "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093,KERBEROS://127.0.0.1:9094",
                 "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,KERBEROS:SASL_PLAINTEXT",
                 "sasl.kerberos.service.name": "kafka", "listener.name.kerberos.gssapi.sasl.jaas.config": sasl.jaas(
                     "GSSAPI", useKeyTab="true", storeKey="true", keyTab="/srv/keytab", principal=kerberos.SERVICE)}


def kerberos_login(connection, kdc):
    with unittest.mock.patch.dict(os.environ, kdc.client_environment(ALICE)):
        client, exchange = kerberos.GssapiClient(), sasl.Exchange(connection, "GSSAPI")
        exchange.send(client.initiate(exchange.send(client.initiate())))
        exchange.send(client.wrap(b"\1\0\0\0"))


@case(full=True, within=WITHIN)
def package_podman_serves_kerberos(context):
    variables = {"KAFKA_" + key.upper().replace(".", "_"): value for key, value in KERBEROS_KEYS.items()} | {"KRB5_CONFIG": "/srv/krb5.conf"}
    with Podman(context.folder) as podman, kerberos.Kdc(context.folder / "kdc", (kerberos.SERVICE, ALICE)) as kdc:
        podman.start(variables, mount(context, "/srv", {"keytab": kdc.keytab(kerberos.SERVICE), "krb5.conf": kdc.config})).wait_for_line(READY, 120)
        with podman.network():
            connection = Connection(9094)
        with connection:
            kerberos_login(connection, kdc)
            assert connection.call("Metadata", 12, {"topics": []})["brokers"]


@case(full=True, within=WITHIN)
def package_systemd_runs_the_unit_in_its_sandbox(context):
    require_root()
    root = context.folder / "root"
    context.folder.mkdir(parents=True)
    run(["cp", "-a", "--reflink=auto", debian_root(*SYSTEM_PACKAGES), root], within=300, check=True)
    shutil.copy(package("*.deb"), root / "moldau.deb")
    drop_in = root / "etc/systemd/system/moldau.service.d/check.conf"
    drop_in.parent.mkdir()
    # These run in the unit's sandbox. System call 451 is cachestat, and error 1 is the filter's EPERM.
    drop_in.write_text("[Service]\nExecStartPre=/usr/bin/test ! -w /var/tmp\n"
                       "ExecStartPre=/usr/bin/perl -e 'syscall(451, -1, 0, 0, 0); exit($$! == 1)'\n")
    with BootedSystem(root) as system, in_network_of(system.pid), kerberos.Kdc(context.folder / "kdc", (kerberos.SERVICE, ALICE)) as kdc:
        def state():
            return dict(line.split("=") for line in system("systemctl", "show", "-pActiveState,NRestarts,Result", "moldau").split())

        system("dpkg", "--install", "/moldau.deb")
        assert state()["ActiveState"] == "inactive"
        shutil.copyfile(kdc.keytab(kerberos.SERVICE), root / "srv/keytab")
        shutil.copyfile(kdc.config, root / "etc/krb5.conf")
        with (root / "etc/moldau/server.properties").open("a") as file:
            file.writelines(f"{key}={value}\n" for key, value in KERBEROS_KEYS.items())
        system("systemctl", "enable", "--now", "moldau", check=False)
        assert state()["ActiveState"] == "active", system("journalctl", "--unit=moldau")
        assert is_served(9094, None, kerberos_login, kdc), system("journalctl", "--unit=moldau")
        assert round_trip("before") == ["before"]
        system("systemctl", "kill", "--signal=KILL", "--kill-whom=main", "moldau")
        wait_until(lambda: state() == {"ActiveState": "active", "NRestarts": "1", "Result": "success"}, 120, state)
        assert round_trip("after") == ["before", "after"]
        system("systemctl", "stop", "moldau")
        assert (state()["ActiveState"], state()["Result"]) == ("inactive", "success")
