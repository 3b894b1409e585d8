"""What the image has in common with those of Apache, Confluent and Bitnami: folders, files, ports, ready lines and tools."""
import itertools
import re

import pytest
from compat.packaging.logins import is_served
from harness import network, sasl
from harness.broker import CLUSTER_ID
from harness.coordinators import wait_for_coordinators
from harness.processes import run
from kafka import kafka
from system.machines import container

pytestmark = pytest.mark.full
STARTED = "Kafka Server started"
SINGLE_NODE = {"KAFKA_NODE_ID": "1", "KAFKA_PROCESS_ROLES": "broker,controller", "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9093",
               "KAFKA_LISTENERS": "PLAINTEXT://:9092,CONTROLLER://:9093", "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER"}
NEEDS_LOGIN = f"""process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093
controller.listener.names=CONTROLLER
listeners=CLIENT://:9092,CONTROLLER://:9093
listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
inter.broker.listener.name=CLIENT
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
listener.name.client.plain.sasl.jaas.config={sasl.jaas("PLAIN", username="a", password="b", user_a="b")}
"""


@pytest.fixture
def new_container(context):
    """All containers of a test share one network, as with `network_mode: host`."""
    if problem := network.why_not():
        pytest.skip(problem)
    hosts, numbers = context.close_at_end(network.Network(1)), itertools.count()

    def new(variables=None):
        machine = container(context.folder / str(next(numbers)), hosts)
        machine.environment |= variables or {}
        machine.host = hosts.address(1)
        return machine
    return new


def started(machine, *command, line=STARTED):
    node = machine.start(*command or machine.command)
    node.wait_for_line(line, 120)
    return node


def refusal(machine):
    done = machine.run(*machine.command, check=False)
    assert done.returncode == 1, done
    return done.stderr


def in_bitnamis_words(variables):
    return {name.replace("KAFKA_", "KAFKA_CFG_"): value for name, value in variables.items()}


def test_package_image_lets_its_user_write_where_the_other_images_do(new_container):
    machine = new_container(SINGLE_NODE | {"KAFKA_LOG_DIRS": "/var/lib/kafka/logs,/opt/kafka/data", "KAFKA_METADATA_LOG_DIR": "/var/lib/kafka/meta"})
    started(machine)
    for user in ("1000:1000", "1001:0"):  # the second is Bitnami's
        for folder in ("/etc/kafka", "/opt/kafka", "/opt/kafka/config", "/var/log/kafka", "/opt/bitnami/kafka/config"):
            machine.run("touch", f"{folder}/{user}", user=user)


def test_package_image_checks_a_port_with_nc(new_container):
    machine = new_container()
    started(machine)
    for line, code in {"-z localhost 9092": 0, "-zv localhost 9092": 0, "-z -w 2 localhost 9092": 0, "localhost 9092 -vzw1": 0,
                       "-z localhost 9": 1, "-z nowhere.invalid 9092": 1, "-zu localhost 9092": 2, "-z localhost": 2}.items():
        assert machine.run("nc", *line.split(), check=False).returncode == code, line
    assert "succeeded" in machine.run("nc", "-vz", "localhost", "9092").stderr
    assert " 204 " in machine.run("sh", "-c", r"(printf 'GET /ready HTTP/1.0\r\n\r\n'; sleep 2) | nc -w 5 127.0.0.1 9404").stdout


def test_package_image_starts_although_a_default_port_is_in_use(new_container):
    controller = new_container(SINGLE_NODE | {"KAFKA_PROCESS_ROLES": "controller", "KAFKA_LISTENERS": "CONTROLLER://:9093"})
    started(controller)
    assert "moldau_ready" in controller.run("wget", "-qO-", f"http://{controller.host}:9404/metrics").stdout
    other = new_container()  # its controller would take 9093 too
    assert "the admin port is off" in started(other).output()
    wait_for_coordinators(host=other.host)
    other.environment |= {"KAFKA_LISTENERS": "PLAINTEXT://:7001,CONTROLLER://:7002", "KAFKA_LOG_DIRS": "/tmp/other",
                          "KAFKA_MOLDAU_ADMIN_LISTENER": ":9404"}
    assert "moldau.admin.listener" in refusal(other)


def test_package_image_uses_a_file_wherever_another_image_has_its_own(new_container):
    machine = new_container()
    for path in ("/mnt/shared/config/server.properties", "/opt/kafka/config/server.properties", "/opt/kafka/config/kraft/server.properties",
                 "/etc/kafka/docker/server.properties", "/etc/kafka/server.properties", "/etc/kafka/kraft/server.properties",
                 "/etc/kafka/kafka.properties", "/bitnami/kafka/config/server.properties", "/opt/bitnami/kafka/config/server.properties"):
        machine.write(path, NEEDS_LOGIN)
        node = started(machine)
        assert is_served(9092, None, sasl.plain, "a", "b", host=machine.host) and not is_served(9092, host=machine.host), path
        node.terminate()
        machine.path(path).unlink()


