"""The console works where operators put it: over HTTPS, behind a proxy, with PLAIN logins and an external registry."""
import contextlib
import http.client
import http.server
import ssl
import threading

import pytest
from compat.console.pages import button, follow
from compat.console.secured import PASSWORD, log_in
from harness import rdkafka, sasl
from harness.browser import browser_page, expect
from harness.certificates import Authority
from harness.registry import record, registry_node

PREFIX = "/kafka"


@contextlib.contextmanager
def proxy_to(port, authority):
    """Yields a URL. Like the manual's nginx, the proxy takes the prefix from each path, and passes the Host header unchanged."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def forward(self):
            if not self.path.startswith(PREFIX + "/"):
                return self.send_error(404)
            with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", port, timeout=30, context=authority.client())) as node:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                node.request(self.command, self.path.removeprefix(PREFIX), body, dict(self.headers))
                response = node.getresponse()
                self.send_response_only(response.status)
                for name, value in response.getheaders():
                    if name.lower() != "connection":
                        self.send_header(name, value)
                self.end_headers()
                self.wfile.write(response.read())

        do_GET = do_POST = do_DELETE = forward

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(authority.issue("proxy").pem)
        server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"https://127.0.0.1:{server.server_port}{PREFIX}/"
        finally:
            server.shutdown()


@pytest.mark.full
def test_console_serves_over_https_and_behind_a_proxy_with_plain_and_an_external_registry(context):
    _, registry = registry_node(context, folder="registry")
    schema_id = registry.register("t-value", record("Order", "customer"))
    authority = Authority(context.folder / "ca")
    node = context.new_broker({**authority.issue("node").key_store(), "moldau.admin.security.protocol": "SSL",
                               "moldau.schema.registry.url": registry.url}, kind="moldau")
    sasl.add_listener(node, {"PLAIN": {"user_ann": PASSWORD}})
    rdkafka.create(node.start(), "t")
    rdkafka.produce_all(node, "t", [{"value": b"\0" + schema_id.to_bytes(4, "big") + b"\x06Ada"}])
    with proxy_to(node.admin_port, authority) as proxied:
        for url in f"https://127.0.0.1:{node.admin_port}/", proxied:
            with browser_page(url, ignore_https_errors=True) as page:
                page.goto(url)
                log_in(page, "ann")
                follow(page, "Topics")
                follow(page, "t")
                follow(page, "Records")
                expect(page.locator("tr.record")).to_contain_text(["customer"])
                assert page.url.startswith(url)
                button(page, "Log out").click()
                expect(button(page, "Log in")).to_be_visible()
