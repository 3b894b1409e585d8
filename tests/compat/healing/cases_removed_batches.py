"""`moldau storage removed` reads the batches that were taken out of a log."""
import json

from harness.batches import TRANSACTIONAL, batch
from harness.broker import MOLDAU
from harness.cases import case
from harness.commands import lines, moldau
from harness.processes import run
from harness.topics import create_on


def removed(*arguments, code=0):
    done = run([MOLDAU, "storage", "removed", *arguments])
    assert done.returncode == code, done
    return done


@case()
def removed_batches_can_be_produced_again(context):
    node = context.new_broker().start()
    create_on(node, "orders", [1])
    for value in (b"k=first", b"k=second", b"k=third", b"k=\xff"):
        moldau(node, "produce", "orders", "--key-separator", "=", "--compression", "none", input=value)
    written = lines(node, "orders", "--exit")
    node.kill9()
    node.make_crash_unclean()
    node.tear_second_batch("orders")
    node.start()

    [file] = json.loads(removed(node.data, "--format", "json").stdout)
    assert (file["first_offset"], file["last_offset"], file["records"], file["cause"]) == (2, 3, 2, "damage")
    assert removed(file["file"], "--records", "-f", "%t %p %o\\n").stdout == "orders 0 2\norders 0 3\n"
    printed = removed(node.data / "orders-0", "--records", "--format", "json").stdout
    assert [json.loads(line) for line in printed.splitlines()] == written[2:]
    moldau(node, "produce", "orders", "--input", "json", input=printed.encode())
    assert lines(node, "orders", "--exit")[1:] == [record | {"offset": record["offset"] - 1} for record in written[2:]]


@case()
def removed_batches_name_damage_and_open_transactions(context):
    folder = context.folder / "orders-0"
    folder.mkdir(parents=True)
    assert json.loads(removed(folder, "--format", "json").stdout) == []
    assert "cannot read" in removed(folder / "absent", code=1).stderr
    removed(folder, "--fields", "key", code=2)

    (folder / f"removed-1767225600000-{0:020}-whole.truncated.batches").write_bytes(
        batch([b"a"]) + batch([b"b"], base_offset=1, crc=0) + batch([b"c"], base_offset=2, gzip=True)
        + batch([b"d"], base_offset=3, producer_id=7, producer_epoch=0, base_sequence=0, attributes=TRANSACTIONAL) + b"torn")
    done = removed(folder, "--records", code=1)
    assert done.stdout.split() == ["a", "c"]
    assert f"{len(batch([b'b'])) + 4} of" in done.stderr and "1 of transactions whose outcome is not in these files" in done.stderr
    assert removed(folder, "--records", "--isolation", "read_uncommitted", code=1).stdout.split() == ["a", "c", "d"]
    [file] = json.loads(removed(folder, "--format", "json", code=1).stdout)
    assert (file["cause"], file["removed_at"], file["undecided"]) == ("truncation", "2026-01-01T00:00:00.000Z", 1)
