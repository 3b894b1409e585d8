"""Runs clang-tidy on C++ files. A clean result is cached by the content of the file and of the project's headers that it includes."""
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Sequence

from user_cache import CACHE, digest, locked

ROOT = pathlib.Path(__file__).resolve().parent.parent
PROGRAM = "clang-tidy-16"
CONFIG = ROOT / ".clang-tidy"
GENERATED = ROOT / "build" / "check" / "generated"
INCLUDE_FOLDERS = (ROOT / "src", GENERATED, ROOT)
INCLUDE = re.compile(r'^\s*#\s*include\s+"([^"]+)"', re.MULTILINE)
FLAGS = ("-std=c++2b", "-Wno-everything", "-U__cpp_concepts", "-D__cpp_concepts=202002L", '-DMOLDAU_TESTDATA=""', '-DMOLDAU_VERSION=""')
# How far the analyzer explores each function. Its default of 225,000 takes minutes a file; every assertion of a test is a branch.
MAX_NODES, MAX_NODES_IN_TESTS = 20_000, 2_000


def check_clang_tidy(files: Sequence[pathlib.Path]) -> list[str]:
    """A header is checked with the given sources that include it, or by itself if there are none."""
    with locked("check-schema"):
        subprocess.run([sys.executable, ROOT / "tools" / "compile_schema.py", "--schema", ROOT / "schema", "--out", GENERATED], check=True)
    version = subprocess.run([PROGRAM, "--version"], capture_output=True, text=True, check=True).stdout.splitlines()[0]
    includes = {path: included_by(path) for path in files}
    covered = {header for path in files if path.suffix == ".cc" for header in includes[path]}

    def check(path: pathlib.Path) -> list[str]:
        headers = "|".join(re.escape(f"/{header.parent.name}/{header.name}") + "$" for header in includes[path] if header in includes)
        clean = CACHE / "clang-tidy" / digest([version, CONFIG, *flags(path), headers, path, *includes[path]])
        if clean.exists():
            return []
        findings = run_clang_tidy(path, headers)
        if not findings:
            clean.parent.mkdir(parents=True, exist_ok=True)
            clean.touch()
        return findings

    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        return list(dict.fromkeys(line for lines in pool.map(check, [path for path in files if path not in covered]) for line in lines))


def flags(path: pathlib.Path) -> list[str]:
    max_nodes = MAX_NODES_IN_TESTS if path.name.endswith("_test.cc") else MAX_NODES
    return [*FLAGS, "-xc++", "-Xclang", "-analyzer-config", "-Xclang", f"max-nodes={max_nodes}"]


def included_by(path: pathlib.Path) -> list[pathlib.Path]:
    """The project's headers that the file includes, directly or not."""
    found = [path]
    for file in found:
        for name in INCLUDE.findall(file.read_text(errors="replace")):
            header = next((folder / name for folder in (file.parent, *INCLUDE_FOLDERS) if (folder / name).is_file()), None)
            if header and header not in found:
                found.append(header)
    return found[1:]


def run_clang_tidy(path: pathlib.Path, header_filter: str) -> list[str]:
    if path.suffix == ".h":  # as the main file, its "#pragma once" would be an error
        source = GENERATED.parent / f"{path.parent.name}-{path.stem}.cc"
        source.write_text(f'#include "{path}"\n')
        return run_clang_tidy(source, "|".join(filter(None, [header_filter, re.escape(str(path))])))
    done = subprocess.run([PROGRAM, "--quiet", f"--config-file={CONFIG}", f"--header-filter={header_filter}", path, "--",
                           *flags(path), *(f"-I{folder}" for folder in INCLUDE_FOLDERS)],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode == 0:
        return []
    errors = [line.removeprefix(f"{ROOT}/") for line in done.stdout.splitlines() if ": error: " in line]
    return errors or [f"{path}: {PROGRAM} exited with {done.returncode}: {done.stdout[-500:]}"]
