"""The longest wait for an acks=all acknowledgement while one broker is half dead. Clients and timeouts have their defaults.

Node 1 is the controller. Nodes 2, 3 and 4 have the replicas, and 2 leads. Each node has a network namespace, so this needs root."""
import concurrent.futures
import contextlib
import functools
import time
from typing import NamedTuple

from app_client import JAVA, LIBRDKAFKA, PRODUCERS, Application, Client
from figures import Figure, Setting
from harness.cases import Context
from harness.half_dead import create_topic, cut_off, hosts, wait_until_out
from harness.network import CLIENT
from harness.stalled_disk import StalledDisk
from harness.waiting import NotInTime

RATE = 100
LOAD_BEFORE_S = 3
LONGEST_FAULT_S = 50  # below the clients' own limits
LONGEST_ABSENCE_S = 70
SHORT_TIMEOUTS = {LIBRDKAFKA: {"socket.timeout.ms": "5000"},
                  JAVA: {"request.timeout.ms": "5000", "socket.connection.setup.timeout.ms": "2000",
                         "socket.connection.setup.timeout.max.ms": "2000"}}
LEADER, FOLLOWER = 2, 4


class Fault(NamedTuple):
    name: str
    title: str
    victim: int
    target_s: float | None
    cut_from: tuple[int, ...] = ()


WRITES = Fault("degraded-writes", "the leader's writes hang", LEADER, 4)
SYNCS = Fault("degraded-syncs", "the leader's syncs hang, with flush.messages=1", LEADER, 10)
FULL = Fault("degraded-full", "a follower's disk is full", FOLLOWER, 2)
GONE = Fault("degraded-gone", "the leader's machine vanishes", LEADER, None)
GONE_SHORT = Fault("degraded-gone-short", "the leader's machine vanishes, with a client timeout of 5 s", LEADER, 15)
FAULTS = [WRITES, SYNCS, FULL, Fault("degraded-follower", "a follower's writes hang", FOLLOWER, 10),
          Fault("degraded-links", "the leader reaches no follower", LEADER, 15, (3, 4)),
          Fault("degraded-alone", "the leader reaches only clients", LEADER, 15, (1, 3, 4)), GONE, GONE_SHORT]

results: dict[Fault, dict[str, list[dict[Client, float]]]] = {}


def longest_waits(fault: Fault, kind: str, context: Context) -> dict[Client, float]:
    with context, contextlib.ExitStack() as stack:
        cluster = hosts(context, 4, kind, disks=fault == FULL)
        victim = cluster.brokers[fault.victim]
        disk = StalledDisk(victim, victim.data)
        create_topic(cluster.start(), "t", "2:3:4", *(["flush.messages=1"] if fault == SYNCS else []))
        settings = SHORT_TIMEOUTS if fault == GONE_SHORT else {}
        longest_s = LONGEST_ABSENCE_S if fault in (GONE, GONE_SHORT) else LONGEST_FAULT_S
        producers = {client: stack.enter_context(Application(client, cluster.bootstrap, "t", RATE, 0, settings=settings.get(client)))
                     for client in reversed(PRODUCERS)}
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor())
        time.sleep(LOAD_BEFORE_S)
        began = time.time()
        with contextlib.ExitStack() as lasting:
            if fault == FULL:
                victim.disk.fill_completely()
            elif fault in (GONE, GONE_SHORT):
                cut_off(cluster, fault.victim, (1, 3, 4, CLIENT))
                lasting.callback(cluster.network.heal)
            elif fault.cut_from:
                cut_off(cluster, fault.victim, fault.cut_from)
                lasting.callback(cluster.network.heal)
            else:
                lasting.enter_context(disk.stalled(syncs_only=fault == SYNCS))
            with contextlib.suppress(NotInTime):
                wait_until_out(cluster, "t", fault.victim, LONGEST_FAULT_S)
            samples = {client: pool.submit(producer.finish) for client, producer in producers.items()}
            concurrent.futures.wait(samples.values(), began + longest_s - time.time())
        waits = {client: max(sample.wait_ms for sample in its.result() if sample.sent >= began - 1) / 1000 for client, its in samples.items()}
    return waits


def measure(fault: Fault, client: Client, setting: Setting) -> dict[str, list[float]]:
    if fault not in results:
        runs = range(vars(setting.options)["runs"])
        results[fault] = {kind: [longest_waits(fault, kind, Context(None, setting.folder, f"{kind}-{run}")) for run in runs]
                          for kind in setting.brokers()}
    return {kind: [run[client] for run in its] for kind, its in results[fault].items()}


FIGURES = [Figure(fault.name + client.suffix, f"{fault.title}: longest wait, {client.title}", "s", functools.partial(measure, fault, client),
                  at_most=fault.target_s, group="degraded") for fault in FAULTS for client in PRODUCERS
           if fault != GONE_SHORT or client in SHORT_TIMEOUTS]
