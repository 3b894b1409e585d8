"""The program of the last release, built once from this repository's history."""
import pathlib
import shutil
import subprocess

from user_cache import install_once

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
COMMIT = "90cff96c"  # 0.5


def _build(folder):
    source = folder / "source"
    source.mkdir()
    archive = subprocess.run(["git", "-C", ROOT, "archive", COMMIT], stdout=subprocess.PIPE, check=True).stdout
    subprocess.run(["tar", "-x", "-C", source], input=archive, check=True)
    subprocess.run([source / "dev", "build"], check=True)
    shutil.copy(source / "build" / "moldau", folder / "moldau")
    shutil.rmtree(source)


def program():
    return (install_once("released", [COMMIT], _build) / "moldau").resolve()
