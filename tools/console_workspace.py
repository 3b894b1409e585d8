"""Runs the npm packages of console/package-lock.json on the console's sources.

The packages are installed once into the user's cache. The tools work on a temporary copy of the sources, so their results depend
neither on the checkout's path nor on a node_modules folder in or above it.
"""
import contextlib
import json
import pathlib
import platform
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

from user_cache import install_once

CONSOLE = pathlib.Path(__file__).resolve().parent.parent / "console"
LOCK_FILE = CONSOLE / "package-lock.json"
SETTINGS = ("package.json", "tsconfig.json", "eslint.config.js", ".prettierignore", "openapi.yaml")
INSTALL_TIMEOUT_S = 900


def node_modules(*, with_checkers: bool) -> pathlib.Path:
    """The first call on a machine, and the first after the lock file has changed, downloads the packages."""
    def install(folder: pathlib.Path) -> None:
        if not shutil.which("npm"):
            raise SystemExit("Building the web console needs Node.js 18.18 or later and npm. On Debian: apt-get install nodejs npm")
        for path in (CONSOLE / "package.json", LOCK_FILE):
            shutil.copy(path, folder)
        command = ["npm", "ci", "--ignore-scripts", "--include=optional", "--include=dev" if with_checkers else "--omit=dev",
                   "--no-audit", "--no-fund", "--no-update-notifier"]
        done = run(folder, "timeout", "--foreground", str(INSTALL_TIMEOUT_S), *command)
        if done.returncode != 0:
            raise SystemExit(f"{done.stdout[-2000:]}\nInstalling the web console's packages failed. It needs Node.js 18.18 or later and access "
                             "to an npm registry: check `node --version` and `npm ping`, then run this again. "
                             "If you changed console/package.json, run `npm install --ignore-scripts` in console/ first.")
    return install_once("console-check" if with_checkers else "console-build", [LOCK_FILE, platform.machine()], install) / "node_modules"


@contextlib.contextmanager
def workspace(sources: pathlib.Path, *, with_checkers: bool) -> Iterator[pathlib.Path]:
    """A temporary folder like console/, with the packages, and with a copy of `sources` as its src/."""
    packages = node_modules(with_checkers=with_checkers)
    with tempfile.TemporaryDirectory(prefix="moldau-console-") as name:
        folder = pathlib.Path(name).resolve()
        shutil.copytree(sources, folder / "src", ignore=shutil.ignore_patterns(".*"))  # editors' lock files
        for setting in SETTINGS:
            shutil.copy(CONSOLE / setting, folder)
        (folder / "node_modules").symlink_to(packages)
        yield folder


def run(folder: pathlib.Path, *command: str) -> subprocess.CompletedProcess[str]:
    """The result's stdout also has the standard error."""
    return subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def esbuild(folder: pathlib.Path, *arguments: str) -> None:
    done = run(folder, "node_modules/.bin/esbuild", "--bundle", "--target=es2022", "--preserve-symlinks", "--log-level=warning", *arguments)
    print(done.stdout, end="")
    if done.returncode != 0:
        raise SystemExit(f"esbuild exited with {done.returncode}. The paths above are relative to console/.")


def bundled_licences() -> list[tuple[str, str]]:
    """The name with the version, and the licence text, of each library in the pages."""
    packages = node_modules(with_checkers=False)
    dependencies = json.loads((CONSOLE / "package.json").read_text())["dependencies"]
    return [(f"{name} {version}", (packages / name / "LICENSE").read_text()) for name, version in dependencies.items() if name != "esbuild"]
