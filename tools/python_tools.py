"""The virtual environment with the packages of tests/requirements.txt: pytest, ruff, mypy and librdkafka's client."""
import os
import pathlib
import subprocess
import sys

from progress import showing
from user_cache import install_once

REQUIREMENTS = pathlib.Path(__file__).resolve().parent.parent / "tests" / "requirements.txt"


def venv() -> pathlib.Path:
    """Returns its folder. The first call on a machine installs it."""
    def install(folder: pathlib.Path) -> None:
        subprocess.run([sys.executable, "-m", "venv", folder], check=True)
        pip_install(folder, "-r", str(REQUIREMENTS))
    with showing("installing the Python tools"):
        return install_once("venv", [REQUIREMENTS, sys.version, sys.base_prefix], install)


def program(name: str) -> str:
    return str(venv() / "bin" / name)


def pip_install(environment: pathlib.Path, *arguments: str) -> None:
    done = subprocess.run([environment / "bin" / "python", "-m", "pip", "install", "--quiet", *arguments], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env={**os.environ, "PIP_DISABLE_PIP_VERSION_CHECK": "1"})
    if done.returncode != 0:
        raise RuntimeError(f"pip install {' '.join(arguments)} failed: {done.stdout[-800:]}")
