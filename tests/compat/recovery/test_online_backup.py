"""moldau backup: docs/operate/backup.md."""
import json
import os
import re
import time
import types
import urllib.request

import pytest
from compat.defaults.plain import shown
from compat.mirror.mirroring import produced
from compat.recovery.undoing import Store, batches, fill, node, positions, set_position, three_nodes, wait_for_points
from compat.tiered import support as tiering
from compat.tiered.s3_servers import Minio, SeaweedFs
from compat.transactions.transactional import PROPERTIES, transactional, values
from harness import rdkafka, topics
from harness.acls import AUTHORIZER, CLUSTER, acl, add_users, count_acls, create_acls
from harness.batches import batch
from harness.broker import MOLDAU
from harness.certificates import write_properties
from harness.commands import moldau, moldau_json, receive, send
from harness.kafka_tools import records_in
from harness.kill_at_call import KillAtCall
from harness.processes import Process, free_port, run
from harness.registry import record, registry_node
from harness.sasl import client_properties
from harness.waiting import wait_until

PRODUCER_FENCED = 90
SECURED = AUTHORIZER | {"super.users": "User:ANONYMOUS"}


def with_orders(context, properties=None):
    source = node(context, properties, "source")
    moldau(source, "topic", "create", "orders", "--partitions", 2, "-c", "retention.ms=123456789")
    fill(source, "orders", "a", "b", "c")
    return source


