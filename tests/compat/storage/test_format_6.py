"""released/README.md says what release 0.6 has written."""
import tarfile

import pytest
from compat.defaults.plain import shown
from compat.recovery.undoing import deleted, positions
from compat.registry.test_validation import BAD, GOOD, INVALID_RECORD, produce
from compat.tiered.support import LATEST, check_records, listed
from compat.transactions.transactional import values
from harness import ROOT
from harness.commands import moldau, moldau_json
from harness.registry import Registry
from harness.schema_registry import framed
from harness.share_consumer import ShareConsumer
from harness.topics import topic_metadata

PROPERTIES = {"log.retention.ms": "-1", "offsets.retention.minutes": str(2**31 - 1), "offsets.topic.num.partitions": "1",
              "transaction.state.log.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1"}


def released_node(context, folder, registry):
    with tarfile.open(ROOT / "tests/compat/released/format-6.tar.gz") as archive:
        archive.extractall(context.folder)
    node = context.new_broker(PROPERTIES | registry.key(), folder=folder)
    node.formatted = False
    return node


def check_topics(node):
    assert listed(node, "ledger", LATEST) == 20
    check_records(node, "ledger", 0, 20)
    assert positions(node, "billing") == {("ledger", 0): 15}
    assert moldau(node, "consume", "orders", "--decode", "--exit").stdout == '{"note":"x"}\n'
    assert produce(node, [framed(1, GOOD), framed(1, BAD)])[0] == INVALID_RECORD
    assert values(node, 0, topic="dlq.workers") == ["job 1"]


@pytest.mark.parametrize("stop", ["clean", "killed"])
def test_a_directory_of_format_6_opens_whole(context, stop):
    node = released_node(context, stop, Registry())
    for _ in range(2):  # the second start reads what the first has converted
        check_topics(node.start())
        assert shown(node, "ledger", "flush.messages")[0] == "1"
        assert [row["topic"] for row in deleted(node)] == ["payments"]
        assert moldau_json(node, "storage scrub")["damage"] == []
        node.stop()
    node.start()
    assert sorted(ShareConsumer(node, "workers", topic_metadata(node, "jobs")["topic_id"]).take()) == [2]
    moldau(node, "topic", "undelete", "payments")
    assert values(node, 0, topic="payments") == ["first", "open at the deletion"]
    assert positions(node, "auditing") == {("payments", 0): 1}


def test_a_backup_of_format_6_opens_whole(context):
    node = released_node(context, "empty", Registry()).start()
    moldau(node, "backup", "restore", context.folder / "store")
    check_topics(node)
