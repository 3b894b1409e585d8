"""A small schema registry on loopback. It has the part of Confluent's API that serializers use, and checks no schema."""
import http.server
import json
import ssl
import struct
import threading
import urllib.parse
import uuid


def framed(schema_id, payload):
    """Confluent's wire format. A Protobuf payload begins with its message indexes."""
    return struct.pack(">bi", 0, schema_id) + payload


class Registry:
    """`authorization`: the header that it requires. `identity`: its certificate. `clients`: the Authority of required client certificates."""

    def __init__(self, authorization=None, identity=None, clients=None):
        self.authorization = authorization
        self.requests = []  # paths, as they were sent
        self.canned = {}  # path: (status, body, headers)
        self._schemas = []  # by id, from 1
        self._subjects = {}  # subject: the ids of its versions
        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), _Handler)
        self._server.registry = self
        if identity:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(identity.pem)
            if clients:
                tls.load_verify_locations(clients.certificate)
                tls.verify_mode = ssl.CERT_REQUIRED
            self._server.socket = tls.wrap_socket(self._server.socket, server_side=True)
        self.url = f"{'https' if identity else 'http'}://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self._server.shutdown()
        self._server.server_close()

    def register(self, subject, text, kind="AVRO", references=()):
        """Returns the id. A reference has the keys name, subject and version."""
        schema = _stored(text, kind, references)
        if schema not in self._schemas:
            self._schemas.append(schema)
        schema_id = self._schemas.index(schema) + 1
        if schema_id not in self._subjects.setdefault(subject, []):
            self._subjects[subject].append(schema_id)
        return schema_id

    def _schema(self, schema_id):
        return self._schemas[schema_id - 1] | {"id": schema_id, "guid": str(uuid.UUID(int=schema_id))}

    def _version(self, subject, schema_id):
        return self._schema(schema_id) | {"subject": subject, "version": self._subjects[subject].index(schema_id) + 1}

    def get(self, path):
        match path:
            case ["schemas", "ids", number]:
                return self._schemas[int(number) - 1]
            case ["schemas", "ids", number, "versions"] if int(number) <= len(self._schemas):
                return [{"subject": name, "version": ids.index(int(number)) + 1} for name, ids in self._subjects.items() if int(number) in ids]
            case ["schemas", "guids", guid]:
                return self._schemas[uuid.UUID(guid).int - 1]
            case ["schemas", "guids", guid, "ids"]:
                return [{"context": ".", "id": uuid.UUID(guid).int}]
            case ["subjects", subject, "versions", version]:
                return self._version(subject, self._subjects[subject][-1 if version == "latest" else int(version) - 1])
        raise LookupError(path)

    def post(self, path, body):
        schema = (body["schema"], body.get("schemaType", "AVRO"), body.get("references"))
        match path:
            case ["subjects", subject, "versions"]:
                return self._version(subject, self.register(subject, *schema))
            case ["subjects", subject]:
                return self._version(subject, self._schemas.index(_stored(*schema)) + 1)
        raise LookupError(path)


def _stored(text, kind, references):
    """As in Confluent's server, defaults are left out."""
    return {"schema": text} | ({"schemaType": kind} if kind != "AVRO" else {}) | ({"references": list(references)} if references else {})


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        self._send(*self._response(self.server.registry.get))

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self._send(*self._response(lambda path: self.server.registry.post(path, body)))

    def _response(self, serve):
        registry = self.server.registry
        path = self.path.partition("?")[0]
        registry.requests.append(path)
        if self.headers["Authorization"] != registry.authorization:
            return 401, {"error_code": 401, "message": f"Unauthorized: {self.headers['Authorization']}"}, {}
        try:
            return registry.canned.get(path) or (200, serve([urllib.parse.unquote(part) for part in path.split("/")[1:]]), {})
        except (LookupError, ValueError):
            return 404, {"error_code": 40403, "message": "Not found"}, {}

    def _send(self, status, value, headers):
        body = json.dumps(value).encode()
        self.send_response(status)
        for name, text in {"Content-Type": "application/vnd.schemaregistry.v1+json", "Content-Length": len(body), **headers}.items():
            self.send_header(name, text)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass
