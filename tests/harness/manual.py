"""The code blocks of the manual, and an environment in which they run as written."""
import os
import pathlib
import re

from . import ROOT
from .broker import MOLDAU
from .processes import run


def blocks(page, language):
    return re.findall(rf"(?ms)^```(?:{language})\n(.*?)^```", (ROOT / page).read_text())


def example(language):
    """All blocks of the page on tests, as one file."""
    first, *others = blocks("docs/start/tests.md", language)
    return first + "".join(line for text in others for line in text.splitlines(True) if not (line.startswith("import") and line in first))


def commands(page):
    """Each command of the sh and console blocks, with the lines that the page shows as its output."""
    found = []
    for block in blocks(page, "sh|console"):
        for line in block.splitlines():
            if line.startswith("$ ") or not block.startswith("$ "):
                found.append((line.removeprefix("$ "), []))
            else:
                found[-1][1].append(line)
    return found


def assert_shown(lines, printed):
    """Ids, ports and spaces may differ, and "..." stands for any text."""
    def plain(text):
        return " ".join(re.sub(r"(?<![\w-])[\w-]{22}(?![\w-])|:\d{4,5}\b", "*", text).split())
    assert not lines or re.fullmatch(".*".join(re.escape(plain(part)) for part in "\n".join(lines).split("...")), plain(printed)), printed


def environment(**more):
    return {**os.environ, "PATH": f"{pathlib.Path(MOLDAU).parent}:{os.environ['PATH']}", **{k: str(v) for k, v in more.items()}}


def follow(page, host, folder, terminal=True):
    """Runs the page's commands. `host`: the words that run a command on a host of the test.
    `terminal`: the page shows what a terminal gets, and not a pipe."""
    steps = commands(page)
    assert steps
    for command, shown in steps:
        done = run([*host, "sh", "-c", command], cwd=folder, env=environment(), check=True, terminal=terminal)
        assert_shown(shown, done.stderr + done.stdout if shown and shown[0].startswith("moldau ") else done.stdout)
