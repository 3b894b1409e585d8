"""Fills a node's built-in schema registry, through Confluent's API."""
import base64
import http.client
import json
import urllib.parse

from compat.console.secured import PASSWORD, secured_node
from harness.processes import free_port

KEY = "moldau.schema.registry.listener"


class RegistryCalls:
    def __init__(self, user=None):
        self.port = free_port()
        self.headers = {"Content-Type": "application/json"}
        if user:
            self.headers["Authorization"] = "Basic " + base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()

    def call(self, method, *path, body=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        try:
            target = "".join("/" + urllib.parse.quote(str(part), safe="") for part in path)
            connection.request(method, target, body and json.dumps(body), self.headers)
            response = connection.getresponse()
            content = json.load(response)
            assert response.status == 200, content
            return content
        finally:
            connection.close()

    def register(self, subject, schema, kind="AVRO", references=()):
        """Returns the id. `schema` is the text of Protobuf, or else a value for JSON."""
        body = {"schema": schema if kind == "PROTOBUF" else json.dumps(schema), "schemaType": kind, "references": references}
        return self.call("POST", "subjects", subject, "versions", body=body)["id"]


def registry_node(context):
    registry = RegistryCalls()
    return context.new_broker({KEY: f"PLAINTEXT://127.0.0.1:{registry.port}"}, kind="moldau").start(), registry


def secured_registry_node(context):
    """Returns the node, and the console's API and the registry as `admin`."""
    registry = RegistryCalls("admin")
    return *secured_node(context, **{KEY: f"SASL://127.0.0.1:{registry.port}"}), registry


def record(name, *fields, **others):
    """An Avro record. Its fields are strings with a default, so all such records of one name are compatible."""
    return {"type": "record", "name": name, **others, "fields": [{"name": field, "type": "string", "default": ""} for field in fields]}
