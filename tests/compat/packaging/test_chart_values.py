"""The Helm chart changes no value, and keeps secrets in Secrets."""
import json
import os

import pytest
import yaml
from compat.packaging.chart import CHART, command_of, helm, render_chart, rendered_objects
from harness import ROOT
from harness.processes import run

TABLE = [line.split()[:2] for line in (ROOT / "schema/config/broker.config").read_text().splitlines() if line and not line.startswith("#")]
PASSWORDS = [key for key, kind in TABLE if kind == "password"]


def pod_of(item):
    return item["spec"]["template"]["spec"]


def test_the_chart_has_the_types_of_the_key_table():
    types = {"password": PASSWORDS, "text": [key for key, kind in TABLE if kind in ("string", "list", "class")]}
    text = "# Generated from schema/config/broker.config: MOLDAU_REWRITE=1 ./dev pytest -k types_of_the_key_table\n" + yaml.dump(types)
    if os.environ.get("MOLDAU_REWRITE"):
        (CHART / "key-types.yaml").write_text(text)
    assert (CHART / "key-types.yaml").read_text() == text, text.splitlines()[0]


@pytest.mark.full
def test_package_chart_keeps_each_password_in_a_secret(tmp_path):
    keys = [*PASSWORDS, "listener.name.a.ssl.truststore.certificates", "listener.name.a.plain.sasl.jaas.config",
            "rsm.config.storage.aws.secret.access.key", "rsm.config.storage.aws.session.token"]
    variables = [{"name": "KAFKA_" + key.upper().replace(".", "_"), "value": "hunter2$$"} for key in keys]
    expanded = {"name": "KAFKA_CFG_SSL_KEY_PASSWORD", "value": "$(OTHER)"}
    for values in [*({"config": {key: "hunter2"}} for key in keys), {"config": {"moldau.schema.registry.url": "https://a:hunter2@b"}},
                   {"extraEnv": [*variables, expanded], "apply": "topics: {}"}]:
        objects = rendered_objects(tmp_path, values)
        assert {kind for (kind, _), item in objects.items() if "hunter2" in json.dumps(item)} == {"Secret"}, values
    assert objects["Secret", "moldau-env"]["stringData"] == {variable["name"]: "hunter2$" for variable in variables}
    reference = {"name": "KAFKA_SSL_KEY_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "moldau-env", "key": "KAFKA_SSL_KEY_PASSWORD"}}}
    for key in (("StatefulSet", "moldau"), ("Job", "moldau-apply")):
        assert all(entry in pod_of(objects[key])["containers"][0]["env"] for entry in (reference, expanded))


@pytest.mark.full
@pytest.mark.parametrize(("text", "message"), [
    ("config: {broker.rack: 007}", "config.broker.rack must be text"),
    ("config: {broker.rack: no}", "config.broker.rack must be text"),
    ("config: {listener.name.a.ssl.key.password: 12e3}", "ssl.key.password must be text"),
    ("config: {super.users: [1.10]}", "config.super.users must be text"),
    ("config: {rsm.config.storage.s3.bucket.name: 007}", "bucket.name must be text"),
    ("config: {log.retention.ms: 9223372036854775807}", "rounds it"),
    ("config: {a b: c}", "a b"),
    ("rack: {enabled: true, byNode: {worker: 007}}", "rack.byNode.worker must be text"),
    ("apply: {topics: {007: {partitions: 1}}}", "the name 7 in apply.topics"),
    ("apply: {acls: [{group: [a, 007]}]}", "apply.acls.group must be text"),
    ("apply: {topics: {a: {config: {retention.ms: 9223372036854775807}}}}", "rounds it"),
    ("replicas: '010'", "replicas"),
    ("fullnameOverride: Shop", "fullnameOverride"),
    ("extraVolumes: [{name: data}]", "is taken"),
    ("extraVolumeMounts: [{name: a, mountPath: /a}]", "extraVolumes lacks"),
    ("backup: {enabled: true}", "needs backup.secretName"),
    ("backup: {keep: 14}", "keep"),
])
def test_package_chart_refuses(tmp_path, text, message):
    (tmp_path / "values.yaml").write_text(text)
    done = helm("template", CHART, "--values", tmp_path / "values.yaml", check=False)
    assert done.returncode != 0 and message in done.stderr, done.stderr


@pytest.mark.full
@pytest.mark.parametrize(("values", "listener"), [
    ({}, "PLAINTEXT"), ({"tls": {"secretName": "tls"}}, "CLIENT"), ({"sasl": {"secretName": "users"}}, "CLIENT")])
def test_package_chart_gives_the_schema_registry_the_clients_listener(tmp_path, values, listener):
    command = command_of(pod_of(rendered_objects(tmp_path, values | {"schemaRegistry": {"enabled": True}})["StatefulSet", "moldau"]))[-1]
    assert f"KAFKA_LISTENERS={listener}://:9092" in command and f"KAFKA_MOLDAU_SCHEMA_REGISTRY_LISTENER={listener}://:8081\n" in command


@pytest.mark.full
def test_package_chart_passes_values_on_as_typed(tmp_path):
    config = {"broker.rack": "007", "log.retention.ms": "9223372036854775807", "log.retention.bytes": 2**53 - 1,
              "log.cleaner.min.cleanable.ratio": 0.25, "rsm.config.chunk.size": 4194304}
    wanted = {"brokers": {"1": {"config": {"log.retention.ms": 10**13}}}, "acls": [{"topic": "007", "producer": True}]}
    objects = rendered_objects(tmp_path, {"fullnameOverride": "no", "config": config, "apply": wanted,
                                          "rack": {"enabled": True, "byNode": {"worker": "a$$'$(B)"}}})
    assert {f"{key}={value}" for key, value in config.items()} <= set(objects["ConfigMap", "no"]["data"]["server.properties"].splitlines())
    assert repr(yaml.safe_load(objects["Secret", "no-apply"]["stringData"]["cluster.yaml"])["brokers"]) == repr(wanted["brokers"])
    assert all(name.startswith("no") for _, name in objects)
    (line,) = (line for line in command_of(pod_of(objects["StatefulSet", "no"]))[-1].splitlines() if "|| RACK=" in line)
    assert run(["bash", "-c", f'NODE_NAME=worker; {line}; echo "$RACK"'], check=True).stdout == "a$$'$(B)\n"
    render_chart(tmp_path, dict.fromkeys(("fullnameOverride", "podSecurityContext", "extraVolumes", "schemaRegistry", "backup")))  # an older chart


@pytest.mark.full
def test_package_chart_runs_one_backup(tmp_path):
    assert ("Deployment", "moldau-backup") not in rendered_objects(tmp_path, {})
    backup = {"enabled": True, "secretName": "bucket", "keep": "14d", "extraArgs": ["--topics", "a.*$,it's"]}
    objects = rendered_objects(tmp_path, {"backup": backup, "replicas": 1, "controllers": 1, "podMonitor": {"enabled": True}})
    deployment = objects["Deployment", "moldau-backup"]
    assert (deployment["spec"]["replicas"], deployment["spec"]["strategy"]) == (1, {"type": "Recreate"})
    assert [volume["secret"]["secretName"] for volume in pod_of(deployment)["volumes"]] == ["bucket"]
    labels = deployment["spec"]["template"]["metadata"]["labels"]
    assert [name for (kind, name), item in objects.items()
            if kind == "PodMonitor" and item["spec"]["selector"]["matchLabels"].items() <= labels.items()] == ["moldau-backup"]
    (own_pods,) = objects["NetworkPolicy", "moldau"]["spec"]["ingress"][0]["from"]
    assert labels["app.kubernetes.io/name"] in own_pods["podSelector"]["matchExpressions"][0]["values"]

    (tmp_path / "moldau").write_text('#!/bin/sh\necho "$@"; cat\n')
    (tmp_path / "moldau").chmod(0o755)
    script = command_of(pod_of(deployment))[-1].replace("/etc/kafka/docker/run", str(ROOT / "packaging/image/run"))
    variables = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "POD_IP": "::1"}
    done = run(["bash", "-c", script], env=variables, check=True)
    assert done.stdout.strip() == ("backup run /etc/moldau/backup/store.properties --metrics [::1]:9405 --keep 14d --topics a.*$,it's "
                                   "-b moldau-0.moldau-nodes.space.svc.cluster.local:9092 --command-config /proc/self/fd/0\n"
                                   "security.protocol=PLAINTEXT")
