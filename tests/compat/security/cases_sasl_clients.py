"""GSSAPI against a KDC on loopback, and Java and librdkafka with each mechanism but SCRAM passwords. (--all)"""
import json
import os
import pathlib
import sys
from unittest import mock

import pytest

from compat.security.sasl_nodes import NO_DELAY, PLAIN_USERS, command, create_token, jvm_options, rejection, replicate, secured_cluster
from harness import ROOT, sasl
from harness.cases import case
from harness.client import Closed, Connection
from harness.identity_provider import IdentityProvider, login_properties
from harness.kerberos import REALM, SERVICE, GssapiClient, Kdc
from harness.processes import run
from harness.venv import site_packages
from kafka import kafka

ALICE, ODD, OTHER_SERVICE = f"Alice@{REALM}", f"odd/host@{REALM}", f"other/localhost@{REALM}"
RULES = {"sasl.kerberos.principal.to.local.rules": "RULE:[1:$1]/L,RULE:[2:$1](kafka)", "sasl.kerberos.service.name": "kafka"}
ROUND_TRIP = ROOT / "tests/compat/java/SaslRoundTrip.java"
LIBRDKAFKA_ROUND_TRIP = pathlib.Path(__file__).resolve().parent / "sasl_round_trip.py"


def new_broker(context, kdc, entries=None, properties=None):
    broker = context.new_broker({**NO_DELAY, **RULES, "delegation.token.secret.key": "key", **(properties or {})})
    port = sasl.add_listener(broker, {"GSSAPI": kdc.jaas_options(SERVICE), **(entries or {})})
    broker.properties["advertised.listeners"] = broker.properties["advertised.listeners"].replace("SASL://127.0.0.1", "SASL://localhost")
    broker.environment = kdc.environment()
    return broker, port


def gssapi(connection, service=SERVICE, choice=b"\1\0\0\0"):
    client, exchange = GssapiClient(service), sasl.Exchange(connection, "GSSAPI")
    ticket = client.initiate()
    exchange.send(client.initiate(exchange.send(ticket)))
    exchange.send(client.wrap(choice))
    return ticket


@case(full=True)
def gssapi_checks_tickets_and_maps_principals(context):
    with Kdc(context.folder / "kdc", (SERVICE, OTHER_SERVICE, ALICE, ODD)) as kdc:
        broker, port = new_broker(context, kdc)
        broker.start()
        with mock.patch.dict(os.environ, kdc.client_environment(ALICE)):
            with Connection(port) as connection:
                ticket = gssapi(connection)
                assert connection.call("CreateDelegationToken", 2, {"max_lifetime_ms": -1})["principal_name"] == "alice"
            with Connection(port) as connection, pytest.raises(Closed):  # a replay; a client may try again with a new ticket
                sasl.Exchange(connection, "GSSAPI").send(ticket)
            for token in (ticket[:-1], b"", b"rubbish"):
                assert rejection(port, lambda connection, t=token: sasl.Exchange(connection, "GSSAPI").send(t)).code == 58
            for wrong in ({"service": OTHER_SERVICE}, {"choice": b"\4\0\1\0"}, {"choice": b"\1"}):
                assert rejection(port, gssapi, **wrong).code == 58
        with mock.patch.dict(os.environ, kdc.client_environment(ODD)), pytest.raises(sasl.Rejected):
            sasl.connect(port, gssapi)

        address, service = f"localhost:{port}", {"sasl.kerberos.service.name": "kafka"}
        from_keytab = {**sasl.client_properties("GSSAPI", **kdc.jaas_options(ALICE)), **service}
        from_cache = {**sasl.client_properties("GSSAPI", useTicketCache="true", ticketCache=f"{kdc.keytab(ALICE)}.tickets"), **service}
        for login in (from_keytab, from_cache):
            done = command(context, address, login, environment=kdc.environment())
            assert done.returncode == 0, done
        done = command(context, address, {**from_keytab, "sasl.kerberos.service.name": "absent"}, environment=kdc.environment())
        assert done.returncode == 1 and "not found in Kerberos database" in done.stderr, done

        broker.stop()
        broker.properties["listener.name.sasl.gssapi.sasl.jaas.config"] = sasl.jaas("GSSAPI", **{**kdc.jaas_options(ALICE), "principal": SERVICE})
        broker.launch()
        assert broker.process.wait(30) == 1 and "cannot serve the principal" in broker.process.output()


