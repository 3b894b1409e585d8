"""A client of the console's JSON API. It checks every response against console/openapi.yaml."""
import dataclasses
import functools
import http.client
import json
import re
import urllib.parse

from . import ROOT
from .broker import CONSOLE_TOKEN, READY
from .venv import require

PREFIX = "/api/v1"
NO_BODY = object()


class ApiError(Exception):
    def __init__(self, call, status, code, message):
        super().__init__(f"{call}: {status} {code}: {message}")
        self.status, self.code, self.message = status, code, message


@dataclasses.dataclass(frozen=True)
class Response:
    status: int
    headers: http.client.HTTPMessage  # names are case-insensitive
    body: bytes

    def json(self):
        def refuse(word):
            raise ValueError(f"{word} is not JSON")
        return json.loads(self.body.decode(), parse_constant=refuse)


class Console:
    """The API on the admin port of `node`, which may also be a port number. Paths are relative to /api/v1.

    Keyword arguments are the query: `from_` stands for `from`, and a None is left out. Each call uses a new connection.
    """

    def __init__(self, node, host="127.0.0.1", timeout=30):
        self.host, self.port, self.timeout = host, getattr(node, "admin_port", node), timeout
        self.url = f"http://{host}:{self.port}/"
        self.token = CONSOLE_TOKEN
        process = getattr(node, "process", None)
        if process and READY in process.output():  # the console follows the listeners by a moment
            process.wait_for_line(" is ready", timeout)

    def get(self, path, /, **query):
        return self._call("GET", path, NO_BODY, query)

    def post(self, path, body=NO_BODY, /, **query):
        return self._call("POST", path, body, query)

    def put(self, path, body=NO_BODY, /, **query):
        return self._call("PUT", path, body, query)

    def patch(self, path, body=NO_BODY, /, **query):
        return self._call("PATCH", path, body, query)

    def delete(self, path, /, **query):
        return self._call("DELETE", path, NO_BODY, query)

    def log_in(self, user, password):
        """Later calls send the token. Returns this object."""
        self.token = None
        self.token = self.post("/session", {"username": user, "password": password})["token"]
        return self

    def raw(self, method, target, headers=None, body=None):
        """Returns the unchecked Response. Adds only Host and Content-Length, unless `headers` has them; a None there leaves one out."""
        body = body.encode() if isinstance(body, str) else body
        headers = headers or {}
        given = {name.lower() for name in headers}
        defaults = {"Host": f"{self.host}:{self.port}", "Content-Length": None if body is None else len(body)}
        connection = http.client.HTTPConnection(self.host, self.port, timeout=self.timeout)
        try:
            connection.putrequest(method, target, skip_host=True, skip_accept_encoding=True)
            for name, value in ({name: value for name, value in defaults.items() if name.lower() not in given} | headers).items():
                if value is not None:
                    connection.putheader(name, value)
            connection.endheaders(body)
            response = connection.getresponse()
            return Response(response.status, response.headers, response.read())
        finally:
            connection.close()

    def _call(self, method, path, body, query):
        path = "/" + path.removeprefix("/")
        pairs = {name.removesuffix("_"): json.dumps(value) if isinstance(value, bool) else value
                 for name, value in query.items() if value is not None}
        target = PREFIX + path + ("?" + urllib.parse.urlencode(pairs, quote_via=urllib.parse.quote) if pairs else "")
        headers = {"Authorization": self.token and f"Bearer {self.token}", "Content-Type": None if body is NO_BODY else "application/json"}
        response = self.raw(method, target, headers, None if body is NO_BODY else json.dumps(body))
        call = f"{method} {target}"
        assert response.headers.get_content_type() == "application/json", f"{call}: {response.status} without JSON: {response.body[:300]!r}"
        content = response.json()
        check_response(method, path.partition("?")[0], response.status, content, pairs)
        if response.status != 200:
            raise ApiError(call, response.status, content["code"], content["error"])
        return content


@functools.cache
def specification():
    yaml = require("yaml")
    return yaml.load((ROOT / "console" / "openapi.yaml").read_text(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))


def check_response(method, path, status, content, query=()):
    """Fails unless `content` is what the specification says, with no other members. A success must have used only its parameters."""
    if status == 200:
        template = next((name for name in specification()["paths"] if re.fullmatch(re.sub(r"\{\w+}", "[^/]+", name), path)), None)
        assert method.lower() in specification()["paths"].get(template, ()), f"{method} {path} succeeded, but is not in openapi.yaml"
        parameters = {_resolved(one)["name"] for one in specification()["paths"][template][method.lower()].get("parameters", ())}
        assert set(query) <= parameters, f"{method} {path} has only the parameters {sorted(parameters)} in openapi.yaml"
        validator = _success_validator(template, method.lower())
    else:
        validator = _error_validator()
    error = require("jsonschema").exceptions.best_match(validator.iter_errors(content))
    if error:
        raise AssertionError(f"{method} {path}: the {status} response differs from openapi.yaml at {error.json_path}: {error.message[:500]}")


@functools.cache
def _success_validator(template, method):
    return _validator(specification()["paths"][template][method]["responses"]["200"])


@functools.cache
def _error_validator():
    return _validator(specification()["components"]["responses"]["Error"])


def _validator(response):
    return require("jsonschema").Draft202012Validator(_closed(_resolved(response)["content"]["application/json"]["schema"]))


def _resolved(node):
    if "$ref" not in node:
        return node
    return _resolved(functools.reduce(dict.__getitem__, node["$ref"].split("/")[1:], specification()))


def _closed(schema):
    """The schema without references. An object that lists its members allows no others."""
    if isinstance(schema, bool):
        return schema
    schema = dict(_resolved(schema))
    for part in map(_closed, schema.pop("allOf", ())):  # merged, because each closed part would refuse the others' members
        schema = part | schema | {"properties": part.get("properties", {}) | schema.get("properties", {}),
                                  "required": part.get("required", []) + schema.get("required", [])}
    for key in schema.keys() & {"items", "additionalProperties"}:
        schema[key] = _closed(schema[key])
    for key in schema.keys() & {"oneOf", "anyOf", "prefixItems"}:
        schema[key] = [_closed(part) for part in schema[key]]
    if "properties" in schema:
        schema["properties"] = {name: _closed(member) for name, member in schema["properties"].items()}
        schema.setdefault("additionalProperties", False)
    return schema


def refusal(method, *arguments, **query):
    try:
        response = method(*arguments, **query)
    except ApiError as error:
        assert "--" not in error.message and "`moldau" not in error.message, error.message
        return error.status, error.code
    raise AssertionError(f"{arguments} succeeded: {response}")
