#!/usr/bin/env python3
"""Three nodes, clients that produce and read, and one fault after the other; in the end what the clients saw is checked.

  soak.py [MINUTES] [SEED]      10 minutes and seed 1; needs root: nodes have networks and disks of their own

Each round: a one-way or mutual cut, a node stopped by SIGSTOP or killed, two of these at once, a wiped replica, a full disk, or
a restart of each node in turn; the others go on, and all are in sync again before the next. The faults follow from the seed, their
moments don't. Slower clients record their history, which the simulator's history checker then checks. Transactions and every
kind of group use a tiered topic. In the second half no process ends, and memory and descriptors must stay flat.
"""
import pathlib
import random
import shutil
import sys
import tempfile
import time
import traceback

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[2])
from compat.faults.soak_history import RecordedClients  # noqa: E402
from compat.faults.soak_usage import Usage  # noqa: E402
from compat.migration import applications  # noqa: E402
from compat.tiered import support  # noqa: E402
from harness import rdkafka  # noqa: E402
from harness.cases import Context  # noqa: E402
from harness.commands import moldau  # noqa: E402
from harness.islands import ALONE, NODES, one_round, under_load, why_not  # noqa: E402
from harness.load import SteadyLoad  # noqa: E402

TIERED = support.TIERED | {"internal.segment.bytes": "30000"}
RECORDED_TOPICS = {"ordinary": {}, "quorum": {"quorum.required.acks": "2"}, "tiered": TIERED}
WITHOUT_RESTARTS = {"alone": ("full disk",), "together": ("cut", "cut both", "pause")}


def node_properties(context):
    support.bucket(context).chmod(0o777)  # the nodes run as nobody
    properties = support.tier_properties(NODES) | {"rsm.config.storage.root": str(support.bucket(context)), "offsets.topic.num.partitions": "3"}
    # New producers come all the time. With the default expiry of a day, their state would grow throughout the run.
    properties |= {"producer.id.expiration.ms": "300000", "producer.id.expiration.check.interval.ms": "10000"}
    for topic in ("transaction.state.log", "share.coordinator.state.topic", "rlmm.config.remote.log.metadata.topic"):
        properties |= {f"{topic}.replication.factor": str(NODES), f"{topic}.min.isr": "2", f"{topic}.num.partitions": "3"}
    return properties


def create_recorded_topics(islands):
    """Returns their partitions."""
    update = {"feature": "quorum.acks.version", "max_version_level": 1, "upgrade_type": 1}
    response = islands.nodes[1].call("UpdateFeatures", 2, {"feature_updates": [update]})
    assert response["error_code"] == 0, response
    for name, config in RECORDED_TOPICS.items():
        rdkafka.create(islands, name, NODES, config, replicas=NODES)
        islands.in_sync(name)
    return [(name, partition) for name in RECORDED_TOPICS for partition in range(NODES)]


def start_applications(context, islands):
    rdkafka.create(islands, applications.TOPIC, applications.PARTITIONS, TIERED, replicas=NODES)
    islands.in_sync(applications.TOPIC)
    return applications.Applications(context, islands, applications.GROUPS, queues=True)


def main(arguments):
    minutes, seed = float(arguments[0]) if arguments else 10, int(arguments[1]) if len(arguments) > 1 else 1
    problem = why_not(disk=True)
    if problem:
        print(f"can't run here: {problem}", file=sys.stderr)
        return 2
    print(f"soak: {minutes:g} minutes, seed {seed}", flush=True)
    choose, rounds, ends = random.Random(seed), 0, time.monotonic() + minutes * 60
    folder = pathlib.Path(tempfile.mkdtemp(prefix="moldau-soak-"))
    folder.chmod(0o755)
    usage = Usage()

    def disturb(islands, topic, load):
        nonlocal rounds
        running = start_applications(context, islands)
        with RecordedClients(islands, create_recorded_topics(islands)) as clients:
            while time.monotonic() < ends or not usage.has_enough:
                rounds += 1
                print(f"round {rounds}: {len(load.acknowledged)} acknowledged", flush=True)
                is_second_half, holds_transaction = time.monotonic() > ends - minutes * 30, rounds % 3 == 0
                if holds_transaction:
                    running.open_transaction()
                one_round(islands, topic, load, choose, **(WITHOUT_RESTARTS if is_second_half else {"alone": ALONE}))
                moldau(islands, "cluster", "health", "--wait")
                running.end_transaction(commit=rounds % 2 == 1) if holds_transaction else running.next_round()
                if is_second_half:
                    usage.sample(islands.nodes)
            print("history checker:", clients.check(folder / "history.txt"), flush=True)
        applications.check_nothing_is_lost(islands, running)
        assert "StreamsException" not in running.queues.java.output(), "a thread of Kafka Streams has died: see queue.log"
        assert support.objects(context, "tiered") and support.objects(context, applications.TOPIC), "nothing was uploaded"
        print(f"{len(running.events('committed'))} transactions", flush=True)
    try:
        with Context(None, folder, "nodes") as context:
            told = under_load(context, "soak", disturb, new_load=SteadyLoad, file_systems=("xfs", "ext4", "xfs"), overrides=node_properties(context))
        print(usage.check(), flush=True)
    except Exception as e:
        traceback.print_exc()
        print(f"not ok, seed {seed}, round {rounds}: {type(e).__name__}: {e}\ndata and logs are kept in {folder}", flush=True)
        return 1
    print(f"ok, seed {seed}, {rounds} rounds: {told}", flush=True)
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
