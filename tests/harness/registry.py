"""Calls a node's built-in schema registry over HTTP. harness/schema_registry.py is a stand-in for an external one."""
import base64
import http.client
import json
import urllib.parse

from .cluster import Cluster
from .processes import free_port

KEY = "moldau.schema.registry.listener"


class Registry:
    """`login`: a user and a password, or a token. `tls`: an ssl.SSLContext."""

    def __init__(self, port=None, login=None, tls=None):
        self.port, self.tls = port or free_port(), tls
        self.headers = {"Content-Type": "application/json"}
        if login:
            is_token = isinstance(login, str)
            self.headers["Authorization"] = f"Bearer {login}" if is_token else "Basic " + base64.b64encode(":".join(login).encode()).decode()

    @property
    def url(self):
        return f"http://127.0.0.1:{self.port}"

    def key(self, listener="PLAINTEXT"):
        """The property that serves the registry at this port."""
        return {KEY: f"{listener}://127.0.0.1:{self.port}"}

    def request(self, method, target, body=None, **headers):
        """The status and the JSON of the response."""
        kind, more = (http.client.HTTPSConnection, {"context": self.tls}) if self.tls else (http.client.HTTPConnection, {})
        connection = kind("127.0.0.1", self.port, timeout=60, **more)
        try:
            connection.request(method, target, body and json.dumps(body), self.headers | headers)
            response = connection.getresponse()
            return response.status, json.load(response)
        finally:
            connection.close()

    def call(self, method, *path, body=None):
        """Escapes each part of the path, and requires success."""
        status, content = self.request(method, "".join("/" + urllib.parse.quote(str(part), safe="") for part in path), body)
        assert status == 200, content
        return content

    def register(self, subject, schema, kind="AVRO", references=()):
        """Returns the id. `schema` is the text of Protobuf, or else a value for JSON."""
        body = {"schema": schema if kind == "PROTOBUF" else json.dumps(schema), "schemaType": kind, "references": references}
        return self.call("POST", "subjects", subject, "versions", body=body)["id"]

    def try_register(self, subject, schema):
        """The status and the response, for an Avro schema."""
        return self.request("POST", f"/subjects/{subject}/versions", {"schema": json.dumps(schema)})


def registry_node(context, properties=None, **named):
    registry = Registry()
    return context.new_broker(registry.key() | (properties or {}), kind="moldau", **named).start(), registry


def registry_cluster(context, prepare=lambda broker: None, listener="PLAINTEXT", **named):
    """Three brokers, and their registries by id. `prepare` gets each broker before it starts."""
    cluster = Cluster(context, ["moldau"] * 3, **named)
    registries = {number: Registry() for number in cluster.brokers}
    for number, broker in cluster.brokers.items():
        prepare(broker)
        broker.properties |= registries[number].key(listener)
    return cluster.start(), registries


def record(name, *fields, **others):
    """An Avro record. Its fields are strings with a default, so all such records of one name are compatible."""
    return {"type": "record", "name": name, **others, "fields": [{"name": field, "type": "string", "default": ""} for field in fields]}
