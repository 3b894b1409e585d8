"""The names in a certificate: its hosts, and a subject that its authority has too."""

import pathlib

from compat.security.tls_nodes import is_served, moldau, tls_broker
from harness.certificates import Authority, Identity, openssl, write_properties
from harness.waiting import wait_until


def check(node, folder: pathlib.Path) -> str:
    return moldau("config", "check", write_properties(folder / "checked.properties", node.properties)).stdout


def test_config_check_compares_the_certificate_with_the_advertised_host(context, tmp_path: pathlib.Path) -> None:
    identity = Authority(tmp_path).issue("node", hosts="DNS:*.kafka.example,IP:10.0.0.1")
    node = tls_broker(context, identity.key_store())
    for host, is_valid in {"a.kafka.example": True, "10.0.0.1": True, "kafka.example": False, "10.0.0.2": False}.items():
        node.properties["advertised.listeners"] = f"PLAINTEXT://127.0.0.1:{node.port},SAFE://{host}:9094"
        printed = check(node, tmp_path)
        assert "is valid" in printed
        assert (f"advertised as {host}, but its certificate is only for DNS:*.kafka.example" in printed) != is_valid, printed


def issue_with_the_subject_of(authority: Authority) -> Identity:
    made = authority.issue("twin", subject="/CN=Test CA")
    (authority.folder / "extensions").write_text("subjectAltName=IP:127.0.0.1\nauthorityKeyIdentifier=none\nsubjectKeyIdentifier=none\n")
    openssl(authority.folder, "x509", "-req", "-in", "request", "-CA", "ca.pem", "-CAkey", "ca.key",
            "-extfile", "extensions", "-out", made.certificate)
    made.pem.write_text(made.key.read_text() + made.certificate.read_text())
    return made


def test_a_certificate_with_the_subject_of_its_authority_is_refused_with_that_cause(context, tmp_path: pathlib.Path) -> None:
    cause = "CN=Test CA has the same subject as the authority"
    authority = Authority(tmp_path)
    twin = issue_with_the_subject_of(authority)
    node = tls_broker(context, {"ssl.client.auth": "required", **authority.issue("node").key_store(), **authority.trust_store()}).start()
    assert not is_served(node, authority.client(authority.issue("own", subject="/CN=Test CA", self_signed=True)))
    wait_until(lambda: "not signed by a trusted authority" in node.log.read_text(), 30, "the refusal of a self-signed certificate")
    assert cause not in node.log.read_text()
    assert not is_served(node, authority.client(twin))
    wait_until(lambda: cause in node.log.read_text(), 30, "the cause in the log")
    node.properties |= twin.key_store()
    assert f"warning: on the listener SAFE, the certificate of {cause}" in check(node, tmp_path)
    node.properties["inter.broker.listener.name"] = "SAFE"
    refusal = check(node, tmp_path)
    assert refusal.startswith("error:") and cause in refusal, refusal
