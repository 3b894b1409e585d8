"""A mirror named `old`, and the nodes on its two sides."""
import json
import time

from compat.transactions.transactional import PROPERTIES
from harness import bodies, bodies_groups
from harness.batches import batch, read_batches
from harness.broker import MOLDAU
from harness.certificates import write_properties
from harness.commands import moldau
from harness.topics import append
from harness.waiting import wait_until


def sources(context):
    """The properties of a node that can mirror."""
    return {**PROPERTIES, "moldau.mirror.sources.dir": str(context.folder)}


def node(context, folder, properties=None, program=MOLDAU):
    """With a cluster id of its own."""
    broker = context.new_broker(sources(context) | (properties or {}), kind="moldau", folder=folder)
    broker.formatted, broker.program = False, program
    return broker.start()


class Mirror:
    def __init__(self, context, source, target=None, name="old", client=None):
        self.target, self.name = target or node(context, "target"), name
        self.file = context.folder / f"{name}.properties"
        self.point_at(source, client)

    def point_at(self, source, client=None):
        write_properties(self.file, {"bootstrap.servers": source.bootstrap, **(client or {})})

    def run(self, action, *arguments, code=0):
        """The JSON output, or else the standard error."""
        source = ("--source", self.file) if action in ("promote", "verify", "acls", "recover", "wait") else ()
        done = moldau(self.target, "mirror", action, self.name, *arguments, *source, "--format", "json", check=False)
        assert code in (None, done.returncode), done
        self.stderr = done.stderr
        return json.loads(done.stdout) if done.stdout else done.stderr

    def create(self, *arguments):
        self.run("create", *arguments)
        return self

    def until(self, condition, action="describe", within=60):
        seen = []

        def holds():
            moldau_side = self.target.any_alive() if hasattr(self.target, "brokers") else self.target
            moldau_side.call("DescribeMirror", 0, {"name": self.name, "refresh": True})
            seen[:] = [self.run(action, code=None)]
            return isinstance(seen[0], dict) and condition(seen[0])
        return wait_until(holds, within, lambda: str(seen)[:3000])

    def partition(self, topic, note="", **fields):
        """Waits for a partition of the topic with these fields, and with this text in its note."""
        wanted = {"topic": topic, **fields}.items()
        return self.until(lambda seen: next((p for p in seen["partitions"] if wanted <= p.items() and note in p["note"]), None))

    def until_equal(self):
        self.until(lambda seen: seen["result"] == "equal", "verify")


def now_ms():
    return int(time.time() * 1000)


def write(broker, topic, *values, **options):
    append(broker, topic, batch(list(values), now_ms(), **options))


def produced(broker, topic, records):
    return broker.call("Produce", 9, bodies.produce(topic, records))["responses"][0]["partition_responses"][0]


def fetched(broker, topic, offset=0, **options):
    return broker.call("Fetch", 12, bodies.fetch(topic, offset, **options))["responses"][0]["partitions"][0]


def without_epochs(log):
    return [each["whole"][:12] + each["whole"][16:] for each in read_batches(log) if each["count"]]


def commit(broker, group, topic, offset, partition=0, **options):
    def stored():
        broker.call("FindCoordinator", 3, {"key": group})
        response = broker.call("OffsetCommit", 8, bodies_groups.commit(group, topic, [(partition, offset)], **options))
        return response["topics"][0]["partitions"][0]["error_code"] == 0
    wait_until(stored, 60, f"a commit of {group}")


def committed(broker, group):
    """Offset, epoch and metadata by topic and partition."""
    return {(topic["name"], p["partition_index"]): (p["committed_offset"], p["committed_leader_epoch"], p["metadata"])
            for topic in broker.call("OffsetFetch", 7, bodies_groups.fetch(7, group, None))["topics"] for p in topic["partitions"]}