@case(full=True)
def gssapi_needs_the_kdc_only_for_new_tickets(context):
    with Kdc(context.folder / "kdc", (SERVICE, ALICE)) as kdc:
        broker, port = new_broker(context, kdc)
        broker.start()
        with mock.patch.dict(os.environ, kdc.client_environment(ALICE)):
            sasl.connect(port, gssapi).close()
    # The KDC has ended, so its port on loopback is closed.
    address, service = f"localhost:{port}", {"sasl.kerberos.service.name": "kafka"}
    done = command(context, address, {**sasl.client_properties("GSSAPI", **kdc.jaas_options(ALICE)), **service}, environment=kdc.environment())
    assert done.returncode == 1 and "Cannot contact any KDC" in done.stderr, done
    from_cache = sasl.client_properties("GSSAPI", useTicketCache="true", ticketCache=f"{kdc.keytab(ALICE)}.tickets")
    done = command(context, address, {**from_cache, **service}, environment=kdc.environment())
    assert done.returncode == 0, done


@case(full=True)
def gssapi_nodes_authenticate_to_each_other(context):
    with Kdc(context.folder / "kdc", (SERVICE,)) as kdc:
        cluster = secured_cluster(context, "GSSAPI", kdc.jaas_options(SERVICE), RULES, host="localhost")
        for node in cluster.brokers.values():
            node.environment = kdc.environment()
        cluster.start()
        replicate(cluster, "replicated")
        cluster.stop()


@case(full=True, within=400)
def java_and_librdkafka_connect_with_each_sasl_mechanism(context):
    with Kdc(context.folder / "kdc", (SERVICE, ALICE)) as kdc, IdentityProvider(context.folder / "provider") as provider:
        broker, port = new_broker(context, kdc, {"PLAIN": PLAIN_USERS, "SCRAM-SHA-256": {}, "OAUTHBEARER": {}},
                                  {**provider.listener_properties(), "connections.max.reauth.ms": "2000"})
        options = (provider.jvm_option, f"-Djava.security.krb5.conf={kdc.config}")
        broker.environment |= {"KAFKA_OPTS": " ".join(options)}
        broker.start()
        address = f"localhost:{port}"
        token_id, token_password = create_token(port)

        files = []
        for login in (sasl.client_properties("PLAIN", username="alice", password="alice-canary"), login_properties(provider, "alice"),
                      {**sasl.client_properties("GSSAPI", **kdc.jaas_options(ALICE)), "sasl.kerberos.service.name": "kafka"},
                      sasl.client_properties("SCRAM-SHA-256", username=token_id, password=token_password, tokenauth="true")):
            files.append(context.folder / f"{login['sasl.mechanism']}.properties")
            files[-1].write_text("".join(f"{key}={value}\n" for key, value in login.items()))
        done = run(kafka.java(str(ROUND_TRIP), [address, *files]), within=300, env=jvm_options(*options))
        assert done.returncode == 0 and done.stdout.count("ok ") == 4, (done.stdout + done.stderr)[-3000:]

        # librdkafka cannot send tokenauth=true, and its Python package is built without Kerberos. Debian's kcat has it.
        for login in ({"sasl.mechanism": "PLAIN", "sasl.username": "alice", "sasl.password": "alice-canary"},
                      {"sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.method": "oidc", "sasl.oauthbearer.client.id": "alice",
                       "sasl.oauthbearer.client.secret": "alice-secret", "sasl.oauthbearer.token.endpoint.url": provider.token_url}):
            run([sys.executable, LIBRDKAFKA_ROUND_TRIP, json.dumps({"bootstrap.servers": address, **login})], check=True,
                env={**os.environ, "PYTHONPATH": str(site_packages()), "no_proxy": "127.0.0.1"})
        kcat = ["kcat", "-b", address, "-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.kerberos.min.time.before.relogin=0", "-t", "kcat"]
        run([*kcat, "-P"], input=b"value\n", env=kdc.client_environment(ALICE), check=True)
        assert run([*kcat, "-C", "-e"], env=kdc.client_environment(ALICE), check=True).stdout == "value\n"
