"""`moldau topic trim`."""
import time

from harness.batches import batch
from harness.cases import case
from harness.commands import moldau_json, receive
from harness.topics import append

HOUR_MS = 3_600_000


@case()
def topic_trim_deletes_before_an_offset_or_a_time(context):
    node, topic, now = context.broker, context.topic(), int(time.time() * 1000)
    moldau_json(node, f"topic create {topic} -p 2")
    for hours in range(5, 0, -1):
        append(node, topic, batch([b"v"], now - hours * HOUR_MS))
    append(node, topic, batch([b"v"], now), partition=1)

    def trim(options):
        return [(p["old_start"], p["new_start"]) for p in moldau_json(node, f"topic trim {topic} {options}")]
    assert trim("--before end --dry-run") == [(0, 5), (0, 1)]
    assert "nothing was deleted" in moldau_json(node, f"topic trim {topic} --before 2", code=1)
    assert trim("--before 1 -p 0") == [(0, 1)]
    assert trim("--before 0") == [(1, 1), (0, 0)]
    assert trim(f"--before @{now - 3 * HOUR_MS}") == [(1, 2), (0, 0)]
    assert trim("--before -1h30m") == [(2, 4), (0, 0)]
    assert trim("--before -1m") == [(4, 5), (0, 0)]
    assert len(receive(node, topic)) == 1


@case()
def topic_trim_refuses_what_it_cannot_do(context):
    node, topic = context.broker, context.topic()
    moldau_json(node, f"topic create {topic} -c cleanup.policy=compact")
    moldau_json(node, f"topic create {topic}-plain")
    assert "cleanup.policy" in moldau_json(node, f"topic trim {topic} --before end --dry-run", code=1)
    assert "no partition 7" in moldau_json(node, f"topic trim {topic}-plain --before end -p 7", code=1)
    assert f"{topic}-none" in moldau_json(node, f"topic trim {topic}-none --before end", code=1)
    for options in ("", "--before -1", "--before yesterday", "--before 99999999999999999999"):
        assert "--before" in moldau_json(node, f"topic trim {topic}-plain {options}", code=2)
