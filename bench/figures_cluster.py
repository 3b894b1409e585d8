"""Figures of three nodes on one machine, each broker and controller. All partitions that are loaded are led by the first."""
import itertools
import shutil
import signal
import statistics
import threading
import time

import jit
from figures import Figure, gigabytes, loadgen, millions, notes, with_cpu
from harness.batches import batch
from harness.cases import Context
from harness.client import Closed, call
from harness.cluster import Cluster
from harness.waiting import wait_until
from subjects import PROPERTIES, cpu_seconds

NODES = 3
PARTITIONS = 6
MANY = 9000
LED = 1000
PRODUCE = ["--mode", "produce", "--conns", 4, "--depth", 8, "--batch-records", 16, "--record-bytes", 1024, "--acks", -1]
OPEN = ["--mode", "produce", "--conns", 6, "--depth", 1000, "--batch-records", 1, "--record-bytes", 1024, "--acks", -1, "--rate", 500]
OPEN_SECS = 60  # 30,000 samples a run; --secs 300 gives each run 150,000
THAWED_SECS = 10  # of load that isn't counted, before each run of the open loop
AWAY_GB = 2


def _asked_until(ask, within=60):
    """Asks again every 5 ms until there is an answer that counts."""
    end = time.monotonic() + within
    while time.monotonic() < end:
        try:
            answer = ask()
        except (OSError, Closed, IndexError):
            answer = None
        if answer:
            return answer
        time.sleep(0.005)
    raise AssertionError("not within the time")


def _created(port, name):
    """Asks for a topic of one replica: whether it is there now."""
    answer = call(port, "CreateTopics", 7, {"timeout_ms": 30000, "validate_only": False, "topics": [
        {"name": name, "num_partitions": 1, "replication_factor": 1, "assignments": [], "configs": []}]})["topics"][0]
    return answer["error_code"] in (0, 36)


class ClusterSubject:
    """Three nodes."""

    def __init__(self, name, folder, formatted=True, properties=None):
        self.name, self.folder, self._topics = name, folder, 0
        # Kafka's own defaults for what the tests' clusters have shorter.
        times = {"broker.session.timeout.ms": "9000", "broker.heartbeat.interval.ms": "2000", "replica.lag.time.max.ms": "30000"}
        self.cluster = Cluster(Context(None, folder.parent, folder.name), [name] * NODES, controller=None, formatted=formatted,
                               properties={**PROPERTIES, **times, **(properties or {})})

    def start(self):
        self.cluster.start()
        return self

    def stop(self):
        for broker in self.brokers:
            if broker.alive:
                broker.kill9()

    def freeze(self):
        for broker in self.brokers:
            broker.process.signal(signal.SIGSTOP)

    def thaw(self):
        """Goes on after freeze(). Timeouts have run out meanwhile: returns when the quorum commits again, and each broker has heard
        of that and knows none as fenced."""
        for broker in self.brokers:
            broker.process.signal(signal.SIGCONT)
        name = f"thawed-{time.monotonic_ns()}"
        _asked_until(lambda: _created(self.port, name))

        def whole(broker):
            told = call(broker.port, "Metadata", 12, {"topics": [{"name": name}], "allow_auto_topic_creation": False})
            return told["topics"][0]["error_code"] == 0 and len(told["brokers"]) == NODES
        _asked_until(lambda: all(map(whole, self.brokers)))

    @property
    def brokers(self):
        return list(self.cluster.brokers.values())

    @property
    def port(self):
        return self.brokers[0].port

    @property
    def bootstrap(self):
        return self.cluster.bootstrap

    def cpu_seconds(self):
        return sum(cpu_seconds(b.process) for b in self.brokers if b.alive)

    def resident_bytes(self):
        return [b.process.resident_bytes() for b in self.brokers]

    def fresh_topic(self, partitions=PARTITIONS, leader=1, configs=None):
        """A new topic in the place of the last one, all of it led by that node."""
        if self._topics:
            self.drop(f"bench-{self._topics}")
        self._topics += 1
        name = f"bench-{self._topics}"
        self.create(name, partitions, leader, configs)
        return name

    def create(self, name, partitions, leader=None, configs=None):
        """A topic with a replica on each node. Without `leader`, the nodes lead its partitions in turn."""
        nodes = list(range(1, NODES + 1))

        def replicas(index):
            return sorted(nodes, key=lambda n: n != leader) if leader else nodes[index % NODES:] + nodes[:index % NODES]
        answer = call(self.port, "CreateTopics", 7, {"timeout_ms": 120000, "validate_only": False, "topics": [
            {"name": name, "num_partitions": -1, "replication_factor": -1,
             "configs": [{"name": key, "value": value} for key, value in (configs or {}).items()],
             "assignments": [{"partition_index": i, "broker_ids": replicas(i)} for i in range(partitions)]}]})
        assert answer["topics"][0]["error_code"] == 0, answer
        self.until_served(name, partitions)

    def drop(self, name):
        call(self.port, "DeleteTopics", 6, {"timeout_ms": 60000, "topics": [{"name": name}]})
        wait_until(lambda: not any(list(b.data.glob(f"{name}-[0-9]*")) for b in self.brokers), 300, f"the files of {name} to go")

    def until_served(self, name, partitions, within=600):
        """Each broker serves the partitions that it leads, and knows of all others."""
        def served():
            try:
                for number, broker in self.cluster.brokers.items():
                    told = call(broker.port, "Metadata", 12, {"topics": [{"name": name}], "allow_auto_topic_creation": False})["topics"][0]
                    if len(told["partitions"]) != partitions or any(p["leader_id"] < 0 or len(p["isr_nodes"]) < NODES for p in told["partitions"]):
                        return False
                    own = [p["partition_index"] for p in told["partitions"] if p["leader_id"] == number]
                    if not own:
                        continue
                    answer = call(broker.port, "ListOffsets", 7, {"replica_id": -1, "topics": [{"name": name, "partitions": [
                        {"partition_index": p, "timestamp": -1} for p in own]}]})
                    if any(p["error_code"] for p in answer["topics"][0]["partitions"]):
                        return False
                return all(len(list(broker.data.glob(f"{name}-[0-9]*"))) == partitions for broker in self.brokers)
            except (OSError, Closed):
                return False
        wait_until(served, within, f"all brokers to serve {name}")


