"""Three nodes with plain files meet each single fault of guarantees.md. Java's and librdkafka's clients have their defaults too."""
import contextlib
import shutil
import threading

import pytest
from compat.defaults.plain import made_plain
from compat.replication import traffic
from harness import ROOT, rdkafka
from harness.cluster import kill_together, stalled
from harness.commands import moldau
from harness.islands import PATIENCE_S, Islands, why_not
from harness.loop_disks import LoopDisk
from harness.processes import run
from harness.shifted_clock import ShiftedClock
from harness.waiting import wait_until

TOPIC = "orders"


class Java(traffic.Java):
    producers, program = ("java",), ROOT / "tests/compat/java/DefaultClients.java"


class Librdkafka(traffic.Librdkafka):
    def __init__(self, _context, cluster, topics):
        self._events, self._topics, self._ending = [], topics, threading.Event()
        self._producer = rdkafka.producer(cluster)
        self._consumer = rdkafka.library().Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "librdkafka"})
        self._consumer.subscribe(topics)
        self._thread = threading.Thread(target=self._work)
        self._thread.start()


@contextlib.contextmanager
def crash(cluster, number):
    cluster.kill(number)
    yield


@contextlib.contextmanager
def hang(cluster, number):
    with stalled(cluster.nodes[number]):
        yield


@contextlib.contextmanager
def cut_off(cluster, number):
    for other in cluster.others(number):
        cluster.network.cut_both(number, other)
    yield


@contextlib.contextmanager
def lost_disk(cluster, number):
    cluster.kill(number)
    shutil.rmtree(cluster.nodes[number].data)
    yield


@contextlib.contextmanager
def damaged_files(cluster, number):
    node = cluster.nodes[number]
    node.stop()
    for path in node.data.glob(f"{TOPIC}-*/*.log"):
        path.write_bytes(path.read_bytes().replace(b"java-", b"lava-"))
    yield


@contextlib.contextmanager
def wrong_clock(cluster, number):
    with cluster.nodes[number].clock.shifted():
        yield


@contextlib.contextmanager
def full_disk(cluster, number):
    cluster.nodes[number].disk.fill()
    yield


@contextlib.contextmanager
def hung_disk(cluster, number):
    run(["fsfreeze", "--freeze", cluster.nodes[number].disk.folder], check=True)
    try:
        yield
    finally:
        run(["fsfreeze", "--unfreeze", cluster.nodes[number].disk.folder], check=True)


@contextlib.contextmanager
def failed_disk(cluster, number):
    cluster.nodes[number].disk.fail()
    yield
    cluster.nodes[number].disk.cut_power()


@contextlib.contextmanager
def power_cut(cluster, number):
    cluster.nodes[number].disk.cut_power()
    yield


@contextlib.contextmanager
def crash_of_all(cluster, _number):
    kill_together(*cluster.nodes.values())
    cluster.heal()
    yield


@contextlib.contextmanager
def power_cut_of_all(cluster, _number):
    kill_together(*cluster.nodes.values())
    for node in cluster.nodes.values():
        node.disk.cut_power()
    cluster.heal()
    yield


ON_OWN_DISKS = (full_disk, hung_disk, failed_disk, power_cut, power_cut_of_all)


def values(client, kind):
    return [event.value for event in client.events() if event.kind == kind]


def check_nothing_is_lost(cluster, running):
    """A new group starts at the end, so a consumer owes the records from its first one on."""
    acknowledged = {value for client in running.clients for value in values(client, "acknowledged")}
    running.goes_on()
    log = [message.value().decode() for message in rdkafka.read(cluster, TOPIC, rdkafka.watermarks(cluster, TOPIC, 0)[1])]
    assert acknowledged <= set(log)
    for client in running.clients:
        owed = acknowledged.intersection(log[log.index(values(client, "read")[0]):])
        wait_until(lambda c=client, owed=owed: owed <= set(values(c, "read")), PATIENCE_S, f"all records at {client.producers}")
    once = [value for value in log if traffic.producer_of(value) == "java"]
    assert once == [f"java-{number}" for number in range(len(once))]
    assert not [event for event in running.refused() if event.value != "read"]  # librdkafka also reports lost connections


@pytest.mark.full
@pytest.mark.parametrize("fault", [crash, hang, cut_off, lost_disk, damaged_files, wrong_clock, crash_of_all, *ON_OWN_DISKS])
def test_default_clients_lose_nothing(context, fault):
    if reason := why_not(disk=True):
        pytest.skip(reason)
    cluster = Islands(context, formatted=False)
    for node in cluster.nodes.values():
        made_plain(node)
        if fault in ON_OWN_DISKS:
            context.close_at_end(LoopDisk(node, "ext4", megabytes=1000))
        if fault is wrong_clock:
            node.clock = ShiftedClock(node, 30 * 86400)
    cluster.start()
    moldau(cluster, "topic", "create", TOPIC)
    leader = cluster.in_sync(TOPIC)[0]["leader_id"]
    with contextlib.ExitStack() as stack:
        running = traffic.Traffic([kind(context, cluster, [TOPIC]) for kind in (Java, Librdkafka)], [TOPIC])
        for client in running.clients:
            stack.callback(client.end)
        stack.callback(cluster.heal)
        running.goes_on(100)
        with fault(cluster, leader):
            running.goes_on(100)
        cluster.heal()
        cluster.in_sync(TOPIC)
        moldau(cluster, "elect", "preferred", TOPIC)
        running.goes_on(100)
        check_nothing_is_lost(cluster, running)
