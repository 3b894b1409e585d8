"""A Kubernetes API server and its etcd on loopback. There is no kubelet and no controller manager, so no pod runs."""
import contextlib
import http.client
import json
import secrets

from compat.packaging.chart import CHART, helm
from harness.certificates import Authority
from harness.conda import installed
from harness.processes import Process, free_port, keep_running
from harness.waiting import wait_until

HOST = "127.0.0.1"


class ApiServer:
    def __init__(self, folder):
        self.folder, self.port, self.token, self.processes = folder, free_port(), secrets.token_hex(), []
        self.authority, self.kubeconfig = Authority(folder / "ca"), folder / "kubeconfig"
        cluster = {"server": f"https://{HOST}:{self.port}", "certificate-authority": str(self.authority.certificate)}
        self.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test", "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))

    def start(self):
        etcd, peer, identity = f"http://{HOST}:{free_port()}", f"http://{HOST}:{free_port()}", self.authority.issue("server")
        (self.folder / "tokens").write_text(f"{self.token},test,test,system:masters\n")
        self._launch(installed("etcd", "etcd"), f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}", f"--listen-peer-urls={peer}",
                     f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}")
        self._launch(installed("kube-apiserver", "kubernetes-server=1.34"), f"--etcd-servers={etcd}", f"--bind-address={HOST}",
                     f"--advertise-address={HOST}", f"--secure-port={self.port}", "--endpoint-reconciler-type=none", "--token-auth-file=tokens",
                     "--authorization-mode=RBAC", f"--tls-cert-file={identity.certificate}", f"--tls-private-key-file={identity.key}",
                     f"--service-account-key-file={identity.certificate}", f"--service-account-signing-key-file={identity.key}",
                     "--service-account-issuer=test", "--service-cluster-ip-range=10.96.0.0/16")
        wait_until(self._ready, 180, "the API server")
        return self

    def _launch(self, *command):
        self.processes.append(Process(command, self.folder / f"{command[0].name}.log", self.folder, {}))
        keep_running(self.processes[-1])

    def _ready(self):
        for process in self.processes:
            assert process.alive, process.output()[-2000:]
        with contextlib.suppress(OSError):
            return self.request("GET", "/readyz")[0] == 200

    def request(self, method, path, body=None):
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": f"application/{'merge-patch+' * (method == 'PATCH')}json"}
        with contextlib.closing(http.client.HTTPSConnection(HOST, self.port, context=self.authority.client(), timeout=60)) as connection:
            connection.request(method, path, body and json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, response.read()

    def close(self):
        for process in reversed(self.processes):
            process.kill9()


class Release:
    """The release `moldau` in a new namespace that has the "restricted" pod security policy."""

    def __init__(self, server, namespace=None):
        self.server, self.namespace = server, namespace or f"test-{secrets.token_hex(4)}"
        labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        assert server.request("POST", "/api/v1/namespaces", {"metadata": {"name": self.namespace, "labels": labels}})[0] == 201
        self.call("POST", "serviceaccounts", {"metadata": {"name": "default"}})

    def call(self, method, path, body=None):
        """Returns None if GET finds nothing."""
        group = "apis/apps" if path.startswith("statefulsets") else "api"
        status, text = self.server.request(method, f"/{group}/v1/namespaces/{self.namespace}/{path}", body)
        if (method, status) == ("GET", 404):
            return None
        assert status < 300, text
        return json.loads(text)

    def apply(self, values, *options, chart=CHART, check=True):
        path = self.server.folder / "values.json"
        path.write_text(json.dumps(values))
        done = helm("upgrade", "--install", "--reuse-values", "moldau", chart, "--namespace", self.namespace, "--values", path, *options,
                    check=check, kubeconfig=self.server.kubeconfig)
        assert "PodSecurity" not in done.stderr and "unknown field" not in done.stderr, done.stderr
        return done

    def refusal(self, values):
        before = self.call("GET", "statefulsets")["items"]
        done = self.apply(values, check=False)
        assert done.returncode != 0 and self.call("GET", "statefulsets")["items"] == before, done
        return done.stderr
