"""What `./dev package` makes, installed and run away from the checkout. cases_engines.py has the cases with podman and systemd."""
import configparser
import contextlib
import json
import pathlib
import platform
import re
import shutil
import tarfile
import time
import zipfile

from compat.packaging.chart import CHART, helm, render_chart, start_pods
from compat.packaging.logins import PASSWORD, is_served
from harness import ROOT, sasl
from harness.broker import READY
from harness.cases import case
from harness.certificates import Authority, write_properties
from harness.coordinators import wait_for_coordinators
from harness.islands import network_case
from harness.network import Network
from harness.processes import run
from harness.waiting import wait_until
from system.machines import container, debian_machine, package

TARBALL = f"*-{platform.machine()}.tar.gz"
REGISTRY_VARIABLE = "KAFKA_MOLDAU_SCHEMA_REGISTRY_LISTENER"
WITHIN = 900  # the first case also builds the packages and the Debian root


def produce(machine, text, *options, program="moldau"):
    machine.run(program, "topic", "create", "greetings", "--if-not-exists", "--timeout", "90")
    machine.run(program, "produce", "greetings", "--timeout", "90", *options, input=f"{text}\n".encode())


def consume(machine, program="moldau"):
    return machine.run(program, "consume", "greetings", "--exit", "--timeout", "90").stdout.splitlines()


@contextlib.contextmanager
def running(machine, *command, user=None):
    node = machine.start(*command, user=user)
    node.wait_for_line(READY, 120)
    yield node
    assert node.terminate(120)[0] == 0, node.output()


@network_case(WITHIN)
def package_tarball_serves_in_a_minimal_debian(context):
    with contextlib.closing(Network(1)) as network:
        machine = debian_machine(context.folder, network)
        for pattern in (TARBALL, "*-debug.tar.gz"):
            run(["tar", "-xf", package(pattern), "--strip-components=1", "-C", machine.path("/opt")], check=True)
        program = "/opt/bin/moldau"
        libraries = set(re.findall(r"(\S+) =>", machine.run("ldd", program).stdout))
        assert libraries <= {"libc.so.6", "libm.so.6"}, libraries
        sections = run(["readelf", "--sections", "--wide", machine.path(program)], check=True).stdout
        assert ".symtab" not in sections and ".debug_info" not in sections and ".gnu_debuglink" in sections
        assert ".debug_line" in run(["readelf", "--sections", "--wide", machine.path(f"{program}.debug")]).stdout
        exported = run(["nm", "--dynamic", "--defined-only", machine.path(program)], check=True).stdout.split()
        assert {"malloc", "calloc", "realloc", "free"} <= set(exported), "glibc must use mimalloc too"
        notices = machine.path("/opt/share/doc/moldau/THIRD-PARTY-NOTICES").read_text()
        assert all(holder in notices for holder in ("Intel Corporation", "Jason Miller", "Leon Sorokin", "Kevin Decker"))  # ISA-L and the console
        assert "- alert:" in machine.path("/opt/share/moldau/prometheus-alerts.yml").read_text()
        machine.user, machine.directory = "nobody:nogroup", "/tmp"
        with running(machine, program, "start"):
            codecs = ["none", "gzip", "snappy", "lz4", "zstd"]
            for codec in codecs:
                produce(machine, codec * 100, "--compression", codec, program=program)
            assert consume(machine, program) == [codec * 100 for codec in codecs]


@case(full=True, within=WITHIN)
def package_each_one_has_the_manual(context):
    pages = [path.relative_to(ROOT).as_posix() for path in (ROOT / "docs").rglob("*.md")]
    listings = [zipfile.ZipFile(package("*.whl")).namelist(), run(["dpkg-deb", "--contents", package("*.deb")], check=True).stdout.split(),
                *(run(["tar", "-tf", package(pattern)], check=True).stdout.split() for pattern in (TARBALL, "*.tgz", "image/root.tar"))]
    for names in listings:
        assert not [page for page in pages if not any(name.endswith(f"/{page}") for name in names)], names[:5]


def older_deb(folder):
    """The package with a lower version."""
    run(["dpkg-deb", "--raw-extract", package("*.deb"), folder / "older"], check=True)
    control = folder / "older/DEBIAN/control"
    control.write_text(re.sub(r"(?m)^Version: .*", r"\g<0>~older", control.read_text()))
    run(["dpkg-deb", "-Znone", "--build", folder / "older", folder / "older.deb"], check=True)
    return folder / "older.deb"