def fill_with_noise(target, topic, megabytes, partitions=1):
    rdkafka.create(target, topic, partitions, replicas=-1)
    for partition in range(partitions):
        rdkafka.produce_all(target, topic, [{"value": os.urandom(100_000)} for _ in range(10 * megabytes // partitions)], partition)


def test_a_whole_cluster_comes_back(context):
    source, store = with_orders(context, SECURED), Store(context)
    moldau(source, "topic", "trim", "orders", "--partition", 0, "--before", 1, "--yes")
    set_position(source, "billing", "orders", 2)
    settings = context.folder / "settings.yaml"
    moldau(source, "acl", "add", "--allow-principal", "User:alice", "--consumer", "--topic", "orders", "--group", "billing")
    moldau(source, "quota", "set", "--user", "alice", "producer_byte_rate=1000000")
    moldau(source, "user", "set", "alice", input=b"a long secret")
    settings.write_text(moldau(source, "export").stdout)
    assert store.take(source, "--credentials")["atomic"]
    fill(source, "orders", "too late")

    target = node(context, SECURED, "target")
    assert store.call(target, "restore", "--dry-run")["topics"] == 1 and not topics.knows(target, "orders")
    store.call(target, "restore")
    assert receive(target, "orders") == ["1 b", "2 c"] and positions(target, "billing") == {("orders", 0): 2, ("orders", 1): 0}
    assert shown(target, "orders", "retention.ms")[0] == "-1"
    store.call(target, "retention")
    assert moldau(target, "export").stdout == settings.read_text()
    fill(target, "orders", "d")
    assert receive(target, "orders")[-1] == "4 d"  # a marker ends the saved producers
    assert "already has orders" in store.call(target, "restore", code=1)
    assert "backup of the cluster" in store.call(target, "run", "--once", code=1)


def test_a_topic_comes_back_beside_the_live_one_as_of_a_time(context):
    source, store = with_orders(context), Store(context)
    earlier = store.take(source)["point"]
    fill(source, "orders", "bad deploy")
    moldau(source, "topic", "delete", "orders", "--purge")
    moldau(source, "topic", "create", "orders")
    fill(source, "orders", "another topic")
    store.take(source)
    store.call(source, "restore", f"--topic orders --as old --at {earlier}")
    store.call(source, "restore", "--topic orders --as new")
    assert receive(source, "old") == ["0 a", "1 b", "2 c"] and receive(source, "new") == receive(source, "orders")
    assert "its oldest is" in store.call(source, "restore", "--at 2020-01-01T00:00Z", code=1)


def test_open_transactions_are_aborted_and_gaps_stay(context):
    source, store = node(context, {"log.cleaner.backoff.ms": "50", "log.initial.task.delay.ms": "0"}, "source"), Store(context)
    rdkafka.create(source, "out")
    rdkafka.create(source, "table", config={"cleanup.policy": "compact", "internal.segment.bytes": "200", "min.cleanable.dirty.ratio": "0"})
    rdkafka.create(source, "expired")
    for n in range(8):
        send(source, "table", [f"key:{n}"], "-K:")
    wait_until(lambda: not receive(source, "table")[0].startswith("0 "), 30, "compaction")
    fill(source, "expired", "a", "b")
    moldau(source, "topic", "trim", "expired", "--before", 2, "--yes")
    producer = transactional(source)
    for value, end in ("committed", producer.commit_transaction), ("aborted", producer.abort_transaction), ("open", producer.flush):
        producer.begin_transaction()
        producer.produce("out", value)
        producer.flush()
        end(30)
    store.take(source)
    target = node(context, folder="target")
    store.call(target, "restore")
    for topic in "out", "expired":
        fill(target, topic, "later")
    commit = {"transactional_id": "writer", "producer_id": 0, "producer_epoch": 0, "committed": True}
    transactional(target, "loads the coordinator")
    assert target.call("EndTxn", 3, commit)["error_code"] == PRODUCER_FENCED  # which Flink accepts
    assert values(target, 0) == ["committed", "later"] and receive(target, "table")[-1] == "7 7"
    assert int(receive(target, "expired")[0].split()[0]) >= 2


def test_schemas_keep_their_ids(context):
    (source, registry), store = registry_node(context, folder="source"), Store(context)
    ids = [registry.register(f"{name}-value", record(name)) for name in ("a", "b")]
    store.take(source)
    target, restored = registry_node(context, folder="target")
    store.call(target, "restore")
    assert restored.call("GET", "subjects", "b-value", "versions", 1)["id"] == ids[1]
    assert restored.register("c-value", record("c")) > ids[1]


def test_tiered_records_are_saved(context):
    source, store = tiering.tiered_cluster(context).start().brokers[1], Store(context)
    topics.create_on(source, "orders", [1], configs=tiering.TIERED)
    tiering.write(source, "orders", 0, 35)
    tiering.wait_until_remote(source, "orders", 30)
    store.take(source)
    target = node(context, folder="target")
    store.call(target, "restore")
    tiering.check_records(target, "orders", 0, 35)


def test_each_damaged_or_missing_object_is_named_and_never_restored(context):
    source, store = with_orders(context), Store(context)
    store.take(source)
    assert store.view("verify").returncode == 0
    for folder in "data", "index", "points":
        (path,) = store.objects(folder)
        intact = path.read_bytes()
        for content in intact[:-1] + bytes([intact[-1] ^ 1]), intact[:20], b"", None:
            path.unlink() if content is None else path.write_bytes(content)
            name = f"/backup/{'' if folder == 'points' else folder}"
            checked = store.view("verify")
            assert checked.returncode == 1 and name in checked.stdout + checked.stderr, checked
            assert name in store.call(source, "restore", "--topic orders --as copy", code=1)
            assert not topics.knows(source, "copy") or produced(source, "copy", batch([b"x"], 0))["error_code"]
        path.write_bytes(intact)
    store.call(source, "restore", "--topic orders --as copy")
    assert batches(source, "copy")[:1] == batches(source, "orders")


def test_a_backup_continues_after_a_kill_at_each_write(context):
    source, store, killer = with_orders(context), Store(context), KillAtCall(context.folder)
    for call in range(1, 100):
        fill(source, "orders", call)
        if not run([MOLDAU, "backup", "run", store.path, "--once", "-b", source.bootstrap], env=killer.environment(store.path, call)).returncode:
            break
    assert call > 5 and store.view("verify").returncode == 0
    store.call(source, "restore", "--topic orders --as copy")
    assert receive(source, "copy") == receive(source, "orders")


def test_a_backup_outlasts_a_broker_that_fails_while_it_starts(context):
    store = Store(context)
    nodes = Process([MOLDAU, "run", "--topic", "t"], context.folder / "run.log")
    nodes.wait_for_line("\n", 120)
    addresses = json.loads(nodes.output())
    run([MOLDAU, "playground", "drop-response", "DescribeAcls", "--always", "--dir", addresses["folder"]], check=True)
    backup = store.start(types.SimpleNamespace(bootstrap=addresses["bootstrap_server"]), "--interval", "0.1", "--timeout", "1")
    backup.wait_for_line("trying again", 60)
    run([MOLDAU, "playground", "clear-faults", "--dir", addresses["folder"]], check=True)
    wait_for_points(backup, 2)
    assert (backup.terminate()[0], nodes.terminate()[0]) == (0, 0)
    assert "only the newest 1 " in store.view("list", "--last", "1").stderr


def test_a_later_writer_takes_over_and_keep_removes_what_no_point_needs(context):
    source, store, port = with_orders(context), Store(context), free_port()
    first = store.start(source, "--interval", "0.1", log="first.log")
    wait_for_points(first, 1)
    (oldest,) = store.objects("data")
    second = store.start(source, "--interval", "0.1", "--keep", "1s", "--metrics", f"127.0.0.1:{port}")
    assert first.wait(30) == 1 and "another `moldau backup run`" in first.output()
    fill(source, "orders", "d")
    wait_for_points(second, 3)
    moldau(source, "topic", "trim", "orders", "--partition", 0, "--before", 3, "--yes")
    wait_until(lambda: not oldest.exists(), 30, "the removal of the first object")
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as response:
        assert float(re.search(r"^moldau_backup_point_age_seconds (\S+)", response.read().decode(), re.MULTILINE)[1]) < 30
    assert second.terminate()[0] == 0 and store.view("verify").returncode == 0
    store.call(source, "restore", "--topic orders --as copy")
    assert receive(source, "copy") == ["3 d"]


def test_one_point_copies_nothing_again_and_ends_no_running_backup(context):
    source, store = with_orders(context), Store(context)
    running = store.start(source, "--interval", "1")
    wait_for_points(running, 1)
    store.take(source)
    wait_for_points(running, 2)
    assert running.terminate()[0] == 0 and len(store.objects("data")) == 1


def test_a_restore_into_the_saved_cluster_brings_no_revoked_acl_back(context):
    source, store = with_orders(context, SECURED), Store(context)
    right = ("--allow-principal", "User:former", "--topic", "orders", "--operation", "Read")
    moldau(source, "acl", "add", *right)
    moldau(source, "topic", "create", "live")
    store.take(source)
    moldau(source, "acl", "remove", *right, "--yes")
    moldau(source, "topic", "delete", "orders")
    store.call(source, "restore", "--exclude-topics live")
    assert receive(source, "orders") and count_acls(source.port) == 0


def test_the_manuals_rights_are_enough_and_fewer_are_refused(context):
    source, store = add_users(context.new_broker(PROPERTIES, kind="moldau"), ["backup"]).start(), Store(context)
    topics.create_unreplicated(source, "orders")
    login = write_properties(context.folder / "login.properties", client_properties("PLAIN", username="backup", password="secret"))
    command = [MOLDAU, "backup", "run", store.path, "--once", "-b", f"127.0.0.1:{source.users_port}", "--command-config", login]
    create_acls([source.port], [acl("backup", "Describe", "Cluster", CLUSTER), acl("backup", "DescribeConfigs", "Cluster", CLUSTER),
                                acl("backup", "DescribeConfigs", "Group", "*"), acl("backup", "Read", "Topic", "__", prefixed=True)])
    assert "may not describe all topics" in run(command).stderr
    create_acls([source.port], [acl("backup", operation, "Topic", "*") for operation in ("Read", "DescribeConfigs")])
    assert "1 topic" in run(command, check=True).stdout


def test_a_point_records_what_retention_has_taken(context):
    source, store = with_orders(context), Store(context)
    store.take(source)
    fill(source, "orders", "d", "e", "f")
    moldau(source, "topic", "trim", "orders", "--partition", 0, "--before", 5, "--yes")
    assert store.take(source)["skipped"] == 2
    assert [point["skipped"] for point in json.loads(store.view("list").stdout)["newest_points"]] == [0, 2]


@pytest.mark.timeout(400)
def test_a_restore_continues_after_kills_of_the_command_and_of_a_broker(context):
    source, store = node(context, folder="source"), Store(context)
    fill_with_noise(source, "noise", 60, 3)
    topics.alter_configs(source.port, "noise", {"retention.ms": "-1"})
    store.take(source)
    cluster = three_nodes(context)

    def begin():
        before = size()
        process = Process([MOLDAU, "backup", "restore", store.path, "-r", "3", "-b", cluster.bootstrap], context.folder / "restore.log")
        wait_until(lambda: size() > before or not process.alive, 60, "records")
        return process

    def size():
        return sum(path.stat().st_size for path in cluster.brokers[1].data.glob("noise-*/*.log"))
    begin().kill9()
    process = begin()
    cluster.brokers[2].kill9()
    assert process.wait(120) == 0, process.output()
    for partition in range(3):
        assert batches(cluster.brokers[1], "noise", partition) == batches(source, "noise", partition)


def test_bad_input_is_refused(context):
    source, store = with_orders(context), Store(context)
    assert "has no point" in store.view("list").stderr
    assert "does not exist" in moldau_json(source, f"backup run {store.path}/typo", 2)
    assert "no duration" in store.call(source, "run", "--keep 14", code=2)
    store.take(source)
    assert "no time" in store.call(source, "restore", "--at yesterday", code=2)
    assert "in the future" in store.call(source, "restore", "--at 2100-01-01T10:00", code=2)
    for action, more in ("run", "--once"), ("restore", ""):
        assert "typo of --topics matches no" in store.call(source, action, f"--topics orders,typo {more}", code=1)
    assert "has no topic typo" in store.call(source, "restore", "--topic typo", code=1)


@pytest.mark.full
def test_a_topic_with_more_partitions_than_one_request_creates(context):
    source, store = node(context, folder="source"), Store(context)
    moldau(source, "topic", "create", "big", "--partitions", 6000)
    moldau(source, "topic", "alter", "big", "--partitions", 10_500)
    moldau(source, "produce", "big", "-k", ":", input="".join(f"{n}:{n}\n" for n in range(30_000)).encode())
    store.take(source)
    store.take(source)  # compares the last batch of each partition
    source.kill9()
    target = node(context, folder="target")
    store.call(target, "restore")
    assert sorted(map(int, moldau(target, "consume", "big", "--exit").stdout.split())) == list(range(30_000))


@pytest.mark.full
@pytest.mark.parametrize("kind", [Minio, SeaweedFs])
def test_backup_in_a_bucket(context, kind):
    server = context.close_at_end(kind(context.folder / "s3")).start()
    source, store = node(context, folder="source"), Store(context, server.properties | {"rsm.config.key.prefix": "prod/"})
    fill_with_noise(source, "noise", 30)
    running = store.start(source, "--interval", "0.5", "--keep", "1s")
    wait_for_points(running, 2)
    server.close()
    fill(source, "noise", "during the outage")
    server.start()
    wait_for_points(running, 4)
    assert running.terminate()[0] == 0 and store.view("verify").returncode == 0
    store.call(source, "restore", "--topic noise --as copy")
    assert batches(source, "copy") == batches(source, "noise")
    lost = min(server.objects("prod/backup/data/"))
    server.request("DELETE", lost)
    assert lost in store.view("verify").stdout


@pytest.mark.full
def test_backup_in_a_bucket_with_object_lock(context):
    server = context.close_at_end(Minio(context.folder / "s3")).start()
    rule = (b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode>"
            b"<Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>")
    assert server.request("DELETE")[0] == 204 and server.request("PUT", more={"x-amz-bucket-object-lock-enabled": "true"})[0] == 200
    assert server.request("PUT", query={"object-lock": ""}, body=rule)[0] == 200
    source, store = with_orders(context), Store(context, server.properties)
    for value in "de":
        fill(source, "orders", value)
        store.take(source, "--keep 1s")
    store.call(source, "restore", "--topic orders --as copy")
    assert receive(source, "copy") == receive(source, "orders")
    assert b"COMPLIANCE" in server.request("GET", min(server.objects("backup/data/")), {"retention": ""})[1]


@pytest.mark.full
def test_a_backup_of_kafka_is_restored_into_moldau(context):
    source, store = context.new_broker(PROPERTIES, kind="kafka", folder="source").start(), Store(context)
    rdkafka.create(source, "out", config={"max.message.bytes": "2000000"})
    for codec in "none", "gzip", "zstd":
        producer = transactional(source, compression_type=codec)
        producer.begin_transaction()
        producer.produce("out", codec * 100, timestamp=int(time.time() * 1000))
        producer.flush()
        (producer.abort_transaction if codec == "gzip" else producer.commit_transaction)(30)
    set_position(source, "billing", "out", 1)
    assert store.take(source)["atomic"]
    target = node(context, folder="target")
    store.call(target, "restore")
    assert batches(target, "out") == batches(source, "out") and values(target, 0) == values(source, 0)
    assert positions(target, "billing") == {("out", 0): 1} and shown(target, "out", "max.message.bytes")[0] == "2000000"
    target.stop()
    assert records_in(target.data / "out-0") >= 6
