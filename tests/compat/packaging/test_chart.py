"""The Helm chart: its values, its upgrades on a real API server, and its pods' commands on unpacked images."""
import concurrent.futures
import contextlib
import hashlib
import ssl

import pytest
import yaml
from compat.packaging.api_server import ApiServer, Release
from compat.packaging.chart import CHART, command_of, helm, mount_volumes, render_chart, rendered_objects, start_pods
from compat.packaging.logins import is_served
from harness import ROOT, network, released, sasl
from harness.certificates import Authority
from harness.client import Connection
from harness.processes import run
from harness.waiting import wait_until

pytestmark = pytest.mark.full
BALANCED = {"name": "outside", "port": 9095, "type": "LoadBalancer", "host": "kafka-{id}.example.com", "annotations": {"dns": "kafka-{id}"},
            "loadBalancerSourceRanges": ["203.0.113.0/24"]}
NODE_PORT = {"name": "lan", "port": 9096, "type": "NodePort", "nodePort": 30010}
SEPARATE = {"separateControllers": {"enabled": True}}
REGISTRY = {"schemaRegistry": {"enabled": True}}
SECURED = {"tls": {"secretName": "tls"}, "sasl": {"secretName": "users"}}


@pytest.fixture(scope="module")
def api_server(tmp_path_factory):
    with contextlib.closing(ApiServer(tmp_path_factory.mktemp("kubernetes"))) as server:
        yield server.start()


@pytest.fixture
def release(api_server):
    return Release(api_server)


@pytest.fixture
def pod_network():
    if problem := network.why_not():
        pytest.skip(problem)
    with contextlib.closing(network.Network(3)) as made:
        yield made


@pytest.mark.parametrize(("values", "message"), [
    ({"persistence": {"size": "1Ti"}}, "persistence"),
    ({"storage": {"storageClass": "fast"}}, "storageClass"),
    ({"replicaCount": 5}, "replicaCount"),
    ({"image": {"repository": "shop/moldau", "tag": "v1"}}, "image"),
    ({"config": {"listeners": "A://:1"}}, "Use externalListeners"),
    ({"extraEnv": [{"name": "KAFKA_ADVERTISED_LISTENERS", "value": "A://a:1"}]}, "Use externalListeners"),
    ({"podLabels": {"app.kubernetes.io/name": "a"}}, "from podLabels"),
    ({"serviceAccount": {"annotations": {"role": "a"}}}, "needs serviceAccount.create"),
    ({"externalListeners": [BALANCED | {"loadBalancerSourceRanges": []}]}, "could read and delete everything"),
    ({"externalListeners": [NODE_PORT], "tls": {"secretName": "tls", "clientAuth": "requested"}}, "could read and delete everything"),
    ({"externalListeners": [BALANCED | {"port": 9093}]}, "are taken"),
    ({"externalListeners": [BALANCED | {"host": "one.example.com"}]}, "a host for each broker"),
    ({"externalListeners": [BALANCED | {"type": "NodePort"}], **SECURED}, "nodePort"),
    ({"config": {"moldau.schema.registry.listener": "PLAINTEXT://:8081"}}, "Use schemaRegistry"),
    ({"schemaRegistry": {"enabled": True, "port": 9404}}, "are taken"),
    (REGISTRY | {"externalListeners": [BALANCED | {"port": 8081}]}, "are taken"),
])
def test_values_without_effect_are_refused(tmp_path, values, message):
    done = render_chart(tmp_path, values, check=False)
    assert done.returncode != 0 and message in done.stderr


def test_selectors_match_the_intended_pods(tmp_path):
    objects = rendered_objects(tmp_path, SEPARATE | {"podMonitor": {"enabled": True}, "externalListeners": [BALANCED]})
    helm("lint", "--strict", CHART, "--values", tmp_path / "values.json")
    both = ["moldau", "moldau-controller"]

    def selected(*key):
        selector = objects[key]["spec"]["selector"]
        labels = selector.get("matchLabels", selector).items()
        return [name for name in both if labels <= objects["StatefulSet", name]["spec"]["template"]["metadata"]["labels"].items()]
    assert selected("PodMonitor", "moldau") == selected("Service", "moldau-nodes") == both
    assert selected("Service", "moldau") == selected("Service", "moldau-outside-bootstrap") == ["moldau"]
    for name in both:
        assert selected("StatefulSet", name) == selected("PodDisruptionBudget", name) == [name]