def test_package_image_refuses_a_file_that_it_cannot_use(new_container):
    machine, path = new_container(), "/etc/kafka/server.properties"
    machine.path(path).mkdir()
    assert f"{path} is a folder" in refusal(machine)
    machine.path(path).rmdir()
    machine.write(path, NEEDS_LOGIN, 0o600)
    assert f"cannot read {path}" in refusal(machine)
    machine.write(path, NEEDS_LOGIN + "log.dirs=/tmp/new\n")
    machine.write("/var/lib/kafka/data/meta.properties", "")
    assert "/var/lib/kafka/data holds a node's data" in refusal(machine)
    machine.write("/opt/kafka/config/server.properties", NEEDS_LOGIN)
    assert "differ" in refusal(machine)
    machine.path("/mnt/shared/config").chmod(0)
    assert "cannot look for /mnt/shared/config/server.properties" in refusal(machine)


def test_package_image_starts_as_testcontainers_for_rust_and_with_zookeeper_start_it(new_container):
    machine = new_container(SINGLE_NODE)
    machine.run("sh", "-c", "echo 'exec /etc/kafka/docker/run' >/opt/kafka/start.sh && chmod 755 /opt/kafka/start.sh")
    started(machine, "sh", "-c", "exec /opt/kafka/start.sh").terminate()
    machine = new_container({"KAFKA_BROKER_ID": "1", "KAFKA_ZOOKEEPER_CONNECT": "localhost:2181", "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
                             "KAFKA_LISTENERS": "PLAINTEXT://:9093,BROKER://:9092",
                             "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT"})
    started(machine, "sh", "-c", "touch /tmp/zookeeper.properties; exec /etc/confluent/docker/run", line="[KafkaServer id=1] started")
    wait_for_coordinators(9093, machine.host)


def test_package_image_serves_groups_in_a_small_cluster_of_bitnami(new_container):
    shared = in_bitnamis_words(SINGLE_NODE) | {"KAFKA_KRAFT_CLUSTER_ID": CLUSTER_ID}
    started(new_container(shared | {"KAFKA_CFG_PROCESS_ROLES": "controller", "KAFKA_CFG_LISTENERS": "CONTROLLER://:9093",
                                    "KAFKA_CFG_ADVERTISED_LISTENERS": "CONTROLLER://localhost:9093"}))
    broker = new_container(shared | {"KAFKA_CFG_NODE_ID": "2", "KAFKA_CFG_PROCESS_ROLES": "broker", "KAFKA_CFG_LISTENERS": "PLAINTEXT://:9092"})
    started(broker)
    wait_for_coordinators(host=broker.host)


def test_package_image_admits_bitnamis_users_without_the_jaas_file_that_it_wrote(new_container):
    machine = new_container(in_bitnamis_words(SINGLE_NODE) | {
        "KAFKA_CFG_LISTENERS": "PLAINTEXT://:9092,CONTROLLER://:9093,SASL_PLAINTEXT://:9094", "KAFKA_CFG_SASL_ENABLED_MECHANISMS": "PLAIN",
        "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
        "KAFKA_CLIENT_USERS": "shop", "KAFKA_CLIENT_PASSWORDS": "first",
        "KAFKA_OPTS": "-Djava.security.auth.login.config=/opt/bitnami/kafka/config/kafka_jaas.conf"})
    node = started(machine)
    machine.write("/tmp/login", "".join(f"{key}={value}\n" for key, value in sasl.client_properties(
        "PLAIN", "SASL_PLAINTEXT", username="shop", password="first").items()))
    machine.run("kafka-topics.sh", "--list", "--bootstrap-server", "localhost:9094", "--command-config", "/tmp/login")
    node.terminate()
    # Bitnami copies a file from here to the path in KAFKA_OPTS.
    machine.write("/bitnami/kafka/config/kafka_jaas.conf", f"KafkaServer {{ {sasl.jaas('PLAIN', user_shop='second')} }};")
    started(machine)
    assert [is_served(9094, None, sasl.plain, "shop", password, host=machine.host) for password in ("first", "second")] == [False, True]


def test_package_image_has_tools_that_print_what_kafkas_print(new_container):
    machine = new_container(SINGLE_NODE)
    machine.environment["KAFKA_ADVERTISED_LISTENERS"] = f"PLAINTEXT://{machine.host}:9092"
    started(machine)
    server = ["--bootstrap-server", f"{machine.host}:9092"]
    for name in ("orders", "refunds"):
        machine.run("/bin/kafka-topics", "--create", "--topic", name, "--partitions", "2", "--config", "retention.ms=5", *server)

    def comparable(text):
        """The stand-ins lack ELRs, the brokers' defaults among the configurations, and APIs that the broker does not serve."""
        return [line.rstrip(",") for line in re.sub(r"\tElr:.*|min\.insync\.replicas=1,|.*UNSUPPORTED,?\n", "", text).splitlines()]
    for tool, *arguments in (["topics", "--list"], ["topics", "--list", "--topic", "o.*,none"], ["topics", "--describe", "--topic", "orders"],
                             ["topics", "--create", "--if-not-exists", "--topic", "orders"], ["cluster", "cluster-id"], ["broker-api-versions"]):
        theirs = run(kafka.tool_command(tool, [*arguments, *server]), check=True).stdout
        assert comparable(machine.run(f"/opt/kafka/bin/kafka-{tool}.sh", *arguments, *server).stdout) == comparable(theirs), arguments


def test_package_image_is_healthy_although_it_cannot_reach_its_advertised_address(new_container):
    machine = new_container(SINGLE_NODE | {"KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://localhost:29092"})
    started(machine)
    assert "localhost:29092 (id: 1 " in machine.run("kafka-broker-api-versions", "--bootstrap-server", "localhost:9092").stdout
