"""Reads the JUnit reports of ctest and pytest."""
import dataclasses
import pathlib
import typing
import xml.etree.ElementTree

Outcome = typing.Literal["passed", "failed", "skipped"]


@dataclasses.dataclass(frozen=True)
class Result:
    name: str
    outcome: Outcome
    message: str = ""
    seconds: float = 0


def read_junit(path: pathlib.Path) -> list[Result]:
    """Returns no results if the runner wrote no readable report."""
    try:
        return [_result(case) for case in xml.etree.ElementTree.parse(path).iter("testcase")]
    except (OSError, xml.etree.ElementTree.ParseError):
        return []


def _result(case: xml.etree.ElementTree.Element) -> Result:
    name, seconds = case.get("name", "?"), float(case.get("time", 0))
    outcomes: dict[str, Outcome] = {"failure": "failed", "error": "failed", "skipped": "skipped"}
    for tag, outcome in outcomes.items():
        if (element := case.find(tag)) is not None:
            details = f"{(element.text or '')[-6000:]}\n{case.findtext('system-out', '')[-12000:]}"
            return Result(name, outcome, details.strip() if outcome == "failed" else element.get("message", ""), seconds)
    return Result(name, "passed", seconds=seconds)
