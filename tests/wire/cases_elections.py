"""Elections of leaders that somebody asks for, and those that the controller makes by itself, with scripted brokers. Nobody has to be
found dead: brokers ask to be fenced, so that sessions may be long and nothing depends on this machine's speed."""
import time

import recording
from controller_comparison import compare, controller_of, side_by_side
from fake_brokers import PROPERTIES
from harness.cases import case
from harness.waiting import wait_until
from history_commands import Player

# Kafka gives a heartbeat half of the interval to be answered.
LONG = {**PROPERTIES, "broker.session.timeout.ms": "60000", "broker.heartbeat.interval.ms": "30000"}
UNASKED = {**LONG, "auto.leader.rebalance.enable": "true", "leader.imbalance.check.interval.seconds": "1"}
HOLD_S = 60     # in sync for so long before a preferred leader is elected unasked (KAFKA-20708)
PATIENCE_S = 30


def up(*numbers):
    for b in numbers:
        yield f"register {b} incarnation=1 dirs={1000 + b},{2000 + b}"
        yield from (f"heartbeat {b}" for _ in range(3))  # Kafka forgets with a registration how far it has the metadata


def preferred():
    yield from up(1, 2, 3, 4)
    yield "create t assign=1,2,3;2,3,1;3,1,2"
    yield "elect preferred t-0"                      # not needed
    yield "elect preferred t-0,t-1,none-0,t-9"
    yield "elect preferred all"
    for version in range(3):
        yield f"elect preferred t-0,none-0 v={version}"
    yield "heartbeat 1 fence"
    yield "elect preferred t-0"                      # it is fenced
    yield "elect preferred all"
    yield "heartbeat 1"
    yield "elect preferred t-0"                      # it isn't in the ISR
    yield "isr t-0 active"
    yield "elect preferred t-0"
    yield "elect preferred t-0,t-0"                  # twice, and not needed
    yield "heartbeat 2 fence"
    yield "heartbeat 2"
    yield "heartbeat 3 fence"
    yield "heartbeat 3"
    yield "isr t-1 active"
    yield "elect preferred all"                      # of one it is possible, of another not
    yield "isr t-2 active"
    yield "elect preferred t-2 v=0"
    yield "reassign t-0 4,2,3"
    yield "elect preferred t-0"                      # the new one isn't there yet
    yield "isr t-0 active"
    yield "elect preferred t-0"
    yield "heartbeat 4 shutdown"
    yield "elect preferred t-0"                      # it is leaving
    yield "elect unclean t-0"
    yield "delete t"


def unclean():
    yield from up(1, 2, 3)
    yield "create u assign=1,2;1,2"
    yield "heartbeat 2 fence"
    yield "elect unclean u-0"                        # it has a leader
    yield "heartbeat 1 fence"
    for kind in ("preferred", "unclean"):
        yield f"elect {kind} u-0"                    # nobody is there
        yield f"elect {kind} all"
    yield "heartbeat 2"
    yield "elect preferred u-0"                      # it isn't in the ISR
    yield "elect unclean u-0,none-0,u-7"
    yield "elect unclean u-0"                        # done
    yield "elect preferred all"
    yield "isr u-0 1,2"                              # not before it has recovered
    yield "isr u-0 alone recovering"
    yield "isr u-0 alone"
    yield "elect unclean all"                        # the other one
    yield "heartbeat 1"
    yield "isr u-1 alone"
    yield "isr u-0 active"
    yield "isr u-1 active"
    yield "elect preferred all"
    yield "create v assign=3,1"                      # by directories
    yield "directory 3 1003 v-0"
    yield "directory 1 1001 v-0"
    yield "heartbeat 1 offline=1001"
    yield "heartbeat 3 offline=1003"
    yield "elect unclean v-0"                        # both are lost
    yield "elect preferred v-0"
    yield "create w assign=2,3 unclean.leader.election.enable=true"
    yield "heartbeat 3 fence"
    yield "heartbeat 2 fence"
    yield "heartbeat 3"                              # it leads unasked
    yield "elect unclean w-0"
    yield "heartbeat 2"
    yield "elect preferred w-0"
    yield "create x assign=1,2;2,1"
    yield "heartbeat 1 fence"
    yield "heartbeat 2 fence"
    yield "delete x"
    yield "elect unclean x-0"
    yield "elect unclean all v=1"


STORIES = {"preferred": preferred, "unclean": unclean}


@case(within=180)
def elections(context):
    player = Player(controller_of(context, LONG).port)
    notes = {name: player.play(list(story())) for name, story in STORIES.items()}
    if context.options.record:
        return recording.save("elections", list(notes.items()))
    for name, kafka in recording.load("elections"):
        check(name, kafka, notes[name])


@case(full=True, within=300)
def elections_beside_kafka(context):
    players = [Player(controller_of(context, LONG, kind="kafka", folder="kafka").port), Player(controller_of(context, LONG).port)]
    for name, story in STORIES.items():
        check(name, *side_by_side(lambda player: player.play(list(story())), *players))


def check(name, kafka, tested):
    compared = compare(name, kafka, tested)
    assert not compared.difference and not compared.ended, compared
    assert compared.steps == len(kafka)


class Imbalanced(Player):
    """Its preferred leader, 1, comes back into the ISR of t-0, goes, and comes again."""

    def __init__(self, port):
        super().__init__(port)
        self.play([*up(1, 2, 3), "create t assign=1,2,3", "heartbeat 1 fence", "heartbeat 1"])

    def leader(self):
        return self.image.partition("t", 0).leader

    def set_isr(self, members):
        self.follow()  # for the epochs
        answer = self.do_isr("t-0", members, options={})
        assert answer["topics"][0]["partitions"][0]["error_code"] == 0, answer

    def back(self):
        """When it wasn't in the ISR yet."""
        began = time.monotonic()
        self.set_isr("active")
        return began

    def until(self, condition, what, patience=PATIENCE_S):
        def holds():
            self.beat_if_due()
            self.follow()
            return condition()
        wait_until(holds, patience, what)


@case(full=True, within=240)
def preferred_leaders_are_elected_unasked(context):
    """Kafka does it at its next check, ours when the replica has been in sync for a minute since it came last."""
    kafka = Imbalanced(controller_of(context, UNASKED, kind="kafka", folder="kafka").port)
    assert kafka.leader() == 2, "while it isn't in the ISR"
    kafka.back()
    kafka.until(lambda: kafka.leader() == 1, "Kafka to elect the preferred leader")
    ours = Imbalanced(controller_of(context, UNASKED).port)
    assert ours.leader() == 2
    ours.back()
    gone_at = time.monotonic() + 5  # so that a minute since the first time would be noticed
    ours.until(lambda: time.monotonic() > gone_at, "the check at which Kafka elects")
    assert ours.leader() == 2
    ours.set_isr("2,3")
    again = ours.back()
    ours.until(lambda: ours.leader() == 1, "the preferred leader", HOLD_S + PATIENCE_S)
    waited = time.monotonic() - again
    assert waited >= HOLD_S, f"elected after {waited} s"
    assert ours.image.partition("t", 0).isr == [1, 2, 3]
