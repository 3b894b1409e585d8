"""The bucket outlives the metadata that described it."""
import shutil

from compat.tiered.support import LATEST, PATIENCE_S, TIERED, bucket, listed, objects, tiered_cluster, write
from compat.tiered.test_bucket_as_replica import note_with_end, replace_cluster, upload_30_of_35
from compat.tiered.test_missing_evidence import wait_for_report
from harness.cluster import Cluster, format_storage
from harness.commands import moldau
from harness.processes import run
from harness.topics import create, create_on
from harness.waiting import wait_until


def restore(node, *options):
    return moldau(node, "topic", "restore", "t", "--yes", "--config", node.folder / "server.properties", *options, check=False)


def test_a_new_metadata_log_does_not_prove_that_a_topic_was_deleted(context):
    node = upload_30_of_35(tiered_cluster(context).start(), [1], TIERED)
    create_on(node, "later", [1], configs=TIERED)
    cache = node.data / "remote-log-metadata.cache"
    wait_until(lambda: cache.exists() and b"later" in cache.read_bytes(), PATIENCE_S, "a snapshot")
    node.stop()
    for folder in node.data.glob("*-[0-9]*"):
        shutil.move(folder, node.folder)
    create_on(node.start(), "other", *[[1]] * 50, configs=TIERED)  # the new log passes the end of the old one
    wait_until(lambda: not objects(context, "t") or "nothing proves" in node.log.read_text(), 150, "the sweeper's verdict")
    assert len(objects(context, "t")) == 9


def test_a_recovered_cluster_that_has_never_tiered_a_topic_serves(context):
    store = {"remote.log.storage.system.enable": "true", "rsm.config.storage.root": str(bucket(context))}
    cluster = Cluster(context, ["moldau"] * 2, "moldau", store).start()
    node = cluster.brokers[1]
    create(cluster, "t", [1, 2])
    write(node, "t", 0, 5)
    cluster.stop()
    run([node.program, "quorum", "recover", "--without", "1,2", "--config", cluster.controller.write_properties()], check=True)
    cluster.controller.launch()
    for broker in cluster.brokers.values():
        broker.start()
    leader = cluster.wait_for("t", lambda partition: partition["leader_id"] > 0, "a leader")[0]["leader_id"]
    assert listed(cluster.brokers[leader], "t", LATEST) == 5


def test_a_restore_refuses_the_uploads_of_a_rehearsal_whose_note_is_gone(context):
    cluster = tiered_cluster(context).start()
    node = upload_30_of_35(cluster, [1], TIERED)
    note_with_end(context, 30)
    second = tiered_cluster(context, prefix="second").start().brokers[1]
    assert restore(second).returncode == 0
    write(second, "t", 30, 45)
    foreign = note_with_end(context, 40)
    second.stop()
    foreign.unlink()
    write(node, "t", 35, 45)
    note_with_end(context, 40)
    replace_cluster(cluster)
    done = restore(node)
    assert done.returncode == 1 and "it discards the offsets 30 to 39" in done.stdout + done.stderr


def other_cluster(context, name):
    node = tiered_cluster(context, prefix=name).brokers[1]
    node.formatted = False  # so that it gets another cluster id
    return node.start()


def rehearse(context, controller=None):
    """The first cluster's node has uploaded 20 more records since the second one restored the topic."""
    node = upload_30_of_35(tiered_cluster(context, controller=controller).start(), [1], TIERED)
    own = note_with_end(context, 30)
    second = other_cluster(context, "second")
    assert restore(second).returncode == 0
    wait_until(lambda: not own.exists(), PATIENCE_S, "the later note")
    node.stop()
    wait_for_report(node.start(), "deletes nothing")
    write(node, "t", 35, 55)
    wait_until(lambda: len(objects(context, "t", ".rsm-manifest")) == 5, PATIENCE_S, "the uploads")
    note_with_end(context, 50)
    return node, second


