"""moldau(1): the text of packaging/moldau.1.in around a section for each command."""
from packager.command_tree import Command, Option


def man_page(template: str, root: Command, version: str) -> str:
    sections = [line for command in root.walk() if command is not root for line in _section(command)]
    return template.replace("@VERSION@", version).replace("@COMMANDS@", "\n".join(sections))


def _section(command: Command) -> list[str]:
    lines = [f".SS {_escape(command.name)}", _escape(command.description)]
    if not command.subcommands:
        lines += [".PP", f"\\fB{_escape(command.usage)}\\fR"]
    for option in command.positionals + command.options:
        if "--help" not in option.names:
            lines += [".TP", _term(option), _escape(option.description)]
    for example in [] if command.subcommands else command.examples:
        lines += [".PP", f"{_escape(example.purpose)}:", ".RS", ".EX", _escape(example.line), ".EE", ".RE"]
    return lines


def _term(option: Option) -> str:
    names = ", ".join(f"\\fB{_escape(name)}\\fR" for name in option.names)
    value = " | ".join(option.choices) or (option.value if option.names[0].startswith("-") else "")
    return f"{names} \\fI{_escape(value)}\\fR" if value else names


def _escape(text: str) -> str:
    text = text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq").replace("`", "\\(ga")
    text = "".join(c if c.isascii() else f"\\[u{ord(c):04X}]" for c in text)
    return f"\\&{text}" if text.startswith(".") else text
