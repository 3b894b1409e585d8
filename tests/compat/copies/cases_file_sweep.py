"""Whatever happens to a file of one node of three, no acknowledged record is lost or changed.

The sweep lists the node's directory, so a new kind of file joins it as soon as the workload makes the node write one.
MOLDAU_FILE_KINDS is a regular expression that selects kinds. MOLDAU_SEED selects other files and bits."""
import os
import random
import re
import shutil
import time

from compat.copies.data_files import DAMAGES, kind_of, kinds_in, one_in_each_folder, put, read_files
from compat.copies.nodes import try_start
from compat.copies.records import PATIENCE_S
from compat.copies.workload import PROPERTIES, Workload, has_cleaned_and_deleted
from compat.tiered.support import bucket, tier_properties
from harness.cases import case
from harness.client import Closed
from harness.cluster import Cluster
from harness.waiting import NotInTime, wait_until

VICTIM = 1
QUICK = {"broker.heartbeat.interval.ms": "100", "replica.fetch.backoff.ms": "50", "replica.fetch.wait.max.ms": "50",
         "controller.quorum.election.timeout.ms": "500", "controller.quorum.fetch.timeout.ms": "1000"}
# These appear only after background work. They show that the workload has run long enough, and do not limit the sweep.
LATE_KINDS = {"journal", "cleaner-offset-checkpoint", "TOPIC-N/N.txnindex", "__cluster_metadata-N/N-N.checkpoint"}


class Sweep:
    """One cluster takes one damage after another. Between two, the victim runs and leads every partition."""

    def __init__(self, context, damage):
        store = tier_properties(3) | {"rsm.config.storage.root": str(bucket(context))}
        self.cluster = Cluster(context, ["moldau"] * 3, controller=None, properties=PROPERTIES | QUICK | store, formatted=False).start()
        self.node, self.damage = self.cluster.brokers[VICTIM], damage
        self.workload = Workload(self.cluster, self.node)
        self.partitions = None  # as last seen
        self.older = {}  # each file's content when it was first seen
        self._work_until(LATE_KINDS)
        before = kinds_in(self.node.data)
        self.node.stop()
        self.stopped_kinds = set(map(kind_of, self._read_files()))
        assert self._returns(), self.node.log_tail()
        self._work_until(LATE_KINDS)
        self.running_kinds = before & kinds_in(self.node.data)  # one listing may catch a file that exists only for a moment

    def _read_files(self):
        files = read_files(self.node.data)
        self.older = files | self.older
        return files

    def _work_until(self, kinds):
        def written():
            files = self._read_files()
            self.workload.step()
            return kinds <= kinds_in(self.node.data) and has_cleaned_and_deleted(files)
        wait_until(written, PATIENCE_S, lambda: f"files of the kinds {kinds - kinds_in(self.node.data)}")

    def _leads(self):
        other = self.cluster.brokers[VICTIM + 1]
        try:
            self.partitions = {topic: self.cluster.partitions(topic, other)[0] for topic in self.workload.topics}
            own = [self.cluster.partitions(topic, self.node)[0] for topic in self.workload.topics]
        except (OSError, Closed, KeyError):
            return False
        return all(p["leader_id"] == VICTIM and len(p["isr_nodes"]) == 3 for p in [*self.partitions.values(), *own])

    def _serves_as_leader(self):
        """A read that meets damage moves the leadership away. The next attempt then reads the repaired log."""
        self.cluster.brokers[VICTIM + 1].call("ElectLeaders", 2, {"election_type": 0, "topic_partitions": None, "timeout_ms": 5000})
        if not self._leads():
            return False
        self.workload.verify()
        return self._leads()

    def _returns(self):
        """Starts the node and reads everything back. False if it exits with an error, and the other nodes serve everything."""
        if try_start(self.node):
            wait_until(lambda: not self.node.alive or self._serves_as_leader(), PATIENCE_S,
                       lambda: f"that node {VICTIM} leads or exits: {self.partitions}")
        if self.node.alive:
            return True
        assert self.node.process.exit_code > 0, f"the node ended with {self.node.process.exit_code} instead of an error"
        self.workload.verify()
        return False

    def _recover(self, originals):
        """As docs/runbooks/failed-disk.md says. Returns the outcome."""
        if self._returns():
            return "the node leads"
        put(self.node.data, originals)
        if self._returns():
            return "the node leads after the files were restored"
        shutil.rmtree(self.node.data)
        assert self._returns(), f"the node does not start on an empty disk:\n{self.node.log_tail()}"
        return "the node leads after it was wiped"

    def run(self, kind, dice):
        """Damages one file of the kind in each folder that has one. Returns how many files that were, and the outcome."""
        self._work_until({kind} & self.running_kinds)
        if kind in self.stopped_kinds:
            self.node.stop()
        else:  # a clean stop would remove the file
            self.node.kill9()
        files = self._read_files()
        damaged = {path: self.damage(content, self.older[path], dice) for path, content in sorted(files.items()) if kind_of(path) == kind}
        paths = one_in_each_folder([path for path in damaged if damaged[path] != files[path]], dice)
        print(f"{kind}: {' '.join(map(str, paths)) or 'this damage changes no file'}")
        put(self.node.data, {path: damaged[path] for path in paths})
        return len(paths), self._recover({path: files[path] for path in paths})


def sweep_case(damage):
    def run(context):
        seed, selected = os.environ.get("MOLDAU_SEED", "1"), os.environ.get("MOLDAU_FILE_KINDS", "")
        sweep, total = Sweep(context, damage), 0
        kinds = sorted(sweep.running_kinds | sweep.stopped_kinds)
        print(f"seed {seed}, kinds: {' '.join(kinds)}")
        for kind in filter(re.compile(selected).search, kinds):
            started = time.monotonic()
            try:
                count, outcome = sweep.run(kind, random.Random(f"{seed} {kind}"))
            except (AssertionError, NotInTime) as error:
                error.add_note(f"with {damage.__name__} of the kind {kind}, seed {seed}")
                raise
            total += count
            print(f"    {outcome} ({time.monotonic() - started:.1f} s)")
        assert total, "no file was damaged"
        sweep.workload.step()
        sweep.workload.verify()
    run.__name__ = f"every_record_survives_{damage.__name__}_of_any_kind"
    case(full=True, within=300)(run)


for each in DAMAGES:
    sweep_case(each)
