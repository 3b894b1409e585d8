"""Runs clang-tidy on C++ files. A clean result is cached by the content of the file and of the project's headers that it includes."""
import concurrent.futures
import functools
import os
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable, Sequence

from progress import showing
from user_cache import CACHE, digest, locked

ROOT = pathlib.Path(__file__).resolve().parent.parent
PROGRAM = "clang-tidy-22"  # it skips system headers, and so takes two fifths less time than 16
CONFIG = ROOT / ".clang-tidy"
GENERATED = ROOT / "build" / "check" / "generated"
INCLUDE_FOLDERS = (ROOT / "src", GENERATED, ROOT)
INCLUDE = re.compile(r'^\s*#\s*include\s+"([^"]+)"', re.MULTILINE)
FLAGS = ("-std=c++2b", "-Wno-everything", "-U__cpp_concepts", "-D__cpp_concepts=202002L", '-DMOLDAU_TESTDATA=""', '-DMOLDAU_VERSION=""')
# How far the analyzer explores each function. Its default of 225,000 takes minutes a file; every assertion of a test is a branch.
MAX_NODES, MAX_NODES_IN_TESTS = 20_000, 2_000
BATCH_SIZE = 24


def check_clang_tidy(files: Sequence[pathlib.Path]) -> list[str]:
    """A header is checked with the given sources that include it, or by itself if there are none."""
    with locked("check-schema"):
        subprocess.run([sys.executable, ROOT / "tools" / "compile_schema.py", "--schema", ROOT / "schema", "--out", GENERATED], check=True)
    version = subprocess.run([PROGRAM, "--version"], capture_output=True, text=True, check=True).stdout.splitlines()[0]
    direct = functools.cache(directly_included_by)
    includes = {path: included_by(path, direct) for path in files}
    covered = {header for path in files if path.suffix == ".cc" for header in includes[path]}

    def new_headers(path: pathlib.Path) -> list[pathlib.Path]:
        return [header for header in includes[path] if header in includes]

    def marker(path: pathlib.Path) -> pathlib.Path:
        return CACHE / "clang-tidy" / digest([version, CONFIG, *flags(path), path_pattern(new_headers(path)), path, *includes[path]])

    def check(batch: list[pathlib.Path]) -> list[str]:
        markers = {path: marker(path) for path in batch}
        findings = run_clang_tidy(batch, [header for path in batch for header in new_headers(path)])
        if len(batch) > 1 and not all(is_located(line, includes) and "clang-diagnostic-error" not in line for line in findings):
            middle = len(batch) // 2
            return check(batch[:middle]) + check(batch[middle:])  # such as two files with the same private name
        suspects = [path for path in batch if findings and (len(batch) == 1 or any(is_located(line, [path, *includes[path]]) for line in findings))]
        for path in set(batch) - set(suspects):
            markers[path].parent.mkdir(parents=True, exist_ok=True)
            markers[path].touch()
        if len(batch) > 1 and any("[clang-analyzer-" in line for line in findings):
            return [line for path in suspects for line in check([path])]  # it follows calls into other files, so the batch sways it
        return findings

    unchecked = [path for path in files if path not in covered and not marker(path).exists()]
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        runs = [pool.submit(check, batch) for batch in batches(unchecked)]
        with showing("clang-tidy", lambda: f"{sum(run.done() for run in runs)} of {len(runs)} batches"):
            return list(dict.fromkeys(line for run in runs for line in run.result()))


def batches(files: Sequence[pathlib.Path]) -> list[list[pathlib.Path]]:
    """Most of the time goes into the headers, so the sources of a library are checked together, and so are its tests."""
    groups: dict[tuple[pathlib.Path, bool], list[pathlib.Path]] = {}
    for path in sorted(files):
        is_program = path.stem.endswith(("_fuzz", "_bench")) or path.stem == "main"
        library = next((folder for folder in path.parents if folder.parent == ROOT / "src"), path.parent)
        groups.setdefault((path if is_program else library, path.stem.endswith("_test")), []).append(path)
    return [group[first:first + BATCH_SIZE] for group in groups.values() for first in range(0, len(group), BATCH_SIZE)]


def path_pattern(files: Iterable[pathlib.Path]) -> str:
    return "|".join(re.escape(f"/{path.parent.name}/{path.name}") + "$" for path in files)


def is_located(finding: str, files: Iterable[pathlib.Path]) -> bool:
    return (ROOT / finding.split(":")[0]).resolve() in {path.resolve() for path in files}


def flags(path: pathlib.Path) -> list[str]:
    max_nodes = MAX_NODES_IN_TESTS if path.name.endswith("_test.cc") else MAX_NODES
    return [*FLAGS, "-xc++", "-Xclang", "-analyzer-config", "-Xclang", f"max-nodes={max_nodes}"]


def directly_included_by(file: pathlib.Path) -> list[pathlib.Path]:
    headers = (next((folder / name for folder in (file.parent, *INCLUDE_FOLDERS) if (folder / name).is_file()), None)
               for name in INCLUDE.findall(file.read_text(errors="replace")))
    return [header for header in headers if header]


def included_by(path: pathlib.Path, direct: Callable[[pathlib.Path], list[pathlib.Path]]) -> list[pathlib.Path]:
    """The project's headers that the file includes, directly or not."""
    found, seen = [path], {path}
    for file in found:
        for header in direct(file):
            if header not in seen:
                seen.add(header)
                found.append(header)
    return found[1:]


def run_clang_tidy(batch: Sequence[pathlib.Path], headers: Sequence[pathlib.Path]) -> list[str]:
    with tempfile.TemporaryDirectory() as folder:
        source = pathlib.Path(folder) / "UnifiedSource.cc"  # with this name, the analyzer also explores the included sources
        source.write_text("".join(f'#include "{path}"  // NOLINT(bugprone-suspicious-include)\n' for path in batch))
        done = subprocess.run([PROGRAM, "--quiet", f"--config-file={CONFIG}", f"--header-filter={path_pattern(dict.fromkeys([*batch, *headers]))}",
                               source, "--", *flags(batch[0]), *(f"-I{folder}" for folder in INCLUDE_FOLDERS)],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode == 0:
        return []
    errors = [line.removeprefix(f"{ROOT}/") for line in done.stdout.splitlines() if ": error: " in line]
    return errors or [f"{PROGRAM} exited with {done.returncode} on {batch[0]}: {done.stdout[-500:]}"]