def test_a_rehearsal_stops_the_uploads_only_once_it_has_its_own(context):
    node, second = rehearse(context)
    moldau(node, "topic", "trim", "t", "--before", "52", "--yes")
    node.stop()
    wait_for_report(node.start(), "deletes nothing")
    write(second, "t", 30, 45)
    wait_for_report(node, "neither uploads nor deletes")


def test_a_rehearsal_that_outlives_the_first_cluster_hides_none_of_its_records(context):
    node, second = rehearse(context)
    node.kill9()
    own = set(objects(context, "t", ".rsm-manifest"))
    write(second, "t", 30, 45)
    note_with_end(context, 40)
    write(second, "t", 45, 65)
    foreign = note_with_end(context, 60)
    second.stop()
    third = other_cluster(context, "third")
    refused = restore(third)
    assert refused.returncode == 1 and "it discards the offsets 30 to 49" in refused.stdout
    for path in [foreign, *objects(context, "t", ".rsm-manifest")]:
        if path.name in refused.stdout:
            path.unlink()
    assert set(objects(context, "t", ".rsm-manifest")) == own
    assert restore(third).returncode == 0 and listed(third, "t", LATEST) == 50


def test_a_lost_disk_continues_after_its_uploads_beside_the_note_of_a_rehearsal(context):
    node, second = rehearse(context, controller="moldau")
    second.kill9()
    node.stop()
    shutil.rmtree(node.data)
    format_storage(node)
    moldau(node.start(), "elect", "unclean", "--all")  # the catalog is lost too
    assert listed(node, "t", LATEST) == 50


def test_an_accepted_loss_does_not_stop_the_next_restore(context):
    node = upload_30_of_35(tiered_cluster(context).start(), [1], TIERED)
    note_with_end(context, 30)
    node.kill9()
    objects(context, "t", ".rsm-manifest")[-1].unlink()
    second = other_cluster(context, "second")
    assert restore(second, "--accept-loss").returncode == 0
    write(second, "t", 20, 45)
    note_with_end(context, 40)
    second.kill9()
    third = other_cluster(context, "third")
    assert restore(third).returncode == 0 and listed(third, "t", LATEST) == 40


def test_a_leader_that_sees_a_later_note_neither_uploads_nor_deletes(context):
    node = upload_30_of_35(tiered_cluster(context).start(), [1], TIERED)
    own = note_with_end(context, 30)
    node.stop()
    later = shutil.copy(own, own.with_stem("1000".zfill(len(own.stem))))
    before = objects(context, "t")
    wait_for_report(node.start(), "note of a later leader")
    write(node, "t", 35, 45)
    node.stop()
    moldau(node.start(), "topic", "trim", "t", "--before", "20", "--yes")
    create_on(node, "other", [1], configs=TIERED)  # its upload and deletion begin later
    write(node, "other", 0, 15)
    wait_until(lambda: len(objects(context, "other")) == 3, PATIENCE_S, "the other upload")
    moldau(node, "topic", "trim", "other", "--before", "12", "--yes")
    wait_until(lambda: not objects(context, "other"), PATIENCE_S, "the other deletion")
    assert objects(context, "t") == before
    later.unlink()
    wait_until(lambda: [int(path.name[:20]) for path in objects(context, "t", ".log")] == [20, 30], PATIENCE_S, "both to resume")


def test_a_plain_topic_needs_no_store_after_a_recovery(context):
    cluster = tiered_cluster(context, 2, controller="moldau").start()
    node = upload_30_of_35(cluster, [1, 2], TIERED)
    create_on(node, "plain", [1, 2])
    write(node, "plain", 0, 5)
    cluster.stop()
    logs = node.folder / "logs"
    run([node.program, "metadata", "backup", logs, "--config", node.write_properties()], check=True)
    run([node.program, "quorum", "recover", logs, "--without", "2", "--config", cluster.controller.write_properties()], check=True)
    bucket(context).rename(context.folder / "away")
    cluster.controller.launch()
    moldau(node.start(), "elect", "unclean", "--all")
    assert listed(node, "plain", LATEST) == 5
