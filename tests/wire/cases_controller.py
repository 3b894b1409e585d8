"""The controller under test and Apache Kafka's, each with scripted brokers: random histories have to give the same answers and
the same records in the metadata log, step by step.

    ./dev pytest --case controller_histories                                  against what Kafka did when it was recorded
    ./dev pytest --broker kafka --record --case controller_histories          records it anew
    ./dev pytest --case controller_beside_kafka --histories 1000 --seed 5000  live, side by side
"""
import itertools
import time

import recording
from controller_comparison import compare, controller_of, side_by_side
from fake_brokers import PROPERTIES, SESSION_MS, WITHOUT_OTHER_FEATURES, Unsteady
from harness.broker import CONTROLLER_ID
from harness.cases import case
from harness.processes import run
from histories import WireHistory
from history_commands import Player
from kafka import kafka

STEPS = 30
RECORDED = 12  # histories
ATTEMPTS = 8             # of a history on a machine that is too slow for the sessions
AGAIN = 3                # a history that differs


def play(player, seed):
    for _ in range(ATTEMPTS):
        try:
            return player.play(WireHistory(seed).commands(STEPS))
        except Unsteady as e:
            print(f"  history {seed} on port {player.connection.socket.getpeername()[1]} again: {e}", flush=True)
    raise Unsteady(f"history {seed}: {ATTEMPTS} times")


class Comparison:
    """Of histories; `lines` are the differences."""

    def __init__(self):
        self.lines, self.steps, self.histories, self.ended_early, self.void, self.repeated = [], 0, 0, {}, 0, 0

    def add(self, seed, attempts):
        """`attempts` gives pairs of notes. Sessions of half a second run out at another step when a machine stalls: only what
        differs each time is a difference."""
        compared = compare(seed, *next(attempts))
        for _ in range(AGAIN):
            if not compared.difference:
                break
            self.repeated += 1
            print(f"  history {seed} again", flush=True)
            compared = compare(seed, *next(attempts))
        self.histories += 1
        self.steps += compared.steps
        if compared.ended:
            self.ended_early[compared.ended] = self.ended_early.get(compared.ended, 0) + 1
        if compared.difference:
            self.lines.append(compared.difference)

    def check(self):
        print(f"  {self.steps} steps of {self.histories} histories compared, {len(self.lines)} differences")
        if self.repeated:
            print(f"  {self.repeated} differed once and were played again")
        if self.void:
            print(f"  {self.void} are void: this machine was too slow for a session of {SESSION_MS} ms")
        for reason, count in self.ended_early.items():
            print(f"  {count} ended early: {reason}", flush=True)
        assert not self.lines, f"{len(self.lines)} histories differ from Apache Kafka, the first: {self.lines[0]}"
        assert sum(self.ended_early.values()) * 3 < self.histories, "too many ended early"
        assert self.void * 5 <= self.histories, "too many are void"


@case(within=300, alone=True)
def controller_histories(context):
    player = Player(controller_of(context).port)
    if context.options.record:
        return recording.save("controller_histories", [[str(seed), play(player, seed)] for seed in range(1, RECORDED + 1)])
    comparison = Comparison()
    for seed, kafka in recording.load("controller_histories"):
        comparison.add(seed, ((kafka, play(player, int(seed))) for _ in itertools.count()))
    comparison.check()


@case(alone=True)
def a_controller_starts_again_with_its_log(context):
    controller = context.new_controller(PROPERTIES)
    controller.format_arguments = WITHOUT_OTHER_FEATURES
    controller.start()
    Player(controller.port).play(["register 1 incarnation=1 dirs=1001", "heartbeat 1", "create kept assign=1;1", "heartbeat 1 shutdown"])
    for end in controller.stop, controller.kill9:
        end()
        controller.start()
        image = Player(controller.port)
        image.follow(watch=False)
        assert [p.replicas for p in image.image.partitions.values()] == [[1], [1]], image.image.partitions
        assert image.image.brokers[1]["fenced"]
        answer = image.call("BrokerHeartbeat", 2, {"broker_id": 1, "broker_epoch": image.image.brokers[1]["epoch"],
                                                   "current_metadata_offset": image.log.next})
        assert answer["error_code"] == 0 and not answer["is_fenced"], answer
        image.call("BrokerHeartbeat", 2, {"broker_id": 1, "broker_epoch": image.image.brokers[1]["epoch"], "want_fence": True,
                                          "current_metadata_offset": image.log.next})


@case(full=True)
def kafkas_tools_at_a_controller(context):
    controller = context.new_controller().start()
    at = ["--bootstrap-controller", f"127.0.0.1:{controller.port}"]

    def tool(name, *arguments):
        return run(kafka.tool_command(name, arguments), within=60, check=True).stdout
    status = tool("metadata-quorum", *at, "describe", "--status")
    assert f"LeaderId:{CONTROLLER_ID}" in "".join(status.split()), status
    replication = tool("metadata-quorum", *at, "describe", "--replication")
    assert "Leader" in replication and str(CONTROLLER_ID) in replication, replication
    tool("configs", *at, "--alter", "--entity-type", "brokers", "--entity-default", "--add-config", "log.retention.ms=77000000")
    shown = tool("configs", *at, "--describe", "--entity-type", "brokers", "--entity-default")
    assert "log.retention.ms=77000000" in shown, shown
    assert "Cluster ID" in tool("cluster", "cluster-id", *at)


@case(full=True, within=3 * 3600, alone=True)
def controller_beside_kafka(context):
    kafka = Player(controller_of(context, kind="kafka", folder="kafka").port)
    tested = Player(controller_of(context).port)
    first = context.options.seed
    comparison, started = Comparison(), time.monotonic()
    for seed in range(first, first + context.options.histories):
        try:
            comparison.add(seed, (side_by_side(lambda player: play(player, seed), kafka, tested) for _ in itertools.count()))
        except Unsteady as e:
            comparison.void += 1
            print(f"  void: {e}", flush=True)
        if seed % 50 == 0:
            print(f"  {comparison.histories} histories, {time.monotonic() - started:.0f} s", flush=True)
    comparison.check()