def _in_turn(setting, warm, measure, properties=None):
    """Starts both clusters and warms each; then what `measure(subject)` gives, run by run, the clusters in turn."""
    subjects = [ClusterSubject(name, setting.folder / name, properties=properties) for name in setting.brokers()]
    out = {s.name: [] for s in subjects}
    try:
        for subject in subjects:
            subject.start()
        for subject in subjects:
            warm(subject)
        for subject in subjects * setting.options.runs:
            out[subject.name].append(measure(subject))
    finally:
        for subject in subjects:
            subject.stop()
    return out


def _warm(setting, subject, arguments):
    loadgen(subject.port, subject.fresh_topic(), arguments, 1)
    jit.warm(setting, subject, lambda secs: loadgen(subject.port, subject.fresh_topic(), arguments, secs))


def _produce(setting):
    def measure(subject):
        topic = subject.fresh_topic()
        result, cpu = with_cpu(subject.cpu_seconds, lambda: loadgen(subject.port, topic, PRODUCE, setting.options.secs))
        return cpu / gigabytes(result)
    return _in_turn(setting, lambda subject: _warm(setting, subject, PRODUCE), measure)


def _lateness_ms(samples=10000, pause=0.002):
    """How late a program that only sleeps wakes up, p99.9: the machine's share in each hop of a record."""
    late = []
    for _ in range(samples):
        due = time.monotonic() + pause
        time.sleep(pause)
        late.append(time.monotonic() - due)
    return statistics.quantiles(late, n=1000)[-1] * 1000


def _open(setting):
    """The cluster whose turn it isn't stands still: three idle JVMs compile and collect in bursts, which would be the other's tail."""
    notes.append(f"Before the open loop of three nodes, a program that only sleeps woke up {_lateness_ms():.2f} ms late (p99.9).")

    def warm(subject):
        _warm(setting, subject, OPEN)
        subject.freeze()

    def measure(subject):
        subject.thaw()
        topic, secs = subject.fresh_topic(), max(setting.options.secs, OPEN_SECS)
        result, cpu = with_cpu(subject.cpu_seconds, lambda: loadgen(subject.port, topic, OPEN, secs, warmup=THAWED_SECS))
        subject.freeze()
        notes.append(f"Open loop of three nodes, {subject.name}: {result['samples']:,} samples, p50 {result['p50_ms']} ms, "
                     f"p99 {result['p99_ms']} ms, p99.9 {result['p999_ms']} ms, CPU {cpu / millions(result):.0f} s/million.")
        return result["p999_ms"]
    return _in_turn(setting, warm, measure)


# ---- a topic of 9,000 partitions

_many = {}


