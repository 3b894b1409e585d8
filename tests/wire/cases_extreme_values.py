"""Every numeric key of schema/config at its minimum and maximum. A node either refuses the value by name, or runs without
crashing or spinning and stops cleanly. Unless the value itself forbids it, the node also serves."""
import fnmatch
import re
import time

from harness import ROOT, batches, bodies
from harness.broker import READY
from harness.cases import case
from harness.client import Closed, Connection
from harness.waiting import wait_until

SCHEMA = ROOT / "schema" / "config"
LIMITS = {"short": (-2**15, 2**15 - 1), "int": (-2**31, 2**31 - 1), "long": (-2**63, 2**63 - 1),
          "double": (-1.7976931348623157e308, 1.7976931348623157e308)}
GROUPS = 6
BUSY = {"log.initial.task.delay.ms": "0", "log.retention.check.interval.ms": "50", "log.cleaner.backoff.ms": "50",
        "offsets.topic.num.partitions": "1"}
# At these values Kafka can't serve the record either: a limit or timeout leaves nothing, or the record expires at once.
CANNOT_SERVE = {
    "min": {"max.connections", "max.connections.per.ip", "socket.request.max.bytes", "message.max.bytes", "max.message.bytes",
            "connections.max.idle.ms", "server.max.startup.time.ms", "initial.broker.registration.timeout.ms",
            "broker.session.timeout.ms", "log.message.timestamp.before.max.ms", "message.timestamp.before.max.ms"},
    "max": {"moldau.disk.reserve.bytes"},
}


def extremes(file):
    """(key, "min" or "max", value) for each numeric key."""
    for line in (SCHEMA / file).read_text().splitlines():
        words = line.split()
        if len(words) < 4 or words[1] not in LIMITS or words[0] in ("node.id", "broker.id"):
            continue
        given = re.search(r"(-?[\d.]*?)\.\.(-?[\d.]*)$", words[3])
        for index, end in enumerate(("min", "max")):
            yield words[0], end, given[index + 1] if given and given[index + 1] else str(LIMITS[words[1]][index])


def has_effect(key):
    rules = [line.split()[:2] for line in (SCHEMA / "broker.effects").read_text().splitlines() if line and line[0] != "#"]
    return next(effect for pattern, effect in rules if fnmatch.fnmatch(key, pattern)) != "none"


def round_trip(connection, topic, configs=()):
    """Whether a new topic returns a record."""
    connection.call("CreateTopics", 5, bodies.create(topic, configs=configs))
    for value in (b"one", b"two", b"three"):
        record = batches.batch([value], int(time.time() * 1000) - 5, key=b"k")
        produced = connection.call("Produce", 9, bodies.produce(topic, record))["responses"][0]["partition_responses"][0]
    fetched = connection.call("Fetch", 11, bodies.fetch(topic, produced["base_offset"]))["responses"][0]["partitions"][0]
    return produced["error_code"] == 0 and (fetched["error_code"], bool(fetched["records"])) in ((0, True), (1, False))


def use(broker):
    """Touches topics, producers and groups. Returns whether the node served a record."""
    with Connection(broker.port) as connection:
        served = round_trip(connection, "t", [("cleanup.policy", "compact,delete")])
        connection.call("Metadata", 12, {"topics": [{"name": "automatic"}], "allow_auto_topic_creation": True})
        connection.call("InitProducerId", 4, {"transactional_id": None, "transaction_timeout_ms": 60000})
        connection.call("FindCoordinator", 3, {"key": "g", "key_type": 0})
        connection.call("OffsetCommit", 8, {"group_id": "g", "generation_id_or_member_epoch": -1, "topics": [
            {"name": "t", "partitions": [{"partition_index": 0, "committed_offset": 1, "committed_metadata": ""}]}]})
    return served


def assert_idle(broker):
    """Some quarter of a second must cost less than an eighth of a core."""
    samples = []

    def quiet():
        samples.append((time.monotonic(), broker.process.cpu_seconds()))
        now, cpu = samples[-1]
        return any(now - then >= 0.25 and cpu - before < (now - then) / 8 for then, before in samples)
    wait_until(quiet, 5, "an idle node")


def try_node(broker, key, end):
    broker.formatted = False
    broker.launch()
    may_fail = key in CANNOT_SERVE[end]
    wait_until(lambda: not broker.alive or READY in broker.process.output(), 60, "the start")
    if broker.alive:
        try:
            assert use(broker) or may_fail, "the node does not serve"
        except (OSError, Closed):
            assert may_fail, "the node closed the connection"
    if broker.alive:
        assert_idle(broker)
        broker.stop(30)
    else:
        assert broker.process.exit_code == 1 and "cannot start: " in broker.process.output(), "the node crashed"
        assert key in broker.process.output() or may_fail, "the refusal does not name the key"


def broker_keys(group):
    def run(context):
        failures = []
        for key, end, value in [row for row in extremes("broker.config") if has_effect(row[0])][group::GROUPS]:
            # The short intervals of BUSY would wake each of 256 lanes 60 times a second.
            broker = context.new_broker(({} if key == "moldau.lanes" else BUSY) | {key: value}, folder=f"{key}-{end}")
            try:
                try_node(broker, key, end)
            except Exception as error:
                failures.append(f"{key}={value}: {str(error)[:300]}\n{broker.log_tail(300)}")
                broker.kill9()
        assert not failures, "\n".join(failures)
    run.__name__ = f"broker_keys_at_their_extremes_{group + 1}"
    return run


for number in range(GROUPS):
    case(full=True, within=300)(broker_keys(number))


@case()
def topic_keys_at_their_extremes(context):
    broker = context.new_broker(BUSY).start()
    with Connection(broker.port) as connection:
        for key, end, value in extremes("topic.config"):
            for policy in ("delete", "compact"):
                topic = f"{key}-{end}-{policy}"
                configs = {"cleanup.policy": policy, "segment.ms": "1", key: value}.items()
                created = connection.call("CreateTopics", 5, bodies.create(topic, configs=configs))["topics"][0]
                if created["error_code"]:
                    assert created["error_code"] == 40 and key in created["error_message"], created
                else:
                    assert round_trip(connection, topic) or key in CANNOT_SERVE[end] or key == "min.insync.replicas", topic
    broker.stop()
    assert "ERROR" not in broker.process.output()
