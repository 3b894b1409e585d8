"""./dev release-check counts only what has run to its end on the current commit."""
import subprocess
import sys

import pytest
import run_tests
from passed_parts import PassedParts, clean_commit
from release_check import CHECKS, ReleaseCheck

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


def test_after_a_fix_only_passed_checks_that_it_cannot_affect_are_taken_over(root):
    checks = {"kept": "true", "affected": "true", "failing": "false"}
    first = ReleaseCheck(root, clean_commit(root), checks, root / "build")
    first.run([])
    earlier = first
    for _ in range(2):
        subprocess.run(COMMIT.split(), cwd=root, check=True)
        later = ReleaseCheck(root, clean_commit(root), checks, root / "build")
        later.take_over(earlier, ["affected"])
        assert [later.outcome(name).result for name in checks] == ["passed", "not run", "not run"]
        assert later.outcome("kept").earlier_commit == first.commit[:12]
        earlier = later


def test_the_table_shows_a_result_and_no_progress_line(root, capsys):
    results(root, {"soak": "echo 361 rounds; echo '  57:00  soak'"})
    assert capsys.readouterr().out.splitlines()[-2].endswith("361 rounds")


def test_it_runs_every_stage_of_the_tests():
    assert all(f"--stage {name} " in CHECKS[name] for name in run_tests.STAGES)


@pytest.mark.parametrize("change", ["touch new", COMMIT], ids=["file", "commit"])
def test_a_change_of_the_work_tree_ends_it(root, change):
    assert results(root, {"changes": change, "next": "true"}) == (False, ["stopped", "not run"])


def test_the_environment_selects_no_other_program(root, monkeypatch):
    monkeypatch.setenv("MOLDAU", "other")
    assert results(root, {"own": 'test -z "$MOLDAU"'}) == (True, ["passed"])


def test_only_a_check_that_has_passed_forgets_its_parts(root):
    checks = {"twice": 'test -e "$PASSED_PARTS" || { mkdir "$PASSED_PARTS"; false; }'}
    assert [results(root, checks, "twice")[0] for _ in range(3)] == [False, True, False]


def run_part(root, monkeypatch, command):
    """Returns whether the command ran, and the outcomes of the run."""
    monkeypatch.setattr(run_tests, "ROOT", root)
    monkeypatch.setattr(run_tests, "LOGS", root / "build")
    (root / "build").mkdir(exist_ok=True)
    (root / "build/ran").unlink(missing_ok=True)
    run = run_tests.Run(PassedParts(root, root / "build/parts"))
    run.part(run_tests.Part("cases", ["sh", "-c", f"touch build/ran; echo '<testcase/>' >{{report}}; {command}"]))
    return (root / "build/ran").exists(), [result.outcome for result in run.results]


def test_a_part_that_has_passed_counts_again_only_on_the_same_commit(root, monkeypatch):
    assert run_part(root, monkeypatch, "false") == (True, ["passed", "failed"])
    assert run_part(root, monkeypatch, "true") == (True, ["passed"])
    assert run_part(root, monkeypatch, "true") == (False, ["passed"])
    subprocess.run(COMMIT.split(), cwd=root, check=True)
    assert run_part(root, monkeypatch, "true") == (True, ["passed"])


def test_a_part_is_not_kept_if_the_work_tree_has_changed(root, monkeypatch):
    run_part(root, monkeypatch, "touch new")
    (root / "new").unlink()
    assert run_part(root, monkeypatch, "true") == (True, ["passed"])


@pytest.mark.parametrize("check", ["pipelines", "arm64"])
def test_only_their_own_check_runs_the_cases_of(check):
    def collected(command):
        listed = subprocess.run([*command, "--list", "-qq"], cwd=run_tests.ROOT, capture_output=True, text=True)
        assert listed.returncode in (pytest.ExitCode.OK, pytest.ExitCode.NO_TESTS_COLLECTED), listed.stdout
        return listed.returncode == pytest.ExitCode.OK
    arguments = CHECKS[check].partition("./dev pytest ")[2].split()
    assert collected([sys.executable, "-m", "pytest", *arguments])
    any_case = run_tests.cases("any case", "(full or not full)", 0, *arguments)
    assert not collected([word for word in any_case.command if "{report}" not in word])
