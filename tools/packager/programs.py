"""Running other programs."""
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