def install(machine, deb):
    shutil.copy(deb, machine.path("/tmp/moldau.deb"))
    machine.run("dpkg", "--install", "/tmp/moldau.deb")


def service(machine):
    """Runs the unit's command as the unit's user."""
    unit = configparser.ConfigParser(strict=False)
    unit.read_string(machine.run("cat", "/lib/systemd/system/moldau.service").stdout)
    assert unit["Service"]["Type"] == "notify"
    return running(machine, *unit["Service"]["ExecStart"].split(), user="{User}:{Group}".format_map(unit["Service"]))


@network_case(WITHIN)
def package_deb_serves_and_an_upgrade_keeps_data_and_configuration(context):
    with contextlib.closing(Network(1)) as network:
        machine = debian_machine(context.folder, network)
        install(machine, older_deb(context.folder))
        configuration, data = machine.path("/etc/moldau/server.properties"), machine.path("/var/lib/moldau")
        edited = configuration.read_text() + "broker.rack=edited\n"
        configuration.write_text(edited)
        permissions = ("stat", "--format=%U:%G %a", "/etc/moldau/server.properties")
        assert machine.run(*permissions).stdout == "root:moldau 640\n"
        shutil.chown(configuration, group=0)  # as version 0.2 installed it
        configuration.chmod(0o644)
        with service(machine):
            produce(machine, "before")
            install(machine, package("*.deb"))
            produce(machine, "meanwhile")
        assert "older" not in machine.run("dpkg-query", "--show", "moldau").stdout
        assert configuration.read_text() == edited and machine.run(*permissions).stdout == "root:moldau 640\n"
        with service(machine):
            produce(machine, "after")
            assert consume(machine) == ["before", "meanwhile", "after"]
            assert "edited" in machine.run("moldau", "cluster", "brokers").stdout
        assert (data / "meta.properties").stat().st_uid != 0
        machine.run("dpkg", "--remove", "moldau")
        assert configuration.exists() and not machine.path("/usr/bin/moldau").exists()
        machine.run("dpkg", "--purge", "moldau")
        assert not configuration.exists() and (data / "greetings-0").is_dir()


@case(full=True, within=WITHIN)
def package_deb_passes_lintian_and_its_unit_systemd_analyze(context):
    run(["lintian", "--fail-on", "error,warning", package("*.deb")], within=900, check=True)
    context.folder.mkdir(parents=True)
    run(["dpkg-deb", "--extract", package("*.deb"), context.folder], check=True)
    unit = context.folder / "moldau.service"  # verify wants the program to exist
    unit.write_text((context.folder / "lib/systemd/system/moldau.service").read_text().replace("=/usr/", f"={context.folder}/usr/"))
    assert "moldau" not in run(["systemd-analyze", "verify", "--man=no", unit], check=True).stderr
    run(["systemd-analyze", "security", "--offline=yes", "--threshold=20", unit], check=True)


# zsh completes only in a terminal.
ZSH_COMPLETION = r"""
zmodload zsh/zpty
zpty shell zsh -f
zpty -w shell "fpath=($1 \$fpath); autoload compinit; compinit -u -D; moldau() { print -r -- got-\$*-end }"
zpty -w shell "$2"
zpty -r shell seen '*got-[a-z]*-end*'
print -r -- $seen
"""


@case(full=True, within=WITHIN)
def package_completions_work_in_zsh_and_fish(context):
    context.folder.mkdir(parents=True)
    run(["tar", "-xf", package(TARBALL), "--strip-components=1", "-C", context.folder], check=True)
    share = context.folder / "share"
    typed = "moldau top\tcr\t--replicat\t3 --format j\t"
    seen = run(["zsh", "-fc", ZSH_COMPLETION, "zsh", share / "zsh/site-functions", typed], check=True).stdout
    assert "got-topic create --replication-factor 3 --format json-end" in seen
    offers = {"top": "topic", "topic cr": "create", "topic create --replicat": "--replication-factor", "topic list --format j": "json"}
    for line, word in offers.items():
        done = run(["fish", "--no-config", "-c", "source $argv[1]; complete -C $argv[2]", share / "fish/vendor_completions.d/moldau.fish",
                    f"moldau {line}"], env={"PATH": "/usr/bin:/bin", "HOME": str(context.folder)}, check=True)
        assert [offer.split("\t")[0] for offer in done.stdout.splitlines()] == [word] and not done.stderr, done


