"""Headless Chromium, driven by Playwright."""
import contextlib
import shutil
import urllib.parse

from .broker import CONSOLE_TOKEN
from .venv import require

FLAGS = ["--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync",
         "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"]
TIMEOUT_MS = 30_000  # of each action and each expect(), which return as soon as their condition holds


def expect(subject, message=None):
    """Playwright's assertions, which wait for their condition."""
    return require("playwright.sync_api").expect(subject, message)


@contextlib.contextmanager
def browser_page(url, *other_urls, **options):
    """Yields an empty page. `options` are those of Playwright's new_context(), and `url` is the base of page.goto(). It has the nodes' token.

    The block fails if one of its pages has an uncaught error, breaks its content security policy, opens a dialog such as alert(),
    crashes, or sends a request to an origin that none of the URLs has.
    """
    program = shutil.which("chromium") or shutil.which("chromium-browser")
    assert program, "chromium is not on PATH: ./dev pytest installs it"
    api = require("playwright.sync_api")
    api.expect.set_options(timeout=TIMEOUT_MS)
    defaults = {"base_url": url, "viewport": {"width": 1280, "height": 800}, "locale": "en-US", "timezone_id": "UTC"}
    defaults["storage_state"] = {"origins": [{"origin": "://".join(_origin(each)), "localStorage": [{"name": "moldau.token", "value": CONSOLE_TOKEN}]}
                                             for each in (url, *other_urls)]}
    with api.sync_playwright() as playwright, contextlib.closing(playwright.chromium.launch(executable_path=program, args=FLAGS)) as browser:
        context = browser.new_context(**defaults | options)
        context.set_default_timeout(TIMEOUT_MS)
        problems = _collect_problems(context, {_origin(allowed) for allowed in (url, *other_urls)})
        try:
            yield context.new_page()
        except Exception as error:
            for problem in problems:
                error.add_note(problem)
            raise
        for page in context.pages:
            page.evaluate("0")  # a round trip delivers the events that came before it
        assert not problems, "\n".join(problems)


def _origin(url):
    return urllib.parse.urlsplit(url.removeprefix("blob:"))[:2]


def _collect_problems(context, origins):
    """Returns a list that grows with each problem."""
    problems = []

    def on_console(message):
        if message.type == "error" and "content security policy" in message.text.lower().replace("-", " "):
            problems.append(f"content security policy: {message.text}")

    def on_request(request):
        if not request.url.startswith("data:") and _origin(request.url) not in origins:
            problems.append(f"request to another origin: {request.url}")

    def on_dialog(dialog):
        problems.append(f"dialog: {dialog.type}: {dialog.message}")
        dialog.dismiss()

    context.on("console", on_console)
    context.on("request", on_request)
    context.on("dialog", on_dialog)
    context.on("weberror", lambda event: problems.append(f"uncaught error: {event.error.stack or event.error.message}"))
    context.on("page", lambda page: page.on("crash", lambda _: problems.append("the page crashed")))
    return problems
