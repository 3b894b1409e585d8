"""OAUTHBEARER with signed tokens, against a provider on loopback."""
import base64
import hmac
import json
import time

from compat.security.sasl_nodes import NO_DELAY, accepts, command, counted, jvm_options, rejection, replicate, secured_cluster
from harness import sasl
from harness.cases import case
from harness.client import Connection
from harness.identity_provider import IdentityProvider, SigningKey, base64url, claims, login_properties
from harness.waiting import wait_until


def new_broker(context, provider, properties=None, **jaas_options):
    broker = context.new_broker({**NO_DELAY, **provider.listener_properties(), **(properties or {})})
    broker.environment = jvm_options(provider.jvm_option)
    # Apache Kafka logs in on each listener, even if it never connects to it.
    return broker, sasl.add_listener(broker, {"OAUTHBEARER": {"unsecuredLoginStringClaim_sub": "unused", **jaas_options}})


@case()
def oauthbearer_accepts_only_tokens_that_the_provider_signed(context):
    with IdentityProvider(context.folder / "provider") as provider:
        key, rsa, foreign = provider.keys[0], SigningKey(context.folder, "rsa", "RS256"), SigningKey(context.folder, "first")
        provider.keys.append(rsa)
        broker, port = new_broker(context, provider)
        broker.start()
        good, now = claims("alice"), int(time.time())
        for token in (key.sign(good), rsa.sign(good), provider.token("alice", aud=["x", "kafka"]), provider.token("alice", nbf=now + 20)):
            assert accepts(port, sasl.oauthbearer, token)
        with Connection(port) as connection:
            assert 3_000_000 < sasl.oauthbearer(connection, key.sign(good)).session_lifetime_ms <= 3_600_000

        header, _, signature = key.sign(good).split(".")
        confused = base64url({"alg": "HS256", "kid": "rsa"}) + "." + base64url(good)
        invalid = {
            "unsigned": f"{base64url({'alg': 'none'})}.{base64url(good)}.",
            "without its signature": f"{header}.{base64url(good)}.",
            "zero signature": f"{header}.{base64url(good)}.{base64url(bytes(64))}",
            "other claims": f"{header}.{base64url(claims('admin'))}.{signature}",
            "public key as a secret": f"{confused}.{base64url(hmac.digest(json.dumps(rsa.jwk).encode(), confused.encode(), 'sha256'))}",
            "other key": foreign.sign(good),
            "own key in the header": foreign.sign(good, jwk=foreign.jwk, jku=provider.keys_url + "-jku", x5u=provider.keys_url + "-x5u"),
            "key of another kind": key.sign(good, kid="rsa"),
            "critical header": key.sign(good, crit=["x"], x=1),
            "expired": provider.token("alice", lifetime=-60),
            "not valid yet": provider.token("alice", nbf=now + 3000),
            "other issuer": provider.token("alice", iss="other"),
            "other audience": provider.token("alice", aud="x"),
            "giant": provider.token("alice", padding="x" * 300000),
            **{f"without {name}": provider.token("alice", **{name: None}) for name in ("exp", "iat", "iss", "aud", "sub")},
        }
        if broker.kind == "kafka":
            del invalid["giant"]
        for name, token in invalid.items():
            assert not accepts(port, sasl.oauthbearer, token), name
        assert rejection(port, sasl.oauthbearer, invalid["expired"]).args == (58, '{"status":"invalid_token"}')
        assert set(provider.requests) == {"/keys"}
        if broker.kind == "moldau":  # Apache Kafka logs rejected tokens
            assert not any(token.split(".")[1] in broker.process.output() for token in invalid.values())

        # A token for which it has no key makes the broker fetch the key set again, but not each time.
        assert len(provider.requests) <= 3


@case()
def oauthbearer_fails_closed_and_follows_the_key_set(context):
    with IdentityProvider(context.folder / "provider") as provider:
        provider.behaviour = "hang"
        broker, port = new_broker(context, provider, {
            "sasl.oauthbearer.jwks.endpoint.refresh.ms": "50", "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": "50",
            "sasl.login.connect.timeout.ms": "300", "sasl.login.read.timeout.ms": "300"})
        broker.start()
        old = provider.token("alice")

        def behave(behaviour):
            provider.behaviour, before = behaviour, len(provider.requests)
            wait_until(lambda: len(provider.requests) >= before + 2, 30, "two more requests for the key set")
        assert not accepts(port, sasl.oauthbearer, old)
        behave("fail")
        assert not accepts(port, sasl.oauthbearer, old)
        provider.behaviour = "serve"
        wait_until(lambda: accepts(port, sasl.oauthbearer, old), 30, "the key set")
        behave("fail")
        assert accepts(port, sasl.oauthbearer, old)
        provider.keys, provider.behaviour = [SigningKey(context.folder, "second")], "serve"
        wait_until(lambda: not accepts(port, sasl.oauthbearer, old), 30, "the end of the old key")
        assert accepts(port, sasl.oauthbearer, provider.token("alice"))
        last, provider.keys = provider.token("alice"), []
        wait_until(lambda: not accepts(port, sasl.oauthbearer, last), 30, "the end of the withdrawn key")
        provider.behaviour = "hang"
        broker.stop()


