"""released/README.md says what commit 90cff96c has written."""
import json
import tarfile

import pytest
from compat.tiered.support import LATEST, check_records, listed, local_bases, value, write
from compat.transactions.transactional import values
from harness import ROOT
from harness.commands import moldau_json
from harness.coordinators import committed
from harness.registry import Registry, record

PROPERTIES = {"log.retention.ms": "-1", "offsets.retention.minutes": str(2**31 - 1), "offsets.topic.num.partitions": "1",
              "transaction.state.log.num.partitions": "1"}
LEDGER_ENDS = {0: 18, 1: 8, 2: 8}  # by partition
ONLY_IN_JOURNAL = 3  # the last records of each partition


def released_node(context, stop, properties):
    with tarfile.open(ROOT / "tests/compat/released/format-5.tar.gz") as archive:
        archive.extractall(context.folder)
    node = context.new_broker(PROPERTIES | properties, folder=stop)
    node.formatted = False
    return node


def check_ledger(node):
    for partition, end in LEDGER_ENDS.items():
        assert listed(node, "ledger", LATEST, partition) == end
        check_records(node, "ledger", 0, end, partition)


@pytest.mark.parametrize("stop", ["clean", "killed"])
def test_a_directory_of_format_5_opens_whole(context, stop):
    registry = Registry()
    node = released_node(context, stop, registry.key())
    for _ in range(2):  # the second start reads what the first has converted
        check_ledger(node.start())
        check_records(node, "orders", 0, 25)
        assert values(node, 0, topic="payments") == ["first", "third"]
        assert committed(node, "billing", "orders", 1) == {0: 20}
        assert registry.call("GET", "subjects") == ["orders-value", "payments-value"]
        assert registry.call("GET", "subjects", "orders-value", "versions") == [1, 2]
        assert json.loads(registry.call("GET", "schemas", "ids", 2)["schema"]) == record("Order", "id", "note")
        assert registry.call("GET", "schemas", "ids", 3)["schemaType"] == "PROTOBUF"
        assert moldau_json(node, "storage scrub")["damage"] == []
        node.stop()
    node.start()
    assert registry.register("ledger-value", record("Entry", "id")) == 4
    write(node, "ledger", LEDGER_ENDS[0], LEDGER_ENDS[0] + 1)
    check_records(node, "ledger", 0, LEDGER_ENDS[0] + 1)


@pytest.mark.parametrize("journal_bytes", [0, 1 << 20])  # neither is the size of the file
def test_a_journal_of_format_5_is_replayed(context, journal_bytes):
    node = released_node(context, "killed", {"moldau.journal.bytes": str(journal_bytes)})
    assert local_bases(node, "ledger") == [0, 10]
    for partition, end in LEDGER_ENDS.items():
        lost = [offset for offset in range(end) if value(offset) not in node.log_bytes("ledger", partition)]
        assert lost == list(range(end - ONLY_IN_JOURNAL, end))
    for _ in range(2):  # the second start is without the old journal
        check_ledger(node.start())
        node.kill9()
