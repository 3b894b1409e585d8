"""Which files are new, and the checkers of new Python files. older_files.txt lists the others; it can only shrink.

A line of the list is a path, or `PATH <- ORIGINAL_PATH` for a file that was moved.
"""
import pathlib
import subprocess
from collections.abc import Collection, Sequence

from python_tools import program
from user_cache import CACHE

ROOT = pathlib.Path(__file__).resolve().parent.parent
OLDER_FILES = ROOT / "tools" / "older_files.txt"
BASE_COMMIT = "864979a"
SOURCE_FOLDERS = ("bench", "packaging", "src", "tests", "tools")
SUFFIXES = (".cc", ".h", ".py")


def older_files() -> list[str]:
    return OLDER_FILES.read_text().splitlines()


def paths_of(line: str) -> tuple[str, str]:
    """The path now, and in the base commit."""
    path, _, original = line.partition(" <- ")
    return path, original or path


def new_files() -> list[pathlib.Path]:
    older = {ROOT / paths_of(line)[0] for line in older_files()}
    return sorted(path for folder in SOURCE_FOLDERS for path in (ROOT / folder).rglob("*") if path.suffix in SUFFIXES and path not in older)


def forget_deleted_files() -> None:
    OLDER_FILES.write_text("".join(f"{line}\n" for line in older_files() if (ROOT / paths_of(line)[0]).exists()))


def files_of_base_commit() -> set[str] | None:
    """None in a copy of the project without that commit."""
    done = subprocess.run(["git", "-C", ROOT, "ls-tree", "-r", "--name-only", BASE_COMMIT], capture_output=True, text=True)
    return set(done.stdout.splitlines()) if done.returncode == 0 else None


def check_older_files(listed: Sequence[str], in_base_commit: Collection[str] | None) -> list[str]:
    findings = []
    originals = set()
    for name, original in map(paths_of, listed):
        if in_base_commit is not None and original not in in_base_commit:
            findings.append(f"tools/older_files.txt: {original} is not in commit {BASE_COMMIT}; the list can only shrink")
        elif original in originals or (name != original and (ROOT / original).exists()):
            findings.append(f"tools/older_files.txt: {name} is a copy of {original}; the list can only shrink")
        elif not (ROOT / name).exists():
            findings.append(f"tools/older_files.txt: {name} no longer exists; run ./dev check --fix")
        originals.add(original)
    return findings


def check_ruff(files: Sequence[pathlib.Path]) -> list[str]:
    return _findings(files, "ruff", "check", "--quiet", "--no-cache", "--output-format=concise", f"--config={ROOT / 'pyproject.toml'}")


def check_mypy(files: Sequence[pathlib.Path]) -> list[str]:
    return _findings(files, "mypy", "--strict", "--no-error-summary", f"--cache-dir={CACHE / 'mypy'}", f"--config-file={ROOT / 'pyproject.toml'}")


def _findings(files: Sequence[pathlib.Path], tool: str, *options: str) -> list[str]:
    if not files:
        return []
    done = subprocess.run([program(tool), *options, *files], cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return [] if done.returncode == 0 else done.stdout.splitlines() or [f"{tool} exited with {done.returncode}"]
