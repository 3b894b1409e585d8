"""What the cases of undelete and of backups share."""
from compat.mirror.mirroring import without_epochs
from compat.transactions.transactional import PROPERTIES
from harness.broker import MOLDAU
from harness.cases import Context
from harness.cluster import Cluster, kill_together
from harness.commands import moldau, moldau_json
from harness.processes import Process, run
from harness.waiting import wait_until


def node(context, properties=None, folder="broker"):
    """With a cluster id of its own."""
    broker = context.new_broker(PROPERTIES | (properties or {}), kind="moldau", folder=folder)
    broker.formatted = False
    return broker.start()


def three_nodes(context, properties=None, prefix="broker"):
    replicated = {"transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2"}
    return Cluster(context, ["moldau"] * 3, controller=None, properties=PROPERTIES | replicated | (properties or {}), formatted=False,
                   prefix=prefix).start()


def fill(target, topic, *values, partition=0):
    moldau(target, "produce", topic, "--partition", partition, input="".join(f"{value}\n" for value in values).encode())


def deleted(target):
    return moldau_json(target, "topic list --deleted")


def positions(target, group):
    return {(row["topic"], row["partition"]): row["committed_offset"] for row in moldau_json(target, f"group describe {group}")[0]["offsets"]}


def set_position(target, group, topic, offset):
    moldau(target, "group", "reset-offsets", group, "--topic", topic, "--to-offset", offset, "--execute")


def files_with(broker, text):
    """The segments that have these bytes."""
    try:
        return [path for path in broker.data.glob("*/*.log") if text in path.read_bytes()]
    except FileNotFoundError:  # one has just been removed
        return files_with(broker, text)


def batches(broker, topic, partition=0):
    return without_epochs(broker.log_bytes(topic, partition))


class Store:
    """A directory, unless `properties` are those of a bucket."""

    def __init__(self, context: Context, properties=None, name="store"):
        self.context, self.path = context, context.folder / name
        context.folder.mkdir(parents=True, exist_ok=True)
        if properties:
            self.path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))
        else:
            self.path.mkdir()

    def call(self, target, action, arguments="", code=0):
        """The JSON output, or else the standard error."""
        return moldau_json(target, f"backup {action} {self.path} {arguments}", code)

    def view(self, action, *arguments):
        return run([MOLDAU, "backup", action, self.path, *arguments, "--format", "json"], within=120)

    def take(self, source, arguments=""):
        return self.call(source, "run", f"--once {arguments}")

    def start(self, source, *arguments, log="backup.log"):
        return Process([MOLDAU, "backup", "run", self.path, *arguments, "-b", source.bootstrap], self.context.folder / log)

    def objects(self, folder):
        return sorted(path for path in (self.path / "backup" / folder).rglob("*") if path.is_file())


def atomic_points(process):
    return [line.split()[1].rstrip(":") for line in process.output().splitlines() if line.endswith("; atomic")]


def destroy_after_a_point(cluster, store, *processes):
    """Takes points while the load goes on, and kills everything. Returns the time of the last atomic one."""
    backup = store.start(cluster, "--interval", "1")
    wait_until(lambda: len(atomic_points(backup)) >= 3, 90, backup.output)
    kill_together(*cluster.brokers.values())
    for process in backup, *processes:
        process.kill9()
    return atomic_points(backup)[-1]


def wait_for_points(process, more, within=90):
    def count():
        assert process.alive, process.output()[-2000:]
        return process.output().count("point 2")
    wanted = count() + more
    wait_until(lambda: count() >= wanted, within, lambda: f"{more} more points: {process.output()[-2000:]}")