@case()
def oauthbearer_uses_only_allowed_urls_and_trusted_servers(context):
    with IdentityProvider(context.folder / "provider", tls=True) as provider:
        broker, port = new_broker(context, provider)
        allowing, broker.environment = broker.environment, jvm_options()
        broker.launch()
        assert broker.process.wait(60) == 1 and "allowed.urls" in broker.process.output()
        broker.environment = allowing
        broker.start()
        assert not accepts(port, sasl.oauthbearer, provider.token("alice"))
        assert provider.requests == []
        broker.stop()
        trusting = sasl.jaas("OAUTHBEARER", **{"ssl.truststore.type": "PEM", "ssl.truststore.location": provider.certificate})
        broker.properties["listener.name.sasl.oauthbearer.sasl.jaas.config"] = trusting
        broker.start()

        address, login = f"127.0.0.1:{port}", {**login_properties(provider, "admin"), "sasl.jaas.config": trusting}
        assert "allowed.urls" in command(context, address, login).stderr
        assert "/token" not in provider.requests
        assert command(context, address, login, environment=allowing).returncode == 0
        provider.token_member = "id_token"
        jaas = context.folder / "jaas.conf"
        jaas.write_text("KafkaClient { " + trusting.removesuffix(";") + ' unused="${user.home}${user.dir}"; };')
        done = command(context, address, {key: value for key, value in login.items() if key != "sasl.jaas.config"},
                       environment=jvm_options(provider.jvm_option, f"-Djava.security.auth.login.config={jaas}"))
        assert done.returncode == 0, done
        done = command(context, address, {**login, "sasl.oauthbearer.client.credentials.client.secret": "canary"}, environment=allowing)
        assert done.returncode == 1 and "invalid_client" in done.stderr and "canary" not in done.stderr, done

        file = context.folder / "token"
        file.write_text(provider.token("admin") + "\n", encoding="utf-8-sig")
        done = command(context, address, {**login, "sasl.oauthbearer.token.endpoint.url": file.as_uri()},
                       environment=jvm_options(f"{provider.jvm_option},{file.as_uri()}"))
        assert done.returncode == 0, done


@case()
def oauthbearer_follows_only_safe_redirects(context):
    with (IdentityProvider(context.folder / "front", tls=True) as front, IdentityProvider(context.folder / "back", tls=True) as back,
          IdentityProvider(context.folder / "plain") as plain):
        trusted = context.folder / "trusted.pem"
        trusted.write_text(front.certificate.read_text() + back.certificate.read_text())
        trust = {"ssl.truststore.type": "PEM", "ssl.truststore.location": trusted}
        broker, port = new_broker(context, front, **trust)
        for location, refusal in ((plain.keys_url, "does not begin with https:"), ("/keys", "redirects more than 5 times")):
            front.redirects["/keys"] = location
            broker.start()
            broker.process.wait_for_line(refusal, 30)
            assert not accepts(port, sasl.oauthbearer, plain.token("alice"))
            broker.stop()
        front.redirects.update({"/keys": "moved", "/moved": back.keys_url, "/token": back.token_url})
        broker.start()
        assert accepts(port, sasl.oauthbearer, back.token("alice"))
        login = {**login_properties(front, "admin"), "sasl.jaas.config": sasl.jaas("OAUTHBEARER", **trust)}
        assert "status 307" in command(context, f"127.0.0.1:{port}", login, environment=broker.environment).stderr
        assert plain.requests == [] and set(back.requests) == {"/keys"}


def broker_with_key_file(context, content):
    file = context.folder / "keys.json"
    file.write_bytes(content)
    with IdentityProvider(context.folder / "provider") as provider:
        provider.keys_url = file.as_uri()
        broker, port = new_broker(context, provider)
    broker.environment = jvm_options(f"{provider.jvm_option},{file.as_uri()}")
    broker.start()
    return file, port