def _many_partitions(setting):
    """One creation a run for three figures."""
    if _many:
        return _many
    for run, name in itertools.product(range(setting.options.runs), setting.brokers()):
        subject = ClusterSubject(name, setting.folder / f"{name}-{run}").start()
        try:
            if name == "kafka":  # its compiler has seen creations before
                for n in range(3):
                    subject.fresh_topic(300)
                subject.drop("bench-3")
            time.sleep(10)
            idle = statistics.mean(subject.resident_bytes())
            started = time.monotonic()
            answer = call(subject.port, "CreateTopics", 7, {"timeout_ms": 600000, "validate_only": False, "topics": [
                {"name": "many", "num_partitions": MANY, "replication_factor": NODES, "configs": [], "assignments": []}]})
            assert answer["topics"][0]["error_code"] == 0, answer
            subject.until_served("many", MANY)
            took = time.monotonic() - started
            time.sleep(20)
            memory = (statistics.mean(subject.resident_bytes()) - idle) / MANY / 1000
            before, at = subject.cpu_seconds(), time.monotonic()
            time.sleep(20)
            idle_cpu = (subject.cpu_seconds() - before) / (time.monotonic() - at) / NODES * 100
            _many.setdefault(name, []).append({"created": took, "memory": memory, "idle": idle_cpu})
        finally:
            subject.stop()
    return _many


def _of_many(what):
    return lambda setting: {name: [run[what] for run in runs] for name, runs in _many_partitions(setting).items()}


# ---- a follower that was away

_away = {}


