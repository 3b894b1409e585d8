"""Completion scripts for bash, zsh and fish: commands, options and the values of options that have a fixed set. Else file names."""
import re
import shlex

from packager.command_tree import Command, Option

HEADER = "# Generated from moldau --help."


def bash(root: Command) -> str:
    commands = list(root.walk())
    values = [f"    {'|'.join(shlex.quote(f'{command.name} {name}') for name in option.names)}) words={shlex.quote(' '.join(option.choices))} ;;"
              for command in commands for option in command.options if option.value]
    options = [f"        {shlex.quote(command.name)}) words={shlex.quote(' '.join(name for o in command.options for name in o.names))} ;;"
               for command in commands]
    arguments = [f"        {shlex.quote(command.name)}) words={shlex.quote(' '.join(words))} ;;"
                 for command in commands if (words := _first_arguments(command))]
    return "\n".join([
        HEADER,
        "_moldau() {",
        "  local command=moldau current=${COMP_WORDS[COMP_CWORD]} word words=",
        '  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do',
        '    case "$command $word" in',
        f"      {'|'.join(shlex.quote(command.name) for command in commands[1:])}) command=\"$command $word\" ;;",
        "    esac",
        "  done",
        '  case "$command ${COMP_WORDS[COMP_CWORD-1]}" in', *values,
        "    *)",
        "      if [[ $current == -* ]]; then case $command in", *options,
        "      esac; else case $command in", *arguments,
        "      esac; fi ;;",
        "  esac",
        '  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")',
        "}",
        "complete -o default -F _moldau moldau", ""])


def _first_arguments(command: Command) -> list[str]:
    return [subcommand.path[-1] for subcommand in command.subcommands] or [c for option in command.positionals[:1] for c in option.choices]


def zsh(root: Command) -> str:
    lines = ["#compdef moldau", HEADER]
    for command in root.walk():
        options = " ".join(shlex.quote(_zsh_option(name, option)) for option in command.options for name in option.names)
        lines.append(f"{_zsh_function(command)}() {{")
        if command.subcommands:
            described = " ".join(shlex.quote(f"{sub.path[-1]}:{sub.description}") for sub in command.subcommands)
            lines += ["  local curcontext=$curcontext state state_descr line",
                      "  local -A opt_args",
                      f"  local -a subcommands=({described})",
                      f"  _arguments -C {options} '1:command:->command' '*::argument:->argument' && return",
                      "  case $state:$words[1] in",
                      "    command:*) _describe command subcommands ;;",
                      *(f"    argument:{sub.path[-1]}) {_zsh_function(sub)} ;;" for sub in command.subcommands),
                      "  esac"]
        else:
            first = [shlex.quote(f"1:argument:({' '.join(words)})")] if (words := _first_arguments(command)) else []
            lines.append(" ".join(["  _arguments", options, *first, "'*:argument:_files'"]))
        lines.append("}")
    return "\n".join([*lines, f'{_zsh_function(root)} "$@"', ""])


def _zsh_function(command: Command) -> str:
    return "_" + "_".join(command.path) + "_arguments"


def _zsh_option(name: str, option: Option) -> str:
    description = re.sub(r"([][:\\])", r"\\\1", option.description)
    action = f"({' '.join(option.choices)})" if option.choices else "_files"
    return f"*{name}[{description}]" + (f":{option.value.lower()}:{action}" if option.value else "")


def fish(root: Command) -> str:
    lines = [HEADER,
             "function __moldau_command_is",
             "    set -l command moldau",
             "    for word in (commandline -opc)[2..]",
             f"        contains -- \"$command $word\" {' '.join(_fish_quote(command.name) for command in root.walk())}",
             '        and set command "$command $word"',
             "    end",
             '    test "$command" = "$argv"',
             "end"]
    for command in root.walk():
        start = f"complete -c moldau -n {_fish_quote(f'__moldau_command_is {command.name}')}"
        lines += [f"{start} -f -a {sub.path[-1]} -d {_fish_quote(sub.description)}" for sub in command.subcommands]
        lines += [f"{start} -f -a {_fish_quote(' '.join(option.choices))}" for option in command.positionals[:1] if option.choices]
        for option in command.options:
            names = " ".join(f"-l {name[2:]}" if name.startswith("--") else f"-s {name[1:]}" for name in option.names)
            value = f" -x -a {_fish_quote(' '.join(option.choices))}" if option.choices else " -r" if option.value else ""
            lines.append(f"{start} {names}{value} -d {_fish_quote(option.description)}")
    return "\n".join([*lines, ""])


def _fish_quote(text: str) -> str:
    return "'" + re.sub(r"(['\\])", r"\\\1", text) + "'"
