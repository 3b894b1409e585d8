"""Transactions and every kind of group on one topic, with a check of all that they have seen."""
import pathlib

from compat.migration.queue_load import QueueLoad
from harness import ROOT, rdkafka
from harness.commands import txn
from harness.processes import Process
from harness.rdkafka import read_to_end
from harness.waiting import wait_until
from kafka import kafka

MIGRATION_LOAD = ROOT / "tests/compat/java/MigrationLoad.java"
TOPIC, PARTITIONS = "orders", 3
GROUPS = ("classic", "consumer")  # each is named after its protocol


class Applications:
    """The clients of MigrationLoad.java, and a producer of librdkafka whose transaction stays open while a node is replaced."""

    def __init__(self, context, cluster, groups, queues):
        self.queues = QueueLoad(context, cluster, TOPIC, PARTITIONS) if queues else None
        self.cluster, self.groups, self.round = cluster, groups, 0
        self.file = context.folder / "events"
        self.file.touch()
        self.java = Process(kafka.java(str(MIGRATION_LOAD), [cluster.bootstrap, self.file, TOPIC, PARTITIONS, *groups]), context.folder / "java.log")
        self.holder = rdkafka.producer(cluster, transactional_id="holder", transaction_timeout_ms=600_000, log_level=0)
        self.holder.init_transactions(120)
        self.held_and_committed = []
        self._wait_for_progress()

    def events(self, *kinds):
        assert self.java.exit_code in (None, 0), self.java.output()[-3000:]
        lines = self.file.read_text().rpartition("\n")[0].splitlines()
        return [fields for fields in map(str.split, lines) if fields[0] in kinds]

    def _wait_for_progress(self):
        """Until this round has a commit and an abort, and its consumers have read a record of this round from each partition."""
        def missing():
            events = [fields for fields in self.events("committed", "aborted", "read") if fields[1] == str(self.round)]
            new = {fields[2] for fields in events if fields[0] == "committed"}
            seen = {fields[0] for fields in events} | {(f[2], int(f[3])) for f in events if f[0] == "read" and f[5] in new}
            return {"committed", "aborted", *((group, p) for group in self.groups for p in range(PARTITIONS))} - seen
        wait_until(lambda: not missing(), 180, lambda: f"round {self.round} lacks {missing()}: {self.java.output()[-2000:]}")
        if self.queues:
            self.queues.wait_for([self.events("committed")[-1][2]])

    def note_kafka_resigns(self, resigns):
        flag = pathlib.Path(f"{self.file}.kafka")
        if resigns:
            flag.touch()
        else:
            flag.unlink(missing_ok=True)

    def open_transaction(self):
        self.holder.begin_transaction()
        for partition in range(PARTITIONS):
            self.holder.produce(TOPIC, f"held-{self.round}", partition=partition)
        assert self.holder.flush(120) == 0

    def end_transaction(self, commit):
        assert txn(self.cluster, "describe holder --timeout 60")[0][0]["state"] == "Ongoing"
        if commit:
            self.holder.commit_transaction(120)
            self.held_and_committed.append(f"held-{self.round}")
        else:
            self.holder.abort_transaction(120)
        self.next_round()

    def next_round(self):
        """The members that lived through this round must go on. New members then start at the committed offsets."""
        self._wait_until_read(self.events("committed")[-1][2])
        self.round += 1
        with open(f"{self.file}.round", "a") as file:
            file.write(".")
        self._wait_for_progress()

    def _wait_until_read(self, value):
        def readers():
            return {(fields[2], fields[3]) for fields in self.events("read") if fields[5] == value}
        wait_until(lambda: len(readers()) == len(self.groups) * PARTITIONS, 180, lambda: f"{value} was read only by {readers()}")

    def stop(self):
        pathlib.Path(f"{self.file}.stop").touch()
        assert self.java.wait(180) == 0, self.java.output()[-3000:]

    def check(self):
        committed = [fields[2] for fields in self.events("committed")]
        if self.queues:
            self.queues.check(committed + self.held_and_committed)
        for partition in range(PARTITIONS):
            log = self._committed_log(partition, committed[-1])
            values = list(log.values())
            assert [value for value in values if value.isdigit()] == committed, f"partition {partition}"
            assert [value for value in values if not value.isdigit()] == self.held_and_committed, f"partition {partition}"
            for group in self.groups:
                self._check_group(group, partition, log)
        reader = rdkafka.library().Consumer(rdkafka.settings(self.cluster, group_id="progress", isolation_level="read_committed"))
        progress = reader.committed([rdkafka.library().TopicPartition(TOPIC, 0)], 60)[0].offset
        rdkafka.close(reader)
        assert progress == int(committed[-1]), "the offset that the last committed transaction wrote"

    def _committed_log(self, partition, last_value):
        """A commit returns before its markers are written."""
        def complete():
            log = {offset: value.decode() for offset, value in read_to_end(self.cluster, TOPIC, partition, "read_committed")[0].items()}
            return log if last_value in log.values() else None
        return wait_until(complete, 60, f"transaction {last_value} in partition {partition}")

    def _check_group(self, group, partition, log):
        """The group has read the committed records without a gap, and none again after it had committed a later offset."""
        read, saved = {}, 0
        for kind, _, name, number, offset, *value in self.events("read", "saved"):
            if (name, int(number)) != (group, partition):
                continue
            if kind == "saved":
                saved = int(offset)
            else:
                assert int(offset) >= saved, f"{group} read offset {offset} of partition {partition} after it had committed {saved}"
                read[int(offset)] = value[0]
        assert read == {offset: value for offset, value in log.items() if offset <= max(read)}, f"{group}, partition {partition}"


def check_nothing_is_lost(cluster, load):
    load.stop()
    load.check()
    for number in cluster.brokers:
        assert txn(cluster, f"find-hanging --broker-id {number} --max-transaction-timeout 0")[0] == []
