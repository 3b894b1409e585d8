"""What `cmake --install` installs, and what a service manager and a container expect of a node. None of it needs root."""
import os
import socket

from doc_links import check_links
from harness import ROOT
from harness.broker import CLUSTER_ID, MOLDAU, READY
from harness.cases import case
from harness.client import call
from harness.processes import Process, free_port, run


def bash_completions(script, line):
    """What bash offers at the end of the line."""
    program = 'source "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _moldau; echo "${COMPREPLY[@]}"'
    return run(["bash", "-c", program, script, *line.split(" ")], check=True).stdout.split()


@case()
def cmake_installs_the_program_its_documents_and_completions(context):
    build = MOLDAU.parent if (MOLDAU.parent / "cmake_install.cmake").exists() else ROOT / "build" / "release"
    run(["cmake", "--install", build, "--prefix", "/opt/a b"], env={**os.environ, "DESTDIR": str(context.folder)}, check=True)
    prefix = context.folder / "opt" / "a b"
    assert run([prefix / "bin/moldau", "version"], check=True).stdout.startswith("moldau ")
    page = (prefix / "share/man/man1/moldau.1").read_text()
    assert ".SS moldau topic create\n" in page and ".SS moldau storage format\n" in page and "@VERSION@" not in page
    assert "\\fB\\-b\\fR, \\fB\\-\\-bootstrap\\-server\\fR \\fIADDRESSES\\fR\n" in page and "(default: localhost:9092)\n" in page
    script = prefix / "share/bash-completion/completions/moldau"
    assert bash_completions(script, "moldau top") == ["topic"]
    assert bash_completions(script, "moldau topic cr") == ["create"]
    assert bash_completions(script, "moldau topic create list --replicat") == ["--replication-factor"]
    assert bash_completions(script, "moldau topic list --format ") == ["table", "json"]
    assert bash_completions(script, "moldau storage format --config ") == []  # bash then offers file names
    assert "--replication-factor" in (prefix / "share/zsh/site-functions/_moldau").read_text()
    assert "-l replication-factor" in (prefix / "share/fish/vendor_completions.d/moldau.fish").read_text()
    assert (prefix / "share/doc/moldau/docs/operate/alerts.md").exists() and check_links(prefix / "share/doc/moldau") == []


@case()
def dev_install_needs_a_prefix(context):
    for arguments in ([], ["--prefix"], ["--prefix="], ["somewhere"]):
        done = run([ROOT / "dev", "install", *arguments])
        assert done.returncode == 2 and "--prefix DIR" in done.stderr, done


@case()
def a_node_tells_the_service_manager_when_it_is_ready_and_when_it_stops(context):
    broker = context.new_broker()
    for address in (f"{context.root}/notify", f"@moldau-test-{broker.port}"):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(address.replace("@", "\0"))
            manager.settimeout(90)
            broker.environment = {**os.environ, "NOTIFY_SOCKET": address}
            broker.launch()
            assert manager.recv(100) == b"READY=1"
            assert call(broker.port, "Metadata", 12, {"topics": []})["brokers"]
            broker.stop()
            assert manager.recv(100) == b"STOPPING=1"


@case()
def a_wrong_notify_socket_is_only_a_warning(context):
    broker = context.new_broker()
    for address in (f"{context.root}/missing", "/" + "x" * 200, "relative"):
        broker.environment = {**os.environ, "NOTIFY_SOCKET": address}
        broker.start().process.wait_for_line(f"cannot send READY=1 to NOTIFY_SOCKET {address}", 30)
        broker.stop()


@case()
def the_start_script_of_the_image_takes_variables_and_arguments(context):
    context.folder.mkdir(parents=True)
    (context.folder / "moldau").symlink_to(MOLDAU)
    port, controller, data = free_port(), free_port(), context.folder / "data"
    environment = {"PATH": f"{context.folder}:{os.environ['PATH']}", "CLUSTER_ID": CLUSTER_ID, "KAFKA_NODE_ID": "1",
                   "KAFKA_LISTENERS": f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}",
                   "KAFKA_CFG_LOG_DIR": str(data), "KAFKA_MOLDAU_ADMIN_LISTENER": "none"}
    node = Process([ROOT / "packaging/image/run", "KAFKA_NODE_ID=7"], context.folder / "log", cwd=context.folder, env=environment)
    node.wait_for_line(READY, 90)
    answer = call(port, "Metadata", 12, {"topics": []})
    assert answer["cluster_id"] == CLUSTER_ID and [(broker["node_id"], broker["port"]) for broker in answer["brokers"]] == [(7, port)]
    assert (data / "meta.properties").exists()
    assert node.terminate()[0] == 0  # the script has replaced itself with the node


def configured_by_image(variables, file=""):
    """Runs the image's script up to the start of the node, and prints the environment."""
    return run(["bash", "-c", 'source "$1"; file=$2; configure_node; env', "-", ROOT / "packaging/image/run", file],
               env={"PATH": os.environ["PATH"], **variables})


@case()
def the_start_script_of_the_image_sees_the_keys_of_a_file_in_any_encoding(context):
    context.folder.mkdir(parents=True)
    file = context.folder / "server.properties"
    for encoding, end in (("utf-8-sig", "\r\n"), ("utf-16", "\r\n"), ("utf-32", "\n"), ("latin-1", "\r")):
        for text in ("log.dirs : /é\n", "a=b\n# a comment \\\n log.dirs=/a"):
            file.write_bytes(text.replace("\n", end).encode(encoding))
            done = configured_by_image({}, file)
            assert done.returncode == 0 and "KAFKA_" not in done.stdout, (encoding, done)
    file.write_text("a=\\\n  log.dirs=/part-of-a\nlog.dir.failure.timeout.ms=1\n")
    assert "KAFKA_LOG_DIRS=" in configured_by_image({}, file).stdout


@case()
def the_start_script_of_the_image_refuses_incomplete_security_variables(context):
    listeners = {"KAFKA_CFG_LISTENERS": "SASL_SSL://:9092", "KAFKA_CFG_INTER_BROKER_LISTENER_NAME": "SASL_SSL",
                 "KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL": "PLAIN"}
    for message, variables in {
            "cannot read /etc/kafka/secrets/missing.jks": {"KAFKA_SSL_TRUSTSTORE_FILENAME": "missing.jks"},
            "KAFKA_SSL_KEY_CREDENTIALS must name a file": {"KAFKA_SSL_KEY_CREDENTIALS": "hunter2"},
            "cannot read /missing.jks": {"KAFKA_TLS_TRUSTSTORE_FILE": "/missing.jks"},
            "KAFKA_CLIENT_USERS has 2 entries": {"KAFKA_CLIENT_USERS": "a,b", "KAFKA_CLIENT_PASSWORDS": "hunter2"},
            "no default users": {"KAFKA_CLIENT_USERS": "a", "KAFKA_CLIENT_PASSWORDS": "hunter2"}}.items():
        done = configured_by_image(listeners | variables)
        assert done.returncode == 1 and message in done.stderr and "hunter2" not in done.stderr, done


@case()
def the_start_script_of_the_image_sets_no_replication_factor(context):
    three = "0@a:9093,1@b:9093,2@c:9093"
    for roles, voters in (("controller,broker", "0@a:9093,1@b:9093"), ("broker", three)):
        done = configured_by_image({"KAFKA_CFG_PROCESS_ROLES": roles, "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS": voters})
        assert done.returncode == 0 and "_REPLICATION_FACTOR" not in done.stdout, done
