"""An operator saves the directory of a topic that was deleted by mistake."""
import shutil

from compat.copies.records import PATIENCE_S, write_many
from harness.commands import moldau
from harness.processes import run
from harness.topics import create_on, delete_on
from harness.waiting import wait_until


def delete_orders(node):
    """Returns its bytes and its directory."""
    create_on(node, "orders", [1])
    write_many(node, "orders")
    records = node.log_bytes("orders")
    delete_on(node, "orders")
    return records, wait_until(lambda: next(node.data.glob("orders-0.*-delete/partition.deleted"), None), PATIENCE_S, "the renamed directory").parent


def test_a_log_that_is_renamed_back_is_not_deleted_again(context):
    node = context.new_broker().start()
    records, deleted = delete_orders(node)
    node.kill9()
    deleted.rename(node.data / "orders-0")
    node.start()
    wait_until(lambda: "-stray" in moldau(node, "storage", "damage", check=False).stdout, PATIENCE_S, "an unknown log")
    assert [path.read_bytes() for path in node.data.glob("orders-0.*-stray/*.log")] == [records]


def test_a_backup_from_before_the_deletion_is_not_deleted_again(context):
    node = context.new_broker().start()
    records, deleted = delete_orders(node)
    for name in "ab":
        create_on(node, name, [1])
    node.stop()
    checkpoint = node.data / "recovery-point-offset-checkpoint"
    version, count, *logs = checkpoint.read_text().splitlines(keepends=True)
    checkpoint.write_text("".join([version, count, *reversed(logs)]))  # Kafka writes them in any order
    (deleted / "partition.deleted").unlink()
    deleted.rename(node.data / "orders-0")
    node.start()
    assert wait_until(lambda: next(node.data.glob("orders-0.*-stray/*.log"), None), PATIENCE_S, "a stray log").read_bytes() == records


def test_a_log_that_is_renamed_back_on_a_running_broker_makes_room_for_a_new_topic(context):
    node = context.new_broker().start()
    records, deleted = delete_orders(node)
    deleted.rename(node.data / "orders-0")
    create_on(node, "orders", [1])
    write_many(node, "orders")
    assert [path.read_bytes() for path in node.data.glob("orders-0.*-stray/*.log")] == [records]


def test_a_saved_log_survives_a_changed_topic_id(context):
    node = context.new_broker().start()
    records, deleted = delete_orders(node)
    create_on(node, "other", [1])
    node.kill9()
    (deleted / "partition.deleted").unlink()
    shutil.copy(node.data / "other-0" / "partition.metadata", deleted)
    deleted.rename(node.data / "orders-0")
    node.start()
    assert wait_until(lambda: next(node.data.glob("orders-0.*-stray/*.log"), None), PATIENCE_S, "a stray log").read_bytes() == records


def test_the_records_of_a_saved_log_can_be_produced_again(context):
    node = context.new_broker().start()
    _, deleted = delete_orders(node)
    create_on(node, "orders", [1])
    saved = run([node.program, "storage", "removed", *deleted.glob("*.log"), "--records", "--format", "json"], check=True)
    moldau(node, "produce", "orders", "--input", "json", input=saved.stdout.encode())
    assert moldau(node, "consume", "orders", "--from", "earliest", "--exit").stdout.splitlines() == [f"record {n}" for n in range(50)]
