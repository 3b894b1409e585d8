"""Checks that relative Markdown links, their anchors, and the manual's paths and anchors named anywhere in the tree exist."""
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
DOCS_PATH = re.compile(r"(?<![\w-])(?<![\w}-]/)(docs/[\w./-]*)(#[\w-]*)?")
# The console could link to a published copy of a page: after an address, or after a variable that holds one.
ADDRESS_OF_MANUAL = re.compile(r"(?:[a-z]+://[^\s\"'`]*?|\})/(?=docs/[^\s\"'`]*\.md)")
CONSOLE = "console/src/"
PROGRAM = ("src/", CONSOLE)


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


def problem_of_path(root: pathlib.Path, name: str, fragment: str, in_program: bool) -> str | None:
    target = root / name
    if not target.exists():
        return f"{name} does not exist"
    # This is how a path looks that is completed at run time or in the next string literal.
    if in_program and target.is_dir():
        return f"{name} is a folder; write the page's whole path in one string, so that it can be checked"
    if fragment and target.suffix == ".md" and fragment[1:] not in anchors(target.read_text()):
        return f"{name}{fragment} names no heading of {target.name}"
    return None


def broken_paths(root: pathlib.Path, path: pathlib.Path, text: str) -> Iterator[tuple[int, str]]:
    if "docs/" not in text:
        return
    source = path.relative_to(root).as_posix()
    is_page = path.suffix == ".md"
    for number, line in enumerate(text.splitlines(), 1):
        if is_page:
            line = LINK.sub("]", line)  # broken_links() checks these
        elif source.startswith(CONSOLE):
            line = ADDRESS_OF_MANUAL.sub(" ", line)
        for name, fragment in DOCS_PATH.findall(URL.sub("", line)):
            if problem := problem_of_path(root, name.rstrip("."), fragment, source.startswith(PROGRAM) and not is_page):
                yield number, problem


def check_links(root: pathlib.Path) -> list[str]:
    findings = []
    for path, text in text_files(root):
        problems = [*broken_paths(root, path, text), *(broken_links(path, text) if path.suffix == ".md" else ())]
        findings += [f"{path.relative_to(root)}:{number}: {problem}" for number, problem in problems]
    return findings
