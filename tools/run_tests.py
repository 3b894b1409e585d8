#!/usr/bin/env python3
"""`./dev test`: builds, runs ctest and pytest, and prints each part's time. The last line is `N passed, N failed`."""
import argparse
import concurrent.futures
import dataclasses
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence

import long_tests
from junit import Result, read_junit
from passed_parts import PassedParts
from progress import showing, status_in
from python_tools import program

ROOT = pathlib.Path(__file__).resolve().parent.parent
BUILD = ROOT / "build"
LOGS = BUILD / "test-logs"
CORES = len(os.sched_getaffinity(0))
QUICK_WORKERS = min(3 * CORES, 16)  # most cases only wait
SLOW_WORKERS = min(2 * CORES, 6)    # many start JVMs, which need CPU and up to 3 GB a case
PART_LIMIT_S = 5400
BACKGROUND_LIMIT_S = 3 * PART_LIMIT_S  # such a part may get hardly any CPU until the others have ended
SIMULATION = r"^sim_test/(ClusterRunTest\.NoInvariant|SlowCluster|(Slow)?ForcedFeature)"
SIMULATED_CLUSTERS = "^sim_test"
SLOW_SIMULATION = r"^sim_test/Slow(Cluster|ForcedFeature)"
# Each takes a minute or more under ASan. The first seed, which runs, reaches the same code.
MORE_CLEANER_CRASHES = r"CleaningCrash\.(AtEveryCall/[1-9]|DuringRecovery)"
# ASan records a stack for every allocation. For whole stacks in a report, run the failed test by hand.
SHORT_STACKS = "malloc_context_size=4"
FOLDERS = {"run_wire": "tests/wire", "run_compat": "tests/compat"}
CHECKS = "tests/checks"  # they need clang, so they belong to ./dev check
PACKAGING = "tests/compat/packaging"
UPGRADE = "tests/compat/storage/test_rolling_upgrade.py"
THREAD_SANITIZER_CASES = ("nodes_of_both_roles_killed_in_turn", "a_rolling_restart_in_order", "replicated_and_leaders_killed",
                          "console_logs_users_in_and_obeys_acls", "console_follows_a_reassignment",
                          "share_acceptances_survive_a_killed_leader", "next_leader_writes_the_dead_letters_of_a_killed_one",
                          "a_new_replica_takes_epochs_and_producers_from_the_bucket", "a_new_leader_continues_the_uploads",
                          "a_follower_commits_to_its_journal_before_it_acknowledges", "records_and_offsets_survive_kills_on_16_lanes")
SLOW_ADDRESS_SANITIZER_CASES = ("large_requests_about_groups", "large_requests_of_administrators", "large_requests_to_the_controller",
                                "large_requests_about_records", *(f"broker_keys_at_their_extremes_{group}" for group in range(1, 7)))
CONSOLE_API_CASES = [f"tests/compat/console/cases_console_{name}.py"
                     for name in ("access", "brokers", "driver", "gate", "groups", "records", "reports", "schemas", "topics")]


@dataclasses.dataclass(frozen=True)
class Part:
    """One command. In its arguments, {report} stands for its JUnit report; without one, the part counts as one test."""
    name: str
    command: Sequence[str]
    environment: Mapping[str, str] = dataclasses.field(default_factory=dict)
    is_test: bool = True  # a preparation counts only if it fails


