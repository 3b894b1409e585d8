"""The node as a process: signals, standard output, starts that are refused, directories that it is given."""
import contextlib
import os
import signal
import socket
import subprocess
import tarfile

from harness import ROOT, batches, bodies
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import Closed, Connection, call
from harness.processes import Process, run
from harness.waiting import wait_until

MARKER = ".kafka_cleanshutdown"


def with_a_record(broker):
    assert call(broker.port, "CreateTopics", 5, bodies.create("t"))["topics"][0]["error_code"] == 0
    response = call(broker.port, "Produce", 9, bodies.produce("t", batches.batch([b"x"])))
    assert response["responses"][0]["partition_responses"][0]["error_code"] == 0
    return broker


def serves(broker):
    try:
        return call(broker.port, "Metadata", 12, {"topics": []})["brokers"]
    except (OSError, Closed):
        return None


def send_http(broker):
    """Makes the node write a line."""
    with socket.create_connection(("127.0.0.1", broker.port), 30) as probe:
        probe.sendall(b"GET / HTTP/1.0\r\n\r\n")
        try:
            assert probe.recv(1) == b""
        except ConnectionResetError:
            pass


def in_shell(broker, line):
    """Starts the broker again from a shell line in which "$@" is its command."""
    broker.start().stop()
    broker.process = Process(["sh", "-c", line, "sh", MOLDAU, "start", broker.folder / "server.properties"], broker.log)
    wait_until(lambda: serves(broker), 30, "the node to serve")


def files_of(folder):
    """Without the lock file, which holds the id of the last process."""
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file() and path.name != ".lock"}


def refusal(broker):
    """Starts the broker, which must refuse without changing a file."""
    before = files_of(broker.data)
    broker.launch()
    assert broker.process.wait(30) == 1
    assert files_of(broker.data) == before
    return broker.process.output()


@case()
def sighup_stops_the_node_cleanly_and_sigquit_does_not_stop_it(context):
    broker = context.new_broker()
    in_shell(broker, 'exec env --default-signal=HUP "$@"')
    with_a_record(broker)
    broker.process.signal(signal.SIGQUIT)
    assert serves(broker)
    broker.process.signal(signal.SIGHUP)
    assert broker.process.wait(30) == 0
    assert (broker.data / MARKER).exists()


@case()
def under_nohup_sighup_is_ignored(context):
    broker = context.new_broker()
    in_shell(broker, 'exec nohup "$@"')
    broker.process.signal(signal.SIGHUP)
    with_a_record(broker).stop()


@case()
def closed_standard_descriptors_are_not_reused(context):
    broker = context.new_broker()
    in_shell(broker, 'exec "$@" <&- >&- 2>&-')
    assert [os.readlink(f"/proc/{broker.process.pid}/fd/{n}") for n in range(3)] == ["/dev/null"] * 3
    with_a_record(broker).stop()


@case()
def a_full_pipe_on_standard_output_stops_neither_start_nor_service_nor_stop(context):
    broker = context.new_broker()
    broker.start().stop()
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    os.write(writer, b"x" * (1 << 20))  # takes what fits
    os.set_blocking(writer, True)
    node = subprocess.Popen([MOLDAU, "start", broker.folder / "server.properties"], stdout=writer, stderr=writer)
    try:
        wait_until(lambda: serves(broker), 30, "the node to serve")
        send_http(broker)
        with_a_record(broker)
        node.terminate()
        assert node.wait(30) == 0
    finally:
        node.kill()
        os.close(reader)
        os.close(writer)


@case()
def lines_that_a_client_causes_are_rate_limited(context):
    broker = context.new_broker().start()
    before = broker.process.output().count("\n")
    for _ in range(500):
        send_http(broker)
    assert 0 < broker.process.output().count("\n") - before <= 100


