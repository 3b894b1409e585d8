"""The progress lines of ./dev."""
import subprocess
import sys

import progress
import pytest
from harness.waiting import wait_until


def test_a_silent_step_is_reported(capsys):
    with progress.showing("waiting", lambda: "3 of 5", interval_s=0.01):
        wait_until(lambda: "  waiting: 3 of 5\n" in capsys.readouterr().err, 10, "a progress line")


@pytest.mark.parametrize(("text", "status"), [
    ("[gw0] [  4%] PASSED a\n[gw1] [ 12%] PASSED b\n", "12%"),
    ("  17/2838 Test   #17: a ... Passed\n      Start 18: b\n", "17/2838"),
    ("   0:10  build release: 12 of 82 steps\n", "build release: 12 of 82 steps"),
    ("", ""),
], ids=["pytest", "ctest", "nested", "empty"])
def test_the_latest_status_of_a_log_is_found(tmp_path, text, status):
    (tmp_path / "log").write_text(text)
    assert progress.status_in(tmp_path / "log") == status


def test_a_failed_build_keeps_its_output_and_exit_code(tmp_path):
    (tmp_path / "build.ninja").write_text("rule broken\n  command = expr 40 + 2 && false\nbuild out: broken\n")
    done = subprocess.run([sys.executable, progress.__file__, "build", "ninja", "-C", tmp_path], capture_output=True, text=True, check=False)
    assert done.returncode == 1 and "42" in done.stdout.splitlines() and "[1/1]" not in done.stdout
