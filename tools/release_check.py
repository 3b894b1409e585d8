#!/usr/bin/env python3
"""Runs every check of a release in turn, and ends with a table. On the same commit, it skips those that have passed."""
import argparse
import contextlib
import dataclasses
import functools
import json
import os
import pathlib
import shutil
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence

from passed_parts import clean_commit
from progress import last_result_line, showing, status_in
from user_cache import CACHE

ROOT = pathlib.Path(__file__).resolve().parent.parent


def stage(name: str) -> str:
    return f'./dev test --stage {name} --resume "$PASSED_PARTS"'


# With empty caches, the long builds would take the checks that follow them beyond an hour. So they are checks of their own.
CHECKS = {
    "check": "./dev check",
    "tests": ".ci/run",
    "clients": "python3 tests/clients/install.py",
    "slow-cases": stage("slow-cases"),
    "slow-units": stage("slow-units"),
    "upgrade": stage("upgrade"),
    "pipelines": "./dev build && ./dev pytest --all tests/compat/pipelines",
    "package-build": "./dev package",
    "packages": stage("packages"),
    "arm64-build": "./dev build release moldau moldau_portable && ./dev build arm64 moldau_portable format_tests",
    "arm64": "./dev pytest --all tests/compat/arm64",
    "sanitizer-build": "./dev build asan && ./dev build tsan moldau",
    "sanitized-units": stage("sanitized-units"),
    "sanitized-cases": stage("sanitized-cases"),
    "planted": "./dev planted",
    "planted-nodes": "./dev planted --processes",
    "seeds": "./dev sim MINUTES=30",
    "soak": './dev soak 55 "$(date +%s)"',
    "fresh-debian": "python3 tests/system/fresh_debian.py",
}


@dataclasses.dataclass(frozen=True)
class Outcome:
    result: str = "not run"
    minutes: float = 0
    last_line: str = ""
    earlier_commit: str = ""  # on which it has passed, if the result was taken over


class ReleaseCheck:
    """Keeps the logs and outcomes of one commit."""

    def __init__(self, root: pathlib.Path, commit: str, checks: Mapping[str, str], results: pathlib.Path) -> None:
        self.root, self.commit, self.checks = root, commit, checks
        self.folder = results / commit[:12]
        self.folder.mkdir(parents=True, exist_ok=True)

    def outcome(self, name: str) -> Outcome:
        try:
            return Outcome(**json.loads((self.folder / f"{name}.json").read_text()))
        except (FileNotFoundError, ValueError):
            return Outcome()

    def _store(self, name: str, outcome: Outcome) -> None:
        (self.folder / f"{name}.json").write_text(json.dumps(dataclasses.asdict(outcome)))

    def take_over(self, earlier: "ReleaseCheck", affected: Sequence[str]) -> None:
        """After a small fix, the checks that it cannot affect keep the results that they have passed with."""
        for name in self.checks:
            outcome = earlier.outcome(name)
            if name not in affected and outcome.result == "passed" and self.outcome(name) == Outcome():
                self._store(name, dataclasses.replace(outcome, earlier_commit=outcome.earlier_commit or earlier.commit[:12]))

    def run(self, names: Sequence[str]) -> None:
        """Without names, it runs the checks that have not passed."""
        for name in names or [name for name in self.checks if self.outcome(name).result != "passed"]:
            if self.outcome(name).result == "passed":
                shutil.rmtree(self.folder / name, ignore_errors=True)
            self._store(name, Outcome("stopped"))
            outcome = self._execute(name)
            if clean_commit(self.root) != self.commit:
                self._store(name, Outcome("stopped", outcome.minutes, "the work tree changed meanwhile"))
                return
            self._store(name, outcome)
            print(f"   {outcome.result}: {outcome.last_line}", flush=True)

    def _execute(self, name: str) -> Outcome:
        log, started = self.folder / f"{name}.log", time.monotonic()
        print(f"== {name} (output in {log})", flush=True)
        # Such variables select another program, or fewer seeds and cases.
        environment = {key: value for key, value in os.environ.items()
                       if key == "MOLDAU_JOBS" or not key.startswith(("MOLDAU", "PYTEST_", "GTEST_"))}
        environment["PASSED_PARTS"] = str(self.folder / name)
        with open(log, "w") as output, showing(name, functools.partial(status_in, log), interval_s=60):
            code = subprocess.call(["sh", "-c", self.checks[name]], cwd=self.root, env=environment, stdin=subprocess.DEVNULL,
                                   stdout=output, stderr=subprocess.STDOUT)
        return Outcome("passed" if code == 0 else "failed", (time.monotonic() - started) / 60, last_result_line(log)[:100])

    def report(self) -> bool:
        """Prints the table, and returns whether all checks have passed."""
        outcomes = {name: self.outcome(name) for name in self.checks}
        print(f"\n{'check':17}{'result':9}{'on commit':14}minutes  last line")
        for name, outcome in outcomes.items():
            commit = "" if outcome == Outcome() else outcome.earlier_commit or self.commit[:12]
            print(f"{name:17}{outcome.result:9}{commit:14}{outcome.minutes:7.0f}  {outcome.last_line}".rstrip())
        passed = sum(outcome.result == "passed" for outcome in outcomes.values())
        print(f"{passed} of {len(outcomes)} checks have passed for commit {self.commit[:12]}")
        return passed == len(outcomes)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev release-check", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"run only these, even if they have passed: {', '.join(CHECKS)}")
    parser.add_argument("--status", action="store_true", help="only print the table")
    parser.add_argument("--since", metavar="COMMIT", help="the checks that are not named keep the results that have passed for that commit")
    options = parser.parse_args()
    if unknown := [name for name in options.names if name not in CHECKS]:
        parser.error(f"no check is named {unknown[0]}; there are {', '.join(CHECKS)}")
    if os.geteuid() != 0 and not options.status:
        parser.error("run this as root, because the cases with networks and disks of their own are skipped otherwise")
    commit = clean_commit(ROOT)
    if commit is None:
        parser.error("commit your changes first, because the results belong to a commit")
    release = ReleaseCheck(ROOT, commit, CHECKS, CACHE / "release-check")
    if options.since:
        found = subprocess.run(["git", "rev-parse", "--verify", "--quiet", "--end-of-options", f"{options.since}^{{commit}}"], cwd=ROOT,
                               capture_output=True, text=True, check=False)
        if found.returncode != 0:
            parser.error(f"{options.since} is not a commit")
        release.take_over(ReleaseCheck(ROOT, found.stdout.strip(), CHECKS, release.folder.parent), options.names)
    if not options.status:
        with contextlib.suppress(KeyboardInterrupt):
            release.run(options.names)
    return 0 if release.report() else 1


if __name__ == "__main__":
    sys.exit(main())
