"""Valid requests of the share coordinator's APIs. Each variation gets a group of its own, whose state is compared afterwards."""
import random

from harness.share_state import ACKNOWLEDGED, ARCHIVED, AVAILABLE, call_state, state_batches, state_key, state_request
from pair import Row

PROPERTIES = {"share.coordinator.state.topic.num.partitions": "1", "share.coordinator.snapshot.update.records.per.snapshot": "5"}
# A fixed group id would carry state from one variation to the next.
GROUP_IDS = {"group_id": ("", None)}
# docs/reference/differences.md says what Moldau does with other values.
WRITE_VALUES = {"state_epoch": (-2, -1, 0, 1), "first_offset": (-1, 0, 6, 11), "last_offset": (9, 30, 1 << 62), "delivery_state": range(5)}


def prepare(side):
    side.known["topic"] = side.topic("sweep-share-state", 2)
    call_state(side.broker, "ReadShareGroupStateSummary", "any", side.known["topic"])


def request(side, name, **fields):
    return state_request(name, side.known["topic"], **fields)


def in_use(side, name, fence=1):
    side.prepare("InitializeShareGroupState", 0, request(side, name, state_epoch=1, start_offset=0))
    side.prepare("ReadShareGroupState", 0, request(side, name, leader_epoch=fence))
    side.prepare("WriteShareGroupState", 1, request(side, name, state_epoch=1, leader_epoch=fence, start_offset=1, delivery_complete_count=1,
                                                    state_batches=state_batches((1, 9, AVAILABLE, 1), (12, 12, ARCHIVED, 2))))


def after_random_writes(side, name):
    in_use(side, name)
    dice = random.Random(name)
    for _ in range(12):
        batches = [(first := dice.randrange(60), first + dice.randrange(9), dice.randrange(5), dice.randrange(4)) for _ in range(3)]
        side.prepare("WriteShareGroupState", 1, request(side, name, state_epoch=1, leader_epoch=1, start_offset=dice.randrange(-1, 12),
                                                        delivery_complete_count=dice.randrange(9), state_batches=state_batches(*batches)))
    return request(side, name, leader_epoch=1)


THEN = (("ReadShareGroupStateSummary", 1, request), ("ReadShareGroupState", 0, lambda side, name: request(side, name, leader_epoch=1)))


def rows(api, fence=1, values=None, **fields):
    def used(side, name):
        in_use(side, name, fence)
        return request(side, name, **fields)
    return [Row(api, used, GROUP_IDS | (values or {}), again=True, then=THEN, label="in use"),
            Row(api, lambda side, name: request(side, name, **fields), GROUP_IDS, again=True, then=THEN, label="not initialized")]


def keys(side, _):
    key = state_key("a:b", side.known["topic"])
    return {"key_type": 2, "coordinator_keys": [key, key[3:], key[:-1], key[:-1] + "-1", key + "9" * 10, "g:x:0", "g", ""]}


ROWS = [
    Row("FindCoordinator", keys, only=(4, 5, 6), plain=True, unequal={"key"}),
    *rows("InitializeShareGroupState", fence=0, state_epoch=2, start_offset=5),
    *rows("ReadShareGroupState", leader_epoch=2),
    *rows("WriteShareGroupState", values=WRITE_VALUES, state_epoch=1, leader_epoch=1, start_offset=1, delivery_complete_count=4,
          state_batches=state_batches((8, 11, ACKNOWLEDGED, 1))),
    *rows("DeleteShareGroupState"),
    *rows("ReadShareGroupStateSummary"),
    *[Row("ReadShareGroupState", after_random_writes, plain=True, then=THEN, label="random writes")] * 20,
]
