"""The examples of docs/start/tests.md: with the modules' sources, and with the packages in a Debian root without a compiler."""
import contextlib
import json
import platform
import shutil
import sys

import pytest
from clients import clients
from harness import ROOT, manual, network
from harness.broker import MOLDAU
from harness.processes import free_port, run
from kafka import kafka
from packager.language_packages import NODE_ARCHITECTURES, compile_node_module
from packager.release import too_new_symbols
from system.machines import debian_machine, package

PYTHON_CLIENTS = [line.replace("[avro,json,protobuf]", "") for line in (ROOT / "tests/requirements.txt").read_text().splitlines()
                  if line.startswith(("pytest==", "confluent-kafka"))]
MORE_PYTHON = """
import json, urllib.request
import moldau, pytest

def test_apply_port_and_keep(tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    (tmp_path / "cluster.yaml").write_text("topics: {orders: {}}")
    with moldau.start(apply=tmp_path / "cluster.yaml", port=PORT, keep=True) as broker:
        assert broker.bootstrap_servers == "127.0.0.1:PORT"
    assert (broker.folder / "node-1/data/orders-0").is_dir()

def test_errors_and_the_end(moldau_broker):
    with pytest.raises(moldau.Error, match="num.partitions"):
        moldau.start(config={"num.partitions": "many"})
    with pytest.raises(moldau.Error, match="no node 2"):
        moldau_broker.kill(2)
    assert moldau_broker.schema_registry_url is None
    moldau_broker.close()
    assert not moldau_broker.folder.exists()

def call(url, body=None):
    request = urllib.request.Request(url, body and json.dumps(body).encode(), {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
        return json.load(response)

@pytest.mark.moldau_schema_registry
def test_schema_registry(moldau_broker, moldau_cluster):
    for url in moldau_broker.schema_registry_url, moldau_cluster.schema_registry_url:
        number = call(f"{url}/subjects/orders-value/versions", {"schema": '"string"'})["id"]
        assert call(f"{url}/schemas/ids/{number}")["schema"] == '"string"'
"""
MORE_NODE = """
import assert from "node:assert";
import { existsSync, writeFileSync } from "node:fs";
import { start } from "./index.js";

await assert.rejects(start({ config: { "num.partitions": "many" } }), /num.partitions/);
await assert.rejects(start({ login: true }), /no option login/);
const cluster = await start({ nodes: 3 });
await assert.rejects(cluster.fail("Produce", 19, 2), /give an object/);
assert.equal(cluster.brokers.length, 3);
assert.strictEqual(cluster.schemaRegistryUrl, null);
const [once, always] = [await cluster.dropResponse("Produce", { clientId: "c" }), await cluster.delay("Fetch", 5, { count: Infinity })];
await once.clear();
assert.deepEqual([await once.fired(), await always.fired()], [0, 0]);
await assert.rejects(cluster.fail("Produce", "NO_SUCH"), /no error of Kafka/);
await assert.rejects(cluster.expireMember("g", { memberId: "m" }), /group g/);
assert.throws(() => cluster.login("shop"), /no logins/);
await cluster.kill(2);
await assert.rejects(cluster.pause(2), /not running/);
await cluster.close();
assert(!existsSync(cluster.folder));

writeFileSync("cluster.yaml", "{topics: {orders: {}}, users: {a/b: {}}}");
process.env.TMPDIR = process.cwd();
const kept = await start({ apply: "cluster.yaml", port: PORT, keep: true, logins: true });
assert.equal(kept.login("a/b").sasl.mechanism, "scram-sha-512");
assert.equal(await kept.moveLeader("orders", { to: 1 }), 1);
assert.equal(kept.bootstrapServers, "127.0.0.1:PORT");
await kept.close();
assert(existsSync(`${kept.folder}/node-1/data/orders-0`));

const registry = await start({ schemaRegistry: true });
const post = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ schema: '"string"' }) };
const { id } = await (await fetch(`${registry.schemaRegistryUrl}/subjects/orders-value/versions`, post)).json();
assert.equal((await (await fetch(`${registry.schemaRegistryUrl}/schemas/ids/${id}`)).json()).schema, '"string"');
await registry.close();

await start(); // must not keep this process alive
Object.defineProperty(process, "platform", { value: "darwin" });
await assert.rejects(start(), /needs Linux.*this machine is darwin.*containers.md/);
"""


def link_program(module):
    (module / "bin").mkdir()
    (module / "bin" / "moldau").symlink_to(MOLDAU)


def assert_pytest_passes(folder, python, *options):
    (folder / "test_orders.py").write_text(manual.example("python") + MORE_PYTHON.replace("PORT", str(free_port())))
    (folder / "cluster.yaml").write_text(manual.example("yaml"))
    assert "6 passed" in run([python, "-m", "pytest", "--strict-markers", *options, "test_orders.py"], cwd=folder, check=True).stdout


def test_python_module(tmp_path):
    link_program(shutil.copytree(ROOT / "packaging/python/moldau", tmp_path / "moldau"))
    assert_pytest_passes(tmp_path, sys.executable, "-p", "moldau.fixtures")


