"""A source of one broker whose logs a test writes byte by byte. It has no topic ids, leader epochs or fetch sessions."""
import contextlib
import dataclasses
import socket
import socketserver
import struct
import threading

from harness.batches import batch
from harness.client import framed
from harness.messages import Apis, decode, encode
from harness.processes import free_port

# Any other request could change a source.
VERSIONS = {"ApiVersions": 4, "Metadata": 4, "Fetch": 5, "ListOffsets": 2, "DescribeConfigs": 1, "ListGroups": 1, "OffsetFetch": 3}


@dataclasses.dataclass
class Log:
    batches: list = dataclasses.field(default_factory=list)  # last offset and bytes
    start: int = 0
    end: int = 0
    high_watermark: int = None
    configs: dict = dataclasses.field(default_factory=dict)

    def add(self, *values, at=None, **options):
        base = self.end if at is None else at
        return self.add_bytes(base + len(values) - 1, batch(list(values), base_offset=base, **options))

    def add_bytes(self, last, data):
        self.batches.append((last, data))
        self.end = last + 1
        return self

    def read(self, offset):
        if not self.start <= offset <= self.end:
            return {"error_code": 1, "high_watermark": -1}
        end = self.high_watermark or self.end
        return {"high_watermark": end, "last_stable_offset": end, "log_start_offset": self.start,
                "records": b"".join(data for last, data in self.batches if offset <= last < end)}


class ScriptedSource(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, **logs):
        super().__init__(("127.0.0.1", free_port()), None)
        self.bootstrap = f"127.0.0.1:{self.server_address[1]}"
        self.logs, self.groups, self.cluster_id = logs, {}, "scripted"
        self.connections, self.faults, self.closed = [], [], threading.Event()
        self.before_fetch = lambda: None
        self.versions, self.absent = dict(VERSIONS), set()  # the latter are not advertised
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def replace(self, **logs):
        """As a restart with other data does."""
        connections, self.connections = self.connections, []
        for connection in connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
        self.logs = {name: log for name, log in (self.logs | logs).items() if log}

    def close(self):
        self.closed.set()
        self.shutdown()
        self.server_close()
        assert not self.faults

    def finish_request(self, request, _):
        self.connections.append(request)
        with contextlib.suppress(OSError, struct.error), request.makefile("rb") as stream:
            while True:
                request.sendall(framed(self.respond(stream.read(*struct.unpack(">i", stream.read(4))))))

    def respond(self, frame):
        key, version, _, client_length = struct.unpack_from(">hhih", frame)
        api = next(api for api in Apis.all() if api.key == key)
        if api.name not in self.versions or api.name in self.absent:
            self.faults.append(api.name)
        request = decode(api.request, version, frame[10 + client_length + (version in api.flexible):])
        if request.get("allow_auto_topic_creation") or request.get("replica_id", -1) != -1:
            self.faults.append(request)
        return frame[4:8] + encode(api.response, version, getattr(self, api.name.lower())(request))

    def apiversions(self, _):
        return {"api_keys": [{"api_key": api.key, "max_version": self.versions.get(api.name, api.versions.last)}
                             for api in Apis.all() if api.request and api.name not in self.absent]}

    def metadata(self, request):
        names = self.logs if request["topics"] is None else [topic["name"] for topic in request["topics"]]
        partitions = [{"leader_id": 1, "replica_nodes": [1], "isr_nodes": [1]}]
        return {"cluster_id": self.cluster_id, "brokers": [{"node_id": 1, "host": "127.0.0.1", "port": self.server_address[1]}],
                "topics": [{"name": name, **({"partitions": partitions} if name in self.logs else {"error_code": 3})} for name in names]}

    def fetch(self, request):
        self.before_fetch()
        self.closed.wait(0.02)
        logs = self.logs
        offsets = {topic["topic"]: topic["partitions"][0]["fetch_offset"] for topic in request["topics"]}
        return {"responses": [{"topic": name, "partitions": [logs[name].read(offset) if name in logs else {"error_code": 3}]}
                              for name, offset in offsets.items()]}

    def listoffsets(self, request):
        def offset(topic):
            log = self.logs[topic["name"]]
            return log.start if topic["partitions"][0]["timestamp"] == -2 else log.end
        return {"topics": [{"name": topic["name"], "partitions": [{"offset": offset(topic)}]} for topic in request["topics"]]}

    def describeconfigs(self, request):
        def result(name):
            configs = {"cleanup.policy": "delete", "retention.ms": "-1", **self.logs.get(name, Log()).configs}
            return {"resource_type": 2, "resource_name": name, "configs": [{"name": key, "value": value} for key, value in configs.items()]}
        return {"results": [result(resource["resource_name"]) for resource in request["resources"]]}

    def listgroups(self, _):
        return {"groups": [{"group_id": name} for name in self.groups]}

    def offsetfetch(self, request):
        return {"topics": [{"name": topic, "partitions": [{"partition_index": index, "committed_offset": offset}]}
                           for (topic, index), offset in self.groups.get(request["group_id"], {}).items()]}