@case()
def a_refused_start_changes_nothing(context):
    broker = context.new_broker()
    broker.formatted = False
    with_a_record(broker.start()).stop()
    assert (broker.data / MARKER).exists()
    right = dict(broker.properties)

    broker.properties |= {"node.id": "2", "controller.quorum.voters": f"2@127.0.0.1:{broker.controller_port}"}
    assert "differs from node.id=2" in refusal(broker)

    other = context.new_broker(folder="other").start()
    broker.properties = right | {"log.dirs": f"{broker.data},{other.data}"}
    assert "is in use" in refusal(broker)

    broker.properties = right
    meta = broker.data / "meta.properties"
    meta.write_text(meta.read_text().replace("cluster.id=", "cluster.id=x"))
    assert "the metadata log belongs to cluster" in refusal(broker)


@case()
def unsupported_feature_levels_are_refused_before_anything_is_written(context):
    broker = context.new_broker()
    with_a_record(broker.start()).stop()
    segment = broker.data / "__cluster_metadata-0" / f"{0:020}.log"

    def append(record):
        last = batches.read_batches(segment.read_bytes())[-1]
        with open(segment, "ab") as out:
            out.write(batches.batch([record], base_offset=last["base_offset"] + last["last_offset_delta"] + 1,
                                    leader_epoch=last["leader_epoch"]))

    def feature_level(name, level):  # frame version, type, version, then the fields
        return bytes([1, 12, 0, len(name) + 1]) + name.encode() + level.to_bytes(2, "big") + b"\0"

    append(feature_level("later.version", 1))
    assert "later.version at level 1, which this release doesn't support" in refusal(broker)
    append(feature_level("later.version", 0))
    broker.start().stop()
    append(bytes([1, 120, 0, 0]))
    assert "unknown type 120 of a metadata record" in refusal(broker)


@case()
def one_directory_in_several_spellings(context):
    broker = context.new_broker()
    broker.data.mkdir()
    (broker.folder / "link").symlink_to(broker.data)
    broker.formatted = False
    for spelling in (f"{broker.data}/", "./data", "link", f"{broker.data}/../data"):
        broker.properties["metadata.log.dir"] = spelling
        broker.start().stop()
    broker.properties["log.dirs"] = f"{broker.data},link"
    assert "Duplicate log directory found" in refusal(broker)
    broker.properties |= {"log.dirs": str(broker.data), "metadata.log.dir": "link/metadata-1"}
    assert "would be taken for a partition" in refusal(broker)


@case()
def a_directory_of_format_1_opens_whole(context):
    """released/format-1.tar.gz was written by commit 864979a; released/README.md says how."""
    for stop in ("clean", "killed"):
        broker = context.new_broker({"log.retention.ms": "-1", "offsets.retention.minutes": str(2**31 - 1)}, folder=stop)
        broker.formatted = False
        with tarfile.open(ROOT / "tests" / "compat" / "released" / "format-1.tar.gz") as archive:
            archive.extractall(broker.folder)
        (broker.folder / stop).rename(broker.data)
        broker.start()

        def moldau(*words, bootstrap=broker.bootstrap):
            return run([MOLDAU, *words, "-b", bootstrap], check=True).stdout
        for partition in (0, 1):
            assert moldau("consume", f"orders:{partition}", "--exit").split() == [f"p{partition}-{n}" for n in range(100)]
        assert moldau("consume", "prices", "--exit").split()[-2:] == ["v198", "v199"]
        assert "compact" in moldau("config", "describe", "topic", "prices")
        assert "deleted" not in moldau("topic", "list")
        request = {"group_id": "billing", "topics": [{"name": "orders", "partition_indexes": [0, 1]}]}

        def committed(port=broker.port, request=request):
            response = call(port, "OffsetFetch", 5, request)
            return response["error_code"] == 0 and [p["committed_offset"] for p in response["topics"][0]["partitions"]]
        assert wait_until(committed, 30, "the group's offsets") == [100, 100]
        broker.stop()


@case()
def a_stopping_node_never_lists_no_broker(context):
    """After such a response, librdkafka forgets its bootstrap servers."""
    broker = context.new_broker().start()
    for _ in range(3):
        with Connection(broker.port) as connection, contextlib.suppress(OSError, Closed):
            broker.process.signal(signal.SIGTERM)
            while True:
                assert connection.call("Metadata", 1, {"topics": []})["brokers"]
        assert broker.process.wait(30) == 0
        broker.start()
