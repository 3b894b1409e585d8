"""Checks that relative Markdown links, their anchors, and the manual's paths named anywhere in the tree exist."""
import os
import pathlib
import re
import urllib.parse
from collections.abc import Iterator

SKIPPED_AT_TOP = {"build", "data"}
SKIPPED_ANYWHERE = {"__pycache__", "node_modules", "target"}
LINK = re.compile(r"\]\(([^)\s]+)(?:\s+\"[^\"]*\")?\)")
CODE_SPAN = re.compile(r"`[^`]*`")
HEADING = re.compile(r"#{1,6} +(.*)")
URL = re.compile(r"[a-z][a-z0-9+.-]*://\S+")
SCHEME = re.compile(r"[a-z][a-z0-9+.-]*:")
# Not a folder of that name inside another path, such as a package's files. "../" may precede it.
DOCS_PATH = re.compile(r"(?<![\w-])(?<![\w}-]/)docs/[\w./-]*")


def text_files(root: pathlib.Path) -> Iterator[tuple[pathlib.Path, str]]:
    """Walks the tree instead of asking git, because an exported copy has no repository."""
    for folder, folders, names in os.walk(root):
        skipped = SKIPPED_ANYWHERE | (SKIPPED_AT_TOP if folder == str(root) else set())
        folders[:] = sorted(name for name in folders if name not in skipped and not name.startswith("."))
        for path in (pathlib.Path(folder, name) for name in sorted(names) if name != ".git"):
            if path.is_file() and b"\0" not in (content := path.read_bytes()):
                yield path, content.decode(errors="replace")


def prose_lines(text: str) -> Iterator[tuple[int, str]]:
    """The numbered lines outside fenced code blocks."""
    fenced = False
    for number, line in enumerate(text.splitlines(), 1):
        if line.lstrip().startswith("```"):
            fenced = not fenced
        elif not fenced:
            yield number, line


def anchors(text: str) -> set[str]:
    """The anchors that GitHub gives to the headings."""
    found: set[str] = set()
    for _, line in prose_lines(text):
        if heading := HEADING.match(line):
            base = re.sub(r"[^\w -]", "", LINK.sub("", heading[1]).strip().lower()).replace(" ", "-")
            anchor, repeats = base, 0
            while anchor in found:
                repeats += 1
                anchor = f"{base}-{repeats}"
            found.add(anchor)
    return found


def broken_links(page: pathlib.Path, text: str) -> Iterator[tuple[int, str]]:
    for number, line in prose_lines(text):
        for link in LINK.findall(CODE_SPAN.sub("", line)):
            if SCHEME.match(link):
                continue
            name, _, anchor = urllib.parse.unquote(link).partition("#")
            target = page.parent / name if name else page
            if not target.exists():
                yield number, f"the link {link} has no target"
            elif anchor and target.suffix == ".md" and anchor not in anchors(target.read_text()):
                yield number, f"the link {link} names no heading of {target.name}"


def missing_paths(root: pathlib.Path, text: str) -> Iterator[tuple[int, str]]:
    if "docs/" not in text:
        return
    for number, line in enumerate(text.splitlines(), 1):
        for match in DOCS_PATH.findall(URL.sub("", line)):
            if not (root / (name := match.rstrip("."))).exists():
                yield number, f"{name} does not exist"


def check_links(root: pathlib.Path) -> list[str]:
    findings = []
    for path, text in text_files(root):
        problems = [*missing_paths(root, text), *(broken_links(path, text) if path.suffix == ".md" else ())]
        findings += [f"{path.relative_to(root)}:{number}: {problem}" for number, problem in problems]
    return findings
