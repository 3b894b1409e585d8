"""moldau run: exit codes, signals, ports, and what it leaves behind."""
import json
import os
import pathlib
import pty
import signal
import socket
import subprocess
import sys
import types

import pytest
from harness import manual, rdkafka
from harness.broker import MOLDAU
from harness.client import call
from harness.processes import Process, free_port, is_running, run
from harness.waiting import wait_until
from system.engines import require_root


@pytest.fixture
def env(tmp_path):
    """Each test also checks that its temporary directory ends up empty."""
    folder = tmp_path / "temporary files"
    folder.mkdir()
    yield manual.environment(TMPDIR=folder, KAFKA_NODE_ID=7)
    wait_until(lambda: not os.listdir(folder), 60, "the deletion of the nodes' folder")


@pytest.fixture
def start(tmp_path, env):
    started = []

    def process(*arguments, under=()):
        started.append(Process([*under, MOLDAU, "run", *arguments], tmp_path / f"{len(started)}.log", env=env))
        return started[-1]
    yield process
    for each in started:
        each.terminate()


def addresses(process):
    process.wait_for_line("\n", 120)
    return json.loads(process.output())


@pytest.mark.parametrize(("arguments", "code", "message"), [
    (["--", "sh", "-c", "exit 7"], 7, ""), (["--", "sh", "-c", "kill -PIPE $$"], -signal.SIGPIPE, ""),
    (["--", "no-such-program"], 127, "no-such-program"), (["--", "/"], 126, "denied"),
    (["true"], 2, "after --"), (["--"], 2, "after --"), (["--nodes", "2"], 2, "--nodes"), (["--topic", "a b"], 2, "--topic a b"),
    *((["--topic", f"t:{count}"], 2, "NAME:PARTITIONS") for count in ("", "0", "3:1", "99999999999")),
    (["--override", "log.dirs=x"], 2, "log.dirs"), (["--override", "num.partitions=many"], 1, "num.partitions"),
    (["--port", "0"], 2, "--port"), (["--port", "65534", "--nodes", "3"], 2, "--port 65534"),
    (["--topic", "t", "--topic", "t"], 1, "already exists"), (["--topic=-t", "--", "true"], 0, ""),
    (["--override", "num.partitons=3", "--", "true"], 0, "did you mean num.partitions"),
    (["--", "moldau", "playground", "start", "2"], 1, "there is no node 2")])
def test_run_exit_code(env, arguments, code, message):
    done = run([MOLDAU, "run", *arguments], env=env)
    assert (done.returncode, done.stdout) == (code, "") and message in done.stderr, done


def test_run_passes_words_streams_and_variables_unchanged(env):
    script = 'cat; printf "|%s" "$KAFKA_NODE_ID" "$@"'
    done = run([MOLDAU, "run", "--", "sh", "-c", script, "sh", "--help", "", "--", "--topic", "[a,b]"], input=b"in", env=env, check=True)
    assert (done.stdout, done.stderr) == ("in|7|--help||--|--topic|[a,b]", "")


def test_run_passes_a_signal_on_and_serves_until_the_command_ends(start):
    script = """trap 'moldau topic list; kill $!; exit 5' TERM; tail -f /dev/null & echo ready; wait"""
    process = start("--topic", "orders", "--", "sh", "-c", script)
    process.wait_for_line("ready", 60)
    assert process.terminate()[0] == 5 and "orders" in process.output()


def test_run_does_not_repeat_ctrl_c(env):
    script = ("from signal import *; wanted = {SIGINT, SIGTERM}; pthread_sigmask(SIG_BLOCK, wanted); print('ready', flush=True)\n"
              "while sigwait(wanted) == SIGINT: print('interrupted', flush=True)")
    keyboard, terminal = pty.openpty()
    with subprocess.Popen(["setsid", "--ctty", MOLDAU, "run", "--", sys.executable, "-c", script],
                          stdin=terminal, stdout=subprocess.PIPE, env=env) as process:
        process.stdout.readline()
        process.send_signal(signal.SIGSTOP)  # two pending signals would count as one
        os.write(keyboard, b"\x03")
        first = process.stdout.readline()
        process.send_signal(signal.SIGCONT)
        process.terminate()
        assert (first, process.stdout.read()) == (b"interrupted\n", b"")
    os.close(keyboard)
    os.close(terminal)


def test_run_ends_the_script_around_it_at_ctrl_c(env):
    script = """"$0" run -- sh -c 'echo ready; exec tail -f /dev/null'; echo next step"""
    keyboard, terminal = pty.openpty()
    with subprocess.Popen(["env", "--default-signal=INT", "setsid", "--ctty", "bash", "-c", script, MOLDAU],
                          stdin=terminal, stdout=subprocess.PIPE, env=env) as shell:
        shell.stdout.readline()
        os.write(keyboard, b"\x03")
        assert (shell.wait(60), shell.stdout.read(), os.listdir(env["TMPDIR"])) == (-signal.SIGINT, b"", [])
    os.close(keyboard)
    os.close(terminal)


