"""The commands and options of the program, read from its --help as src/cli/usage/help_text.cc formats it."""
import dataclasses
import pathlib
import re
from collections.abc import Iterator

from packager.programs import run


@dataclasses.dataclass(frozen=True)
class Option:
    names: list[str]  # -b, --bootstrap-server; or the name of a positional argument
    value: str        # TEXT, NUMBER; empty for a flag
    choices: list[str]
    description: str


@dataclasses.dataclass(frozen=True)
class Example:
    purpose: str
    line: str  # for a POSIX shell


@dataclasses.dataclass(frozen=True)
class Command:
    path: tuple[str, ...]  # moldau, topic, create
    description: str
    usage: str
    positionals: list[Option]
    options: list[Option]
    subcommands: list["Command"]
    examples: list[Example]
    help_text: str

    @property
    def name(self) -> str:
        return " ".join(self.path)

    def walk(self) -> Iterator["Command"]:
        yield self
        for subcommand in self.subcommands:
            yield from subcommand.walk()


def read_commands(program: pathlib.Path, path: tuple[str, ...] = ("moldau",), description: str = "") -> Command:
    text = run(program, *path[1:], "--help")
    usage = re.search(r"^Usage: (.*)$", text, re.MULTILINE)
    if not usage:
        raise SystemExit(f"{' '.join(path)} --help has no line that begins with 'Usage:'")
    command = Command(path, description or " ".join(text[:usage.start()].split()), usage[1], [], [], [], [], text)
    for heading, body in re.findall(r"^(\S.*):\n((?:  .*\n)+)", text[usage.end():], re.MULTILINE):
        if heading == "Examples":
            command.examples.extend(Example(*pair) for pair in re.findall(r"^  # (.*)\n  (.*)$", body, re.MULTILINE))
            continue
        for term, explanation in _entries(body):
            if term.startswith("-"):
                command.options.append(_option(term, explanation))
            elif heading == "Arguments":
                command.positionals.append(_option(term, explanation))
            else:
                command.subcommands.append(read_commands(program, (*path, term), explanation))
    return command


def _entries(body: str) -> Iterator[tuple[str, str]]:
    """A description follows its term after two spaces, or in the next lines."""
    for first, rest in re.findall(r"^  (\S.*)\n((?:   .*\n)*)", body, re.MULTILINE):
        term, _, start = first.partition("  ")
        yield term, " ".join(f"{start} {rest}".split())


def _option(term: str, description: str) -> Option:
    """The term looks like `-b, --bootstrap-server ADDRESSES` or `--acks all|1|0`."""
    names, _, value = term.replace(", ", ",").partition(" ")
    return Option(names.split(","), value, value.split("|") if "|" in value else [], description)
