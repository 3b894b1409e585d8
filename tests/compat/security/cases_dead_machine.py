"""docs/runbooks/dead-machine.md, on three hosts that are secured as in docs/deploy/security.md."""
import shutil
import subprocess

from harness import manual
from harness.cases import Context
from harness.hosts import Hosts
from harness.islands import network_case
from harness.processes import run
from harness.waiting import wait_until

RUNBOOK = "docs/runbooks/dead-machine.md"
SECURITY = "docs/deploy/security.md"


def settings(text: str) -> dict[str, str]:
    return dict(line.split("=", 1) for line in text.splitlines() if line)


class SecuredHosts(Hosts):
    """The case's folder stands for /etc/moldau. The administrator works on a."""

    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self.etc = context.folder
        self.files: dict[str, dict[str, str]] = {}

    def local(self, text: str) -> str:
        return text.replace("/etc/moldau", str(self.etc))

    def shell(self, script: str, check: bool = True) -> subprocess.CompletedProcess[str]:
        return run([*self.named["a"].wrapper, "bash", "-ec", self.local(script)], cwd=self.etc, check=check,
                   env=manual.environment(XDG_CONFIG_HOME=self.etc, MOLDAU_CONTEXT=""))

    def wait_for_output(self, command: str, text: str) -> None:
        wait_until(lambda: text in self.shell(command, check=False).stdout, 60, lambda: f"{text}: {self.shell(command, check=False)}")

    def start_node(self, name: str, file: dict[str, str]) -> None:
        self.files[name] = file
        self.launch(name, self.local("".join(f"{key}={value}\n" for key, value in file.items())))

    def secure(self, dynamic: bool) -> None:
        first = manual.blocks("docs/deploy/first-cluster.md", "properties")[0]
        certificates, administer = manual.blocks(SECURITY, "sh")[:2]
        server, admin, alice = manual.blocks(SECURITY, "properties")[:3]
        (self.etc / "admin.properties").write_text(self.local(admin))
        (self.etc / "alice.properties").write_text(self.local(alice))
        self.shell(certificates)
        for name, number in self.numbers.items():
            own = server.replace("//a:", f"//{name}:").replace("/a.pem", f"/{name}.pem")
            self.start_node(name, settings(first) | settings(own) | {"node.id": str(number)})
        self.wait_ready()
        for name in self.named:
            wait_until(lambda n=name: self.shell(f"moldau cluster brokers -b {n}:9094 --command-config admin.properties").stdout.count("9094") == 3,
                       60, "three brokers")
        self.shell(administer)
        if dynamic:
            wait_until(lambda: self.shell("moldau features upgrade --feature kraft.version=1", check=False).returncode == 0, 60, "a dynamic quorum")
            file = self.files["a"]  # as it would be for its next start
            del file["controller.quorum.voters"]
            file["controller.quorum.bootstrap.servers"] = "a:9093,b:9093,c:9093"


def replace_machine(context: Context, dynamic: bool) -> None:
    hosts = SecuredHosts(context)
    hosts.secure(dynamic)
    hosts.shell("moldau topic create orders --partitions 3 && seq 100 | moldau produce orders")
    hosts.shell("moldau topic create single --replica-assignment 3 && echo lost | moldau produce single" if dynamic else "moldau context use none")
    dead = hosts.named["c"]
    dead.kill9()
    shutil.rmtree(dead.data / "moldau")
    for name in ("c.pem", "c.crt"):
        (hosts.etc / name).unlink()

    use_context, certificate, replace_voter = manual.blocks(RUNBOOK, "sh")
    (changes,) = manual.blocks(RUNBOOK, "properties")
    check, wait, elect = (step for step in manual.commands(RUNBOOK) if step[1])
    hosts.shell(use_context)
    for reason in ("lagging_voter", "fenced_broker"):
        hosts.wait_for_output(check[0], reason)
    manual.assert_shown(check[1], hosts.shell(check[0], check=False).stdout)
    hosts.shell(certificate)
    file = hosts.files["a"] | settings(changes)
    if dynamic:
        file["advertised.listeners"] += ",CONTROLLER://c:9093"
    hosts.start_node("c", file)
    hosts.wait_ready()
    if dynamic:
        hosts.wait_for_output("moldau quorum describe | grep '3 *observer'", "yes")
        hosts.shell(replace_voter)
        hosts.wait_for_output(check[0], "stuck_replica")
        hosts.shell("moldau elect unclean --all")
    for command, shown in (wait, elect):
        manual.assert_shown(shown, hosts.shell(command).stdout)

    hosts.named["b"].kill9()  # now the quorum and every write need the new machine
    hosts.wait_for_output(check[0], "broker 2 is fenced")
    hosts.shell("echo 101 | moldau produce orders && echo paid | moldau produce payments -b c:9092 --command-config alice.properties")
    assert sorted(map(int, hosts.shell("moldau consume orders --from beginning --exit").stdout.split())) == list(range(1, 102))


@network_case(within=180)
def the_runbook_replaces_a_machine_of_a_secured_cluster(context: Context) -> None:
    replace_machine(context, dynamic=False)


@network_case(within=180)
def the_runbook_replaces_a_secured_dynamic_voter_that_had_an_only_replica(context: Context) -> None:
    replace_machine(context, dynamic=True)
