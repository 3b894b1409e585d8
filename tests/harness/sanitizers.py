"""Collects the sanitizer reports of all processes that a case starts. A report fails the case even if the process was killed later."""
import contextlib
import os
import unittest.mock

VARIABLES = ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS")


@contextlib.contextmanager
def no_reports(prefix):
    """Processes that start within the block write their reports to the files `prefix`.PID."""
    with unittest.mock.patch.dict(os.environ, {name: f"{os.environ.get(name, '')}:log_path={prefix}" for name in VARIABLES}):
        try:
            yield
        finally:
            reports = [path.read_text(errors="replace")[:8000] for path in sorted(prefix.parent.glob(f"{prefix.name}.*"))]
            if reports:
                raise AssertionError("a sanitizer reported:\n" + "\n".join(reports))
