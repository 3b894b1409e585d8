#!/usr/bin/env python3
"""document_commands.py PROGRAM SHARE: writes the man page, the shell completions and the manual under the folder SHARE, and prints their paths."""
import os
import pathlib
import sys

from packager.command_tree import read_commands
from packager.man_page import man_page
from packager.manual import manual_files
from packager.programs import run
from packager.release import PACKAGING, put


def main() -> None:
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    program, share = (pathlib.Path(argument).absolute() for argument in sys.argv[1:])
    root = read_commands(program)
    files = {"man/man1/moldau.1": man_page((PACKAGING / "moldau.1.in").read_text(), root, run(program, "--version").strip()),
             "bash-completion/completions/moldau": run(program, "completion", "bash"),
             "zsh/site-functions/_moldau": run(program, "completion", "zsh"),
             "fish/vendor_completions.d/moldau.fish": run(program, "completion", "fish"),
             **{f"doc/moldau/{name}": content for name, content in manual_files().items()}}
    os.umask(0o022)
    for name, content in files.items():
        put(share / name, content)
        print(name)


if __name__ == "__main__":
    main()
