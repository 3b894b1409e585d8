"""`moldau reassign start --throttle` while its moves already run."""
import concurrent.futures

from harness.cluster import Cluster
from harness.commands import moldau, moldau_json
from harness.topics import create_on
from harness.waiting import wait_until


def test_a_repeated_start_sets_its_rate_and_fails_if_the_move_is_cancelled(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    broker = cluster.brokers[1]
    create_on(broker, "t", [1])
    cluster.brokers[2].stop()
    plan = b'{"partitions":[{"topic":"t","partition":0,"replicas":[2]}]}'
    with concurrent.futures.ThreadPoolExecutor() as pool:
        first = pool.submit(moldau, broker, "reassign", "start", "--file", "-", "--throttle", "1000", input=plan, check=False)
        wait_until(lambda: moldau_json(broker, "reassign list"), 30, "the move")
        assert "still run" in moldau(broker, "reassign", "plan", "--from", "1").stdout
        second = pool.submit(moldau, broker, "reassign", "start", "--from", "1", "--throttle", "424242", check=False)
        wait_until(lambda: "424242" in str(moldau_json(broker, "config describe broker 1")), 30, "the new rate")
        moldau_json(broker, "reassign cancel --all")
        for done in (first.result(), second.result()):
            assert done.returncode == 1 and "cancelled or replaced" in done.stderr, done