def test_run_takes_a_port(start, env):
    port = free_port()
    assert addresses(start("--port", port))["bootstrap_server"] == f"127.0.0.1:{port}"
    done = run([MOLDAU, "run", "--port", port, "--", "true"], env=env)
    assert done.returncode == 1 and "already in use. Choose another --port" in done.stderr, done


@pytest.mark.full
@pytest.mark.parametrize(("limit", "command"), [("size=64k", "true"), ("nr_inodes=9", "true"), ("size=8m", 'cat /dev/zero >"$MOLDAU_RUN_DIR/a"')])
def test_run_names_a_full_temporary_directory(env, limit, command):
    require_root()
    done = run(["unshare", "--mount", "sh", "-c", f'mount -t tmpfs -o {limit} none "$TMPDIR" && exec "$@"', "sh",
                MOLDAU, "run", "--", "sh", "-c", command], env=env)
    assert done.returncode == 1 and f"the temporary directory {env['TMPDIR']} is full" in done.stderr, done


def test_run_does_not_wait_for_a_daemon_of_the_command(env):
    done = run([MOLDAU, "run", "--", "sh", "-c", "tail -f /dev/null >/dev/null 2>&1 & echo $!"], env=env, check=True)
    left = os.listdir(env["TMPDIR"])
    os.kill(int(done.stdout), signal.SIGKILL)
    assert not left


@pytest.mark.parametrize(("under", "kill"), [((), os.kill), (("setsid",), os.killpg), (("sh", "-c", '"$@"; true', "sh"), os.kill)],
                         ids=["itself", "its_group", "its_parent"])
def test_run_leaves_nothing_after_kill_9_of(start, under, kill):
    process = start("--nodes", "3", under=under)
    cluster = addresses(process)
    run([MOLDAU, "playground", "pause", "2", "--dir", cluster["folder"]], check=True)
    kill(process.pid, signal.SIGKILL)
    wait_until(lambda: not any(is_running(node["pid"]) for node in cluster["nodes"]), 60, "the nodes to end")


def test_run_deletes_the_shared_memory_of_its_nodes(start):
    process = start("--topic", "t")
    maps = pathlib.Path(f"/proc/{addresses(process)['nodes'][0]['pid']}/maps").read_text()
    paths = [word for word in maps.split() if word.startswith("/dev/shm/")]
    if not paths:
        pytest.skip("the node has no file in /dev/shm on this machine")
    with open(paths[0]) as file:
        process.terminate()
        assert os.fstat(file.fileno()).st_nlink == 0


def test_run_keeps_the_port_and_records_of_a_killed_node(start):
    cluster = addresses(start("--topic", "t"))
    server = cluster["bootstrap_server"]
    run([MOLDAU, "produce", "t", "-b", server], input=b"kept\n", check=True)
    run([MOLDAU, "playground", "kill", "1", "--dir", cluster["folder"]], check=True)
    with socket.socket() as other, pytest.raises(OSError, match="in use"):
        other.bind(("127.0.0.1", int(server.split(":")[1])))
    run([MOLDAU, "playground", "start", "1", "--dir", cluster["folder"]], check=True)
    assert run([MOLDAU, "consume", "t", "--exit", "-b", server], check=True).stdout == "kept\n"


@pytest.mark.parametrize("nodes", [1, 3])
def test_run_serves_transactions_and_groups(start, nodes):
    broker = types.SimpleNamespace(bootstrap=addresses(start("--nodes", nodes, "--topic", "t:3"))["bootstrap_server"])
    producer = rdkafka.producer(broker, transactional_id="x")
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce("t", b"one", partition=2)
    producer.commit_transaction(60)
    for protocol in ("classic", "consumer"):
        consumer = rdkafka.library().Consumer(rdkafka.settings(broker, group_id=protocol, group_protocol=protocol, auto_offset_reset="earliest"))
        consumer.subscribe(["t"])
        assert consumer.poll(60).value() == b"one"
        consumer.close()


def test_run_shortens_the_wait_of_a_fetch(start):
    port = int(addresses(start("--topic", "t"))["bootstrap_server"].split(":")[1])
    response = call(port, "Fetch", 4, {"replica_id": -1, "max_wait_ms": 3_600_000, "min_bytes": 1, "max_bytes": 1000, "topics": [
        {"topic": "t", "partitions": [{"partition": 0, "fetch_offset": 0, "partition_max_bytes": 1000}]}]})
    assert response["responses"][0]["partitions"][0]["error_code"] == 0


def test_run_keeps_its_folder_on_request(tmp_path):
    done = run([MOLDAU, "run", "--keep", "--", "true"], env=manual.environment(TMPDIR=tmp_path), check=True)
    assert (pathlib.Path(done.stderr.split()[-1]) / "node-1/data/meta.properties").exists()
