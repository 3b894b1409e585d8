#!/usr/bin/env python3
"""Bundles the web console's unit tests (console/src/**/*.test.ts) and runs them with Node.js."""
import argparse
import pathlib
import subprocess
import sys

from console_workspace import CONSOLE, esbuild, workspace


def run_unit_tests(sources: pathlib.Path, report: pathlib.Path | None) -> int:
    """Returns the exit code of the test runner."""
    reporters = ["--test-reporter=spec", "--test-reporter-destination=stdout"]
    if report:
        reporters += ["--test-reporter=junit", f"--test-reporter-destination={report.resolve()}"]
    with workspace(sources, with_checkers=False) as folder:
        tests = sorted(path.relative_to(folder / "src") for path in (folder / "src").rglob("*.test.ts"))
        if not tests:
            raise SystemExit(f"{sources} has no *.test.ts files")
        esbuild(folder, *(f"src/{test}" for test in tests), "--platform=node", "--format=esm", "--sourcemap=inline", "--outbase=src", "--outdir=out")
        bundles = [f"out/{test.with_suffix('.js')}" for test in tests]
        return subprocess.run(["node", "--enable-source-maps", "--test", *reporters, *bundles], cwd=folder).returncode


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--junit", type=pathlib.Path, metavar="FILE", help="also write a JUnit report")
    sys.exit(run_unit_tests(CONSOLE / "src", parser.parse_args().junit))
