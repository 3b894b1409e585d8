"""No file imports a file of cases. Shared code belongs in tests/harness, or in a module beside the cases."""
import re

from harness import ROOT

CASE_IMPORT = re.compile(r"^ *(?:from|import) (?:[^#\n]*|[\w. ]+\([^)]*)\b(?:cases|scenarios)_\w+", re.MULTILINE)


def test_no_file_imports_cases():
    assert [path for folder in ("tests", "bench") for path in (ROOT / folder).rglob("*.py") if CASE_IMPORT.search(path.read_text())] == []


def test_planted_import_of_cases_is_found():
    for code in ("from compat.cli.cases_cli import x", "    import scenarios_groups as x", "from . import (\n    cases_cli,\n)"):
        assert CASE_IMPORT.search(code)
    assert not CASE_IMPORT.search("from harness.cases import case  # for cases_cli.py")
