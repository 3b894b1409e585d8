"""Runs Apache Kafka's tools."""
import json
import re

from kafka import kafka

from .broker import CLUSTER_ID
from .processes import run

# What DumpLogSegments prints when something is wrong with a file.
COMPLAINTS = re.compile(r"mismatch|missing|out of order|isvalid: false|non-consecutive|exception|error|corrupt|could not|not valid", re.I)


def tool(name, *arguments, input=None, within=120):
    done = run(kafka.tool_command(name, arguments), within=within, input=input)
    assert done.returncode == 0, f"{name}: {(done.stdout + done.stderr)[-2000:]}"
    return done.stdout


def records_in(folder, gaps=False):
    """Dumps every file of a partition's folder with all checks of DumpLogSegments; the number of records in its logs.
    `gaps`: the log is compacted, so offsets may be missing."""
    def files(*suffixes):
        return sorted(str(p) for p in folder.iterdir() if p.suffix in suffixes)
    logs = files(".log")
    metadata = ["--cluster-metadata-decoder"] if folder.name.startswith("__cluster_metadata") else []
    shown = tool("dump-log", "--deep-iteration", *metadata, "--files", ",".join(logs))
    if gaps:
        shown = re.sub(r"Non-consecutive offsets in .*\n(?:.* is followed by .*\n)*", "", shown)
    complaint = COMPLAINTS.search(re.sub(r"payload: .*", "", shown))
    assert not complaint, f"{folder}: {shown[max(0, complaint.start() - 300):complaint.end() + 300]}"
    others = files(".index", ".timeindex", ".snapshot", ".txnindex", ".checkpoint")
    indexes = [f for f in others if f.endswith("index")]
    shown = tool("dump-log", *metadata, "--files", ",".join(others))
    if not metadata:  # Apache Kafka leaves the metadata log's time index longer than its entries
        shown += tool("dump-log", "--index-sanity-check", "--files", ",".join(indexes))
    complaint = COMPLAINTS.search(re.sub(r"payload: .*", "", shown))
    assert not complaint, f"{folder}: {shown[max(0, complaint.start() - 300):complaint.end() + 300]}"
    offsets = [int(o) for o in re.findall(r"\| offset: (\d+)", "".join(
        tool("dump-log", "--print-data-log", *metadata, "--files", ",".join(logs))))]
    assert gaps or offsets == list(range(offsets[0], offsets[0] + len(offsets))) if offsets else True, f"{folder}: offsets with gaps"
    return len(offsets)


def reassign_tool(cluster, context, plan, *arguments, check=True):
    path = context.folder / "plan.json"
    path.write_text(json.dumps({"version": 1, "partitions": plan}))
    done = run(kafka.tool_command("reassign-partitions", ["--bootstrap-server", cluster.any_alive().bootstrap,
                                                          "--reassignment-json-file", path, *arguments]), within=120)
    assert not check or done.returncode == 0, (done.stdout + done.stderr)[-2000:]
    return done.stdout + done.stderr


def format_at_default_levels(node):
    """Formats a Kafka node as its users do: with every feature on."""
    path = node.write_properties()
    run(kafka.tool_command("storage", ["format", "-t", CLUSTER_ID, "-c", path], node.version or kafka.VERSION), check=True)
