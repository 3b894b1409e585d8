"""The checkers of the web console and the npm package: tsc, ESLint and Prettier. `folder` is a workspace of console_workspace.py."""
import concurrent.futures
import json
import pathlib
import subprocess

from console_workspace import CONSOLE, LOCK_FILE, SETTINGS, node_modules, run, workspace
from user_cache import CACHE, digest

NPM_SOURCES = CONSOLE.parent / "packaging" / "npm" / "src"


def check_console() -> list[str]:
    return [*check_sources(CONSOLE / "src"), *(line.replace("console/", "packaging/npm/", 1) for line in check_sources(NPM_SOURCES))]


def check_sources(sources: pathlib.Path) -> list[str]:
    """A clean result is cached by the names and contents of the sources and the settings."""
    with workspace(sources, with_checkers=True) as folder:
        files = [*(folder / name for name in SETTINGS), *sorted(filter(pathlib.Path.is_file, (folder / "src").rglob("*")))]
        marker = CACHE / "console-clean" / digest([pathlib.Path(__file__), LOCK_FILE, *files, *(str(file.relative_to(folder)) for file in files)])
        if marker.exists():
            return []
        findings = _findings(run(folder, "npm", "run", "--silent", "types")) or run_checkers(folder)
    if not findings:
        marker.parent.mkdir(exist_ok=True)
        marker.touch()
    return findings


def run_checkers(folder: pathlib.Path) -> list[str]:
    with concurrent.futures.ThreadPoolExecutor() as pool:
        results = [pool.submit(check, folder) for check in (check_tsc, check_eslint, check_prettier)]
    return [finding for result in results for finding in result.result()]


def check_tsc(folder: pathlib.Path) -> list[str]:
    return _findings(run(folder, "node_modules/.bin/tsc", "--pretty", "false"))


def check_eslint(folder: pathlib.Path) -> list[str]:
    report = folder / "eslint.json"
    done = run(folder, "node_modules/.bin/eslint", "--format=json", f"--output-file={report}", "src")
    if not report.exists():
        return _findings(done)
    return [f"console/{pathlib.Path(file['filePath']).relative_to(folder)}:{problem.get('line', 1)}: {problem['message']} [{problem['ruleId']}]"
            for file in json.loads(report.read_text()) for problem in file["messages"]]


def check_prettier(folder: pathlib.Path) -> list[str]:
    return _findings(run(folder, "node_modules/.bin/prettier", "--list-different", "src"), ": not formatted; run ./dev check --fix")


def format_console() -> None:
    """A file that cannot be parsed stays as it is; check_prettier() reports it."""
    run(CONSOLE, str(node_modules(with_checkers=True) / ".bin" / "prettier"), "--config=package.json", "--write", "src", str(NPM_SOURCES))


def _findings(done: subprocess.CompletedProcess[str], advice: str = "") -> list[str]:
    if done.returncode == 0:
        return []
    lines = [f"console/{line}{advice}" if line.startswith("src/") else line for line in done.stdout.splitlines() if line]
    return lines or [f"{' '.join(done.args)} exited with {done.returncode}"]
