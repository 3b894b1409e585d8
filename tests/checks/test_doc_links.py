"""The link check accepts correct links and paths, and rejects each kind of broken one."""
import pytest
from doc_links import check_links

DOCS = "docs"  # written apart from the slash, so that the check does not find this file's planted paths


def findings(root, name, text):
    (root / DOCS).mkdir()
    (root / DOCS / "page.md").write_text("# The `k` value (KIP-250)\n## Limits\n## Limits\n```\n# a comment\n```\n")
    (root / name).write_text(text)
    return check_links(root)


@pytest.mark.parametrize(("name", "text"), [
    ("README.md", f"[a]({DOCS}/page.md#the-k-value-kip-250) [b]({DOCS}/page.md#limits-1) [c]({DOCS}/)"),
    ("README.md", "# Top\n[a](#top) `[b](code.md)`\n```\n[c](fenced.md)\n```"),
    ("README.md", f"[a](https://example.org/{DOCS}/other.md)"),
    ("code.h", f"// See {DOCS}/page.md. Not ours: other/{DOCS}/x.md; handlers[i](request)"),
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
])
def test_broken_reference_is_rejected(tmp_path, name, text, expected):
    found = findings(tmp_path, name, text)
    assert len(found) == 1 and expected in found[0]
