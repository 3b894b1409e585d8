"""A loopback mock of a small bucket, STS and a container's credential endpoint. It checks key ids, not signatures."""
import contextlib
import http.server
import json
import re
import ssl
import threading
import urllib.parse

SECRET = "canary"  # part of every secret
EXPIRY = "2999-01-01T00:00:00Z"


def xml(name, *children, **fields):
    return f"<{name}>{''.join(children)}{''.join(xml(key, str(value)) for key, value in fields.items())}</{name}>"


class _Handler(http.server.BaseHTTPRequestHandler):
    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, content, headers = self.server.serve(self.command, urllib.parse.urlsplit(self.path), self.headers, body)
        content = content.encode() if isinstance(content, str) else content
        self.send_response(status)
        for name, value in {"Content-Length": len(content), "ETag": '"1"', **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_POST = do_DELETE = respond

    def log_message(self, *_):
        pass


class MockCloud(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, identity):
        super().__init__(("127.0.0.1", 0), _Handler)
        if identity:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(identity.certificate, identity.key)
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"http{'s' if identity else ''}://127.0.0.1:{self.server_address[1]}"
        self.store = {"rsm.config.storage.s3.bucket.name": "logs", "rsm.config.storage.s3.endpoint.url": self.url}
        self.key_id = f"{SECRET}-id"  # the one that is issued and accepted
        self.keys = {"rsm.config.storage.aws.access.key.id": self.key_id, "rsm.config.storage.aws.secret.access.key": f"{SECRET}-key"}
        self.refusals = {}  # by method: the status and S3's code
        self.refuses = lambda method, url, body: None  # or a status, which is sent without a body
        self.objects = {}
        self.parts = {}  # by key and number
        self.downloaded = 0

    def serve(self, method, url, headers, body):
        issued = {"AccessKeyId": self.key_id, "SecretAccessKey": f"{SECRET}-key", "Expiration": EXPIRY}
        if url.path == "/container":
            return 200, json.dumps({**issued, "Token": f"{SECRET}-token"}), {}
        if url.path == "/sts":
            if not body.endswith(f"WebIdentityToken={SECRET}".encode()):
                return 400, xml("ErrorResponse", xml("Error", Code="InvalidIdentityToken", Message=SECRET)), {}
            result = xml("AssumeRoleWithWebIdentityResult", xml("Credentials", **issued, SessionToken=f"{SECRET}-token"))
            return 200, xml("AssumeRoleWithWebIdentityResponse", result), {}
        is_known = f"Credential={self.key_id}/" in headers["Authorization"]
        if refusal := self.refusals.get(method) if is_known else (403, "InvalidAccessKeyId"):
            return refusal[0], xml("Error", Code=refusal[1], Message=f"{headers['x-amz-security-token']} {headers['Authorization']}"), {}
        if status := self.refuses(method, url, body):
            return status, "", {}
        return self._bucket(method, url, headers, body)

    def _multipart(self, method, key, query, body):
        if "uploads" in query:
            return 200, xml("InitiateMultipartUploadResult", UploadId="1"), {}
        if method == "PUT":
            self.parts.setdefault(key, {})[int(query["partNumber"])] = body
            return 200, "", {}
        parts = self.parts.pop(key, {})
        if method == "DELETE":
            return 204, "", {}
        self.objects[key] = b"".join(parts[number] for number in sorted(parts))
        return 200, xml("CompleteMultipartUploadResult", ETag='"1"'), {}

    def _listing(self, prefix, delimiter):
        found, folders = [], set()
        for name, content in sorted(self.objects.copy().items()):
            if not name.startswith(prefix):
                continue
            if delimiter and (end := name.find(delimiter, len(prefix))) >= 0:
                folders.add(name[:end + 1])
            else:
                found.append(xml("Contents", Key=name, Size=len(content), LastModified=EXPIRY))
        return xml("ListBucketResult", *found, *(xml("CommonPrefixes", Prefix=name) for name in sorted(folders)), IsTruncated="false")

    def _bucket(self, method, url, headers, body):
        key, query = url.path.removeprefix("/logs/"), dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        if query and method != "GET":
            return self._multipart(method, key, query, body)
        if "uploads" in query:
            return 200, xml("ListMultipartUploadsResult", IsTruncated="false"), {}
        if query:
            return 200, self._listing(query["prefix"], query.get("delimiter")), {}
        if method == "PUT":
            self.objects[key] = body
            return 200, "", {}
        content = self.objects.pop(key, None) if method == "DELETE" else self.objects.get(key)
        if method == "DELETE":
            return 204, "", {}
        if content is None:
            return 404, xml("Error", Code="NoSuchKey"), {}
        first, last = map(int, re.findall(r"\d+", headers["Range"]))
        part = content[first:last + 1]
        self.downloaded += len(part)
        return 206, part, {"Content-Range": f"bytes {first}-{first + len(part) - 1}/{len(content)}"}


@contextlib.contextmanager
def mock_cloud(identity=None):
    with MockCloud(identity) as cloud:
        threading.Thread(target=cloud.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield cloud
        finally:
            cloud.shutdown()
