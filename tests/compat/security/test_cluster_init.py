"""moldau cluster init: docs/deploy/first-cluster.md."""
import pathlib
import shutil
import ssl

import pytest
from harness import manual, network
from harness.broker import MOLDAU
from harness.hosts import Hosts
from harness.processes import run
from harness.waiting import wait_until

PAGE = "docs/deploy/first-cluster.md"


def init(folder, *arguments):
    return run([MOLDAU, "cluster", "init", *arguments], cwd=folder, env=manual.environment(XDG_CONFIG_HOME=folder / "config"))


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def test_init_keeps_secrets_private_and_overwrites_nothing(tmp_path):
    assert init(tmp_path, "prod", "a,B.example", "192.0.2.1", "[2001:db8::1]").returncode == 0
    first = contents(tmp_path / "prod")
    assert not [path for path in (tmp_path / "prod", *(tmp_path / "prod").rglob("*")) if path.stat().st_mode & 0o077]
    password = (tmp_path / "prod/admin.password").read_text().strip()
    assert {path.name for path, text in first.items() if password.encode() in text} == {"admin.password", "java.properties", "librdkafka.properties"}
    for node in (tmp_path / "prod/nodes").iterdir():
        stores = [f"--override=ssl.{kind}store.location={node / name}" for kind, name in (("key", "node.pem"), ("trust", "ca.pem"))]
        assert run([MOLDAU, "config", "check", node / "server.properties", *stores]).stdout.endswith(" is valid\n")
    assert "has all files" in init(tmp_path, "prod", "a").stdout and contents(tmp_path / "prod") == first

    (tmp_path / "prod/ca.key").rename(tmp_path / "safe")
    assert "ca.key" in init(tmp_path, "prod", "--renew").stderr and not (tmp_path / "prod/ca.key").exists()
    (tmp_path / "safe").rename(tmp_path / "prod/ca.key")
    assert init(tmp_path, "prod", "--renew", "a").returncode == 0
    now = contents(tmp_path / "prod")
    assert [path.parts[-2:] for path in first if now[path] != first[path]] == [("a", "node.pem")]
    assert now[tmp_path / "prod/replaced/a.1.pem"] == first[tmp_path / "prod/nodes/a/node.pem"]


@pytest.mark.parametrize(("arguments", "message"), [
    (["new", "a:9092"], "without a port"), (["new", "a", "A"], "twice"), (["new", "../a"], "not a host name"), (["new", "0.0.0.0"], "not a host"),
    (["new", "10.0.0.256"], "not a host"), (["new", "a", "localhost"], "loopback"), (["new"], "has no cluster"), (["used", "a"], "holds other files"),
    (["new", "a", "--data-dir", "data"], "absolute"), (["none", "a"], "none")])
def test_init_refuses_before_it_writes(tmp_path, arguments, message):
    (tmp_path / "used").mkdir()
    (tmp_path / "used/file").write_text("mine")
    done = init(tmp_path, *arguments)
    assert done.returncode != 0 and message in done.stderr and list(contents(tmp_path)) == [tmp_path / "used/file"], done


class FirstCluster(Hosts):
    """The administrator works on a. /var/lib/etc stands for each host's /etc/moldau."""

    def shell(self, script, check=True, terminal=False):
        return run([*self.named["a"].wrapper, "bash", "-ec", script], cwd=self.folder, check=check, terminal=terminal, within=120,
                   env=manual.environment(XDG_CONFIG_HOME=self.folder, MOLDAU_CONTEXT=""))

    def deploy(self, name):
        shutil.copytree(self.folder / "prod/nodes" / name, self.named[name].data / "etc", dirs_exist_ok=True)
        self.named[name].launch(pathlib.Path("/var/lib/etc/server.properties"))

    def set_up(self, folder):
        self.folder = folder
        (command, shown), _copy, *self.steps = manual.commands(PAGE)
        done = self.shell(command + " --config-dir /var/lib/etc")
        manual.assert_shown(shown, done.stdout.replace("/var/lib/etc", "/etc/moldau"))
        for name in self.named:
            self.deploy(name)
        self.wait_ready()
        return self


def first_cluster(context):
    if problem := network.why_not():
        pytest.skip(problem)
    return FirstCluster(context, lambda net: f"{net.address(3)} d\n").set_up(context.folder)


def test_the_first_cluster_of_the_manual_is_secured(context):
    hosts = first_cluster(context)
    for command, shown in hosts.steps:
        if command.startswith("kafka-"):
            command, shown = "moldau topic create orders --context prod && echo hello | moldau produce orders --context prod", []
        manual.assert_shown(shown, hosts.shell(command, terminal=True).stdout)
    assert hosts.shell("moldau cluster brokers -b a:9092 --timeout 1 --context none", check=False).returncode == 1
    assert "logs in to the other nodes" in hosts.shell("moldau user delete node --context prod", check=False).stderr
    schemas = "curl -s -o /dev/null -w '%{http_code}' --noproxy '*' --cacert prod/ca.pem https://b:8081/subjects"
    assert [hosts.shell(schemas + login).stdout for login in ("", ' -u "admin:$(cat prod/admin.password)"')] == ["401", "200"]
    hosts.shell("moldau schema list --context prod")

    renewed = hosts.folder / "prod/nodes/b/node.pem"  # the page has renewed it
    shutil.copy(renewed, hosts.named["b"].data / "etc")
    wait_until(lambda: ssl.get_server_certificate((hosts.named["b"].host, 9092)) in renewed.read_text(), 30, "the new certificate")
    hosts.named["c"].kill9()  # its machine becomes the new broker d
    shutil.rmtree(hosts.named["c"].data / "moldau")
    hosts.named["d"] = hosts.named["c"]
    hosts.deploy("d")
    wait_until(lambda: "d" in hosts.shell("moldau cluster brokers --context prod").stdout.split(), 60, "broker 4")


@pytest.mark.full
def test_kafkas_java_tools_use_the_first_cluster(context):
    from kafka import kafka
    hosts = first_cluster(context)
    java = f"java -cp '{kafka.fetch()}/*' org.apache.kafka.tools"
    hosts.shell(f"echo hello | {java}.ConsoleProducer --topic orders --bootstrap-server a:9092 --command-config prod/java.properties")
    assert hosts.shell("kcat -F prod/librdkafka.properties -C -t orders -e -q").stdout == "hello\n"
