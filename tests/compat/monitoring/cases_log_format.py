"""The format of a node's output, and the commands that its error messages suggest."""
import datetime
import json
import os
import re

from harness.broker import CLUSTER_ID, MOLDAU, READY
from harness.cases import case
from harness.client import call
from harness.processes import run


@case()
def a_log_line_has_the_time_zone_and_the_node_id(context):
    broker = context.new_broker()
    broker.properties["moldau.admin.listener"] = f":{broker.admin_port}"
    broker.environment = {**os.environ, "TZ": "TEST+03:30"}
    broker.start().process.wait_for_line(f"http://localhost:{broker.admin_port}/metrics", 30)
    found = re.search(rf"^\[(.*-03:30)\] INFO {READY} \(broker, node 1\)$", broker.process.output(), re.MULTILINE)
    assert found, broker.log_tail()
    age = datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(found[1])
    assert abs(age.total_seconds()) < 600


@case()
def every_line_of_a_json_log_is_json(context):
    broker = context.new_broker({"moldau.log.format": "json", 'odd"key\\\\\\u001b': "1"}).start()
    broker.stop()
    lines = [json.loads(line) for line in broker.process.output().splitlines()]
    assert all(list(line) == ["time", "level", "node", "component", "message"] and line["node"] == 1 for line in lines), lines
    for text in (READY, f"cluster id: {CLUSTER_ID}", 'odd"key\\\\x1b'):
        assert any(text in line["message"] for line in lines), (text, lines)
    path = broker.folder / "server.properties"
    for arguments in ([path, "--override", "num.partitions=0"], [path, "--override", "log.dirs=/dev/null/data"],
                      [broker.folder / "missing", "--log-format", "json"]):
        refused = run([MOLDAU, "start", *arguments], within=30)
        last = json.loads(refused.stderr)
        assert refused.returncode == 1 and last["level"] == "FATAL" and last["message"].startswith("cannot start: "), refused
    assert "moldau.log.format" in run([MOLDAU, "start", path, "--override", "moldau.log.format=xml"], within=30).stderr


@case()
def a_suggested_command_names_the_configuration_of_the_node(context):
    broker = context.new_broker(folder="the node's folder").start()
    broker.stop()
    (broker.data / "__cluster_metadata-0").rename(broker.folder / "lost")
    metadata = broker.folder / "metadata"
    refused = run([MOLDAU, "start", broker.folder / "server.properties", "--override", f"metadata.log.dir={metadata}",
                   "--override", "ssl.key.password=secret"], within=30)
    assert refused.returncode == 1 and "secret" not in refused.stderr, refused
    run(["sh", "-c", '"$0" ' + refused.stderr[refused.stderr.index("storage format"):], MOLDAU], check=True)
    assert CLUSTER_ID in (metadata / "meta.properties").read_text()


@case()
def a_single_node_recovers_from_a_damaged_meta_properties_as_the_error_says(context):
    for formatted in (True, False):
        broker = context.new_broker(folder=f"formatted {formatted}")
        broker.formatted = formatted
        broker.format_arguments = ("--standalone",)
        del broker.properties["controller.quorum.voters"]
        broker.properties["controller.quorum.bootstrap.servers"] = f"127.0.0.1:{broker.controller_port}"
        broker.start()
        call(broker.port, "CreateTopics", 7, {"timeout_ms": 30000, "topics": [{"name": "t", "num_partitions": 1, "replication_factor": 1}]})
        broker.stop()
        (broker.data / "meta.properties").write_text("")
        error = run([MOLDAU, "start", broker.folder / "server.properties"], within=30).stderr
        assert ("cluster.id=ID" in error) == formatted, error  # Kafka's metadata log does not have the id
        new_id = run([MOLDAU, "storage", "random-uuid"]).stdout.strip()
        run(["sh", "-c", error[error.index("printf "):].replace("=ID", f"={new_id}")], check=True)
        broker.start()
        assert call(broker.port, "Metadata", 12, {"topics": None})["topics"][0]["partitions"][0]["leader_id"] == 1
