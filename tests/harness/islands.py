"""Nodes in network namespaces of their own, what can happen to them, and what has to be true afterwards."""
import functools
import shutil
import signal
import threading
import unittest

from . import disks, network, rdkafka
from .cases import case
from .cluster import Cluster, format_storage
from .load import Load, verify
from .loop_disks import LoopDisk
from .rdkafka import watermarks
from .waiting import wait_until

NODES = 3
PATIENCE_S = 90
PROPERTIES = {"broker.session.timeout.ms": "1500", "broker.heartbeat.interval.ms": "300", "replica.lag.time.max.ms": "3000"}


def why_not(disk=False):
    return network.why_not() or (disks.why_not() if disk else None)


def network_case(within, disk=False, full=True):
    """A case that needs network namespaces, and disks if need be. Where they can't be made, the run lists it as open."""
    def register(function):
        @functools.wraps(function)
        def run(context):
            if problem := why_not(disk):
                raise unittest.SkipTest(problem)
            function(context)
        return case(full=full, within=within)(run)
    return register


class Seen:
    """What a client knows that has heard of these nodes only."""
    def __init__(self, nodes):
        self.bootstrap = ",".join(node.bootstrap for node in nodes)


class Islands(Cluster):
    """Faults for a cluster in network namespaces. `only_brokers`: nodes beyond the three voters. `file_systems`: one for each node."""

    def __init__(self, context, only_brokers=0, file_systems=(), **options):
        super().__init__(context, ["moldau"] * (NODES + only_brokers), None, PROPERTIES, only_brokers=only_brokers, namespaces=True, **options)
        self.stopped = set()
        for number, kind in enumerate(file_systems, 1):
            context.close_at_end(LoopDisk(self.nodes[number], kind, megabytes=2048))

    def start(self, numbers=None):
        super().start(numbers)
        self.admin_client = rdkafka.library_admin().AdminClient({"bootstrap.servers": self.bootstrap, "log_level": 0})
        return self

    def seen_by(self, number, topic):
        """Leader and ISR of each partition, as that node says: a client of librdkafka might ask one that is cut off."""
        return {index: (p["leader_id"], sorted(p["isr_nodes"])) for index, p in self.partitions(topic, self.nodes[number]).items()}

    def others(self, number):
        return [n for n in self.nodes if n != number]

    def in_sync(self, topic, replicas=NODES, within=PATIENCE_S):
        """Every node must respond, so a node that has died fails the case."""
        return self.wait_for(topic, lambda p: p["leader_id"] > 0 and len(p["isr_nodes"]) == replicas, "all replicas in sync", within, self.nodes)

    def leads_no_more(self, number, topic):
        self.wait_for(topic, lambda p: p["leader_id"] not in (number, -1) and number not in p["isr_nodes"],
                      f"that the others go on without node {number}", PATIENCE_S, self.others(number))

    # ---- faults; heal() ends all

    def pause(self, number):
        self.nodes[number].process.signal(signal.SIGSTOP)
        self.stopped.add(number)

    def resume(self, number):
        self.nodes[number].process.signal(signal.SIGCONT)
        self.stopped.discard(number)

    def kill(self, number):
        if number not in self.stopped and self.nodes[number].alive:
            self.nodes[number].kill9()

    def wipe(self, number):
        """Its disk is lost; it comes back as it would from a new machine."""
        self.kill(number)
        if not self.nodes[number].alive:
            shutil.rmtree(self.nodes[number].data)
            format_storage(self.nodes[number])

    def fill_disk(self, number):
        """The load fills it up to the reserve."""
        node = self.nodes[number]
        node.disk.fill(slack=200_000)
        wait_until(lambda: node.disk.is_full or not node.alive, PATIENCE_S, f"that the disk of node {number} is full")

    def heal(self):
        self.network.heal()
        for number in set(self.stopped):
            self.resume(number)
        for node in self.nodes.values():
            if node.disk:
                node.disk.give_room()
            if not node.alive:
                node.launch()


