"""A mock of an OAuth provider on loopback: a key set, a token endpoint, and tokens signed by the openssl command."""
import base64
import http.server
import json
import ssl
import subprocess
import threading
import time

from . import sasl
from .sasl import PACKAGE

ISSUER, AUDIENCE = "test-issuer", "kafka"
VALIDATOR = f"{PACKAGE}.oauthbearer.OAuthBearerValidatorCallbackHandler"
LOGIN_HANDLER = f"{PACKAGE}.oauthbearer.OAuthBearerLoginCallbackHandler"


def openssl(*arguments, data=None):
    return subprocess.run(["openssl", *map(str, arguments)], input=data, capture_output=True, check=True).stdout


def base64url(data):
    return base64.urlsafe_b64encode(data if isinstance(data, bytes) else json.dumps(data).encode()).decode().rstrip("=")


def claims(user, lifetime=3600, **more):
    """A claim that is None is left out."""
    now = int(time.time())
    every = {"sub": user, "iss": ISSUER, "aud": AUDIENCE, "iat": now - 7200, "exp": now + lifetime, **more}
    return {name: value for name, value in every.items() if value is not None}


class SigningKey:
    def __init__(self, folder, kid, algorithm="ES256", edwards_curve="Ed25519"):
        folder.mkdir(parents=True, exist_ok=True)
        self.kid, self.algorithm, self.path = kid, algorithm, folder / f"{kid}.pem"
        if algorithm == "EdDSA":
            openssl("genpkey", "-algorithm", edwards_curve, "-out", self.path)
            point = openssl("pkey", "-in", self.path, "-pubout", "-outform", "DER")[12:]
            self.jwk = {"kid": kid, "kty": "OKP", "crv": edwards_curve, "x": base64url(point)}
            return
        kind = ("EC", "ec_paramgen_curve:P-256") if algorithm == "ES256" else ("RSA", "rsa_keygen_bits:2048")
        openssl("genpkey", "-algorithm", kind[0], "-pkeyopt", kind[1], "-out", self.path)
        public = openssl("pkey", "-in", self.path, "-pubout", "-outform", "DER")
        self.jwk = {"kid": kid, "use": "sig", **(
            {"kty": "EC", "crv": "P-256", "x": base64url(public[-64:-32]), "y": base64url(public[-32:])} if algorithm == "ES256"
            else {"kty": "RSA", "n": base64url(public[-261:-5]), "e": "AQAB"})}

    def sign(self, payload, **header):
        text = base64url({"alg": self.algorithm, "kid": self.kid, **header}) + "." + base64url(payload)
        if self.algorithm == "EdDSA":  # openssl needs the size of the input, so it cannot read a pipe
            message = self.path.with_suffix(".message")
            message.write_text(text)
            return f"{text}.{base64url(openssl('pkeyutl', '-sign', '-rawin', '-inkey', self.path, '-in', message))}"
        signature = openssl("dgst", "-sha256", "-sign", self.path, data=text.encode())
        if self.algorithm == "ES256":  # from two DER integers
            r, s = signature[4:4 + signature[3]], signature[6 + signature[3]:]
            signature = b"".join(int.from_bytes(part, "big").to_bytes(32, "big") for part in (r, s))
        return f"{text}.{base64url(signature)}"


class IdentityProvider:
    """`behaviour` is "serve", "fail" or "hang". `redirects` maps paths to locations. Each client's secret is its id and "-secret"."""

    def __init__(self, folder, tls=False):
        self.keys = [SigningKey(folder, "first")]
        self.behaviour, self.token_lifetime, self.token_member = "serve", 3600, "access_token"
        self.requests, self.redirects = [], {}
        self._closed = threading.Event()
        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self._handler())
        self.certificate = folder / "provider.crt"
        if tls:
            openssl("req", "-x509", "-key", self.keys[0].path, "-subj", "/CN=provider", "-addext", "subjectAltName=IP:127.0.0.1",
                    "-days", "2", "-out", self.certificate)
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(self.certificate, self.keys[0].path)
            self._server.socket = context.wrap_socket(self._server.socket, server_side=True)
        base = f"{'https' if tls else 'http'}://127.0.0.1:{self._server.server_port}"
        self.keys_url, self.token_url = f"{base}/keys", f"{base}/token"
        self.jvm_option = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={self.keys_url},{self.token_url}"

    def __enter__(self):
        threading.Thread(target=self._server.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self._closed.set()
        self._server.shutdown()
        self._server.server_close()

    def token(self, user, **more):
        return self.keys[0].sign(claims(user, **more))

    def listener_properties(self, listener="SASL"):
        prefix = f"listener.name.{listener.lower()}.oauthbearer"
        return {f"{prefix}.sasl.server.callback.handler.class": VALIDATOR, f"{prefix}.sasl.oauthbearer.jwks.endpoint.url": self.keys_url,
                "sasl.oauthbearer.expected.audience": f"other,{AUDIENCE}", "sasl.oauthbearer.expected.issuer": ISSUER}

    def _respond(self, path, authorization):
        self.requests.append(path)
        if self.behaviour == "hang":
            self._closed.wait()
        if self.behaviour != "serve":
            return 503, {}
        if path in self.redirects:
            return 307, {}
        if path == "/keys":
            return 200, {"keys": [key.jwk for key in self.keys]}
        client, _, secret = base64.b64decode(authorization.removeprefix("Basic ")).decode().partition(":")
        if secret != f"{client}-secret":
            return 401, {"error": "invalid_client", "error_description": f"wrong secret {secret}"}
        return 200, {self.token_member: self.token(client, lifetime=self.token_lifetime), "token_type": "bearer"}

    def _handler(self):
        respond, redirects = self._respond, self.redirects

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, value = respond(self.path, self.headers.get("Authorization", ""))
                body = json.dumps(value).encode()
                self.send_response(status)
                self.send_header("Location", redirects.get(self.path, ""))
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)
                self.close_connection = False  # as some gateways do, despite "Connection: close"

            def do_POST(self):
                self.do_GET()

            def log_message(self, *_):
                pass
        return Handler


def login_properties(provider, client, secret=None):
    return {**sasl.client_properties("OAUTHBEARER"), "sasl.login.callback.handler.class": LOGIN_HANDLER,
            "sasl.oauthbearer.token.endpoint.url": provider.token_url, "sasl.oauthbearer.client.credentials.client.id": client,
            "sasl.oauthbearer.client.credentials.client.secret": secret or f"{client}-secret"}
