"""The blocks of the README and of docs/start, in order, on the default ports. The playground and the packages have their own tests."""
import contextlib
import pathlib
import re
import sys

import pytest
from harness import manual, network
from harness.broker import MOLDAU, READY
from harness.processes import Process, run


@pytest.fixture
def hosts():
    if problem := network.why_not():
        pytest.skip(problem)
    with contextlib.closing(network.Network(3)) as made:
        yield made


def follow(page, hosts, folder, rewrite=str):
    commands = manual.commands(page)
    assert commands
    for command, shown in commands:
        done = run(hosts.command(1, ["sh", "-c", rewrite(command)]), cwd=folder, env=manual.environment(), check=True)
        manual.assert_shown(shown, done.stderr + done.stdout if shown and shown[0].startswith("moldau ") else done.stdout)


def test_readme_then_quickstart_then_tests(hosts, tmp_path):
    (tmp_path / "build").symlink_to(pathlib.Path(MOLDAU).parent)
    Process(hosts.command(1, [MOLDAU, "start"]), tmp_path / "log", cwd=tmp_path).wait_for_line(READY, 60)
    for page in ("README.md", "docs/start/quickstart.md", "docs/start/tests.md"):
        follow(page, hosts, tmp_path)
    (client,) = manual.blocks("docs/start/quickstart.md", "python")
    assert run(hosts.command(1, [sys.executable, "-c", client]), check=True).stdout == "b'book'\n"


def test_first_cluster(hosts, tmp_path):
    def with_addresses(text):
        return re.sub(r"\b[abc](?=:909)", lambda name: hosts.address(" abc".index(name[0])), text)

    page = "docs/start/first-cluster.md"
    (properties,) = manual.blocks(page, "properties")
    nodes = []
    for number, name in enumerate("abc", 1):
        own = properties.replace("node.id=1", f"node.id={number}").replace("//a:", f"//{name}:").replace("/var/lib/moldau", str(tmp_path / name))
        file = tmp_path / f"{name}.properties"
        file.write_text(with_addresses(own))
        nodes.append(Process(hosts.command(number, [MOLDAU, "start", file]), file.with_suffix(".log")))
    for node in nodes:
        node.wait_for_line(READY, 60)
    follow(page, hosts, tmp_path, with_addresses)
