"""Stores that refuse some requests, small caches, quotas and the pause of cleanup."""
import json
import time

import pytest

from compat.tiered.mock_cloud import mock_cloud
from compat.tiered.support import EARLIEST, LATEST, PATIENCE_S, TIERED, check_records, listed, local_bases, tiered_cluster, wait_until_remote, write
from harness import bodies
from harness.batches import batch, read_batches
from harness.bodies_admin import BROKER
from harness.broker import MOLDAU
from harness.commands import moldau
from harness.processes import run
from harness.topics import alter_configs, append, create_on
from harness.waiting import wait_until


@pytest.fixture
def cloud():
    with mock_cloud() as running:
        yield running


def start_node(context, cloud, properties=None):
    return tiered_cluster(context, properties=properties, store=cloud.store | cloud.keys).start().brokers[1]


def with_35_records(node, configs=None):
    create_on(node, "t", [1], configs=TIERED | (configs or {}))
    write(node, "t", 0, 35)
    return node


def wait_for_hold(node, hold):
    def found():
        return json.loads(moldau(node, "topic", "describe", "t", "--holds", "--format", "json").stdout)[0]["partitions"][0]["hold"]
    wait_until(lambda: found() == hold, PATIENCE_S, found)


def test_retention_goes_on_while_uploads_fail(context, cloud):
    cloud.refusals["PUT"] = 403, "AccessDenied"
    node = with_35_records(start_node(context, cloud))
    wait_for_hold(node, "upload")
    for limit, start in (({"retention.bytes": "3000"}, 10), ({"retention.ms": "1"}, 35)):
        alter_configs(node.port, "t", limit)
        wait_until_remote(node, "t", start)
        assert listed(node, "t", EARLIEST) == start


def test_only_a_full_disk_deletes_local_copies_during_an_outage(context, cloud):
    requested = []
    cloud.refuses = lambda method, url, _: requested.append((method, url.path))
    node = with_35_records(start_node(context, cloud, {"log.retention.check.interval.ms": "1"}), {"local.retention.bytes": "-2"})
    wait_until(lambda: any(method == "GET" and f"{20:020}" in path for method, path in requested), PATIENCE_S, "two confirmed segments")
    cloud.refuses = lambda *_: 503
    alter_configs(node.port, "t", TIERED)
    wait_until(lambda: "cannot check uploads" in node.log.read_text(), PATIENCE_S, "the warning")
    wait_for_hold(node, "store_check")
    assert local_bases(node, "t")[0] == 0
    alter_configs(node.port, "", {"moldau.disk.reserve.bytes": str(1 << 60)}, BROKER)
    wait_until_remote(node, "t", 20)


def test_refused_segments_add_few_metadata_records(context, cloud):
    refused = []

    def refuse_segments(method, url, _):
        if method != "PUT" or not url.path.endswith(".log"):
            return None
        refused.append(url)
        return 403
    cloud.refuses = refuse_segments
    node = with_35_records(start_node(context, cloud, {"remote.log.manager.task.retry.backoff.max.ms": "100"}))
    wait_until(lambda: len(refused) >= 15, PATIENCE_S, "15 attempts")
    assert sum(listed(node, "__remote_log_metadata", LATEST, shard) for shard in (0, 1)) <= 7
    cloud.refuses = lambda *_: None
    wait_until_remote(node, "t", 30)
    check_records(node, "t", 0, 35)
    wait_until(lambda: sum(key.endswith(".log") for key in list(cloud.objects)) == 3, PATIENCE_S, "the deletion of the trial")


def test_deletions_do_not_need_the_list_of_multipart_uploads(context, cloud):
    cloud.refuses = lambda _, url, __: "uploads" in url.query and 405
    node = with_35_records(start_node(context, cloud))
    wait_until_remote(node, "t", 30)
    alter_configs(node.port, "t", {"retention.bytes": "1"})
    wait_until(lambda: not any(key.endswith(".log") for key in list(cloud.objects)), PATIENCE_S, "the deletions")


@pytest.mark.parametrize("refuses", [lambda _, __, body: len(body) > 1 << 20 and 413, lambda _, url, __: "partNumber" in url.query and 403],
                         ids=["large_bodies", "parts"])
def test_tier_check_fails_where_segments_are_refused(context, cloud, refuses):
    cloud.refuses = refuses
    node = tiered_cluster(context, store=cloud.store | cloud.keys).brokers[1]
    done = run([MOLDAU, "tier", "check", node.write_properties(), "--format", "json"])
    assert done.returncode == 1 and [step["step"] for step in json.loads(done.stdout)["steps"] if not step["ok"]] == ["write_parts"]


@pytest.mark.full
def test_a_small_cache_downloads_each_block_about_once(context, cloud):
    node = start_node(context, cloud, {"rsm.config.fetch.chunk.cache.size": "1"})
    positions, record = dict.fromkeys(range(16), 0), batch([bytes(1_000_000)], int(time.time() * 1000))
    create_on(node, "t", *[[1]] * len(positions), configs=TIERED | {"internal.segment.bytes": str(4 << 20)})
    for partition in positions:
        for _ in range(5):
            append(node, "t", record, partition)
        wait_until_remote(node, "t", 4, partition)

    def all_read():
        request = bodies.fetch("t", partitions=[index for index, at in positions.items() if at < 4], wait_ms=500, max_bytes=50 << 20)
        for part in request["topics"][0]["partitions"]:
            part["fetch_offset"] = positions[part["partition"]]
        for result in node.call("Fetch", 12, request)["responses"][0]["partitions"]:
            positions[result["partition_index"]] += len(read_batches(result["records"] or b""))
        return min(positions.values()) == 4
    wait_until(all_read, PATIENCE_S, lambda: str(positions))
    assert cloud.downloaded < 1.5 * len(record) * sum(positions.values())


def test_a_default_quota_does_not_throttle_the_segment_metadata(context, cloud):
    node = with_35_records(start_node(context, cloud), {"remote.storage.enable": "false"})
    moldau(node, "quota", "set", "--default-user", "producer_byte_rate=1", "consumer_byte_rate=1")
    alter_configs(node.port, "t", TIERED)
    wait_until_remote(node, "t", 30)


def test_a_static_pause_of_cleanup_is_reported(context, cloud):
    node = with_35_records(start_node(context, cloud, {"log.cleanup.paused": "TRUE"}), {"retention.bytes": "1", "local.retention.bytes": "-2"})
    assert "are paused" in moldau(node, "cluster", "health", check=False).stdout
    wait_for_hold(node, "cleanup_paused")
    assert listed(node, "t", EARLIEST) == 0
