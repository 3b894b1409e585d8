"""A transactional producer of raw requests. Unlike a client library, it talks to one chosen broker and has no timeouts of its own."""
from .batches import TRANSACTIONAL, batch
from .bodies import produce
from .client import call
from .waiting import wait_until

# NOT_LEADER_OR_FOLLOWER, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR, NOT_ENOUGH_REPLICAS, CONCURRENT_TRANSACTIONS
RETRIABLE = (6, 14, 15, 16, 19, 51)


class RawProducer:
    """Uses transaction.version 2. `broker` is the coordinator and leads partition 0 of the topic; assign another after a failover."""

    retriable = RETRIABLE

    def __init__(self, broker, name, topic, timeout_ms=600_000):
        self.broker, self.name, self.topic = broker, name, topic
        self._request("FindCoordinator", 3, {"key": name, "key_type": 1})
        self._adopt(self._request("InitProducerId", 5, {"transactional_id": name, "transaction_timeout_ms": timeout_ms}))

    def send(self, value, timestamp=0):
        records = batch([value], timestamp, attributes=TRANSACTIONAL, base_sequence=self.sequence, **self.ids)
        self._request("Produce", 12, produce(self.topic, records, transactional_id=self.name),
                      lambda response: response["responses"][0]["partition_responses"][0])
        self.sequence += 1

    def commit_offset(self, group, offset):
        self._request("FindCoordinator", 3, {"key": group})
        topics = [{"name": self.topic, "partitions": [{"partition_index": 0, "committed_offset": offset}]}]
        self._request("TxnOffsetCommit", 5, {"transactional_id": self.name, "group_id": group, "topics": topics, **self.ids},
                      lambda response: response["topics"][0]["partitions"][0])

    def end(self, commit):
        self._adopt(self._request("EndTxn", 5, {"transactional_id": self.name, "committed": commit, **self.ids}))

    def _adopt(self, response):
        self.ids, self.sequence = {key: response[key] for key in ("producer_id", "producer_epoch")}, 0

    def _request(self, api, version, body, result_of=lambda response: response):
        def attempt():
            result = result_of(call(self.broker.port, api, version, body))
            return None if result["error_code"] in self.retriable else result
        result = wait_until(attempt, 60, f"{api} of {self.name}")
        assert result["error_code"] == 0, (api, result)
        return result
