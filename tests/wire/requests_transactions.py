"""Valid requests of the transaction APIs, in each state of a transaction. A row whose request is already invalid shows the order of
the checks, because each variation adds a second mistake."""
from harness.batches import TRANSACTIONAL, batch
from harness.bodies import fetch, produce
from harness.bodies_groups import fetch as offset_fetch
from harness.coordinators import coordinator_is_ready, ready
from harness.waiting import wait_until
from pair import Row

PROPERTIES = {"offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3"}
TOPIC = "sweep-txn"
TIMEOUT_MS = 900_000
UNUSED_ID = 1 << 40
# Small ids could belong to a producer on one side only.
PRODUCER_IDS = dict.fromkeys(("producer_id", "v3_and_below_producer_id"), (-(1 << 63), -2, -1, UNUSED_ID, (1 << 63) - 1))


def prepare(side):
    side.known["topic"] = side.topic(TOPIC, 2)
    coordinator_is_ready(side)
    ready(side, "sweep")
    for state in (empty, ongoing, committed):
        state(side, f"listed-{state.__name__}")


def checked(side, api, version, body):
    response = side.prepare(api, version, body)
    assert response["error_code"] == 0, response
    return response


def settled(side, name):
    """A DescribeTransactions request, once the markers are written."""
    request = {"transactional_ids": [name]}
    wait_until(lambda: not side.prepare("DescribeTransactions", 0, request)["transaction_states"][0]["transaction_state"].startswith("Prepare"),
               30, f"the markers of {name}")
    return request


# Each state returns the fields that name its producer.

def unknown(side, name):
    return {"transactional_id": name, "producer_id": UNUSED_ID, "producer_epoch": 1}


def empty(side, name):
    """At epoch 1, so that the variations have an older and a newer epoch."""
    for _ in range(2):
        given = checked(side, "InitProducerId", 5, {"transactional_id": name, "transaction_timeout_ms": TIMEOUT_MS})
    side.known[name] = {"transactional_id": name, "producer_id": given["producer_id"], "producer_epoch": given["producer_epoch"]}
    return side.known[name]


def ongoing(side, name, topic=TOPIC):
    producer = empty(side, name)
    side.prepare("AddPartitionsToTxn", 3, add(producer, topic, [0]))
    return producer


def with_group(side, name):
    producer = empty(side, name)
    checked(side, "AddOffsetsToTxn", 4, {**producer, "group_id": name})
    return producer


def committed(side, name, commit=True):
    """With an epoch bump: the producer's epoch is 2, and 1 is that of a retry."""
    producer = ongoing(side, name)
    bumped = checked(side, "EndTxn", 5, {**producer, "committed": commit})
    settled(side, name)
    return {**producer, "producer_epoch": bumped["producer_epoch"]}


def aborted(side, name):
    return committed(side, name, commit=False)


def fenced(side, name):
    return {**empty(side, name), "producer_epoch": 0}


def init(producer):
    return {**producer, "transaction_timeout_ms": TIMEOUT_MS}


def add(producer, topic=TOPIC, partitions=(0, 1)):
    fields = {**producer, "topics": [{"name": topic, "partitions": list(partitions)}]}
    return {"transactions": [fields], **{f"v3_and_below_{key}": value for key, value in fields.items()}}


def verify(producer):
    return {"transactions": [{**add(producer)["transactions"][0], "verify_only": True}]}


def add_offsets(producer):
    return {**producer, "group_id": "sweep"}


def commit(producer):
    return {**producer, "committed": True}


def abort(producer):
    return {**producer, "committed": False}


def rows(api, request, states, **options):
    """A row for each state. Each variation gets a transactional id of its own, whose state is compared afterwards."""
    return [Row(api, lambda side, name, state=state: request(state(side, name)), PRODUCER_IDS, again=True,
                label=f"{request.__name__}, {state.__name__}", then=(("DescribeTransactions", 0, settled),), **options) for state in states]


def offsets(state):
    def body(side, name):
        return {**state(side, name), "group_id": name, "topics": [{"name": TOPIC, "topic_id": side.known["topic"], "partitions": [
            {"partition_index": 0, "committed_offset": 7, "committed_leader_epoch": 0, "committed_metadata": "m"}]}]}
    return body


def offsets_after_commit(side, name):
    side.prepare("EndTxn", 4, commit(side.known[name]))
    settled(side, name)
    return offset_fetch(7, name, None, stable=True)


def marker(side, name):
    """Aborts a transaction that has one record, in a topic of its own."""
    side.topic(name)
    producer = ongoing(side, name, name)
    ids = {"producer_id": producer["producer_id"], "producer_epoch": producer["producer_epoch"]}
    records = batch([b"v"], side.base_time, attributes=TRANSACTIONAL, base_sequence=0, **ids)
    written = side.prepare("Produce", 11, produce(name, records, transactional_id=name))
    assert written["responses"][0]["partition_responses"][0]["error_code"] == 0, written
    return {"markers": [{**ids, "transaction_result": False, "coordinator_epoch": 5, "topics": [{"name": name, "partition_indexes": [0]}]}]}


# The listings are first, while there are few transactional ids. InitProducerId is last, because its variations create the ids that are
# unknown in the other rows.
ROWS = [
    Row("FindCoordinator", lambda side, _: {"key": "sweep", "key_type": 1, "coordinator_keys": ["sweep", "other"]}, {"key_type": (1,)},
        only=range(1, 7)),
    Row("DescribeTransactions", lambda side, _: {"transactional_ids": ["listed-ongoing", "listed-empty", "listed-committed"]}),
    Row("ListTransactions", lambda side, _: {"state_filters": ["Ongoing", "CompleteCommit"], "transactional_id_pattern": "listed-.*"}),
    Row("ListTransactions", lambda side, _: {"state_filters": ["Strange", "Empty"], "transactional_id_pattern": "("}, label="invalid filters"),
    Row("ListTransactions", lambda side, _: {"producer_id_filters": [side.known["listed-empty"]["producer_id"]]},
        {"producer_id_filters": ([-1], [UNUSED_ID, UNUSED_ID], []), "duration_filter": (-2, 3_600_000)}, label="by producer"),
    *rows("AddPartitionsToTxn", add, (empty, committed, fenced)),
    *rows("AddPartitionsToTxn", verify, (empty, ongoing), only=(4, 5)),
    *rows("AddOffsetsToTxn", add_offsets, (empty, unknown)),
    Row("TxnOffsetCommit", offsets(with_group), PRODUCER_IDS, again=True, then=(("OffsetFetch", 7, offsets_after_commit),)),
    *(Row("TxnOffsetCommit", offsets(state), PRODUCER_IDS, again=True, label=state.__name__) for state in (empty, unknown)),
    *rows("EndTxn", commit, (ongoing, empty, committed, aborted)),
    *rows("EndTxn", abort, (ongoing, empty, committed, aborted), only=(1, 4, 5)),
    Row("WriteTxnMarkers", marker, PRODUCER_IDS, again=True, then=(("Fetch", 12, lambda side, name: fetch(name, isolation=1)),)),
    *rows("InitProducerId", init, (unknown, empty, ongoing, committed), only=range(6)),
]
