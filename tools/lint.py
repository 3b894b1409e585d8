#!/usr/bin/env python3
"""Holds the tree to the house's rules: layers, pure folders, names that are given twice, file sizes, sleeps in tests, format,
durations, links. New files also pass clang-tidy, ruff and mypy. The web console passes tsc, ESLint and Prettier.

Prints one line a finding and exits with 1 if there is any.
"""
import pathlib
import re
import shutil
import subprocess
import sys

import new_files
from clang_tidy import check_clang_tidy
from console_checks import check_console, format_console
from doc_links import check_links
from duration_rule import check_durations
from layer_rules import check_layers
from progress import showing
from structure_rules import check_class_sizes
from user_cache import CACHE, digest

ROOT = pathlib.Path(__file__).resolve().parent.parent
SRC = ROOT / "src"
MAX_LINES = 800
MAX_FILES = 40
TYPE = re.compile(r"^(?:class|struct|union|enum class) ([\w:]+)\b[^;]*\{")


def check_names(findings):
    """Two types of one name are one to the linker: it takes the destructor of either for both."""
    first = {}
    for path in sorted(SRC.rglob("*")):
        if path.suffix not in (".cc", ".h") or "testdata" in path.parts:
            continue
        spaces = []
        for line in path.read_text(errors="replace").splitlines():
            if match := re.match(r"namespace ?([\w:]*) ?\{$", line):
                spaces.append(match[1])
            elif line.startswith("}  // namespace"):
                spaces.pop()
            elif spaces and all(spaces) and (match := TYPE.match(line)):
                name = "::".join([*spaces, match[1]])
                if first.setdefault(name, path) != path:
                    findings.append(f"{path.relative_to(ROOT)}: {first[name].relative_to(ROOT)} has a {name}, too")


def check_sizes(findings):
    counts = {}
    for path in sorted(SRC.rglob("*")):
        if path.suffix in (".cc", ".h"):
            lines = path.read_text(errors="replace").count("\n")
            if lines > MAX_LINES:
                findings.append(f"{path.relative_to(ROOT)}: {lines} lines, at most {MAX_LINES}: it holds two things")
            counts[path.parent] = counts.get(path.parent, 0) + 1
    for folder, count in counts.items():
        if count > MAX_FILES:
            print(f"warning: {folder.relative_to(ROOT)} has {count} files. Above {MAX_FILES}, a folder often has two subjects")


def check_tests(findings):
    sleeps = re.compile(r"sleep_for|usleep\(|nanosleep|time\.sleep|this_thread::sleep")
    for path in list(SRC.rglob("*_test.cc")) + list((ROOT / "tests").rglob("*.py")):
        for number, line in enumerate(path.read_text(errors="replace").splitlines(), 1):
            if sleeps.search(line) and "polls a condition" not in line and "the delay is the fault" not in line:
                findings.append(f"{path.relative_to(ROOT)}:{number}: a test sleeps; wait for a condition")


def formatted_files():
    paths = [p for folder in (SRC, ROOT / "bench", ROOT / "packaging") for p in sorted(folder.rglob("*"))]
    return [str(p) for p in paths if p.suffix in (".cc", ".h") and "testdata" not in p.parts]


def check_format(findings):
    if not shutil.which("clang-format"):
        return
    version = subprocess.run(["clang-format", "--version"], capture_output=True, text=True, check=True).stdout
    clean = CACHE / "clang-format" / digest([version, ROOT / ".clang-format"])  # has an empty file for each content that has passed
    clean.mkdir(parents=True, exist_ok=True)
    markers = {p: clean / digest([pathlib.Path(p).name, pathlib.Path(p)]) for p in formatted_files()}
    files = [p for p, marker in markers.items() if not marker.exists()]
    for n in range(0, len(files), 100):
        done = subprocess.run(["clang-format", "--dry-run", "-Werror", *files[n:n + 100]], capture_output=True, text=True)
        bad = sorted({line.split(":")[0] for line in done.stderr.splitlines() if "error:" in line})
        findings += [f"{pathlib.Path(p).relative_to(ROOT)}: not formatted; run ./dev check --fix" for p in bad]
        if done.returncode == 0:
            for p in files[n:n + 100]:
                markers[p].touch()


def config_document(*arguments):
    return subprocess.run([sys.executable, str(ROOT / "tools" / "config_compiler.py"), str(ROOT / "schema" / "config"), "--document",
                           str(ROOT / "docs" / "reference" / "configuration.md"), *arguments], capture_output=True, text=True)


def check_config_document(findings):
    if config_document("--check").returncode:
        findings.append("docs/reference/configuration.md: isn't what schema/config says; run ./dev check --fix")


def fix_format():
    config_document()
    subprocess.run(["clang-format", "-i", *formatted_files()], check=True)


def check_new_files(findings):
    findings += new_files.check_older_files(new_files.older_files(), new_files.files_of_base_commit())
    new = new_files.new_files()
    python = [path for path in new if path.suffix == ".py"]
    findings += new_files.check_ruff(python)
    findings += new_files.check_mypy([path for path in python if not path.is_relative_to(ROOT / "tests")])
    findings += check_clang_tidy([path for path in new if path.suffix != ".py"])


def main():
    if "--fix" in sys.argv:
        fix_format()
        format_console()
        new_files.forget_deleted_files()
    sources = {path.relative_to(SRC).as_posix(): path.read_text(errors="replace") for path in sorted(SRC.rglob("*")) if path.suffix in (".cc", ".h")}
    findings = check_layers((ROOT / "layers.txt").read_text(), sources)
    for path, text in sources.items():
        findings += check_durations(path, text)
    check_names(findings)
    findings += check_class_sizes(sources)
    check_sizes(findings)
    check_tests(findings)
    with showing("clang-format"):
        check_format(findings)
    check_config_document(findings)
    findings += check_links(ROOT)
    check_new_files(findings)
    with showing("tsc, ESLint and Prettier"):
        findings += check_console()
    for finding in findings:
        print(finding)
    print(f"check: {len(findings)} findings")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
