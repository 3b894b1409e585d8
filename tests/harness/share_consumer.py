"""A member of a share group that sends raw ShareFetch and ShareAcknowledge requests."""
from .bodies_admin import SET, alter, describe
from .client import Connection
from .coordinators import coordinator
from .waiting import wait_until

GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)
GROUP_RESOURCE = 32
CLOSE = -1  # the epoch that ends a session
RECORD_LIMIT = {"share_acquire_mode": 1}
ONLY_RENEW = {"is_renew_ack": True, "max_wait_ms": 0, "min_bytes": 0, "max_bytes": 0, "max_records": 0}


def configure_group(nodes, group, values):
    """Returns when each node has the values."""
    response = nodes[0].call("IncrementalAlterConfigs", 1, alter(GROUP_RESOURCE, group, *((SET, *item) for item in values.items())))
    assert response["responses"][0]["error_code"] == 0, response

    def shown(node):
        configs = node.call("DescribeConfigs", 4, describe(GROUP_RESOURCE, group, list(values)))["results"][0]["configs"]
        return {config["name"]: config["value"] for config in configs} == values
    wait_until(lambda: all(map(shown, nodes)), 30, f"{values} of {group}")


def create_share_group(nodes, group, topic, values=None):
    """A group that starts at the earliest offset. Its state exists once a member is assigned the topic. `nodes`: by id, from 1."""
    configure_group(nodes, group, {"share.auto.offset.reset": "earliest", **(values or {})})
    body = {"group_id": group, "member_id": "founder", "member_epoch": 0, "subscribed_topic_names": [topic]}

    def assigned():
        response = nodes[coordinator(nodes[0], group) - 1].call("ShareGroupHeartbeat", 1, body)
        body["member_epoch"] = response["member_epoch"]
        return response["assignment"] and response["assignment"]["topic_partitions"]
    wait_until(assigned, 60, f"an assignment in {group}")


def partitions_of(response):
    return [partition for topic in response["responses"] for partition in topic["partitions"]]


def deliveries(response):
    """Delivery counts by offset."""
    return {offset: each["delivery_count"] for partition in partitions_of(response) for each in partition["acquired_records"]
            for offset in range(each["first_offset"], each["last_offset"] + 1)}


class ShareConsumer:
    """A batch of acknowledgements is (first offset, last offset, type, ...). Keyword arguments replace fields of the request."""

    def __init__(self, node, group, topic_id, member="m", partitions=(0,)):
        self.connection = Connection(node.port)
        self.names = {"group_id": group, "member_id": member}
        self.topic_id, self.partitions = topic_id, partitions
        self.epoch = 0

    def acknowledge_body(self, *batches, **fields):
        encoded = [{"first_offset": first, "last_offset": last, "acknowledge_types": types} for first, last, *types in batches]
        partitions = [{"partition_index": index, "acknowledgement_batches": encoded} for index in self.partitions]
        return {**self.names, "share_session_epoch": self.epoch, "topics": [{"topic_id": self.topic_id, "partitions": partitions}], **fields}

    def fetch_body(self, *batches, **fields):
        return {"max_wait_ms": 50, "min_bytes": 1, "max_records": 500, "batch_size": 500, **self.acknowledge_body(*batches, **fields)}

    def call(self, api, body, version=2):
        response = self.connection.call(api, version, body)
        if response["error_code"] == 0:
            self.epoch = body["share_session_epoch"] + 1
        return response

    def fetch(self, *batches, **fields):
        return self.call("ShareFetch", self.fetch_body(*batches, **fields))

    def acknowledge(self, *batches, **fields):
        return self.call("ShareAcknowledge", self.acknowledge_body(*batches, **fields))

    def receive(self, **fields):
        """The first response that has records."""
        response = {}

        def has_records():
            response.update(self.fetch(**fields))
            assert response["error_code"] == 0, response
            return deliveries(response)
        wait_until(has_records, 45, lambda: f"records: {response}")
        return response

    def take(self, **fields):
        return deliveries(self.receive(**fields))

    def confirm(self, *batches, **fields):
        response = self.acknowledge(*batches, **fields)
        assert [partition["error_code"] for partition in partitions_of(response)] == [0], response
