"""A node whose second log directory fails."""
from harness.admin_port import metrics
from harness.batches import batch
from harness.bodies import produce
from harness.client import call
from harness.topics import topic_metadata
from harness.waiting import wait_until
from recording import Scenario

STORAGE_ERROR = 56


class TwoDirectories:
    """A node with two log.dirs, and a topic with partitions in both. The second can be taken away, and comes back."""

    def __init__(self, context):
        self.context, self.topic, self.partitions = context, context.topic(), 6
        self.broker = context.new_broker({"log.flush.offset.checkpoint.interval.ms": "500", "offsets.topic.num.partitions": "2",
                                          "broker.heartbeat.interval.ms": "500"})
        self.second, self.aside = self.broker.folder / "data2", self.broker.folder / "aside"
        self.broker.properties["log.dirs"] = f"{self.broker.data},{self.second}"
        self.broker.start()
        s = Scenario(self.broker)
        s.topic(self.topic, self.partitions)
        assert self.refused() == {}
        self.there = {p for p in range(self.partitions) if (self.second / f"{self.topic}-{p}").exists()}
        assert 0 < len(self.there) < self.partitions, self.there

    def take_away(self):
        self.second.rename(self.aside)
        self.second.write_text("no directory\n")

    def give_back(self):
        self.second.unlink()
        self.aside.rename(self.second)

    def refused(self, topic=None):
        """The partitions that can't be written, with the error of each."""
        out = {}
        for p in range(self.partitions):
            answer = call(self.broker.port, "Produce", 9, produce(topic or self.topic, batch([b"v"], Scenario(self.broker).base_time), partition=p))
            if code := answer["responses"][0]["partition_responses"][0]["error_code"]:
                out[p] = code
        return out

    def described(self):
        answer = call(self.broker.port, "DescribeLogDirs", 4, {"topics": None})
        return {d["log_dir"]: (d["error_code"], sum(len(t["partitions"]) for t in d["topics"] if t["name"] == self.topic)) for d in answer["results"]}

    def offline(self):
        """(directories, replicas) as /metrics tells them."""
        seen = metrics(self.broker)
        return seen["kafka_log_logmanager_offlinelogdirectorycount"], seen["kafka_server_replicamanager_offlinereplicacount"]

    def leaderless(self):
        return {p["partition_index"] for p in topic_metadata(self.broker, self.topic)["partitions"] if p["leader_id"] == -1}

    def check(self, gone):
        theirs = self.there if gone else set()
        wait_until(lambda: set(self.refused()) == theirs, 60, lambda: f"{theirs} to be refused, not {self.refused()}")
        wait_until(lambda: self.leaderless() == theirs, 60, lambda: f"{theirs} to be without a leader, not {self.leaderless()}")
        row = (STORAGE_ERROR, 0) if gone else (0, len(self.there))
        assert self.described() == {str(self.broker.data): (0, self.partitions - len(self.there)), str(self.second): row}, self.described()
        if self.broker.kind == "moldau":
            assert set(self.refused().values()) <= {STORAGE_ERROR}, self.refused()
            assert self.offline() == (int(gone), len(theirs)), (self.offline(), theirs)
