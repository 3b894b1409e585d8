"""Starts pytest from the tests' virtual environment, for scripts that take names of cases."""
import os
import sys

from python_tools import program

from . import ROOT


def pytest_command(path, *arguments):
    return [program("python"), "-m", "pytest", f"--rootdir={ROOT}", str(path), *map(str, arguments)]


def run_cases(folder):
    """Replaces this process by pytest. Arguments that are neither an option nor an option's value are names of cases."""
    takes_value = {"--broker", "--show", "--api", "--histories", "--seed", "-k", "-m", "-n"}
    arguments = sys.argv[1:]
    command = pytest_command(folder, "-v", *(
        word if word.startswith("-") or before in takes_value else f"--case={word}"
        for before, word in zip(["", *arguments], arguments, strict=False)))
    os.execv(command[0], command)
