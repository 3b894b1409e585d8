"""Generated pages of the manual match the binary."""
import cli_reference
from harness.broker import MOLDAU
from harness.cases import case


@case()
def the_cli_reference_matches_the_help_texts(context):
    expected = cli_reference.page(MOLDAU)
    assert "### moldau topic create" in expected and "--replication-factor" in expected
    assert cli_reference.PAGE.read_text() == expected, "run python3 tools/cli_reference.py"