def test_checksums_change_with_a_password_but_do_not_reveal_it(tmp_path):
    def checksums(password):
        objects = rendered_objects(tmp_path, {"config": {"ssl.key.password": password},
                                              "extraEnv": [{"name": "KAFKA_SSL_KEYSTORE_PASSWORD", "value": password}]})
        return objects["StatefulSet", "moldau"]["spec"]["template"]["metadata"]["annotations"]
    first, other = checksums("one"), checksums("two")
    assert first == checksums("one")
    assert first["checksum/config"] != other["checksum/config"] and first["checksum/env"] != other["checksum/env"]
    assert first["checksum/env"] != hashlib.sha256(b'{"KAFKA_SSL_KEYSTORE_PASSWORD":"one"}').hexdigest()


def test_external_listeners_inherit_client_authentication(tmp_path):
    objects = rendered_objects(tmp_path, {"tls": {"secretName": "tls", "clientAuth": "required"}, "externalListeners": [BALANCED]})
    assert "listener.name.outside.ssl.client.auth=required" in objects["ConfigMap", "moldau"]["data"]["server.properties"]


def test_the_nodes_ports_and_machines_are_their_own(tmp_path):
    objects = rendered_objects(tmp_path, SEPARATE | REGISTRY | {"externalListeners": [BALANCED], "podMonitor": {"enabled": True}})
    own, *others = objects["NetworkPolicy", "moldau"]["spec"]["ingress"]
    assert {port["port"] for rule in others for port in rule["ports"]} == {9092, 9404, 8081, 9095}
    for name in ("moldau", "moldau-controller"):
        pod = objects["StatefulSet", name]["spec"]["template"]
        assert pod["metadata"]["labels"]["app.kubernetes.io/name"] in own["from"][0]["podSelector"]["matchExpressions"][0]["values"]
        assert list(pod["spec"]["affinity"]["podAntiAffinity"]) == ["requiredDuringSchedulingIgnoredDuringExecution"]
    file = objects["ConfigMap", "moldau"]["data"]["server.properties"]
    assert "moldau.admin.listener=:9404\n" in file and "moldau.trusted.networks=private,203.0.113.0/24" in file
    shared = rendered_objects(tmp_path, {"shareMachines": True, "networkPolicy": {"enabled": False}})
    assert ("NetworkPolicy", "moldau") not in shared
    assert "required" not in str(shared["StatefulSet", "moldau"]["spec"]["template"]["spec"]["affinity"])


def test_the_api_server_accepts_the_features(release):
    notes = release.apply(SEPARATE | SECURED | {"externalListeners": [BALANCED, NODE_PORT], "podLabels": {"team": "data"}, "storage": {"size": "1Ti"},
                                                "serviceAccount": {"create": True, "annotations": {"role": "s3"}}}).stdout
    assert "cluster health --wait" in notes and "WARNING" not in notes
    for name, size in {"moldau": "1Ti", "moldau-controller": "10Gi"}.items():
        spec = release.call("GET", f"statefulsets/{name}")["spec"]
        assert spec["template"]["metadata"]["labels"]["team"] == "data" and spec["template"]["spec"]["serviceAccountName"] == "moldau"
        assert spec["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"] == size
    assert release.call("GET", "serviceaccounts/moldau")["metadata"]["annotations"]["role"] == "s3"
    assert release.call("GET", "services/moldau-outside-2")["metadata"]["annotations"]["dns"] == "kafka-2"
    assert release.call("GET", "services/moldau-lan-1")["spec"]["ports"][0]["nodePort"] == 30012
    assert "separateControllers.storage.size" in release.refusal({"separateControllers": {"storage": {"size": "20Gi"}}})


def test_an_upgrade_turns_the_schema_registry_on_for_the_brokers(release):
    def pod(name):
        return release.call("GET", f"statefulsets/{name}")["spec"]["template"]
    assert "registry" not in release.apply(SEPARATE).stdout + str(pod("moldau")) + str(release.call("GET", "services/moldau")["spec"])
    controller = pod("moldau-controller")
    notes = release.apply({"schemaRegistry": {"enabled": True, "port": 8085}}).stdout
    assert f"http://moldau.{release.namespace}.svc.cluster.local:8085\n" in notes
    (broker,) = pod("moldau")["spec"]["containers"]
    ports = {port["name"]: port["containerPort"] for port in broker["ports"]}
    assert [ports[port["targetPort"]] for port in release.call("GET", "services/moldau")["spec"]["ports"] if port["port"] == 8085] == [8085]
    assert "KAFKA_MOLDAU_SCHEMA_REGISTRY_LISTENER=PLAINTEXT://:8085\n" in broker["command"][-1]
    assert pod("moldau-controller") == controller


