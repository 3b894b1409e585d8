"""docs/reference/apis.md has the APIs that a node advertises. MOLDAU_REWRITE=1 writes them."""
import os

from harness import ROOT
from harness.cases import case
from harness.client import call
from harness.messages import Apis

PAGE = ROOT / "docs" / "reference" / "apis.md"
MARK = "<!-- generated from here on: tests/wire/cases_documentation.py -->\n"


@case()
def the_page_about_compatibility_has_the_advertised_versions(context):
    node = context.new_broker({"telemetry.enable": "true"}, kind="moldau").start()
    broker, controller = ({a["api_key"]: f"{a['min_version']}–{a['max_version']}" for a in call(port, "ApiVersions", 0, {})["api_keys"]}
                          for port in (node.port, node.controller_port))
    names = dict(sorted((api.key, api.name) for api in Apis.all()))
    text = "| key | API | broker | controller |\n| ---: | --- | --- | --- |\n"
    text += "".join(f"| {key} | {names[key]} | {broker.get(key, '')} | {controller.get(key, '')} |\n" for key in sorted(broker | controller))
    text += "\nThe two telemetry APIs are advertised only with [`telemetry.enable=true`](../features/telemetry.md).\n"
    text += "\nNot advertised: " + ", ".join(name for key, name in names.items() if key not in broker | controller) + ".\n"
    wanted = PAGE.read_text().partition(MARK)[0] + MARK + text
    if os.environ.get("MOLDAU_REWRITE"):
        PAGE.write_text(wanted)
    assert PAGE.read_text() == wanted, "run it with MOLDAU_REWRITE=1"
