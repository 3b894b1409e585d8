"""A listener for SCRAM users, and commands that must not print their password."""
import json

from harness.broker import MOLDAU
from harness.processes import free_port, run

SCRAM_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule"
PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule"
PASSWORD = "canary-password"


def add_sasl_listener(node):
    """With SCRAM, and PLAIN for the user admin. Returns the listener's address."""
    address = f"127.0.0.1:{free_port()}"
    node.properties.update({
        "listeners": f"{node.properties['listeners']},SASL://{address}",
        "advertised.listeners": f"{node.properties['advertised.listeners']},SASL://{address}",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
        "listener.name.sasl.plain.sasl.jaas.config": f'{PLAIN_MODULE} required user_admin="{PASSWORD}";',
        "listener.name.sasl.scram-sha-256.sasl.jaas.config": f"{SCRAM_MODULE} required;",
        "listener.name.sasl.scram-sha-512.sasl.jaas.config": f"{SCRAM_MODULE} required;",
        "connection.failed.authentication.delay.ms": "0",
        "delegation.token.secret.key": PASSWORD})
    return address


def moldau(connect, line, code=0, stdin=""):
    """The rows of the JSON output as tuples, and standard error."""
    done = run([MOLDAU, *line.split(), *connect, "--format", "json"], input=stdin.encode())
    assert done.returncode == code and PASSWORD not in done.stdout + done.stderr, done
    return [tuple(row.values()) for row in json.loads(done.stdout or "[]")], done.stderr