def test_the_api_server_accepts_pod_settings_and_a_name(release):
    volume, mount = {"name": "protos", "configMap": {"name": "protos", "defaultMode": 292}}, {"name": "protos", "mountPath": "/protos"}
    release.apply({"fullnameOverride": "events", "priorityClassName": "high", "extraVolumes": [volume], "extraVolumeMounts": [mount],
                   "podSecurityContext": {"runAsUser": None, "fsGroup": 0}, "extraEnv": [{"name": "KAFKA_SSL_KEY_PASSWORD", "value": "a"}]})
    release.apply({})
    pod = release.call("GET", "statefulsets/events")["spec"]["template"]["spec"]
    assert pod["priorityClassName"] == "high" and volume in pod["volumes"] and mount in pod["containers"][0]["volumeMounts"]
    assert [pod["securityContext"].get(key) for key in ("runAsUser", "fsGroup", "runAsGroup")] == [None, 0, 1000]
    for name in ("other", ""):
        assert "Keep fullnameOverride=events" in release.refusal({"fullnameOverride": name})


@pytest.mark.parametrize("values", [{}, SECURED | {"config": {"ssl.key.password": "in a Secret"}}])
def test_an_upgrade_from_the_released_chart(release, tmp_path, values):
    run(["git", "-C", ROOT, "archive", "-o", tmp_path / "chart.tgz", f"{released.COMMIT}:packaging/helm"], check=True)
    release.apply(values, chart=tmp_path / "chart.tgz")
    for change in ({"controllers": 1}, SEPARATE, {"clusterDomain": "other"}):
        assert "split the quorum" in release.apply(values | change, "--reset-values", check=False).stderr
    release.apply({})
    release.apply({"externalListeners": [BALANCED], "serviceAccount": {"create": True}})


def test_storage_and_security_change_only_with_a_new_stateful_set(release):
    release.apply({"replicas": 4, "storage": {"size": "1.5Gi"}})
    release.apply({})  # the server has stored 1536Mi
    assert "--cascade=orphan" in release.refusal({"storage": {"size": "1Ti"}})
    assert "cannot shrink" in release.refusal({"storage": {"size": "1G"}})
    assert "storage.className" in release.refusal({"storage": {"className": "fast"}})
    assert "Stop all pods" in release.refusal(SECURED)
    (claim,) = release.call("GET", "statefulsets/moldau")["spec"]["volumeClaimTemplates"]
    release.call("POST", "persistentvolumeclaims", claim | {"metadata": {"name": "data-moldau-3"}})
    release.call("DELETE", "statefulsets/moldau")
    assert "split the quorum" in release.refusal({"controllers": 1})
    assert "data-moldau-3" in release.refusal({"replicas": 3})
    release.apply(SECURED | {"storage": {"size": "1Ti"}})


def test_a_changed_min_isr_is_reported(release):
    release.apply({"replicas": 1, "controllers": 1})
    release.apply({"config": {"min.insync.replicas": 2}})
    values = {"config": {"min.insync.replicas": 3}}
    assert "--set min.insync.replicas=3" in release.refusal(values)
    release.apply(values | {"appliedMinInsyncReplicas": 3})
    assert "--set min.insync.replicas=1" in release.refusal({"config": {"min.insync.replicas": 1}})


def scale_down(release, machine, replicas):
    """Runs the hook on `machine` and reports its result, as a kubelet would. Returns the hook's output and the resulting replicas."""
    path = "pods/moldau-check-drained"
    with concurrent.futures.ThreadPoolExecutor() as pool:
        upgrade = pool.submit(release.apply, {"replicas": replicas}, check=False)

        def is_pending():
            assert not upgrade.done(), upgrade.result()
            return (pod := release.call("GET", path)) and pod["status"]["phase"] == "Pending"
        wait_until(is_pending, 60, "the hook")
        done = machine.run(*command_of(release.call("GET", path)["spec"]), check=False)
        release.call("PATCH", f"{path}/status", {"status": {"phase": "Failed" if done.returncode else "Succeeded"}})
        print(done.stderr, upgrade.result().stderr)
        assert bool(upgrade.result().returncode) == bool(done.returncode)
    return done.stdout, release.call("GET", "statefulsets/moldau")["spec"]["replicas"]


