"""A registry with one schema, and a node with the topic `t`."""
import base64
import json

from harness.commands import moldau
from harness.schema_registry import Registry


def registry_of_ints(context, **security):
    registry = context.close_at_end(Registry(**security))
    registry.register("number", '"int"')
    return registry


def node_with(context, *values):
    moldau(context.broker, "topic", "create", "t")
    records = "".join(json.dumps({"value_base64": base64.b64encode(value).decode()}) + "\n" for value in values)
    moldau(context.broker, "produce", "t", "--input", "json", input=records.encode())
    return context.broker