class Run:
    def __init__(self, passed: PassedParts | None = None) -> None:
        self.passed = passed
        self.results: list[Result] = []
        self.times: list[str] = []

    def part(self, part: Part, nice: int = 0) -> bool:
        """Runs the part, prints its failures and its time, and returns whether it passed."""
        log = LOGS / f"{part.name.replace(' ', '-')}.log"
        report = log.with_suffix(".xml")
        if self.passed and (earlier := self.passed.results(report)):
            self.record(f"{part.name} (earlier)", earlier, 0)
            return True
        report.unlink(missing_ok=True)
        command = [word.replace("{report}", str(report)) for word in part.command]
        has_report = command != list(part.command)
        print(f"== {part.name} (output in {log.relative_to(ROOT)})", flush=True)
        started = time.monotonic()
        limit = BACKGROUND_LIMIT_S if nice else PART_LIMIT_S
        with open(log, "w") as output, showing(part.name, lambda: status_in(log)):
            code = subprocess.run(["nice", "-n", str(nice), "timeout", "--foreground", "--kill-after=30", str(limit), *command],
                                  cwd=ROOT, env={**os.environ, **part.environment}, stdin=subprocess.DEVNULL, stdout=output,
                                  stderr=subprocess.STDOUT).returncode
        results = read_junit(report)
        if (code != 0 and not count(results, "failed")) or (has_report and not results):
            results.append(Result(part.name, "failed", f"{log.read_text(errors='replace')[-6000:]}\nexit code {code}, {len(results)} tests"))
        elif part.is_test and not has_report:
            results.append(Result(part.name, "passed"))
        if self.passed and has_report and not count(results, "failed"):
            self.passed.keep(report)
        self.record(part.name, results, time.monotonic() - started)
        return not count(results, "failed")

    def record(self, name: str, results: list[Result], seconds: float) -> None:
        lines = [f"FAILED {result.name}\n{result.message}" for result in results if result.outcome == "failed"]
        lines += [f"   {result.seconds:4.0f} s  {result.name}" for result in sorted(results, key=lambda r: -r.seconds)[:5] if result.seconds >= 20]
        self.results += results
        self.times.append(f"{name:32}{seconds:6.0f} s" + (f"  {len(results)} tests" if results else ""))
        print("\n".join([*lines, f"   {self.times[-1]}"]), flush=True)

    def parts(self, *parts: Part, background: Part | None = None) -> bool:
        """Runs the parts in order, and returns whether the background part passed. That part must not depend on time: it gets only
        the CPU that the others leave."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            pending = pool.submit(self.part, background, 19) if background else None
            for part in parts:
                self.part(part)
            return pending.result() if pending else True

    def finish(self, seconds: float) -> int:
        print("\n".join(["", *self.times, f"{'total':32}{seconds:6.0f} s"]))
        for result in self.results:
            if result.outcome == "skipped":
                print(f"open: {result.name}: {result.message}")
            elif result.outcome == "failed":
                print(f"failed: {result.name}")
        print(f"{count(self.results, 'passed')} passed, {count(self.results, 'failed')} failed")
        return 1 if count(self.results, "failed") else 0


def count(results: Sequence[Result], outcome: str) -> int:
    return sum(result.outcome == outcome for result in results)


def build(preset: str, *targets: str) -> Part:
    return Part(" ".join(["build", preset, *targets[:1]]), [str(ROOT / "dev"), "build", preset, *targets], is_test=False)


def ctest(name: str, preset: str, include: str = ".", exclude: Sequence[str] = (), environment: Mapping[str, str] | None = None) -> Part:
    limit = BACKGROUND_LIMIT_S if include in (SIMULATION, SLOW_SIMULATION) else 3600
    return Part(name, ["ctest", "--test-dir", str(BUILD / preset), "--parallel", str(CORES), "--timeout", str(limit), "--output-on-failure",
                       "--output-junit", "{report}", "-R", include, "-E", "|".join(exclude) or "^$"], environment or {})


def pytest(name: str, markers: str, workers: int, *arguments: str, environment: Mapping[str, str] | None = None) -> Part:
    return Part(name, [program("python"), "-m", "pytest", "-v", "--durations=30", "--junitxml={report}", "-m", markers,
                       "-n", str(workers), "--maxschedchunk=1", *arguments], environment or {})


def exactly(cases: Sequence[str]) -> list[str]:
    return ["--exactly", *(f"--case={name}" for name in cases)]


def check() -> Part:
    return Part("check", [sys.executable, str(ROOT / "tools" / "lint.py")])


def console_unit_tests() -> Part:
    return Part("console unit tests", [sys.executable, str(ROOT / "tools" / "console_tests.py"), "--junit={report}"])


def fuzzing(flags: Sequence[str]) -> Part:
    return pytest("fuzzing", "fuzz", CORES, "tests/fuzz", *flags)


def cases(name: str, markers: str, workers: int, *flags: str) -> Part:
    return pytest(name, f"{markers} and not fuzz and not pipeline and not emulated", workers, f"--ignore={CHECKS}", *flags)


def checks_tests() -> Part:
    return pytest("tests of the checks", "", CORES, CHECKS)


def run_quick(run: Run) -> None:
    if not run.part(build("release", "moldau", "loadgen", "call_counter")):
        return
    quick_cases = cases("cases", "not long and not alone and not full", QUICK_WORKERS)
    if run.parts(console_unit_tests(), quick_cases, background=build("release", "quick_tests")):
        run.part(ctest("unit tests", "release", exclude=[SIMULATED_CLUSTERS, "/Slow", *long_tests.unit_test_patterns()]))
    run.part(cases("cases that run alone", "alone and not long and not full", 0))


def run_long(run: Run) -> None:
    if not run.part(build("release", "all", "loadgen", "call_counter")):
        return
    run.part(ctest("long unit tests", "release", "|".join([SIMULATED_CLUSTERS, *long_tests.unit_test_patterns()]), [SIMULATION, "/Slow"]))
    run.parts(cases("long cases", "long and not alone and not full", QUICK_WORKERS), background=ctest("simulation", "release", SIMULATION, ["/Slow"]))
    run.part(cases("long cases that run alone", "alone and long and not full", 0))


def run_slow_units(run: Run) -> None:
    if run.part(build("release", "all")):
        run.part(ctest("slow unit tests", "release", "/Slow", [SIMULATION]))
        run.part(ctest("slow simulation", "release", SLOW_SIMULATION))


def run_slow_cases(run: Run) -> None:
    if not run.part(build("release", "all", "loadgen", "call_counter")):
        return
    run.part(Part("install Kafka and clients", [sys.executable, "tests/clients/install.py"], is_test=False))
    others = [f"--deselect={path}" for path in (PACKAGING, UPGRADE)]
    run.part(cases("slow cases", "full and not alone", SLOW_WORKERS, "--all", *others))
    run.part(cases("slow cases that run alone", "full and alone", 0, "--all", *others))


def run_upgrade(run: Run) -> None:
    if run.part(build("release", "moldau")):
        run.part(cases("rolling upgrades", "full", 0, "--all", UPGRADE))


def run_packages(run: Run) -> None:
    if run.part(Part("build packages", [str(ROOT / "dev"), "package"], is_test=False)):
        run.part(cases("cases of the packages", "full", CORES, "--all", PACKAGING))


def run_sanitized_units(run: Run) -> None:
    if not run.part(build("asan")):
        return
    # scale_test.cc replaces operator new and delete with malloc and free, but not their nothrow forms.
    units = {"ASAN_OPTIONS": f"{SHORT_STACKS}:alloc_dealloc_mismatch=0", "UBSAN_OPTIONS": "print_stacktrace=1", "MOLDAU_SEEDS": "5"}
    run.part(ctest("asan unit tests", "asan", exclude=[SIMULATION, "/Slow", MORE_CLEANER_CRASHES, "QuorumSearch"], environment=units))


def run_sanitized_cases(run: Run, slow: bool = False) -> None:
    if not (run.part(build("asan")) and run.part(build("tsan", "moldau"))):
        return
    simulation = {"ASAN_OPTIONS": SHORT_STACKS, "UBSAN_OPTIONS": "print_stacktrace=1", "MOLDAU_SEEDS": "200"}
    # Freed memory in the quarantine counts as resident, and some cases limit a node's resident memory.
    asan = {"MOLDAU": str(BUILD / "asan" / "moldau"), "ASAN_OPTIONS": f"{SHORT_STACKS}:quarantine_size_mb=16", "UBSAN_OPTIONS": "print_stacktrace=1"}
    tsan = {"MOLDAU": str(BUILD / "tsan" / "moldau"), "TSAN_OPTIONS": "second_deadlock_stack=1"}
    run.parts(pytest("asan wire cases", "not alone", SLOW_WORKERS, "tests/wire", "--sanitized", environment=asan),
              pytest("asan slow wire cases", "", CORES, "tests/wire", "--sanitized", *exactly(SLOW_ADDRESS_SANITIZER_CASES), environment=asan),
              pytest("asan console cases", "not alone and not full", SLOW_WORKERS, *CONSOLE_API_CASES, "--sanitized", environment=asan),
              pytest("tsan cluster", "", 0, "--sanitized", *exactly(THREAD_SANITIZER_CASES), environment=tsan),
              background=ctest("asan simulation", "asan", SIMULATION, ["/Slow"], simulation))
    run.part(pytest("asan wire cases that run alone", "alone", 0, "tests/wire", "--sanitized", environment=asan))
    run.part(fuzzing(["--all"] if slow else []))


# What --all adds, and what --sanitize runs. Each stage is a check of ./dev release-check, and must take less than an hour.
SLOW_STAGES = {"slow-units": run_slow_units, "slow-cases": run_slow_cases, "upgrade": run_upgrade, "packages": run_packages}
STAGES: dict[str, Callable[[Run], None]] = {**SLOW_STAGES, "sanitized-units": run_sanitized_units, "sanitized-cases": run_sanitized_cases}


def run_named(run: Run, name: str, slow: bool) -> None:
    flags = ["--all"] if slow else []
    if name == "check":
        run.part(check())
    elif name == "run_checks":
        run.part(checks_tests())
    elif name == "run_console":
        run.part(console_unit_tests())
    elif name == "run_fuzz":
        if run.part(build("asan", "fuzzers")):
            run.part(fuzzing(flags))
    elif name.endswith("_test"):
        if run.part(build("release", name)):
            run.part(ctest(name, "release", f"^{name}/", [] if slow else ["/Slow"]))
    elif run.part(build("release", "moldau")):
        if name in FOLDERS:
            run.parts(pytest(name, "not alone and not pipeline", SLOW_WORKERS, FOLDERS[name], *flags),
                      pytest(f"{name} alone", "alone", 0, FOLDERS[name], *flags))
        else:
            run.part(pytest("chosen cases", "not fuzz", 0, "-k", name))


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev test", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME",
                        help="check, run_checks, run_wire, run_compat, run_fuzz, run_console, a binary such as log_test, or a case")
    parser.add_argument("-k", action="append", default=[], metavar="EXPRESSION", help="the cases of tests/ that pytest's -k picks")
    parser.add_argument("--long", action="store_true", help="only the long tests, which CI runs too: tests/long_tests.txt and the simulator's seeds")
    parser.add_argument("--all", action="store_true", help="also the long and the slow tests: Apache Kafka nodes, all clients, 2,000 seeds")
    parser.add_argument("--sanitize", action="store_true", help="under ASan, UBSan and TSan, and the fuzzers; --all fuzzes longer")
    parser.add_argument("--stage", choices=STAGES, help="only one stage of --all or --sanitize")
    parser.add_argument("--resume", type=pathlib.Path, metavar="FOLDER",
                        help="skip the parts whose reports in that folder have passed on this commit; one folder for each kind of run")
    options = parser.parse_args()
    names = options.names + options.k
    if options.sanitize and names:
        parser.error("--sanitize takes no names")
    if options.long and (names or options.all or options.sanitize):
        parser.error("--long takes no names, and neither --all nor --sanitize")
    if options.stage and (names or options.all or options.sanitize or options.long):
        parser.error("--stage takes no names, and none of --all, --sanitize and --long")
    if options.resume and names:
        parser.error("--resume takes no names")
    LOGS.mkdir(parents=True, exist_ok=True)
    run, started = Run(PassedParts(ROOT, options.resume) if options.resume else None), time.monotonic()
    if options.stage:
        STAGES[options.stage](run)
    elif options.sanitize:
        run_sanitized_units(run)
        run_sanitized_cases(run, options.all)
    elif options.long:
        run_long(run)
    elif not names:
        run_quick(run)
        if options.all and not any(result.name.startswith("build") for result in run.results):  # a build has a result only if it fails
            run_long(run)
            for stage in SLOW_STAGES.values():
                stage(run)
    for name in names:
        run_named(run, name, options.all)
    return run.finish(time.monotonic() - started)


if __name__ == "__main__":
    sys.exit(main())