def _caught_up(setting):
    """The third node is away while 2 GB are written: the CPU of all nodes, and the time, until it is in all ISRs again."""
    if _away:
        return _away
    for run, name in itertools.product(range(setting.options.runs), setting.brokers()):
        subject = ClusterSubject(name, setting.folder / f"{name}-{run}").start()
        try:
            topic = subject.fresh_topic()
            subject.brokers[2].stop()
            loadgen(subject.port, topic, [*PRODUCE, "--requests", AWAY_GB * 10**9 // (16 * 1024)], 600)
            before, at = subject.cpu_seconds(), time.monotonic()
            subject.brokers[2].start()
            subject.until_served(topic, PARTITIONS)
            _away.setdefault(name, []).append(((subject.cpu_seconds() - before) / AWAY_GB, time.monotonic() - at))
        finally:
            subject.stop()
            shutil.rmtree(subject.folder)
    return _away


# ---- from nothing

def _started(setting):
    """Three nodes on empty directories, which nobody has formatted, all started together, until a produce to a topic with three replicas
    is acknowledged with acks=-1. Apache Kafka's can't start so."""
    took = []
    records = batch([b"x" * 100], int(time.time() * 1000))
    for n in range(setting.options.runs):
        subject = ClusterSubject("moldau", setting.folder / f"start-{n}", formatted=False)
        ports = itertools.cycle([b.port for b in subject.brokers])

        def created():
            answer = call(next(ports), "CreateTopics", 7, {"timeout_ms": 5000, "validate_only": False, "topics": [
                {"name": "first", "num_partitions": 1, "replication_factor": NODES, "assignments": [], "configs": []}]})["topics"][0]
            return answer["error_code"] in (0, 36)

        def produced():
            answer = call(next(ports), "Produce", 9, {"transactional_id": None, "acks": -1, "timeout_ms": 5000, "topic_data": [
                {"name": "first", "partition_data": [{"index": 0, "records": records}]}]})["responses"][0]["partition_responses"][0]
            return answer["error_code"] == 0
        began = time.monotonic()
        try:
            for broker in subject.brokers:
                broker.launch()
            _asked_until(created)
            _asked_until(produced)
            took.append((time.monotonic() - began) * 1000)
        finally:
            subject.stop()
    return {"moldau": took}


# ---- a node is killed

_killed = {}


def _controller_of(port):
    asked = {"topics": [{"topic_name": "__cluster_metadata", "partitions": [{"partition_index": 0}]}]}
    answer = call(port, "DescribeQuorum", 1, asked)["topics"][0]["partitions"][0]
    return answer["leader_id"], answer["leader_epoch"], answer["high_watermark"]


def _failover(subject, configs=None, ms_since_fencing=None, before_kill=None):
    """A leader of 1,000 partitions is killed that isn't the active controller: from the first partition that it no longer leads
    until each has acknowledged a produce with acks=-1. `ms_since_fencing(topic, victim)` replaces that start by a more exact one."""
    victim = next(n for n in (1, 2, 3) if n != _controller_of(subject.port)[0])
    topic = subject.fresh_topic(LED, leader=victim, configs=configs)
    survivor = next(b for n, b in subject.cluster.brokers.items() if n != victim)
    records = batch([b"x" * 100], int(time.time() * 1000))

    def leaders():
        told = call(survivor.port, "Metadata", 12, {"topics": [{"name": topic}], "allow_auto_topic_creation": False})["topics"][0]
        return {p["partition_index"]: p["leader_id"] for p in told["partitions"]}

    def produce_to_all():
        left = set(range(LED))
        while left:
            led = leaders()
            for number in set(led.values()) - {victim, -1}:
                wanted = [p for p in left if led[p] == number]
                if not wanted:
                    continue
                try:
                    answer = call(subject.cluster.brokers[number].port, "Produce", 9, {
                        "transactional_id": None, "acks": -1, "timeout_ms": 30000,
                        "topic_data": [{"name": topic, "partition_data": [{"index": p, "records": records} for p in wanted]}]})
                except (OSError, Closed):
                    continue
                left -= {p["index"] for p in answer["responses"][0]["partition_responses"] if p["error_code"] == 0}
    if before_kill:
        before_kill()
    subject.cluster.brokers[victim].kill9()
    _asked_until(lambda: any(leader != victim for leader in leaders().values()))
    began = time.monotonic()
    produce_to_all()
    took = ms_since_fencing(topic, victim) if ms_since_fencing else (time.monotonic() - began) * 1000
    if ms_since_fencing:  # the same again without a failure: this client's own share
        began = time.monotonic()
        produce_to_all()
        notes.append(f"Failover with {configs or 'acks=all'}: {took:.0f} ms; the same produces again: {(time.monotonic() - began) * 1000:.0f} ms.")
    subject.cluster.brokers[victim].start()
    subject.until_served(topic, LED)
    return took


def _controller_killed(subject):
    """From the first commit of the new epoch, and from the kill, until a topic is created."""
    number, epoch, _ = _controller_of(subject.port)
    survivor = next(b for n, b in subject.cluster.brokers.items() if n != number)
    seen, done = [], threading.Event()
    committed = _controller_of(survivor.port)[2]
    # Asked themselves: through a broker the question would wait for the new controller just as the creation does.
    voters = itertools.cycle([b.controller_port for n, b in subject.cluster.brokers.items() if n != number])

    def watch():
        def leads():
            leader, now, high_watermark = _controller_of(next(voters))
            return now > epoch and leader not in (number, -1) and high_watermark > committed
        _asked_until(leads)
        seen.append(time.monotonic())
        done.set()
    name = f"after-{time.monotonic_ns()}"
    subject.cluster.brokers[number].kill9()
    killed = time.monotonic()
    watcher = threading.Thread(target=watch, daemon=True)
    watcher.start()
    _asked_until(lambda: _created(survivor.port, name))
    made = time.monotonic()
    assert done.wait(60), "the new epoch wasn't seen"
    subject.cluster.brokers[number].start()
    subject.until_served(subject.fresh_topic(), PARTITIONS)
    return {"commit": max(0, made - seen[0]) * 1000, "total": (made - killed) * 1000}


def _kills(setting, kill):
    """What `kill` gives, run by run; measured once for all figures that want it."""
    def warm(subject):
        _warm(setting, subject, PRODUCE)
        subject.fresh_topic()  # or who is killed would have all that to recover
    if kill not in _killed:
        _killed[kill] = _in_turn(setting, warm, kill)
    return _killed[kill]


def _of_controller(what):
    return lambda setting: {name: [run[what] for run in runs] for name, runs in _kills(setting, _controller_killed).items()}


FIGURES = [
    Figure("cluster-produce", "three nodes: produce, RF 3, 4 × 8 in flight, 16 × 1 KiB, acks=-1: CPU of all", "s/GB", _produce, share_of_kafka=1 / 3),
    Figure("cluster-open", "three nodes: open loop, 500 requests/s of 1 KiB, RF 3, acks=-1, six partitions: p99.9", "ms", _open, at_most=5, share_of_kafka=1 / 3),
    Figure("cluster-topic", "three nodes: a topic of 9,000 partitions, RF 3, until all brokers serve it", "s", _of_many("created"), share_of_kafka=1 / 3),
    Figure("cluster-memory", "the same: resident memory a replica above the idle node", "KB", _of_many("memory"), at_most=12),
    Figure("cluster-idle", "the same, idle: CPU of a node", "% of a core", _of_many("idle"), at_most=2),
    Figure("cluster-catch-up", "three nodes: a follower that was away while 2 GB were written: CPU of all until it is in sync", "s/GB",
           lambda setting: {name: [cpu for cpu, _ in runs] for name, runs in _caught_up(setting).items()}, share_of_kafka=1 / 3),
    Figure("cluster-catch-up-time", "the same: time, its start included", "s",
           lambda setting: {name: [took for _, took in runs] for name, runs in _caught_up(setting).items()}, share_of_kafka=1),
    Figure("cluster-start", "three nodes start on empty directories: until the first produce with acks=-1 to three replicas", "ms", _started, at_most=1000),
    Figure("cluster-failover", "three nodes: the leader of 1,000 partitions is killed: from its fencing to the last first acknowledged produce", "ms",
           lambda setting: _kills(setting, _failover), at_most=1000, share_of_kafka=1 / 2),
    Figure("cluster-controller", "the active controller is killed: from the first commit of the new epoch to the next created topic", "ms",
           _of_controller("commit"), at_most=200),
    Figure("cluster-controller-total", "the same, from the kill", "ms", _of_controller("total"), share_of_kafka=1),
]
