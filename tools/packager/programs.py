"""Running other programs, and asking dpkg about installed packages."""
import os
import pathlib
import subprocess


def run(*command: str | pathlib.Path, cwd: pathlib.Path | None = None) -> str:
    """Returns the command's standard output. A failure ends this program with all that the command printed."""
    try:
        done = subprocess.run(command, cwd=cwd, env={**os.environ, "LC_ALL": "C"}, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    except FileNotFoundError:
        raise SystemExit(f"{command[0]} is missing") from None
    if done.returncode != 0:
        raise SystemExit(f"{' '.join(map(str, command))} ended with {done.returncode}:\n{done.stdout[-2000:]}{done.stderr[-4000:]}")
    return done.stdout


def debian_architecture() -> str:
    """This machine's: amd64 or arm64."""
    return run("dpkg", "--print-architecture").strip()


def installed_source(package: str) -> tuple[str, str]:
    """The name and version of the source package that an installed Debian package was built from."""
    name, version = run("dpkg-query", "--show", "--showformat=${source:Package} ${source:Version}\n", package).split()[:2]
    return name, version
