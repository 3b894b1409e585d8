"""What parallel runs and sanitizer runs rely on."""
import os
import sys

import pytest
from harness import ROOT, sanitizers
from harness.processes import free_port, run


def test_two_processes_never_get_the_same_port():
    ours = {free_port() for _ in range(200)}
    other = run([sys.executable, "-c", "from harness.processes import free_port; print(*(free_port() for _ in range(500)))"],
                cwd=ROOT / "tests", check=True)
    theirs = set(map(int, other.stdout.split()))
    assert len(ours) == 200 and len(theirs) == 500
    assert not ours & theirs


@pytest.mark.parametrize("env", ["None", "{}"])
def test_no_process_inherits_cloud_settings(env):
    script = f"from harness.processes import run; print(run(['/usr/bin/env'], env={env}).stdout)"
    printed = run([sys.executable, "-c", script], cwd=ROOT / "tests", env={**os.environ, "AWS_PROFILE": "production"}, check=True).stdout
    assert {line for line in printed.splitlines() if line.startswith("AWS_")} == {
        "AWS_EC2_METADATA_DISABLED=true", "AWS_SHARED_CREDENTIALS_FILE=/dev/null", "AWS_CONFIG_FILE=/dev/null"}


@pytest.mark.parametrize(("sanitizer", "code", "report"), [
    ("address,undefined", "int main() { int* p = new int; delete p; return *p; }", "heap-use-after-free"),
    ("address,undefined", "int main(int n, char**) { return n + 2147483647; }", "signed integer overflow"),
    ("thread", '#include <pthread.h>\nint main() { pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER; '
               "pthread_mutex_unlock(&m); }", "unlock of an unlocked mutex"),
], ids=["asan", "ubsan", "tsan"])
def test_sanitizer_report_of_a_child_fails_the_case(tmp_path, sanitizer, code, report):
    run(["clang++-16", f"-fsanitize={sanitizer}", "-xc++", "-", "-o", tmp_path / "planted"], input=code.encode(), check=True)
    before = dict(os.environ)
    with pytest.raises(AssertionError, match=report), sanitizers.no_reports(tmp_path / "report"):
        run([tmp_path / "planted"])
    assert dict(os.environ) == before
