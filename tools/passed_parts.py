"""Keeps the reports of the parts of a test run that have passed, so that a run of several hours can resume."""
import pathlib
import shutil
import subprocess

from junit import Result, read_junit


def clean_commit(root: pathlib.Path) -> str | None:
    """None if the work tree differs from it."""
    def git(*arguments: str) -> str:
        return subprocess.check_output(["git", *arguments], cwd=root, text=True).strip()
    return None if git("status", "--porcelain") else git("rev-parse", "HEAD")


class PassedParts:
    """Reports belong to the commit on which the run began. None is kept or used while the work tree differs from it."""

    def __init__(self, root: pathlib.Path, folder: pathlib.Path) -> None:
        self._root, self._folder, self._commit = root, folder, clean_commit(root)

    def results(self, report: pathlib.Path) -> list[Result]:
        """Returns no results unless a report of that name was kept."""
        kept = self._copy_of(report)
        return read_junit(kept) if kept else []

    def keep(self, report: pathlib.Path) -> None:
        if kept := self._copy_of(report):
            self._folder.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(report, kept)

    def _copy_of(self, report: pathlib.Path) -> pathlib.Path | None:
        if self._commit is None or clean_commit(self._root) != self._commit:
            return None
        return self._folder / f"{self._commit[:12]}-{report.name}"
