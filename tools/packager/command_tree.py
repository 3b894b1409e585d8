"""The commands and options of the program, read from its --help as CLI11 formats it."""
import dataclasses
import pathlib
import re
from collections.abc import Iterator

from packager.programs import run

DESCRIPTION_COLUMN = 30


@dataclasses.dataclass(frozen=True)
class Option:
    names: list[str]  # -b, --bootstrap-server; or the name of a positional argument
    value: str        # TEXT, INT; empty for a flag
    choices: list[str]
    default: str
    description: str


@dataclasses.dataclass(frozen=True)
class Command:
    path: tuple[str, ...]  # moldau, topic, create
    description: str
    usage: str
    positionals: list[Option]
    options: list[Option]
    subcommands: list["Command"]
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
    command = Command(path, description or " ".join(text[:usage.start()].split()), usage[1], [], [], [], text)
    for heading, body in re.findall(r"^(\S.*):\n((?:  .*\n)+)", text[usage.end():], re.MULTILINE):
        for term, explanation in _entries(body):
            if term.startswith("-"):
                command.options.append(_option(term, explanation))
            elif heading == "Positionals":
                command.positionals.append(_option(term, explanation))
            elif heading == "Subcommands":
                command.subcommands.append(read_commands(program, (*path, term.split(",")[0]), explanation))
    return command


def _entries(body: str) -> Iterator[tuple[str, str]]:
    """A description begins in its column: in the term's line, or in the next one if the term is too long."""
    for first, rest in re.findall(r"^(  \S.*)\n((?:   .*\n)*)", body, re.MULTILINE):
        fits = first[DESCRIPTION_COLUMN - 1:DESCRIPTION_COLUMN] == " " and (not rest or "  " in first[2:DESCRIPTION_COLUMN])
        end = DESCRIPTION_COLUMN if fits else len(first)
        yield first[:end].strip(), " ".join(f"{first[end:]} {rest}".split())


def _option(term: str, description: str) -> Option:
    """The term looks like `-b,--bootstrap-server TEXT=localhost:9092` or `--acks TEXT:{all,1,0}=all Excludes: --other`."""
    names, _, rest = term.partition(" ")
    value = re.match(r"(?!REQUIRED)[A-Z]+\b", rest)
    choices = re.search(r":\{(.*?)\}", rest)
    default = re.search(r"=(\S+)", rest)
    return Option(re.sub(r"\{.*?\}", "", names).split(","), value[0] if value else "", choices[1].split(",") if choices else [],
                  default[1] if default else "", description)
