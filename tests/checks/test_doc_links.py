"""The link check accepts correct links and paths, and rejects each kind of broken one."""
import pytest
from doc_links import check_links

DOCS = "docs"  # written apart from the slash, so that the check does not find this file's planted paths


def findings(root, name, text):
    (root / DOCS).mkdir()
    (root / DOCS / "page.md").write_text("# The `k` value (KIP-250)\n## Limits\n## Limits\n```\n# a comment\n```\n")
    (root / name).parent.mkdir(parents=True, exist_ok=True)
    (root / name).write_text(text)
    return check_links(root)


@pytest.mark.parametrize(("name", "text"), [
    ("README.md", f"[a]({DOCS}/page.md#the-k-value-kip-250) [b]({DOCS}/page.md#limits-1) [c]({DOCS}/)"),
    ("README.md", "# Top\n[a](#top) `[b](code.md)`\n```\n[c](fenced.md)\n```"),
    ("README.md", f"[a](https://example.org/{DOCS}/other.md)"),
    ("code.h", f"// See {DOCS}/page.md. Not ours: other/{DOCS}/x.md; handlers[i](request)"),
    ("src/log.cc", f'warn("see {DOCS}/page.md#limits-1. Or ({DOCS}/page.md#the-k-value-kip-250)");'),
    ("src/README.md", f"The manual is in `{DOCS}/`."),
    ("console/src/help.tsx", f'<a href="https://example.org/main/{DOCS}/page.md#limits"> <a href="https://example.org/{DOCS}/other">'),
])
def test_correct_reference_is_accepted(tmp_path, name, text):
    assert findings(tmp_path, name, text) == []


@pytest.mark.parametrize(("name", "text", "expected"), [
    ("README.md", "\n[a](gone.md)", "README.md:2: the link gone.md has no target"),
    ("README.md", "![a](gone.svg)", "has no target"),
    ("README.md", "[`a`](#gone)", "names no heading"),
    ("README.md", f"[a]({DOCS}/page.md#a-comment)", "names no heading"),
    ("code.h", f"// See {DOCS}/gone.md.", f"code.h:1: {DOCS}/gone.md does not exist"),
    ("code.cc", f'open(DATA "/../../{DOCS}/gone.md");', "does not exist"),
    ("src/log.cc", f'warn("see {DOCS}/page.md#gone.");', f"src/log.cc:1: {DOCS}/page.md#gone names no heading of page.md"),
    ("src/log.cc", f'warn("see {DOCS}/page.md#{{}}", anchor);', "names no heading"),
    ("src/log.cc", f'warn("see {DOCS}/"\n     "gone.md");', "is a folder"),
    ("alerts.yml", f'runbook: "{DOCS}/page.md#a-comment"', "names no heading"),
    ("README.md", f"The log names `{DOCS}/page.md#gone`.", "names no heading"),
    ("console/src/help.tsx", f"<p>See {DOCS}/page.md#gone</p>", "names no heading"),
    ("console/src/help.tsx", f'<a href="/{DOCS}/gone.md">', "does not exist"),
    ("console/src/help.tsx", f'<a href="https://example.org/main/{DOCS}/page.md#gone">', "names no heading"),
    ("console/src/help.tsx", f"<a href={{`${{base}}/{DOCS}/gone.md`}}>", "does not exist"),
    ("console/src/help.tsx", f"<a href={{`${{base}}/{DOCS}/${{page}}.md`}}>", "is a folder"),
])
def test_broken_reference_is_rejected(tmp_path, name, text, expected):
    found = findings(tmp_path, name, text)
    assert len(found) == 1 and expected in found[0]