def test_only_a_drained_broker_is_removed(context, api_server, pod_network):
    release, values = Release(api_server, "space"), {"replicas": 2, "controllers": 1, "externalListeners": [BALANCED]}
    pod, _ = start_pods(context.folder, pod_network, values, {})
    assert is_served(9095, host=pod_network.address(1))
    with pod.path("/etc/hosts").open("a") as hosts:  # broker 2 is down
        hosts.write(f"{pod_network.address(3)} moldau-2.moldau-nodes.space.svc.cluster.local\n")
    pod.run("moldau", "topic", "create", "orders", "--partitions", "4", "--replication-factor", "1")
    release.apply(values | {"replicas": 3})
    output, replicas = scale_down(release, pod, 2)
    assert "Broker 2 does not report" in output and replicas == 3
    assert "broker decommission 2" in release.apply({"replicas": 2}, "--no-hooks").stdout
    output, replicas = scale_down(release, pod, 1)
    assert "Broker 1 still holds 2 replicas" in output and replicas == 2
    pod.run("moldau", "broker", "decommission", "1", "--drain-only")
    wait_until(lambda: scale_down(release, pod, 1) == ("", 1), 60, "the removal of the drained broker")


def test_separate_controllers_outside_clients_and_certificate_renewal(context, pod_network):
    authority, hosts = Authority(context.folder / "ca"), [pod_network.address(n) for n in (1, 2, 3)]
    old, new = (authority.issue(name, "/CN=node", f"DNS:*.moldau-nodes.space.svc.cluster.local,IP:{hosts[0]}") for name in ("old", "new"))
    files = {"tls.key": old.key, "tls.crt": old.certificate, "ca.crt": authority.certificate}
    secrets = {"tls": {name: path.read_text() for name, path in files.items()}, "users": {"node": "inner", "admin": "secret"}}
    values = SEPARATE | SECURED | {"replicas": 2, "controllers": 1, "externalListeners": [BALANCED, NODE_PORT]}
    pods = start_pods(context.folder, pod_network, values, secrets)

    def advertised(port):
        with Connection(port, host=hosts[0], tls=authority.client()) as connection:
            sasl.plain(connection, "admin", "secret")
            return {(broker["host"], broker["port"]) for broker in connection.call("Metadata", 12, {"topics": []})["brokers"]}
    wait_until(lambda: advertised(9095) == {("kafka-0.example.com", 9095), ("kafka-1.example.com", 9095)}, 60, "both brokers")
    assert advertised(9096) == {(hosts[0], 30011), (hosts[1], 30012)}
    assert not is_served(9095, authority.client(), host=hosts[0])
    assert not is_served(9095, authority.client(), sasl.plain, "node", "inner", host=hosts[0])
    for pod in pods:
        pod.run("wget", "-qO-", "http://127.0.0.1:9404/ready")
        pod.write("/etc/moldau/tls/tls.key", new.key.read_text(), 0o440)
        pod.write("/etc/moldau/tls/tls.crt", new.certificate.read_text(), 0o440)
    listeners = [(hosts[0], 9092), (hosts[0], 9095), (hosts[1], 9094), (hosts[2], 9093)]
    wait_until(lambda: all(ssl.get_server_certificate(address) == new.certificate.read_text() for address in listeners), 60, "the new certificate")
    wait_until(lambda: all(pod.run("wget", "-qO-", "http://127.0.0.1:9404/health", check=False).returncode == 0 for pod in pods), 60, "health")


@pytest.mark.parametrize("security", [{}, SECURED])
def test_a_job_applies_topics_and_users(context, release, pod_network, security):
    authority = Authority(context.folder / "ca")
    own = authority.issue("node", "/CN=node", "DNS:*.moldau-nodes.space.svc.cluster.local")
    files = {"tls.key": own.key, "tls.crt": own.certificate, "ca.crt": authority.certificate}
    secrets = {"tls": {name: path.read_text() for name, path in files.items()}, "users": {"node": 'a\\"b', "admin": "a"}, "shop": {"password": "b"}}
    wanted = {"topics": {"orders": {"config": {"retention.ms": 604800000}}}, "users": {"shop": {"password-file": "/etc/kafka/secrets/shop/password"}}}
    values = security | {"replicas": 1, "controllers": 1, "extraSecrets": ["shop"], "apply": wanted if security else yaml.dump(wanted)}
    objects = rendered_objects(context.folder, values)
    job = objects["Job", "moldau-apply"]["spec"]["template"]["spec"]
    assert release.call("POST", "pods", {"metadata": {"name": "apply"}, "spec": job})["status"]["phase"] == "Pending"
    (pod,) = start_pods(context.folder, pod_network, values, secrets)
    mount_volumes(pod, job, objects, secrets)
    first, second = (pod.run(*command_of(job)).stdout for _ in range(2))
    assert "604800000" in first and "user shop" in first and "nothing has to change" in second