@network_case(WITHIN)
def package_image_serves_without_any_configuration(context):
    assert package("*-oci.tar").stat().st_size <= 25_000_000
    with tarfile.open(package("*-oci.tar")) as archive:
        (entry,) = json.load(archive.extractfile("manifest.json"))
        assert entry["RepoTags"] == ["moldau:latest"] and {entry["Config"], *entry["Layers"]} <= set(archive.getnames())
    with contextlib.closing(Network(1)) as network:
        machine = container(context.folder, network)
        with running(machine, *machine.command) as node:
            assert pathlib.Path(f"/proc/{node.pid}").stat().st_uid == 1000
            produce(machine, "hello")
            assert consume(machine) == ["hello"]
            assert "kafka_server" in machine.run("wget", "-qO-", "http://container:9404/metrics").stdout
        assert machine.path("/var/lib/kafka/data/greetings-0").is_dir()
        # A volume at apache/kafka's default directory is used.
        machine.path("/var/lib/kafka/data").rename(machine.path("/tmp/kraft-combined-logs"))
        with running(machine, *machine.command):
            assert consume(machine) == ["hello"]


@network_case(WITHIN)
def package_image_starts_as_testcontainers_starts_it(context):
    """The variables, command and script of org.testcontainers.kafka.KafkaContainer."""
    with contextlib.closing(Network(1)) as network:
        machine = container(context.folder, network)
        machine.environment |= {
            "CLUSTER_ID": "4L6g3nShT-eMCtK--X86sw", "KAFKA_NODE_ID": "1", "KAFKA_PROCESS_ROLES": "broker,controller",
            "KAFKA_LISTENERS": "PLAINTEXT://:9092,BROKER://:9093,CONTROLLER://:9094", "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER", "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9094",
            "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1", "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": "1",
            "KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR": "1", "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": "1",
            "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES": str(2**63 - 1), "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": "0"}
        script = "/tmp/testcontainers_start.sh"
        # Testcontainers' two shells don't exec; these do, so that the node is the process that the case ends.
        node = machine.start("sh", "-c", f"while [ ! -f {script} ]; do echo waiting; sleep 0.1; done; exec {script}")
        wait_until(lambda: node.output().count("waiting") > 1, 60, node.output)
        machine.write("/tmp/script", "#!/bin/bash\nexport KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092,BROKER://container:9093\n"
                                     "exec /etc/kafka/docker/run \n", 0o777)
        machine.path("/tmp/script").rename(machine.path(script))
        node.wait_for_line(READY, 120)
        produce(machine, "hello")
        assert consume(machine) == ["hello"]
        assert "4L6g3nShT-eMCtK--X86sw" in machine.run("moldau", "cluster", "describe").stdout
        assert node.output().count(READY) == 1 and "sleep:" not in node.output()
        assert node.terminate(120)[0] == 0


def yaml_documents(text):
    """By Debian's Python, which has the package python3-yaml."""
    program = "import json, sys, yaml; json.dump(list(yaml.safe_load_all(sys.stdin)), sys.stdout)"
    return json.loads(run(["/usr/bin/python3", "-c", program], input=text.encode(), check=True).stdout)


def check_cluster(machines, command, probes):
    """The nodes pass their probes, know each other, and replicate a topic with the default settings three times."""
    nodes = [machine.start(*(command or machine.command)) for machine in machines]
    for node in nodes:
        node.wait_for_line(READY, 180)
    wait_until(lambda: all(machine.run(*probe, check=False).returncode == 0 for machine in machines for probe in probes(machine)), 90, "probes")

    def brokers():
        return json.loads(machines[0].run("moldau", "cluster", "brokers", "--format", "json").stdout)
    wait_until(lambda: sum(not broker["fenced"] for broker in brokers()) == len(machines), 90, brokers)
    produce(machines[0], "hello")
    wait_until(lambda: sum(broker["replicas"] for broker in brokers()) == 3, 90, brokers)
    assert consume(machines[-1]) == ["hello"]


