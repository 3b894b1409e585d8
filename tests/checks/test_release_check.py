"""./dev release-check counts only what has run to its end on the current commit."""
import subprocess

import pytest
from release_check import ReleaseCheck, clean_commit

COMMIT = "git -c user.name=test -c user.email=test@example.org commit -q --allow-empty -m test"


@pytest.fixture
def root(tmp_path):
    subprocess.run(["sh", "-c", f"git init -q && echo build >.gitignore && git add . && {COMMIT}"], cwd=tmp_path, check=True)
    return tmp_path


def results(root, checks, *names):
    release = ReleaseCheck(root, clean_commit(root), checks, root / "build")
    release.run(names)
    return release.report(), [release.outcome(name).result for name in checks]


def test_it_resumes_only_on_the_same_commit(root):
    checks = {"needs": "test -e build/runs", "makes": "printf x >>build/runs"}
    assert results(root, checks) == (False, ["failed", "passed"])
    assert results(root, checks) == (True, ["passed", "passed"])
    assert (root / "build/runs").read_text() == "x"
    subprocess.run(COMMIT.split(), cwd=root, check=True)
    assert results(root, checks, "needs") == (False, ["passed", "not run"])


@pytest.mark.parametrize("change", ["touch new", COMMIT], ids=["file", "commit"])
def test_a_change_of_the_work_tree_ends_it(root, change):
    assert results(root, {"changes": change, "next": "true"}) == (False, ["stopped", "not run"])


def test_the_environment_selects_no_other_program(root, monkeypatch):
    monkeypatch.setenv("MOLDAU", "other")
    assert results(root, {"own": 'test -z "$MOLDAU"'}) == (True, ["passed"])
