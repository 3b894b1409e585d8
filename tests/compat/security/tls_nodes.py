"""Nodes with a TLS listener, and changes to its configuration."""
import os
import ssl

from harness.bodies_admin import BROKER, SET
from harness.broker import MOLDAU
from harness.client import Closed, Connection, call
from harness.processes import free_port, run

PREFIX = "listener.name.safe."


def tls_broker(context, properties, protocol="SSL", folder="broker", kind=None):
    """A node that also has the listener SAFE, on `safe_port`. It is not started yet."""
    broker = context.new_broker(properties, folder=folder, kind=kind)
    broker.safe_port = free_port()
    for key in ("listeners", "advertised.listeners"):
        broker.properties[key] += f",SAFE://127.0.0.1:{broker.safe_port}"
    broker.properties["listener.security.protocol.map"] = f"PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SAFE:{protocol}"
    return broker


def is_served(broker, tls):
    try:
        with Connection(broker.safe_port, tls=tls) as connection:
            return connection.call("Metadata", 12, {"topics": []})["brokers"][0]["port"] == broker.safe_port
    except (ssl.SSLError, ConnectionError, Closed):
        return False


def moldau(*arguments, env=None):
    return run([MOLDAU, *arguments], env={**os.environ, "MOLDAU_CONTEXT": "none", **(env or {})})


def alteration(configs):
    return "IncrementalAlterConfigs", 1, {"resources": [{"resource_type": BROKER, "resource_name": "1", "configs": [
        {"name": PREFIX + key, "config_operation": SET, "value": str(value)} for key, value in configs.items()]}]}


def set_configs(broker, configs):
    return call(broker.port, *alteration(configs))["responses"][0]
