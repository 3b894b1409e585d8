"""What a broker must still report when it reads only the partitions that have changed, in sessions and in repeated full fetches."""
from harness.acls import EVERY_ACL, acl, add_users, count_acls, create_acls, log_in
from harness.batches import batch, read_batches
from harness.bodies import fetch, produce
from harness.bodies_admin import delete_records
from harness.cases import case
from harness.client import Connection
from harness.waiting import wait_until
from recording import Scenario

OFFSET_OUT_OF_RANGE, UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER = 1, 3, 6
TOPIC_AUTHORIZATION_FAILED, UNKNOWN_LEADER_EPOCH, UNKNOWN_TOPIC_ID = 29, 75, 100
LONGER_THAN_THE_CASE_MS = 600_000


class Topic:
    def __init__(self, broker, name, partitions=1):
        self.admin, self.name = Scenario(broker), name
        self.id = self.admin.topic(name, partitions)

    def append(self, *partitions):
        """One batch of one record for each."""
        for partition in partitions:
            request = produce(self.name, batch([b"x" * 100], self.admin.base_time), partition=partition)
            response = self.admin.connection.call("Produce", 9, request)
            assert response["responses"][0]["partition_responses"][0]["error_code"] == 0, response

    def delete_records(self, partition, before):
        response = self.admin.connection.call("DeleteRecords", 2, delete_records(self.name, (partition, before)))
        assert response["topics"][0]["partitions"][0]["low_watermark"] == before, response

    def delete(self):
        self.admin.connection.call("DeleteTopics", 6, {"topics": [{"name": self.name}], "timeout_ms": 30000})
        self.admin.until_gone(self.name)


class Consumer:
    """Fetches one topic on one connection. A result maps each listed partition to its data."""

    def __init__(self, topic, version=12, session=True, connection=None):
        self.topic, self.version = topic, version
        self.connection = connection or Connection(topic.admin.broker.port)
        self.session_id, self.epoch = 0, 0 if session else -1

    def send(self, partitions=(), offset=0, **options):
        self.connection.send("Fetch", self.version, fetch(self.topic.name, offset, topic_id=self.topic.id, partitions=partitions,
                                                          session_id=self.session_id, session_epoch=self.epoch, **options))

    def receive(self):
        response = self.connection.receive()
        assert response["error_code"] == 0, response
        if self.epoch >= 0:
            assert response["session_id"] != 0, response
            self.session_id, self.epoch = response["session_id"], self.epoch + 1
        return {data["partition_index"]: data for topic in response["responses"] for data in topic["partitions"]}

    def fetch(self, partitions=(), offset=0, **options):
        self.send(partitions, offset, **options)
        return self.receive()

    def go_idle(self):
        """Lets the session wait in vain, twice."""
        for _ in range(2):
            assert self.fetch(wait_ms=5) == {}


def field(result, name):
    return {partition: data[name] for partition, data in result.items()}


def errors(result):
    return field(result, "error_code")


def offsets(result):
    """The base offsets of the whole batches of the partitions that have any."""
    found = {partition: [b["base_offset"] for b in read_batches(data["records"] or b"") if "base_offset" in b]
             for partition, data in result.items()}
    return {partition: bases for partition, bases in found.items() if bases}


@case()
def a_session_serves_partitions_left_over_by_max_bytes_in_turn(context):
    topic = Topic(context.broker, context.topic(), 3)
    consumer = Consumer(topic)
    consumer.fetch((0, 1, 2))
    consumer.go_idle()
    topic.append(0, 1, 2)
    result = consumer.fetch(max_bytes=1)
    assert field(result, "high_watermark") == {0: 1, 1: 1, 2: 1}
    assert offsets(result) == {0: [0]}
    for partition in (1, 2, 0, 1):
        result = consumer.fetch(max_bytes=1, wait_ms=LONGER_THAN_THE_CASE_MS)
        assert (list(result), offsets(result)) == ([partition], {partition: [0]})
    assert list(offsets(consumer.fetch())) == [2, 0, 1]


@case()
def a_session_returns_records_until_the_offset_moves(context):
    topic = Topic(context.broker, context.topic(), 2)
    topic.append(0, 0)
    for version in (12, 17):
        consumer = Consumer(topic, version)
        assert offsets(consumer.fetch((0, 1))) == {0: [0, 1]}
        assert offsets(consumer.fetch(wait_ms=LONGER_THAN_THE_CASE_MS)) == {0: [0, 1]}
        assert offsets(consumer.fetch((0,), partition_max_bytes=1)) == {0: [0]}
        assert consumer.fetch((0,), 2) == {}
        consumer.go_idle()
        assert offsets(consumer.fetch((0,), 1, wait_ms=LONGER_THAN_THE_CASE_MS)) == {0: [1]}
        assert consumer.fetch(forgotten=(0,)) == {}
        assert field(consumer.fetch((0,), 2), "high_watermark") == {0: 2}


