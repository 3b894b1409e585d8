"""Creation of topics and partitions where brokers are missing. Without enable.under.replicated.topic.creation the answers are
those of Apache Kafka; with it, however many vacancies a broker fills, no heartbeat waits for it.

    ./dev pytest --case s17_creations                                     against what Kafka answered when it was recorded
    ./dev pytest --broker kafka --record --case s17_creations             records it anew
    ./dev pytest --case s17_creations_beside_kafka --histories 40 --seed 1   live, side by side: 1,000 requests
"""
import threading
import time
import urllib.request

import recording
from controller_comparison import controller_of, side_by_side
from creations import PROPERTIES, CreationHistory, CreationPlayer
from fake_brokers import WITHOUT_OTHER_FEATURES, FakeBrokers
from harness.cases import case
from harness.metadata_log import TOPIC
from harness.waiting import wait_until

RECORDED = 4  # histories
REQUESTS = ("topics ", "partitions ")


def play(player, seed):
    """[command, answer] of each command; what else the log has is in the answers."""
    return [[command, answer] for command, answer, _ in player.play(CreationHistory(seed).commands())]


class Answers:
    """Of histories, compared."""

    def __init__(self):
        self.requests, self.codes, self.lines = 0, {}, []

    def add(self, seed, kafka, tested):
        for (command, want), (other, have) in zip(kafka, tested, strict=True):
            assert command == other, f"history {seed} has other commands: record it again"
            found = list(recording.differences(want, have))
            if found:
                self.lines.append(f"history {seed}, {command}: {found[0]}")
                print(f"  history {seed}, {command[:300]}")
                for line in found[:6]:
                    print(f"    {line}", flush=True)
            if not command.startswith(REQUESTS):
                assert not found, f"history {seed} begins differently: {self.lines[-1]}"
                continue
            self.requests += 1
            for topic in want[0]:
                self.codes[topic["error_code"]] = self.codes.get(topic["error_code"], 0) + 1

    def check(self):
        told = ", ".join(f"{count} times {code}" for code, count in sorted(self.codes.items()))
        print(f"  {self.requests} requests compared, {len(self.lines)} differences; Kafka's error codes: {told}")
        assert not self.lines, f"{len(self.lines)} answers differ from Apache Kafka's, the first: {self.lines[0]}"
        assert self.codes.get(0, 0) * 5 > self.requests and self.codes.get(38, 0) and self.codes.get(39, 0), \
            "too few were created, or refused"


@case()
def s17_creations(context):
    player = CreationPlayer(controller_of(context, PROPERTIES).port)
    if context.options.record:
        return recording.save("s17_creations", [[str(seed), play(player, seed)] for seed in range(1, RECORDED + 1)])
    answers = Answers()
    for seed, kafka in recording.load("s17_creations"):
        answers.add(seed, kafka, play(player, int(seed)))
    answers.check()


@case(full=True, within=1800)
def s17_creations_beside_kafka(context):
    kafka = CreationPlayer(controller_of(context, PROPERTIES, kind="kafka", folder="kafka").port)
    tested = CreationPlayer(controller_of(context, PROPERTIES).port)
    answers, first = Answers(), context.options.seed
    for seed in range(first, first + context.options.histories):
        answers.add(seed, *side_by_side(lambda player: play(player, seed), kafka, tested))
    answers.check()


# ---- very many vacancies

VACANCIES = 100_000
PARTITIONS = 5_000  # of a topic, and of a request
BEAT_EVERY_S = 0.05
SESSION_MS = 3000   # a third of the default: who waits for so long is fenced


class Heartbeats(threading.Thread):
    """Of one broker, on a connection of its own, as fast as twenty brokers would; how long each took, and when it was sent."""

    def __init__(self, port, number, epoch):
        super().__init__(daemon=True)
        self.own, self.number, self.epoch = FakeBrokers(port), number, epoch
        self.took, self.fenced, self.failure, self._end = [], 0, None, threading.Event()
        self.start()

    def run(self):
        try:
            while not self._end.wait(BEAT_EVERY_S):
                begin = time.monotonic()
                answer = self.own.call("BrokerHeartbeat", 2, {"broker_id": self.number, "broker_epoch": self.epoch,
                                                              "current_metadata_offset": 1 << 40})
                self.took.append((begin, time.monotonic() - begin))
                assert answer["error_code"] == 0, answer
                self.fenced += answer["is_fenced"]
        except Exception as e:  # told by end()
            self.failure = e

    def end(self):
        self._end.set()
        self.join()
        assert not self.failure, self.failure

    def of(self, begin, end):
        """Milliseconds, sorted."""
        return sorted(1000 * took for at, took in self.took if begin <= at + took and at <= end)


