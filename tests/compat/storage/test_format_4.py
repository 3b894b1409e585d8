"""released/README.md says what commit e0d92c8 has written."""
import tarfile

import pytest
from compat.mirror.mirroring import sources
from compat.tiered.support import EARLIEST, LATEST, check_records, listed
from harness import ROOT
from harness.commands import moldau_json, receive, send


@pytest.mark.parametrize("stop", ["clean", "killed"])
def test_a_directory_of_format_4_opens_whole(context, stop):
    with tarfile.open(ROOT / "tests/compat/released/format-4.tar.gz") as archive:
        archive.extractall(context.folder)
    node = context.new_broker(sources(context) | {"log.retention.ms": "-1"}, folder=stop)
    node.formatted = False
    offsets = {"orders": (0, 50), "ledger": (0, 40), "trimmed": (25, 45), "damaged": (20, 45), "copied": (0, 20), "moved": (0, 20)}
    for _ in range(2):  # the second start reads the header sums that the first scrub has added
        node.start()
        for topic, (start, end) in offsets.items():
            check_records(node, topic, start, end)
        assert listed(node, "trimmed", EARLIEST) == 25
        assert dict(line.split() for line in receive(node, "prices", form="%k %s\\n")) == {f"k{n % 5}": str(n) for n in range(95, 100)}
        damage = moldau_json(node, "storage scrub", code=1)["damage"]
        assert [(d["topic"], d["first_offset"], d["last_offset"]) for d in damage] == [("damaged", 10, 19)]
        node.stop()
    node.start()
    assert {mirror["name"] for mirror in moldau_json(node, "mirror list")} == {"old", "done"}
    end = listed(node, "moved", LATEST)
    send(node, "moved", ["local"])
    assert listed(node, "moved", LATEST) == end + 1
