"""The blocks of the README and of docs/start, in order, on the default ports. The other pages have their own tests."""
import contextlib
import pathlib
import sys

import pytest
from harness import manual, network
from harness.broker import MOLDAU, READY
from harness.processes import Process, run


@pytest.fixture
def hosts():
    if problem := network.why_not():
        pytest.skip(problem)
    with contextlib.closing(network.Network(1)) as made:
        yield made


def test_readme_then_quickstart_then_tests(hosts, tmp_path):
    (tmp_path / "build").symlink_to(pathlib.Path(MOLDAU).parent)
    Process(hosts.command(1, [MOLDAU, "start"]), tmp_path / "log", cwd=tmp_path).wait_for_line(READY, 60)
    for page in ("README.md", "docs/start/quickstart.md", "docs/start/tests.md"):
        manual.follow(page, hosts.command(1, []), tmp_path)
    (client,) = manual.blocks("docs/start/quickstart.md", "python")
    assert run(hosts.command(1, [sys.executable, "-c", client]), check=True).stdout == "b'book'\n"