def quantiles(ms):
    return f"{ms[len(ms) // 2]:.1f} ms in the middle, {ms[int(len(ms) * 0.99)]:.1f} ms at 99 %, {ms[-1]:.1f} ms at most, of {len(ms)}"


@case(full=True, within=600, alone=True)
def s10_a_hundred_thousand_vacancies_are_filled_and_no_heartbeat_is_missed(context):
    controller = context.new_controller({"enable.under.replicated.topic.creation": "true", "broker.session.timeout.ms": str(SESSION_MS),
                                         "metadata.max.idle.interval.ms": "0", "broker.crash.detection.enable": "false"}, kind="moldau")
    controller.format_arguments = WITHOUT_OTHER_FEATURES
    controller.start()
    admin = FakeBrokers(controller.port)

    def join(number):
        answer = admin.call("BrokerRegistration", 4, admin.registration(number, 1, [1000 + number], -1, None))
        assert answer["error_code"] == 0, answer
        wait_until(lambda: not admin.call("BrokerHeartbeat", 2, {
            "broker_id": number, "broker_epoch": answer["broker_epoch"], "current_metadata_offset": 1 << 40})["is_fenced"], 10, "to be unfenced")
        return answer["broker_epoch"]

    def gauges():
        text = urllib.request.urlopen(f"http://127.0.0.1:{controller.admin_port}/metrics", timeout=30).read().decode()
        return {line.split()[0].rpartition("_placeholder")[2]: int(line.split()[1]) for line in text.splitlines()
                if line.startswith("kafka_controller_kafkacontroller_placeholder")}

    def log_end():
        answer = admin.call("DescribeQuorum", 2, {"topics": [{"topic_name": TOPIC, "partitions": [{"partition_index": 0}]}]})
        return answer["topics"][0]["partitions"][0]["high_watermark"]

    first = Heartbeats(controller.port, 1, join(1))
    for n in range(VACANCIES // PARTITIONS):
        answer = admin.call("CreateTopics", 7, {"topics": [{"name": f"t{n}", "num_partitions": PARTITIONS, "replication_factor": 2}],
                                                "timeout_ms": 60000})
        assert answer["topics"][0]["error_code"] == 0, answer
    assert gauges()["replicacount"] == VACANCIES, gauges()
    quiet = time.monotonic()
    wait_until(lambda: len(first.of(quiet, time.monotonic())) >= 60, 30, "heartbeats while nothing happens")
    before, begin = log_end(), time.monotonic()
    second = Heartbeats(controller.port, 2, join(2))
    wait_until(lambda: log_end() >= before + VACANCIES, 120, lambda: f"all to be filled: {gauges()}")
    end = time.monotonic()
    for heartbeats in (first, second):
        heartbeats.end()
    assert not first.fenced and not second.fenced, f"{first.fenced} and {second.fenced} answers said that the broker is fenced"
    found = gauges()
    assert (found["replicacount"], found["partitioncount"], found["fills_total"]) == (0, 0, VACANCIES), found
    assert "sent no heartbeat" not in controller.log.read_text(), "a session has run out"
    meanwhile = sorted(first.of(begin, end) + second.of(begin, end))
    assert meanwhile[-1] < SESSION_MS / 3, f"a heartbeat waited for {meanwhile[-1]:.0f} ms"
    print(f"  {VACANCIES} vacancies filled in {end - begin:.1f} s, {VACANCIES / (end - begin):,.0f} records/s")
    print(f"  heartbeats before: {quantiles(first.of(quiet, begin))}")
    print(f"  heartbeats meanwhile: {quantiles(meanwhile)}")
    controller.stop()