def check_registry(machines):
    """Each node serves, on port 8081 of its outside address, a schema that the first has registered."""
    def call(machine, path, *options):
        return json.loads(machine.run("wget", "-qO-", *options, f"http://{machine.network.address(machine.node)}:8081{path}").stdout)
    body = json.dumps({"schema": '"string"'})
    number = call(machines[0], "/subjects/greetings-value/versions", "--header", "Content-Type: application/json", "--post-data", body)["id"]
    assert [call(machine, f"/schemas/ids/{number}")["schema"] for machine in machines] == ['"string"'] * len(machines)


@network_case(WITHIN)
def package_compose_file_forms_a_cluster(context):
    (compose,) = yaml_documents((ROOT / "packaging/compose.yaml").read_text())
    services = dict(enumerate(compose["services"].values(), 1))
    with contextlib.closing(Network(3)) as network:
        machines = [container(context.folder / str(n), network, n, service["hostname"]) for n, service in services.items()]
        for machine in machines:
            machine.know_hosts({name: network.address(n) for n, name in enumerate(compose["services"], 1)})
            machine.environment |= {name: value for name, value in services[machine.node]["environment"].items() if value is not None}
            assert REGISTRY_VARIABLE in services[machine.node]["environment"].keys() - machine.environment.keys()
            machine.environment[REGISTRY_VARIABLE] = "HOST://:8081"  # as the file's comment says
        check_cluster(machines, None, lambda machine: [services[machine.node]["healthcheck"]["test"][1:]])
        check_registry(machines)


@network_case(WITHIN)
def package_helm_chart_forms_a_cluster(context):
    """Three pods of both roles and one that is only a broker."""
    helm("lint", "--strict", CHART)
    assert "at most replicas" in helm("template", CHART, "--set", "replicas=2", check=False).stderr
    rendered = helm("template", "trial", CHART, "--namespace", "space", "--set", "replicas=4,schemaRegistry.enabled=true",
                    "--set-json", 'config={"log.retention.ms":604800000}')
    objects = {(item["kind"], item["metadata"]["name"]): item for item in yaml_documents(rendered.stdout)}
    name = "trial-moldau"
    stateful_set, properties = objects["StatefulSet", name]["spec"], objects["ConfigMap", name]["data"]["server.properties"]
    assert "log.retention.ms=604800000\n" in properties
    assert objects["PodDisruptionBudget", name]["spec"]["selector"] == stateful_set["selector"]
    assert objects["Service", stateful_set["serviceName"]]["spec"]["publishNotReadyAddresses"]
    (spec,) = stateful_set["template"]["spec"]["containers"]
    ports = {port["name"]: port["containerPort"] for port in spec["ports"]}
    mounts = {mount["name"]: mount["mountPath"] for mount in spec["volumeMounts"]}
    gets = [spec[probe]["httpGet"] for probe in ("startupProbe", "livenessProbe", "readinessProbe")]
    with contextlib.closing(Network(4)) as network:
        machines = [container(context.folder / str(n), network, n + 1, f"{name}-{n}") for n in range(4)]
        for machine in machines:
            machine.know_hosts({f"{pod.hostname}.{stateful_set['serviceName']}.space.svc.cluster.local": network.address(pod.node)
                                for pod in machines})
            machine.write(f"{mounts['config']}/server.properties", properties)
        check_cluster(machines, spec["command"],
                      lambda pod: [["wget", "-qO-", f"http://{network.address(pod.node)}:{ports[get['port']]}{get['path']}"] for get in gets])
        check_registry(machines)
        # The hook waits for as long as the probe says no, so it returns before its limit only after a yes.
        for machine in machines:
            began = time.monotonic()
            machine.run(*spec["lifecycle"]["preStop"]["exec"]["command"])
            assert time.monotonic() - began < 100
        assert all(any(machine.path(mounts["data"]).rglob("meta.properties")) for machine in machines)


@case(full=True, within=WITHIN)
def package_helm_chart_writes_or_refuses_each_kind_of_value(context):
    config = {"ssl.keystore.key": "a\r\n\r\nb\r\n", "log.cleanup.policy": ["compact", "delete"], "super.users": ["User:a", "User:b"],
              "continued": "a \\\n  b", "flag": False, "empty": ""}
    objects = {item["kind"]: item for item in yaml_documents(render_chart(context.folder, {"config": config}).stdout)}
    lines = set(objects["Secret"]["stringData"]["server.properties"].splitlines())
    assert "ConfigMap" not in objects
    assert {r"ssl.keystore.key=a\n\nb", "log.cleanup.policy=compact,delete", "super.users=User:a;User:b", "continued=a b", "flag=false",
            "empty="} <= lines, lines
    render_chart(context.folder, dict.fromkeys(("tls", "sasl", "rack", "extraEnv", "extraSecrets")))  # the values of an older chart
    for message, values in {"config.log is a map": {"config": {"log": {"dirs": "/a"}}}, "ends with a backslash": {"config": {"a": "b\\"}},
                            "need tls.secretName": {"tls": {"clientAuth": "required"}}, "enabled": {"sasl": {"enabled": True}}}.items():
        done = render_chart(context.folder, values, check=False)
        assert done.returncode != 0 and message in done.stderr, done


