#!/usr/bin/env python3
"""Three nodes, clients that produce and read, and one fault after the other; in the end what the clients saw is checked.

  soak.py [MINUTES] [SEED]      10 minutes and seed 1; needs root: nodes have networks and disks of their own

Each round: a one-way or mutual cut, a node stopped by SIGSTOP or killed, two of these at once, a wiped replica, a full disk, or
a restart of each node in turn; the others go on, and all are in sync again before the next. The faults follow from the seed, their
moments don't. Slower clients record their history, which the simulator's history checker then checks.
"""
import pathlib
import random
import shutil
import sys
import tempfile
import time

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[2])
from compat.faults.soak_history import RecordedClients  # noqa: E402
from harness import rdkafka  # noqa: E402
from harness.cases import Context  # noqa: E402
from harness.islands import ALONE, NODES, one_round, under_load, why_not  # noqa: E402

RECORDED_TOPICS = {"ordinary": {}, "quorum": {"quorum.required.acks": "2"}}


def create_recorded_topics(islands):
    """Returns their partitions."""
    update = {"feature": "quorum.acks.version", "max_version_level": 1, "upgrade_type": 1}
    response = islands.nodes[1].call("UpdateFeatures", 2, {"feature_updates": [update]})
    assert response["error_code"] == 0, response
    for name, config in RECORDED_TOPICS.items():
        rdkafka.create(islands, name, NODES, config, replicas=NODES)
        islands.in_sync(name)
    return [(name, partition) for name in RECORDED_TOPICS for partition in range(NODES)]


def main(arguments):
    minutes, seed = float(arguments[0]) if arguments else 10, int(arguments[1]) if len(arguments) > 1 else 1
    problem = why_not(disk=True)
    if problem:
        print(f"can't run here: {problem}", file=sys.stderr)
        return 2
    print(f"soak: {minutes:g} minutes, seed {seed}", flush=True)
    choose, rounds, ends = random.Random(seed), 0, time.monotonic() + minutes * 60
    folder = pathlib.Path(tempfile.mkdtemp(prefix="moldau-soak-"))

    def disturb(islands, topic, load):
        nonlocal rounds
        with RecordedClients(islands, create_recorded_topics(islands)) as clients:
            while time.monotonic() < ends:
                rounds += 1
                print(f"round {rounds}: {len(load.acknowledged)} acknowledged", flush=True)
                one_round(islands, topic, load, choose, alone=ALONE)
                for name in RECORDED_TOPICS:
                    islands.in_sync(name)
            print("history checker:", clients.check(folder / "history.txt"), flush=True)
    try:
        with Context(None, folder, "nodes") as context:
            told = under_load(context, "soak", disturb, disks=True)
    except Exception as e:
        print(f"not ok, seed {seed}, round {rounds}: {type(e).__name__}: {e}\ndata and logs are kept in {folder}", flush=True)
        return 1
    print(f"ok, seed {seed}, {rounds} rounds: {told}", flush=True)
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
