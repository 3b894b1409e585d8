"""The binary of the first release, built once from this repository's history. $MOLDAU_RELEASED names one that exists."""
import os
import pathlib
import shutil
import subprocess

from user_cache import install_once

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
COMMIT = "864979a"
# For a cluster that this release can join.
FORMAT_ARGUMENTS = tuple(word for name in ("group", "share", "streams", "transaction") for word in ("--feature", f"{name}.version=0"))


def _build(folder):
    source = folder / "source"
    source.mkdir()
    archive = subprocess.run(["git", "-C", ROOT, "archive", COMMIT], stdout=subprocess.PIPE, check=True).stdout
    subprocess.run(["tar", "-x", "-C", source], input=archive, check=True)
    subprocess.run([source / "dev", "build"], check=True)
    shutil.copy(source / "build" / "moldau", folder / "moldau")
    shutil.rmtree(source)


def program():
    return pathlib.Path(os.environ.get("MOLDAU_RELEASED") or install_once("released", [COMMIT], _build) / "moldau").resolve()