def key_set(*jwks, encoding="utf-8"):
    return json.dumps({"keys": jwks}).encode(encoding)


@case()
def oauthbearer_follows_a_key_file(context):
    leaked, kept = SigningKey(context.folder, "leaked"), SigningKey(context.folder, "kept")
    file, port = broker_with_key_file(context, key_set(leaked.jwk, kept.jwk))
    leaked_token, kept_token = leaked.sign(claims("alice")), kept.sign(claims("alice"))
    assert accepts(port, sasl.oauthbearer, leaked_token)
    file.write_bytes(key_set(kept.jwk))
    wait_until(lambda: not accepts(port, sasl.oauthbearer, leaked_token), 30, "the end of the removed key")
    assert accepts(port, sasl.oauthbearer, kept_token)
    file.unlink()
    wait_until(lambda: not accepts(port, sasl.oauthbearer, kept_token), 30, "the end of the deleted file's keys")
    file.write_bytes(key_set(kept.jwk))
    wait_until(lambda: accepts(port, sasl.oauthbearer, kept_token), 30, "the restored file")


@case()
def oauthbearer_reads_the_forms_of_keys(context):
    ec, rsa = SigningKey(context.folder, "ec"), SigningKey(context.folder, "rsa", "RS256")
    ed25519, ed448 = (SigningKey(context.folder, curve, "EdDSA", curve) for curve in ("Ed25519", "Ed448"))

    def as_java_writes(key, *names):
        return {name: base64.encodebytes(b"\0" + base64.urlsafe_b64decode(key.jwk[name] + "==")).decode() for name in names}
    usable = {"modulus": (rsa, as_java_writes(rsa, "n")), "point": (ec, as_java_writes(ec, "x", "y")),
              "verify": (ec, {"key_ops": ["sign", "verify"]}), "Ed25519": (ed25519, {}), "Ed448": (ed448, {})}
    unusable = {"encrypt": (rsa, {"key_ops": ["encrypt"]}), "no operation": (ec, {"key_ops": []}), "enc": (ec, {"use": "enc"}),
                "key exchange": (ed25519, {"crv": "X25519"}), "short": (ed25519, {"x": "AQAB"})}
    forms = usable | unusable
    _, port = broker_with_key_file(context, key_set(*({**key.jwk, **form, "kid": kid} for kid, (key, form) in forms.items()), encoding="utf-16"))
    for kid, (key, _) in forms.items():
        token = key.sign(claims("alice"), kid=kid)
        assert accepts(port, sasl.oauthbearer, token) == (kid in usable), kid
        header, _, signature = token.split(".")
        assert not accepts(port, sasl.oauthbearer, f"{header}.{base64url(claims('admin'))}.{signature}"), kid
    assert not accepts(port, sasl.oauthbearer, ed25519.sign(claims("alice"), alg="ES256"))


def oauth_cluster(context, provider, properties=None):
    login = {key: value for key, value in login_properties(provider, "node").items() if key.startswith(("sasl.oauth", "sasl.login"))}
    cluster = secured_cluster(context, "OAUTHBEARER", {}, {
        **provider.listener_properties("SASL"), **provider.listener_properties("CONTROLLER"), **login, **(properties or {})})
    for node in cluster.brokers.values():
        node.environment = jvm_options(provider.jvm_option)
    return cluster.start()


def reauthentications(cluster):
    return sum(counted(node, "successful_reauthentication_total") for node in cluster.brokers.values())


@case(full=True, alone=True)
def oauthbearer_nodes_do_not_wait_for_a_hanging_provider(context):
    with IdentityProvider(context.folder / "provider") as provider:
        provider.token_lifetime = 30
        cluster = oauth_cluster(context, provider, {"sasl.login.refresh.window.factor": "0.5", "connections.max.reauth.ms": "1500"})
        replicate(cluster, "first")
        provider.behaviour, requests = "hang", len(provider.requests)
        wait_until(lambda: len(provider.requests) >= requests + 3, 30, "refreshes")
        before = reauthentications(cluster)
        wait_until(lambda: reauthentications(cluster) >= before + 8, 6, "re-authentications with the old tokens")
        cluster.stop()


@case(full=True)
def oauthbearer_nodes_renew_their_tokens(context):
    with IdentityProvider(context.folder / "provider") as provider:
        provider.token_lifetime = 4
        cluster = oauth_cluster(context, provider)
        replicate(cluster, "first")
        wait_until(lambda: reauthentications(cluster) >= 12, 60, "new tokens")
        replicate(cluster, "second")
        cluster.stop()
