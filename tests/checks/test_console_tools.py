"""The web console's checkers, build and harness accept what is correct and reject a planted mistake."""
import base64
import gzip
import random

import console_assets
import pytest
from console_checks import run_checkers
from console_tests import run_unit_tests
from console_workspace import workspace
from harness.browser import browser_page
from harness.console import check_response
from junit import read_junit

PAGES = {"index.html": "<!doctype html>", "icon.svg": "<svg/>", "app.css": "p { color: red }",
         "main.tsx": 'import "./app.css";\nimport { render } from "preact";\nrender(<p>text</p>, document.body);\n'}
PLANTED = {  # the file's name: its content, and a part of the finding
    "index.ts": ("export const first = (names: string[]): string => names[0];\n", "TS2322"),
    "promise.ts": ('fetch("/");\n', "no-floating-promises"),
    "markup.ts": ('document.body.innerHTML = "";\n', "must stay text"),
    "attribute.tsx": ('export const p = <p dangerouslySetInnerHTML={{ __html: "" }} />;\n', "must stay text"),
    "hook.ts": ('import { useRef } from "preact/hooks";\n\nuseRef(0);\n', "rules-of-hooks"),
    "format.ts": ("export const one   = 1;\n", "not formatted"),
}


def folder_with(folder, files):
    folder.mkdir(exist_ok=True)
    for name, text in files.items():
        (folder / name).write_text(text)
    return folder


def test_tsc_eslint_and_prettier_reject_planted_mistakes(tmp_path):
    files = {name: text for name, (text, _) in PLANTED.items()} | {"right.tsx": "export const p = <p>text</p>;\n"}
    with workspace(folder_with(tmp_path, files), with_checkers=True) as folder:
        findings = run_checkers(folder)
    for name, (_, expected) in PLANTED.items():
        assert any(finding.startswith(f"console/src/{name}") and expected in finding for finding in findings), (name, findings)
    assert not any("right.tsx" in finding for finding in findings)


def test_bundle_does_not_depend_on_its_folder(tmp_path):
    first, second = (console_assets.bundle(folder_with(tmp_path / name, PAGES)) for name in ("first", "second"))
    assert first == second
    assert gzip.decompress(first[0].gzipped) == PAGES["index.html"].encode()


def test_bundle_over_the_limit_fails_the_build(tmp_path):
    noise = base64.b64encode(random.Random(1).randbytes(console_assets.MAX_COMPRESSED_BYTES)).decode()
    with pytest.raises(SystemExit, match="at most 300,000"):
        console_assets.bundle(folder_with(tmp_path, PAGES | {"icon.svg": noise}))


def test_unit_tests_are_counted(tmp_path):
    test = 'import { test } from "node:test";\ntest("right", () => {});\ntest("planted", () => { throw new Error(); });\n'
    assert run_unit_tests(folder_with(tmp_path / "src", {"a.test.ts": test}), tmp_path / "report.xml") != 0
    assert {result.name: result.outcome for result in read_junit(tmp_path / "report.xml")} == {"right": "passed", "planted": "failed"}


def test_response_that_differs_from_the_specification_is_rejected():
    check_response("POST", "/session", 200, {"token": "t"})
    for status, content in ((200, {}), (200, {"token": 1}), (200, {"token": "t", "extra": 1}), (401, {"error": "no code"})):
        with pytest.raises(AssertionError, match="differs from openapi.yaml"):
            check_response("POST", "/session", status, content)
    with pytest.raises(AssertionError, match="is not in openapi.yaml"):
        check_response("PUT", "/session", 200, {})


def test_browser_reports_the_problems_of_a_page():
    html = """<script>alert("shown"); fetch("http://other.invalid/").catch(() => {}); throw new Error("planted")</script>
              <meta http-equiv="Content-Security-Policy" content="script-src 'none'"><script>0</script>"""
    with pytest.raises(AssertionError) as failure, browser_page("http://own.invalid/") as page:
        page.route("**/*", lambda route: route.fulfill(content_type="text/html", body=html))  # no request leaves the browser
        with page.expect_request("http://other.invalid/"):
            page.goto("/")
    for kind in ("dialog", "request to another origin", "uncaught error", "content security policy"):
        failure.match(f"{kind}: ")
