#!/usr/bin/env python3
"""Shows that the checks of the network cases find known mistakes of replication (src/base/planted_bug.h) in real nodes.

  planted_processes.py [B01 B03 B05 B06]    needs root, and build/planted/moldau

For each bug a history that makes it matter is played twice: by nodes without it, and the checks have to be content; by nodes with it,
and one of them has to complain. Exits with 1 otherwise.
"""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[3]
PLANTED = ROOT / "build" / "planted" / "moldau"
os.environ["MOLDAU"] = str(PLANTED)  # before the harness is imported
sys.path[0] = str(ROOT / "tests")
from harness import rdkafka  # noqa: E402
from harness.cases import Context  # noqa: E402
from harness.client import Closed  # noqa: E402
from harness.islands import Islands, Reader, read_records_are_there, why_not  # noqa: E402
from harness.launch import pytest_command  # noqa: E402
from harness.load import Load, verify  # noqa: E402
from harness.metadata_log import DESCRIBE_QUORUM  # noqa: E402
from harness.waiting import NotInTime, wait_until  # noqa: E402

TOPIC = "planted"
APART = 4  # a broker without a vote: it may die together with any other node
BIG = 900_000  # bytes of one record: it takes a slow node long to fetch it
SLOW = 60  # KB a second
PATIENT = {"replica.fetch.wait.max.ms": "2500", "replica.lag.time.max.ms": "8000",  # see `promised`
           "broker.crash.detection.enable": "false"}  # scripts slow a follower down between a kill and the election


class Stage:
    """Four nodes and one partition. `keeper` leads the quorum and has no replica, unless `replicas` says so."""

    def __init__(self, islands):
        self.islands = islands
        answer = islands.nodes[1].call("DescribeQuorum", 2, DESCRIBE_QUORUM)
        self.keeper = answer["topics"][0]["partitions"][0]["leader_id"]
        self.others = [n for n in (1, 2, 3) if n != self.keeper]

    def create(self, replicas):
        new = rdkafka.library_admin().NewTopic(TOPIC, num_partitions=1, replica_assignment=[replicas],
                                               config={"min.insync.replicas": "2"})
        rdkafka.admin(self.islands).create_topics([new])[TOPIC].result(30)
        self.islands.in_sync(TOPIC, len(replicas))

    def seen(self):
        """Leader and ISR, as the keeper says."""
        return self.islands.seen_by(self.keeper, TOPIC)[0]

    def promised(self, load):
        """One more acknowledged record, a big one. Followers that have it all wait at the leader, and hear only when that wait is
        over that it is committed: until then their high watermark lies before it."""
        value = f"{load.sent}".ljust(BIG)
        [offset] = rdkafka.produce_all(self.islands, TOPIC, [{"value": value}], acks="all", log_level=0)
        load.acknowledged.add((0, offset, int(value)))

    def heal_without_logs(self, *killed):
        """With their logs, these replicas would bring back the committed records that the leader lacks."""
        for number in killed:
            shutil.rmtree(self.islands.nodes[number].data / f"{TOPIC}-0")
        self.islands.heal()

    def until(self, condition, what, within=60):
        def holds():
            try:
                return condition(*self.seen())
            except (OSError, Closed):
                return False
        wait_until(holds, within, what)


def high_watermark_under_the_minimum(islands):
    """B05. A leader alone in the ISR takes records with acks=1; readers may not have them: an eligible replica may lead next."""
    stage = Stage(islands)
    follower = stage.others[0]
    stage.create([APART, follower])
    load = Load(islands, TOPIC, 1, enable_idempotence=True, log_level=0)
    load.wait_for(1000)
    load.end()
    reader = Reader(islands, TOPIC, 1)
    try:
        wait_until(lambda: len(reader.seen) >= len(load.acknowledged), 60, "that what was acknowledged is read")
        islands.network.cut_both(APART, follower)
        values = [{"value": f"{-n}"} for n in range(1, 101)]
        rdkafka.produce_all(islands, TOPIC, values, acks="1", log_level=0)  # who lacks nothing stays in the ISR
        stage.until(lambda at, isr: isr == [APART], "a leader alone in the ISR")
        rdkafka.produce_all(islands, TOPIC, values, acks="1", log_level=0)
        try:
            wait_until(lambda: len(reader.seen) > len(load.acknowledged), 5, "that more is read")
        except NotInTime:
            pass  # as it should be
        islands.kill(APART)
        islands.network.heal()
        stage.until(lambda at, isr: at == follower, "that the other one leads")
        stage.heal_without_logs(APART)
        islands.in_sync(TOPIC, 2)
    finally:
        reader.end()
    return load, reader


