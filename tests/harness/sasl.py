"""SASL for the raw client, and the properties of a node with a SASL listener."""
import base64
import hashlib
import hmac
import os
import struct

from .client import Connection
from .processes import free_port

PACKAGE = "org.apache.kafka.common.security"
MODULES = {"PLAIN": f"{PACKAGE}.plain.PlainLoginModule", "SCRAM-SHA-256": f"{PACKAGE}.scram.ScramLoginModule",
           "SCRAM-SHA-512": f"{PACKAGE}.scram.ScramLoginModule", "OAUTHBEARER": f"{PACKAGE}.oauthbearer.OAuthBearerLoginModule",
           "GSSAPI": "com.sun.security.auth.module.Krb5LoginModule"}


class Rejected(Exception):
    def __init__(self, code, message=None):
        super().__init__(code, message)
        self.code, self.message = code, message


def jaas(mechanism, **options):
    return " ".join([MODULES[mechanism], "required", *(f'{name}="{value}"' for name, value in options.items())]) + ";"


def client_properties(mechanism, protocol="SASL_PLAINTEXT", **options):
    """Of a Java client or a command."""
    return {"security.protocol": protocol, "sasl.mechanism": mechanism, "sasl.jaas.config": jaas(mechanism, **options)}


def add_listener(broker, entries, name="SASL"):
    """Gives a node that has not started a SASL_PLAINTEXT listener, and returns its port. `entries`: JAAS options by mechanism."""
    port = free_port()
    given, prefix = broker.properties, f"listener.name.{name.lower()}"
    for key in ("listeners", "advertised.listeners"):
        given[key] += f",{name}://127.0.0.1:{port}"
    given["listener.security.protocol.map"] = given.get(
        "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT") + f",{name}:SASL_PLAINTEXT"
    given[f"{prefix}.sasl.enabled.mechanisms"] = ",".join(entries)
    for mechanism, options in entries.items():
        given[f"{prefix}.{mechanism.lower()}.sasl.jaas.config"] = jaas(mechanism, **options)
    if "OAUTHBEARER" in entries and not any(key.endswith("sasl.server.callback.handler.class") for key in given):
        given[f"{prefix}.oauthbearer.sasl.server.callback.handler.class"] = (
            f"{PACKAGE}.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler")
    return port


class Exchange:
    """Sends the handshake. With `raw` it is version 0, after which tokens have no request header."""

    def __init__(self, connection, mechanism, raw=False):
        self.connection, self.raw = connection, raw
        self.session_lifetime_ms = None
        response = connection.call("SaslHandshake", 0 if raw else 1, {"mechanism": mechanism})
        if response["error_code"]:
            raise Rejected(response["error_code"], response["mechanisms"])

    def send(self, token):
        if self.raw:
            self.connection.send_bytes(struct.pack(">i", len(token)) + token)
            return self.connection.receive_frame()
        response = self.connection.call("SaslAuthenticate", 2, {"auth_bytes": token})
        if response["error_code"]:
            raise Rejected(response["error_code"], response["error_message"])
        self.session_lifetime_ms = response["session_lifetime_ms"]
        return bytes(response["auth_bytes"])


def plain_token(user, password):
    return f"\0{user}\0{password}".encode()


def plain(connection, user, password, raw=False):
    exchange = Exchange(connection, "PLAIN", raw)
    exchange.send(plain_token(user, password))
    return exchange


def scram(connection, user, password, mechanism="SCRAM-SHA-256", token=False, raw=False):
    digest = "sha" + mechanism[-3:]
    exchange = Exchange(connection, mechanism, raw)
    first = f"n={user.replace('=', '=3D').replace(',', '=2C')},r={os.urandom(12).hex()}" + (",tokenauth=true" if token else "")
    challenge = exchange.send(f"n,,{first}".encode()).decode()
    fields = dict(field.split("=", 1) for field in challenge.split(","))
    salted = hashlib.pbkdf2_hmac(digest, password.encode(), base64.b64decode(fields["s"]), int(fields["i"]))
    final = f"c=biws,r={fields['r']}"
    transcript = f"{first},{challenge},{final}".encode()
    key = hmac.digest(salted, b"Client Key", digest)
    signature = hmac.digest(hashlib.new(digest, key).digest(), transcript, digest)
    proof = bytes(a ^ b for a, b in zip(key, signature, strict=True))
    verifier = exchange.send(final.encode() + b",p=" + base64.b64encode(proof))
    assert verifier == b"v=" + base64.b64encode(hmac.digest(hmac.digest(salted, b"Server Key", digest), transcript, digest)), verifier
    return exchange


def oauthbearer(connection, token):
    exchange = Exchange(connection, "OAUTHBEARER")
    if exchange.send(f"n,,\1auth=Bearer {token}\1\1".encode()):
        exchange.send(b"\1")
        raise AssertionError("the broker accepted the acknowledgement of its error")
    return exchange


def connect(port, mechanism, *credentials, **named):
    """An authenticated connection. `mechanism` is one of the functions above."""
    connection = Connection(port)
    try:
        mechanism(connection, *credentials, **named)
    except BaseException:
        connection.close()
        raise
    return connection
