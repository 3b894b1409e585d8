"""Three nodes whose clients and replicas use TLS and SCRAM, with ACLs. The benchmark's own requests use a plain listener."""
import pathlib
from typing import Any, Self

from figures_cluster import ClusterSubject
from figures_coordinators import REPLICATED_STATE
from harness.certificates import Authority
from harness.processes import free_port

MECHANISM, PASSWORD = "SCRAM-SHA-256", "bench-secret"
TOPIC, GROUP, LITERAL, ALL, ALLOW = 2, 3, 3, 2, 3


class SecuredCluster(ClusterSubject):
    def __init__(self, name: str, folder: pathlib.Path) -> None:
        authority: Any = Authority(folder / "ca")
        super().__init__(name, folder, properties={  # type: ignore[no-untyped-call]
            **authority.issue("server").key_store(), **authority.trust_store(), **REPLICATED_STATE,
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SAFE:SASL_SSL", "inter.broker.listener.name": "SAFE",
            "sasl.enabled.mechanisms": MECHANISM, "sasl.mechanism.inter.broker.protocol": MECHANISM,
            "listener.name.safe.scram-sha-256.sasl.jaas.config":
                f'org.apache.kafka.common.security.scram.ScramLoginModule required username="broker" password="{PASSWORD}";',
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:broker;User:ANONYMOUS"})
        addresses = [f"127.0.0.1:{free_port()}" for _ in self.brokers]
        for broker, address in zip(self.brokers, addresses, strict=True):
            broker.format_arguments = [f"--add-scram={MECHANISM}=[name={user},password={PASSWORD}]" for user in ("broker", "app")]
            for key in ("listeners", "advertised.listeners"):
                broker.properties[key] += f",SAFE://{address}"
        self.client_settings = {
            "bootstrap.servers": ",".join(addresses), "security.protocol": "SASL_SSL", "ssl.ca.location": str(authority.certificate),
            "sasl.mechanism": MECHANISM, "sasl.username": "app", "sasl.password": PASSWORD, "compression.type": "zstd"}

    def start(self) -> Self:
        super().start()  # type: ignore[no-untyped-call]
        response = self.brokers[0].call("CreateAcls", 2, {"creations": [
            {"resource_type": kind, "resource_name": "*", "resource_pattern_type": LITERAL, "principal": "User:app", "host": "*",
             "operation": ALL, "permission_type": ALLOW} for kind in (TOPIC, GROUP)]})
        assert not any(result["error_code"] for result in response["results"]), response
        return self
