"""The binaries of releases, each built once from this repository's history. $MOLDAU_RELEASED names one of 0.1 that exists."""
import os
import pathlib
import shutil
import subprocess

from user_cache import install_once

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
COMMITS = {"0.1": "864979a", "0.2": "747cadc", "0.3": "5892208", "0.4": "e0d92c8", "0.5": "90cff96c"}
# For a cluster that 0.1 can join.
FORMAT_ARGUMENTS = tuple(word for name in ("group", "share", "streams", "transaction") for word in ("--feature", f"{name}.version=0"))


def _build(commit, folder):
    source = folder / "source"
    source.mkdir()
    archive = subprocess.run(["git", "-C", ROOT, "archive", commit], stdout=subprocess.PIPE, check=True).stdout
    subprocess.run(["tar", "-x", "-C", source], input=archive, check=True)
    subprocess.run([source / "dev", "build"], check=True)
    shutil.copy(source / "build" / "moldau", folder / "moldau")
    shutil.rmtree(source)


def program(release="0.1"):
    if release == "0.1" and os.environ.get("MOLDAU_RELEASED"):
        return pathlib.Path(os.environ["MOLDAU_RELEASED"]).resolve()
    commit = COMMITS[release]
    return (install_once(f"released-{release}", [commit], lambda folder: _build(commit, folder)) / "moldau").resolve()