@case()
def an_idle_session_reports_a_new_log_start_and_repeats_errors(context):
    topic = Topic(context.broker, context.topic(), 2)
    topic.append(0, 0, 0, 1, 1, 1)
    consumer = Consumer(topic)
    consumer.fetch((0, 1), 3)
    consumer.go_idle()
    topic.delete_records(1, 2)
    assert field(consumer.fetch(), "log_start_offset") == {1: 2}
    for position, error in (({"offset": 1}, OFFSET_OUT_OF_RANGE), ({"offset": 3, "leader_epoch": 9}, UNKNOWN_LEADER_EPOCH)):
        consumer.go_idle()
        assert errors(consumer.fetch((1,), **position)) == {1: error}
        assert errors(consumer.fetch(wait_ms=LONGER_THAN_THE_CASE_MS)) == {1: error}
        assert field(consumer.fetch((1,), 3), "high_watermark") == {1: 3}
    assert errors(consumer.fetch((0,), 4)) == {0: OFFSET_OUT_OF_RANGE}
    topic.append(0)
    assert field(consumer.fetch(), "high_watermark") == {0: 4}


@case()
def a_waiting_session_adds_up_min_bytes_on_a_new_connection(context):
    topic = Topic(context.broker, context.topic(), 4)
    consumer = Consumer(topic)
    consumer.fetch((0, 1, 2, 3))
    consumer.go_idle()
    consumer.connection.close()
    consumer.connection = Connection(context.broker.port)
    topic.append(1)
    assert offsets(consumer.fetch(min_bytes=400, wait_ms=5)) == {1: [0]}
    consumer.send(min_bytes=400, wait_ms=LONGER_THAN_THE_CASE_MS)  # a batch has 170 bytes
    topic.append(2, 3)
    assert offsets(consumer.receive()) == {1: [0], 2: [0], 3: [0]}


@case()
def a_batch_that_does_not_fit_ends_the_wait_for_min_bytes(context):
    topic = Topic(context.broker, context.topic(), 3)
    topic.append(0, 1, 2)
    for other in (1, 2):  # on another lane, and on the same one
        response = Consumer(topic).fetch((0, other), min_bytes=300, max_bytes=300, wait_ms=LONGER_THAN_THE_CASE_MS)
        assert offsets(response)[0] == [0] and not response[other]["records"]


@case()
def repeated_full_fetches_see_every_change(context):
    for version, unknown in ((12, UNKNOWN_TOPIC_OR_PARTITION), (15, UNKNOWN_TOPIC_ID)):
        topic = Topic(context.broker, context.topic(f"v{version}"), 3)
        consumer = Consumer(topic, version, session=False)
        for _ in range(3):
            assert field(consumer.fetch((0, 1, 2), wait_ms=5), "high_watermark") == {0: 0, 1: 0, 2: 0}
        consumer.send((0, 1, 2), wait_ms=LONGER_THAN_THE_CASE_MS)
        topic.append(1)
        assert offsets(consumer.receive()) == {1: [0]}
        assert list(consumer.fetch((2, 1))) == [2, 1]
        topic.append(0, 2)  # the last request did not have partition 0
        for order in ((0, 1, 2), (1, 2, 0), (2, 0, 1)):
            result = consumer.fetch(order, max_bytes=1)
            assert (tuple(result), offsets(result)) == (order, {order[0]: [0]})
        assert offsets(consumer.fetch((0, 1, 2), 1, wait_ms=5)) == {}
        topic.delete_records(2, 1)
        assert field(consumer.fetch((0, 1, 2), 1), "log_start_offset") == {0: 0, 1: 0, 2: 1}
        topic.delete()
        assert errors(consumer.fetch((0, 1, 2), 1)) == dict.fromkeys((0, 1, 2), unknown)


@case()
def fetches_by_name_follow_a_topic_that_is_created_again(context):
    topic = Topic(context.broker, context.topic())
    session, sessionless = Consumer(topic), Consumer(topic, session=False)
    session.fetch((0,))
    session.go_idle()
    sessionless.fetch((0,), wait_ms=5)
    topic.delete()
    topic = Topic(context.broker, context.topic())
    topic.append(0)
    assert offsets(session.fetch(wait_ms=LONGER_THAN_THE_CASE_MS)) == {0: [0]}
    assert offsets(sessionless.fetch((0,), wait_ms=LONGER_THAN_THE_CASE_MS)) == {0: [0]}
    assert session.fetch((0,), 1) == {}
    session.go_idle()
    session.send(wait_ms=LONGER_THAN_THE_CASE_MS)
    topic.delete()
    assert errors(session.receive())[0] in (UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER)


@case()
def idle_fetches_notice_that_an_acl_is_revoked_and_granted_again(context):
    broker = add_users(context.new_broker(), ["alice"]).start()
    topic = Topic(broker, context.topic())
    grant = [acl("alice", "Read", "Topic", topic.name)]
    create_acls([broker.port], grant)
    session = Consumer(topic, 17, connection=log_in(broker.users_port, "alice"))
    sessionless = Consumer(topic, session=False, connection=log_in(broker.users_port, "alice"))
    assert errors(session.fetch((0,))) == {0: 0}
    session.go_idle()
    for _ in range(2):
        assert errors(sessionless.fetch((0,), wait_ms=5)) == {0: 0}
    topic.admin.connection.call("DeleteAcls", 3, {"filters": [EVERY_ACL]})
    wait_until(lambda: count_acls(broker.port) == 0, 30, "the ACL to be gone")
    for _ in range(2):
        for result in (session.fetch(), sessionless.fetch((0,))):
            assert (errors(result), offsets(result)) == ({0: TOPIC_AUTHORIZATION_FAILED}, {})
        topic.append(0)
    create_acls([broker.port], grant)
    assert offsets(session.fetch()) == offsets(sessionless.fetch((0,))) == {0: [0, 1]}