@network_case(WITHIN)
def package_helm_chart_runs_a_single_pod_with_secrets_and_variables(context):
    provider = "org.apache.kafka.common.config.provider.DirectoryConfigProvider"
    values = {"replicas": 1, "controllers": 1, "config": {"config.providers": "dir", "config.providers.dir.class": provider},
              "extraSecrets": ["own"], "extraEnv": [{"name": "KAFKA_BROKER_RACK", "value": "${dir:/etc/kafka/secrets/own:rack}"}]}
    with contextlib.closing(Network(1)) as network:
        (pod,) = start_pods(context.folder, network, values, {"own": {"rack": "from-a-secret"}})
        wait_for_coordinators(host=network.address(1))
        assert "from-a-secret" in pod.run("moldau", "cluster", "brokers").stdout


def check_secured_chart(context, tls, with_sasl):
    with contextlib.closing(Network(3)) as network:
        authority, host = Authority(context.folder / "ca"), network.address(1)
        identity = authority.issue("node", hosts=f"DNS:*.moldau-nodes.space.svc.cluster.local,DNS:localhost,IP:{host}")
        files = {"tls.key": identity.key, "tls.crt": identity.certificate, "both.pem": identity.pem, "ca.crt": authority.certificate}
        secrets = {"tls": {name: path.read_text() for name, path in files.items()}, "users": {"node": PASSWORD, "admin": "secret\n"}}
        values = {"controllers": 2, "tls": tls, "sasl": {"secretName": "users" * with_sasl}, "config": {"delegation.token.secret.key": "key"},
                  "rack": {"enabled": True, "byNode": {"worker-2": "it's"}}}
        pod = start_pods(context.folder, network, values, secrets)[0]
        client = {"security.protocol": "SSL", "ssl.keystore.type": "PEM", "ssl.keystore.location": "/etc/moldau/tls/both.pem",
                  "ssl.truststore.type": "PEM", "ssl.truststore.location": "/etc/moldau/tls/ca.crt"} if tls else {}
        if with_sasl:
            client |= sasl.client_properties("PLAIN", "SASL_SSL" if tls else "SASL_PLAINTEXT", username="admin", password="secret")
        write_properties(pod.path("/tmp/client"), client)

        def command(line, input=None):
            return pod.run("moldau", *line.split(), "--command-config", "/tmp/client", input=input).stdout
        wait_until(lambda: {broker["rack"] for broker in json.loads(command("cluster brokers --format json")) if not broker["fenced"]}
                   == {"zone-0", "zone-1", "it's"}, 90, "three racks")
        command("topic create t")
        command("produce t", b"replicated\n")
        assert command("consume t --exit") == "replicated\n"
        anonymous, known = (authority.client(), authority.client(identity)) if tls else (None, None)
        assert not is_served(9092, anonymous, host=host) and not is_served(9094, anonymous, host=host)
        if with_sasl:
            assert not is_served(9094, known, sasl.plain, "admin", "secret", host=host)
            assert not is_served(9092, known, sasl.plain, "node", PASSWORD, host=host)
            command("user set alice", b"other\n")
            wait_until(lambda: is_served(9092, anonymous, sasl.scram, "alice", "other", "SCRAM-SHA-512", host=host), 60, "a SCRAM login")


@network_case(WITHIN)
def package_helm_chart_with_tls_and_sasl(context):
    check_secured_chart(context, {"secretName": "tls"}, with_sasl=True)


@network_case(WITHIN)
def package_helm_chart_with_client_certificates(context):
    check_secured_chart(context, {"secretName": "tls", "combinedKey": "both.pem", "clientAuth": "required"}, with_sasl=False)


@network_case(WITHIN)
def package_helm_chart_with_sasl_only(context):
    check_secured_chart(context, {}, with_sasl=True)
