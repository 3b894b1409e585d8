"""A stalled disk holds up as little as possible."""
import re
import urllib.request

from harness import batches, bodies
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import Connection, call
from harness.processes import run
from harness.stalled_disk import StalledDisk
from harness.topics import alter_configs
from harness.waiting import wait_until

MESSAGE_TOO_LARGE = 10


def produce_request(partition):
    return bodies.produce("t", batches.batch([b"x"]), partition=partition)


def produce_error(response):
    return response["responses"][0]["partition_responses"][0]["error_code"]


def create_topic(broker, partitions):
    topic = {"name": "t", "num_partitions": partitions, "replication_factor": 1}
    assert call(broker.port, "CreateTopics", 7, {"timeout_ms": 30000, "topics": [topic]})["topics"][0]["error_code"] == 0


def metrics_text(broker):
    with urllib.request.urlopen(f"http://127.0.0.1:{broker.admin_port}/metrics", timeout=30) as response:
        return response.read().decode()


@case()
def a_stalled_append_holds_up_only_its_lane_and_is_reported(context):
    broker = context.new_broker({"moldau.lanes": "2"})
    disk = StalledDisk(broker, broker.data / "t-0")
    create_topic(broker.start(), 2)  # consecutive partitions are on different lanes
    with Connection(broker.port) as held:
        with disk.stalled():
            held.send("Produce", 9, produce_request(0))
            # One of these scrapes begins when the lane is blocked but not reported yet.
            wait_until(lambda: re.search(r"^moldau_lane_stalled\{.*\} 1$", metrics_text(broker), re.M), 30, "the stall in /metrics")
            broker.process.wait_for_line(f"is stalled by the disk of {broker.data}: ", 30)
            lane = broker.process.output().split(" is stalled")[0].split()[-1]
            for _ in range(4):  # new connections, whichever lane's turn it is
                assert produce_error(call(broker.port, "Produce", 9, produce_request(1))) == 0
            alter_configs(broker.controller_port, "t", {"retention.ms": "86400000"})
            alter_configs(broker.port, "t", {"max.message.bytes": "10"})  # the other lane applies it meanwhile
            assert produce_error(call(broker.port, "Produce", 9, produce_request(1))) == MESSAGE_TOO_LARGE
            assert f'moldau_lane_stalled{{lane="{lane}"}} 1' in metrics_text(broker)
        assert produce_error(held.receive()) == 0
        assert produce_error(held.call("Produce", 9, produce_request(0))) == MESSAGE_TOO_LARGE
    broker.process.wait_for_line(f"WARN lane {lane} has resumed", 30)
    text = metrics_text(broker)
    assert f'moldau_lane_stalled{{lane="{lane}"}} 0' in text and f'moldau_lane_stalls_total{{lane="{lane}"}} 1' in text
    broker.stop()


@case()
def stalled_flushes_do_not_hold_up_the_metadata_log(context):
    broker = context.new_broker({"log.flush.interval.messages": "1"})
    disk = StalledDisk(broker, broker.data / "t-")
    create_topic(broker.start(), 40)  # more than a pool has threads
    request = produce_request(0)
    first = request["topic_data"][0]["partition_data"][0]
    request["topic_data"][0]["partition_data"] = [{**first, "index": index} for index in range(40)]

    def sizes():
        return [(broker.data / f"t-{index}" / f"{0:020}.log").stat().st_size for index in range(40)]

    assert produce_error(call(broker.port, "Produce", 9, request)) == 0  # opens the files, which needs the pool too
    first_sizes = sizes()
    with Connection(broker.port) as held:
        with disk.stalled(syncs_only=True):
            held.send("Produce", 9, request)
            wait_until(lambda: all(size > before for size, before in zip(sizes(), first_sizes, strict=True)), 30, "the appends")
            alter_configs(broker.controller_port, "t", {"retention.ms": "86400000"})
        assert produce_error(held.receive()) == 0


@case()
def a_log_file_on_a_stalled_disk_blocks_no_lane(context):
    broker = context.new_broker()
    disk = StalledDisk(broker, broker.log)
    broker.start()
    with disk.stalled():
        create_topic(broker, 1)  # logs a line
        assert produce_error(call(broker.port, "Produce", 9, produce_request(0))) == 0
        size = broker.log.stat().st_size
    wait_until(lambda: broker.log.stat().st_size > size, 30, "the queued lines")


@case()
def a_key_sets_the_number_of_lanes(context):
    broker = context.new_broker({"moldau.lanes": "5"}).start()
    assert metrics_text(broker).count("moldau_lane_stalled{") == 5
    broker.stop()
    refused = run(["sh", "-c", 'ulimit -n 256; exec "$@"', "sh", MOLDAU, "start", broker.folder / "server.properties",
                   "--override", "moldau.lanes=200"], within=30)
    assert refused.returncode == 1 and "moldau.lanes=200 needs a limit of at least 3200 open files" in refused.stderr, refused
