"""Reads tests/long_tests.txt: the tests that `./dev test --long` runs, and `./dev test` leaves out."""
import pathlib
import re

LIST = pathlib.Path(__file__).resolve().parent.parent / "tests" / "long_tests.txt"


def names() -> list[str]:
    return [line for line in LIST.read_text().splitlines() if line and not line.startswith("#")]


def cases() -> set[str]:
    """The names of pytest's functions, without their parameters."""
    return {name for name in names() if "/" not in name}


def unit_test_patterns() -> list[str]:
    """Regular expressions for ctest. Each matches one test, with all its parameters. ctest allows only nine pairs of parentheses."""
    return [f"^{re.escape(name)}$|^{re.escape(name)}/" for name in names() if "/" in name]
