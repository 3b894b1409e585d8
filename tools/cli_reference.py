#!/usr/bin/env python3
"""Writes docs/reference/cli.md from the --help texts of a binary: cli_reference.py [BINARY], by default build/moldau."""
import pathlib
import re
import sys

from packager.command_tree import read_commands

ROOT = pathlib.Path(__file__).resolve().parent.parent
PAGE = ROOT / "docs" / "reference" / "cli.md"
COMMON_OPTIONS_FROM = ("topic", "list")
COMMON_OPTIONS = ("--bootstrap-server", "--context", "--command-config", "--format", "--timeout")

INTRODUCTION = """\
# Commands

`./dev build && python3 tools/cli_reference.py` generates this page from the `--help` texts.

Every command has `--help`. Most commands that take `--bootstrap-server` also work with Apache Kafka. Those for Moldau's own features do not,
such as `storage scrub`, `metadata backup` and `controller partition`.
For TLS and SASL, give them [`--command-config`](../deploy/tls.md#commands).
[Use the command line](../operate/command-line.md) explains units, aliases, contexts, completion and `consume`.

| exit code | meaning |
| ---: | --- |
| 0 | Success. |
| 1 | The command was refused or failed, or it could not write its output. Standard error has the reason. |
| 2 | Wrong usage. |

A closed pipe ends a command with SIGPIPE. Configuration files, reassignment plans and the input of `produce` may have a
byte-order mark, UTF-16 encoding and any line ending.
"""


def trimmed(text: str) -> str:
    return "".join(f"{line.rstrip()}\n" for line in text.strip().splitlines())


def option_entry(text: str, option: str) -> str:
    """The option's lines in a help text, or an empty string."""
    match = re.search(rf"^  (?:-\w, )?{option}\s.*\n(?: {{3,}}.*\n)*", text, re.MULTILINE)
    return match[0] if match else ""


def section(words: tuple[str, ...], text: str, common: dict[str, str]) -> str:
    shared = [option for option, entry in common.items() if entry in text]
    for entry in [option_entry(text, "--help"), *(common[option] for option in shared)]:
        text = text.replace(entry, "")
    text = re.sub(r"\nCommon options:\n(?=\n|$)", "", text).strip()
    note = "\nCommon options: " + ", ".join(f"`{option}`" for option in shared) + ".\n" if shared else ""
    return f"\n{'###' if len(words) > 1 else '##'} {' '.join(('moldau', *words))}\n\n```\n{text}\n```\n{note}"


def page(binary: pathlib.Path) -> str:
    texts = {command.path[1:]: trimmed(command.help_text) for command in read_commands(binary).walk()}
    common = {option: entry for option in COMMON_OPTIONS if (entry := option_entry(texts[COMMON_OPTIONS_FROM], option))}
    links = "".join(f"* [{words[0]}](#moldau-{words[0]})\n" for words in texts if len(words) == 1)
    sections = "".join(section(words, text, common) for words, text in texts.items())
    return f"{INTRODUCTION}\n{links}\n## Common options\n\n```\n{''.join(common.values())}```\n{sections}"


if __name__ == "__main__":
    PAGE.write_text(page(pathlib.Path(sys.argv[1]).absolute() if len(sys.argv) > 1 else ROOT / "build" / "moldau"))
