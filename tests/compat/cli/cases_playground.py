"""moldau playground: the tour of docs/start/playground.md, and its handling of processes, ports and folders."""
import json
import os
import re
import shlex
import signal
import socket

from harness import ROOT
from harness.broker import MOLDAU
from harness.cases import case
from harness.console import Console
from harness.processes import Process, free_port, is_running, run
from harness.waiting import wait_until


def consecutive_ports(count):
    """The first of `count` free ports in a row."""
    ports = [free_port()]
    while len(ports) < count:
        port = free_port()
        ports = [*ports, port] if port == ports[-1] + 1 else [port]
    return ports[0]


class Playground:
    """Runs commands as the manual writes them, with a folder and ports of its own."""

    def __init__(self, context):
        context.folder.mkdir(parents=True, exist_ok=True)
        self.log = context.folder / "playground.log"
        self.folder = context.folder / ("long-" * 25)  # longer than the path of a socket may be
        self.port = consecutive_ports(11)
        self.admin_port = self.port + 7
        self.ports = ["--port", self.port, "--admin-port", self.admin_port]
        self.process = None

    def start(self, line="moldau playground"):
        command = [MOLDAU, *shlex.split(line)[1:], "--dir", self.folder, *self.ports, "--override", "broker.session.timeout.ms=3000"]
        self.process = Process(command, self.log, env={**os.environ, "KAFKA_NODE_ID": "7"})  # the nodes must not inherit it
        self.process.wait_for_line("The playground is ready", 90)

    def run(self, line):
        text, _, command = line.rpartition(" | ")
        program, *words = shlex.split(command)
        assert program == "moldau" and (not text or text.startswith("echo ")), line
        address = {"playground": ["--dir", self.folder], "controller": ["--admin", f"127.0.0.1:{self.admin_port}"]}
        where = address.get(words[0], ["-b", f"127.0.0.1:{self.port}"])
        patience = ["--timeout", "30"] if words[:2] == ["cluster", "health"] else []  # for a loaded machine
        return run([MOLDAU, *words, *where, *patience], input=text.removeprefix("echo ").encode() + b"\n", check=True)

    def nodes(self, action="status"):
        return {n["node"]: n for n in json.loads(self.run(f"moldau playground {action} --format json").stdout)["nodes"]}


@case(within=240)
def playground_tour_of_the_manual(context):
    page = (ROOT / "docs" / "start" / "playground.md").read_text()
    first, *lines = [line for block in re.findall(r"```sh\n(.*?)```", page, re.DOTALL) for line in block.splitlines()]
    playground = Playground(context)
    playground.start(first)
    console = f"http://127.0.0.1:{playground.admin_port}/"
    assert console in playground.process.output()
    assert json.loads(playground.run("moldau playground status --format json").stdout)["console"].startswith(f"{console}#token=")
    assert Console(playground).get("/cluster")["cluster_id"]
    printed = {}
    for line in lines:
        printed.setdefault(line.partition(" --")[0], []).append(playground.run(line).stdout)

    assert re.search(r"cluster id +\S{22}\n", printed["moldau cluster describe"][0])
    assert re.search(r"quorum required acks +2\n", printed["moldau topic describe orders"][0])
    assert re.search(r" 3 .*does not answer", printed["moldau topic describe orders"][0])
    assert printed["moldau consume orders"] == ["first\nsecond\nthird\n"]
    assert [",placeholder" in text for text in printed["moldau topic describe payments"]] == [True, False]
    assert re.search(r"fenced brokers +1\n", printed["moldau controller status"][0])
    assert re.search(r"now +leader [23] ", printed["moldau controller partition orders 0"][0])

    pids = [node["pid"] for node in playground.nodes("pause 2").values()]
    playground.process.signal(signal.SIGINT)
    assert playground.process.wait(60) == 0
    assert not any(map(is_running, pids))


@case(within=240)
def playground_keeps_to_its_own_processes_ports_and_folder(context):
    playground = Playground(context)

    def refused(message, *arguments, code=1):
        done = run([MOLDAU, "playground", *arguments])
        assert done.returncode == code and message in done.stderr, done

    own = ["--dir", playground.folder, *playground.ports]
    refused("no playground runs", "stop", "1", "--dir", playground.folder)
    refused("NODE", "kill", "4", "--dir", playground.folder, code=2)
    with socket.create_server(("127.0.0.1", playground.port + 5)):
        refused(f"cannot listen on 127.0.0.1:{playground.port + 5}", *own)
    refused("holds other files", "--fresh", "--dir", context.folder, *playground.ports)
    refused("num.partitions", *own, "--override", "num.partitions=many")

    playground.start()
    refused("already runs", "--fresh", *own)
    playground.run("moldau topic create kept")
    assert playground.nodes("stop 1")[1]["state"] == playground.nodes("kill 1")[1]["state"] == "stopped"
    refused("node 1 is not running", "pause", "1", "--dir", playground.folder)
    assert "kept" in playground.run("moldau topic list").stdout
    pids = [node["pid"] for node in playground.nodes("start 1").values()]
    playground.process.kill9()
    wait_until(lambda: not any(map(is_running, pids)), 60, "the nodes to end with the playground")
    refused("no playground runs", "kill", "2", "--dir", playground.folder)

    playground.start()
    assert "kept" in playground.run("moldau topic list").stdout
    playground.process.kill9()