class Reader:
    """Reads all partitions while things fail. What it has been given at an offset is there for good."""

    def __init__(self, islands, topic, partitions):
        self.seen, self.wrong = {}, []
        self._partitions = range(partitions)
        self._ending = threading.Event()
        self._consumer = rdkafka.consumer(islands, auto_offset_reset="error", log_level=0, enable_sparse_connections=False,
                                          topic_metadata_refresh_interval_ms=1000, socket_timeout_ms=5000)
        self._consumer.assign([rdkafka.library().TopicPartition(topic, p, 0) for p in self._partitions])
        self._thread = threading.Thread(target=self._work)
        self._thread.start()

    def _work(self):
        while not self._ending.is_set():
            for message in self._consumer.consume(1000, 0.2):
                if message.error() is None:
                    place = message.partition(), message.offset()
                    if self.seen.setdefault(place, message.value()) != message.value():
                        self.wrong.append(f"offset {place[1]} of partition {place[0]} is another record the second time")
                elif message.error().name() == "_AUTO_OFFSET_RESET":  # an offset that it came to is beyond the end, or cut off
                    self.wrong.append(f"reading ended: {message.error().str()}")
                    return

    def end(self):
        self._ending.set()
        self._thread.join()
        rdkafka.close(self._consumer)


def check_history(islands, load, reader, replicas=NODES):
    """Nothing acknowledged is lost, no value is there twice, what was read stays, and the replicas' logs are equal. Ends the nodes.
    Returns a line that says how much there was."""
    verify(islands, load, once=not load.refused)
    assert not reader.wrong, reader.wrong[:3]
    read_records_are_there(islands, load.topic, reader)
    islands.stop()
    for partition in range(load.partitions):
        logs = {n: log for n, node in islands.nodes.items() if (log := node.log_bytes(load.topic, partition))}
        sizes = {n: len(log) for n, log in logs.items()}
        assert len(logs) == replicas and len(set(logs.values())) == 1, f"partition {partition}: the logs differ: {sizes}"
    return f"{len(load.acknowledged)} acknowledged, {len(load.refused)} refused, {len(reader.seen)} read meanwhile"


def read_records_are_there(islands, topic, reader):
    for partition in {p for p, _ in reader.seen}:
        high = watermarks(islands, topic, partition)[1]
        there = {m.offset(): m.value() for m in rdkafka.read(islands, topic, high, partition=partition)}
        gone = [o for (p, o), value in reader.seen.items() if p == partition and there.get(o) != value]
        assert not gone, f"partition {partition}: {len(gone)} records that were read are gone, the first at offset {min(gone)}"


def under_load(context, topic, disturb, partitions=3, new_load=Load, **wishes):
    """`disturb(islands, topic, load)` while clients produce and read; then the history is checked. Returns check_history's line."""
    islands = Islands(context, **wishes).start()
    rdkafka.create(islands, topic, partitions, replicas=NODES)
    islands.in_sync(topic)
    # It looks for another leader within seconds: one that is cut off takes its records, and answers in vain.
    load = new_load(islands, topic, partitions, enable_idempotence=True, message_timeout_ms=120000, request_timeout_ms=3000,
                    socket_timeout_ms=5000, topic_metadata_refresh_interval_ms=1000, log_level=0)
    reader = Reader(islands, topic, partitions)
    try:
        load.wait_for(1000)
        disturb(islands, topic, load)
        islands.heal()
        islands.in_sync(topic)
        load.wait_for(1000)
    finally:
        load.end()
        reader.end()
    told = check_history(islands, load, reader)
    print(f"  {told}", flush=True)
    return told


# What goes together with another: of three nodes two still have all that counts. Nothing beside what takes a node's data or room.
TOGETHER = ("cut", "cut both", "pause", "kill")
ALONE = ("wipe", "full disk", "rolling restart")


def one_round(islands, topic, load, choose, alone=(), together=TOGETHER):
    """Something fails that `choose`, a Random, picks."""
    victim, other = choose.sample(sorted(islands.nodes), 2)
    faults = [choose.choice(alone)] if alone and choose.random() < 0.5 else choose.sample(together, choose.choice([1, 1, 2]))
    outlast(islands, topic, load, faults, victim, other)


def outlast(islands, topic, load, faults, victim=None, other=None, until=lambda: None):
    """The faults strike and last while `until()` waits, the others go on, and then all are in sync again."""
    for fault in faults:
        print(" ", fault, *filter(None, (victim, other)), flush=True)
        match fault:
            case "cut":
                islands.network.cut(victim, other)
            case "cut both":
                islands.network.cut_both(victim, other)
            case "pause":
                islands.pause(victim)
            case "kill":
                islands.kill(victim)
            case "wipe":
                islands.wipe(victim)
            case "full disk":
                islands.fill_disk(victim)
            case "rolling restart":
                for node in islands.nodes.values():
                    node.stop()
                    load.wait_for(300)
                    node.start()
                    islands.in_sync(topic)
    until()
    if any(fault.startswith("cut") for fault in faults):
        load.wait_at_most(300, 10)
    else:
        load.wait_for(300)
    islands.heal()
    islands.in_sync(topic)