def test_node_module(tmp_path):
    compile_node_module(tmp_path)
    link_program(tmp_path)
    (tmp_path / "package.json").write_text(json.dumps({"config": {"cpu": NODE_ARCHITECTURES[platform.machine()]}}))
    (tmp_path / "use.mjs").write_text(MORE_NODE.replace("PORT", str(free_port())))
    assert "the data and logs stay in" in run(["node", "use.mjs"], cwd=tmp_path, check=True).stderr


def test_a_symbol_of_a_newer_glibc_is_found(tmp_path):
    run(["cc", "-xc", "-", "-o", tmp_path / "new"], input=b"#include <stdlib.h>\nint main() { return arc4random(); }", check=True)
    assert too_new_symbols(tmp_path / "new") == ["arc4random (2.36)"]


@pytest.mark.full
def test_java_example(tmp_path):
    (tmp_path / "OrdersTest.java").write_text(manual.example("java"))
    run(["java", "-cp", f"{kafka.fetch()}/*", "OrdersTest.java"], cwd=tmp_path, env=manual.environment(), check=True)


@pytest.mark.full
def test_go_example(tmp_path):
    for name in ("go.mod", "go.sum"):
        shutil.copy(clients.HERE / "go" / name, tmp_path)
    (tmp_path / "orders_test.go").write_text(manual.example("go"))
    env = manual.environment(GOTOOLCHAIN="local", CGO_ENABLED=0)
    assert "--- PASS" in run([clients._go(), "test", "-v", "-vet=off"], within=600, cwd=tmp_path, env=env, check=True).stdout


@pytest.mark.full
def test_package_wheel_has_the_tag_that_auditwheel_finds():
    wheel = package("*.whl")
    shown = " ".join(run([sys.executable, "-m", "auditwheel", "show", wheel], check=True).stdout.split())
    assert f'consistent with the following platform tag: "{wheel.stem.rpartition("-")[2]}"' in shown


@pytest.fixture
def machine(context):
    """It reaches no registry, so the tests download its packages outside."""
    if problem := network.why_not():
        pytest.skip(problem)
    with contextlib.closing(network.Network(1)) as hosts:
        debian = debian_machine(context.folder, hosts, "python3-venv", "nodejs")
        debian.user, debian.directory, debian.environment["HOME"] = "nobody:nogroup", "/tmp", "/tmp"
        assert debian.run("sh", "-c", "command -v cc || command -v gcc", check=False).returncode != 0
        yield debian


@pytest.mark.full
def test_package_wheel_runs_pytest_without_a_compiler(machine):
    run([sys.executable, "-m", "pip", "download", "--only-binary=:all:", "--python-version=3.11", "-d", machine.path("/opt"), *PYTHON_CLIENTS],
        within=600, check=True)
    shutil.copy(package("*.whl"), machine.path("/opt"))
    machine.run("sh", "-c", "python3 -m venv env && env/bin/pip install --no-index /opt/*.whl")
    machine.write("/tmp/test_orders.py", manual.example("python"))
    machine.write("/tmp/cluster.yaml", manual.example("yaml"))
    assert "3 passed" in machine.run("env/bin/moldau", "run", "--", "env/bin/pytest", "test_orders.py").stdout
    assert machine.run("env/bin/moldau", "--no-such-option", check=False).returncode == 2, "the parser throws, so this needs the unwinder"


@pytest.mark.full
def test_package_npm_runs_a_test_without_a_compiler(machine):
    run(["npm", "install", "--prefix", machine.path("/tmp"), "--no-audit", "--no-fund", package("*.tgz"), "kafkajs@2.2.4"], within=600, check=True)
    machine.write("/tmp/orders.test.mjs", manual.example("js"))
    assert "# pass 2" in machine.run("node_modules/.bin/moldau", "run", "--", "node", "--test").stdout


@pytest.mark.full
def test_package_npm_installs_on_macos(tmp_path):
    pretend = tmp_path / "pretend.js"
    pretend.write_text('Object.defineProperties(process, {platform: {value: "darwin"}, arch: {value: "arm64"}});')
    node = ["node", "--require", pretend]
    run([*node, shutil.which("npm"), "install", "--prefix", tmp_path, "--offline", "--no-audit", "--no-fund", package("*.tgz")], check=True)
    assert "this machine is darwin on arm64" in run([*node, "--eval", 'require("moldau").start()'], cwd=tmp_path).stderr
    (tmp_path / "uname").write_text("#!/bin/sh\necho Darwin arm64\n")
    (tmp_path / "uname").chmod(0o755)
    refused = run([tmp_path / "node_modules/.bin/moldau", "--version"], env={"PATH": f"{tmp_path}:/usr/bin:/bin"})
    assert refused.returncode == 1 and "this machine is Darwin arm64" in refused.stderr


@pytest.mark.full
@pytest.mark.timeout(2400)
@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="needs a repository")
def test_package_wheel_builds_from_a_git_url(tmp_path):
    run([sys.executable, "-m", "venv", tmp_path / "env"], check=True)
    run([tmp_path / "env/bin/pip", "install", f"git+file://{ROOT}", *PYTHON_CLIENTS], within=2100, check=True)
    assert_pytest_passes(tmp_path, tmp_path / "env/bin/python")
