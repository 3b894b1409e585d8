"""The manual as the packages ship it. Its paths are those of the source, because log lines and alerts name them."""
import pathlib
import re

from packager.release import ROOT

LINK = re.compile(r"\[([^\[\]]*)\]\(([\w./-]+)(?:#[^)]*)?\)")


def manual_files() -> dict[str, str | pathlib.Path]:
    """The text or the source of each file, by its path."""
    paths = {path for path in (ROOT / "docs").rglob("*") if path.is_file()} | {ROOT / "SECURITY.md", ROOT / "CHANGELOG.md"}
    return {path.relative_to(ROOT).as_posix(): _without_dead_links(path, paths) if path.suffix == ".md" else path for path in sorted(paths)}


def _without_dead_links(page: pathlib.Path, shipped: set[pathlib.Path]) -> str:
    """A link to another file of the source becomes text that names the file."""
    def replace(link: re.Match[str]) -> str:
        target = (page.parent / link[2]).resolve()
        if target in shipped or not target.exists():  # the latter is code, such as a[0](b)
            return link[0]
        return f"{link[1]} (`{target.relative_to(ROOT)}` in the source)"

    return LINK.sub(replace, page.read_text())
