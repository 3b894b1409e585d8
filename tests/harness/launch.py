"""The command that starts pytest from the tests' virtual environment."""

from python_tools import program

from . import ROOT


def pytest_command(path, *arguments):
    return [program("python"), "-m", "pytest", f"--rootdir={ROOT}", str(path), *map(str, arguments)]