def cut_to_the_high_watermark(islands):
    """B01. A follower has an acknowledged record and doesn't know yet that it is committed; another one leads. It must not drop what
    lies beyond its high watermark: it may lead next (KIP-101)."""
    stage = Stage(islands)
    second, follower = stage.others
    stage.create([APART, second, follower])
    load = Load(islands, TOPIC, 1, enable_idempotence=True, log_level=0)
    load.wait_for(100)
    load.end()
    reader = Reader(islands, TOPIC, 1)
    node = islands.nodes[follower]
    try:
        wait_until(lambda: len(reader.seen) >= len(load.acknowledged), 60, "that what was acknowledged is read")
        stage.promised(load)
        islands.kill(APART)
        islands.network.slow(follower, SLOW)
        had = len(node.log_bytes(TOPIC, 0))
        assert had > BIG, f"node {follower} lacks what was acknowledged"
        stage.until(lambda at, isr: at == second, "that the second replica leads")
        try:
            wait_until(lambda: len(node.log_bytes(TOPIC, 0)) < had, 8, "that the follower cuts its log")
        except NotInTime:
            pass  # as it should be
        islands.kill(second)
        stage.until(lambda at, isr: at == follower, "that the follower leads")
        stage.heal_without_logs(APART, second)
        islands.in_sync(TOPIC, 3)
    finally:
        reader.end()
    return load, reader


def joins_before_the_epoch_begins(islands):
    """B03. A new leader has an acknowledged record and doesn't know yet that it is committed. Who lacks it is beyond the leader's high
    watermark, and must not join before it has all that the leader had when it began (KAFKA-7128)."""
    stage = Stage(islands)
    second, behind = stage.others
    stage.create([APART, second, behind])
    load = Load(islands, TOPIC, 1, enable_idempotence=True, log_level=0)
    load.wait_for(100)
    load.end()
    reader = Reader(islands, TOPIC, 1)
    try:
        wait_until(lambda: len(reader.seen) >= len(load.acknowledged), 60, "that what was acknowledged is read")
        islands.pause(behind)  # by its leader it wouldn't be taken out, as it lacks nothing
        stage.until(lambda at, isr: at == APART and isr == sorted([APART, second]), "that one is out of the ISR")
        islands.network.slow(behind, SLOW)
        stage.promised(load)
        islands.kill(APART)
        stage.until(lambda at, isr: at == second, "that the second replica leads")
        islands.resume(behind)
        stage.until(lambda at, isr: at == second and behind in isr, "that it is back in the ISR")
        islands.kill(second)
        stage.until(lambda at, isr: at == behind, "that it leads")
        stage.heal_without_logs(APART, second)
        islands.in_sync(TOPIC, 3)
    finally:
        reader.end()
    return load, reader


PLAYS = {1: (cut_to_the_high_watermark, PATIENT), 3: (joins_before_the_epoch_begins, PATIENT),
         5: (high_watermark_under_the_minimum, {})}


def complaint(number, planted):
    """What the checks say to it; None: nothing."""
    os.environ["MOLDAU_PLANTED_BUG"] = str(number if planted else 0)
    play, properties = PLAYS[number]
    with tempfile.TemporaryDirectory(prefix="moldau-planted-") as folder, Context(None, pathlib.Path(folder), "nodes") as context:
        islands = Islands(context, only_brokers=1, overrides=properties)
        load, reader = play(islands.start())
        try:
            verify(islands, load, once=False)
            assert not reader.wrong, reader.wrong[0]
            read_records_are_there(islands, TOPIC, reader)
        except AssertionError as e:
            return str(e)
        return None


def controller_histories(planted):
    """B06 is the controller's: scripted brokers send it what a real one rarely does; its answers are compared with Kafka's."""
    done = subprocess.run(pytest_command(ROOT / "tests/wire", "--exactly", "--case=controller_histories"), text=True,
                          env={**os.environ, "MOLDAU_PLANTED_BUG": str(6 if planted else 0)}, stdout=subprocess.PIPE, check=False)
    failed = [line for line in done.stdout.splitlines() if line.startswith("E ")]
    return failed[0][1:].strip() if failed else None


def main(arguments):
    problem = why_not() or (None if PLANTED.exists() else f"{PLANTED} is missing: ./dev planted --processes builds it")
    if problem:
        print(f"can't run here: {problem}", file=sys.stderr)
        return 2
    wrong = 0
    for number in [int(a.lstrip("B")) for a in arguments] or [*PLAYS, 6]:
        def said(planted):
            return controller_histories(planted) if number == 6 else complaint(number, planted)
        for planted in (False, True):
            started, what = time.monotonic(), said(planted)
            wrong += bool(what) != planted
            verdict = "ok" if bool(what) == planted else "NOT FOUND" if planted else "WRONG"
            print(f"B{number:02} {'planted' if planted else 'without'}  {verdict}  {what or 'nothing to complain of'}"
                  f"  ({time.monotonic() - started:.0f} s)", flush=True)
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
