"""MinIO and SeaweedFS from conda-forge, each with one bucket. They listen on loopback and contact no other host."""
import hashlib
import hmac
import http.client
import json
import pathlib
import shutil
import time
import urllib.parse
from xml.etree import ElementTree

from harness.certificates import Authority
from harness.conda import installed
from harness.processes import Process, free_port
from harness.waiting import wait_until

HOST, BUCKET, REGION = "127.0.0.1", "bucket", "us-east-1"
ACCESS_KEY, SECRET_KEY = "test-access-key", "test/secret+key"


class S3Server:
    """start() also restarts it, with its objects and its port. close() kills it."""

    def __init__(self, folder, https=False):
        self.folder = pathlib.Path(folder).resolve()
        self.data = self.folder / "data"
        self.data.mkdir(parents=True)
        self.port = free_port()
        self.authority = Authority(self.folder / "certificates") if https else None
        self.url = f"{'https' if https else 'http'}://{HOST}:{self.port}"
        self.command, self.environment, self.process = [], {"HOME": str(self.folder), "PATH": "/usr/bin:/bin"}, None

    @property
    def properties(self):
        """For a node."""
        keys = {"s3.endpoint.url": self.url, "s3.bucket.name": BUCKET, "s3.region": REGION,
                "aws.access.key.id": ACCESS_KEY, "aws.secret.access.key": SECRET_KEY}
        if self.authority:
            keys["ssl.truststore.location"] = str(self.authority.certificate)
        return {f"rsm.config.storage.{key}": value for key, value in keys.items()}

    def start(self):
        def stores_objects():
            assert self.process.alive, self.process.output()[-2000:]
            try:
                return (self.request("PUT")[0] in (200, 409) and self.request("PUT", "ready", body=b"x")[0] == 200
                        and self.request("DELETE", "ready")[0] == 204)
            except (OSError, http.client.HTTPException):
                return False
        self.process = Process(self.command, self.folder / "server.log", self.folder, self.environment)
        wait_until(stores_objects, 180, lambda: f"the store: {self.process.output()[-2000:]}")
        return self

    def close(self):
        if self.process:
            self.process.kill9()

    def signed(self, method, key="", query=None, body=b"", more=None):
        """The target and the headers of a request, with Signature Version 4."""
        path = urllib.parse.quote(f"/{BUCKET}/{key}" if key else f"/{BUCKET}")
        query = urllib.parse.urlencode(sorted((query or {}).items()), quote_via=urllib.parse.quote)
        now, payload = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(body).hexdigest()
        headers = {"host": f"{HOST}:{self.port}", "x-amz-content-sha256": payload, "x-amz-date": now}
        headers = dict(sorted((headers | (more or {})).items()))
        names, scope = ";".join(headers), f"{now[:8]}/{REGION}/s3/aws4_request"
        canonical = "\n".join([method, path, query, *map(":".join, headers.items()), "", names, payload])
        signature = f"AWS4{SECRET_KEY}".encode()
        for text in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"):
            signature = hmac.digest(signature, text.encode(), "sha256")
        headers["authorization"] = f"AWS4-HMAC-SHA256 Credential={ACCESS_KEY}/{scope}, SignedHeaders={names}, Signature={signature.hex()}"
        return f"{path}?{query}" if query else path, headers

    def request(self, method, key="", query=None, body=b"", more=None):
        """The status and the body."""
        connection = (http.client.HTTPSConnection(HOST, self.port, timeout=60, context=self.authority.client()) if self.authority
                      else http.client.HTTPConnection(HOST, self.port, timeout=60))
        try:
            target, headers = self.signed(method, key, query, body, more)
            connection.request(method, target, body, headers)
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def _listing(self, query):
        status, body = self.request("GET", query=query)
        assert status == 200, body
        return ElementTree.fromstring(body)

    def objects(self, prefix=""):
        """Sizes by key."""
        found, query = {}, {"list-type": "2", "prefix": prefix}
        while True:
            page = self._listing(query)
            found |= {each.findtext("{*}Key"): int(each.findtext("{*}Size")) for each in page.iterfind("{*}Contents")}
            if page.findtext("{*}IsTruncated") != "true":
                return found
            query["continuation-token"] = page.findtext("{*}NextContinuationToken")

    def uploads(self):
        """A name for each unfinished multipart upload."""
        return {each.findtext("{*}UploadId") for each in self._listing({"uploads": ""}).iterfind("{*}Upload")}


class Minio(S3Server):
    def __init__(self, folder, https=False):
        super().__init__(folder, https)
        certificates = self.folder / "certs"
        certificates.mkdir()
        if https:
            identity = self.authority.issue("minio")
            shutil.copy(identity.certificate, certificates / "public.crt")
            shutil.copy(identity.key, certificates / "private.key")
        self.command = [installed("minio", "minio-server=2025.01.20.14.49.07"), "server", "--quiet", "--address", f"{HOST}:{self.port}",
                        "--certs-dir", certificates, self.data]
        self.environment |= {"MINIO_ROOT_USER": ACCESS_KEY, "MINIO_ROOT_PASSWORD": SECRET_KEY, "MINIO_SITE_REGION": REGION,
                             "MINIO_UPDATE": "off", "MINIO_CALLHOME_ENABLE": "off", "MINIO_BROWSER": "off"}

    def uploads(self):
        """From its files: without a key, MinIO lists only the uploads that it has in memory."""
        try:
            return {path.parent.name for path in self.data.glob(".minio.sys/multipart/*/*/xl.meta")}
        except FileNotFoundError:  # an upload has just ended
            return self.uploads()


class SeaweedFs(S3Server):
    def __init__(self, folder):
        super().__init__(folder)
        user = {"name": "test", "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}], "actions": ["Admin", "Read", "Write", "List"]}
        (self.folder / "users.json").write_text(json.dumps({"identities": [user]}))
        self.grpc_ports = {part: free_port() for part in ("master", "volume", "filer", "s3")}
        ports = [f"-{part}.port={free_port()}" for part in ("master", "volume", "filer")]
        ports += [f"-{part}.port.grpc={port}" for part, port in self.grpc_ports.items()]
        self.command = [installed("weed", "seaweedfs=4.18"), "-logtostderr", "server", f"-dir={self.data}", f"-ip={HOST}", f"-ip.bind={HOST}", *ports,
                        "-master.telemetry=false", "-master.peers=none", "-master.volumeSizeLimitMB=64", "-volume.max=32",
                        "-filer.localSocket=filer.sock", "-s3", f"-s3.port={self.port}", "-s3.port.iceberg=0",
                        "-s3.localSocket=s3.sock", "-s3.config=users.json"]

    def close(self):
        super().close()
        for part, port in self.grpc_ports.items():  # no option moves these
            pathlib.Path(f"/tmp/seaweedfs-{part}-grpc-{port}.sock").unlink(missing_ok=True)
