"""Plays histories on two controllers and compares their responses and records."""
import dataclasses
import threading

import recording
from fake_brokers import PROPERTIES, WITHOUT_OTHER_FEATURES

UNKNOWN_SERVER_ERROR = -1


def controller_of(context, properties=PROPERTIES, **which):
    """Without eligible leader replicas: with them Apache Kafka's controller fails when a broker is unregistered that was eligible in
    a topic which is gone."""
    controller = context.new_controller(properties, **which)
    controller.format_arguments = ("--feature", "eligible.leader.replicas.version=0", *WITHOUT_OTHER_FEATURES)
    return controller.start()


@dataclasses.dataclass
class Compared:
    """Of one history: it ends at its first difference, since what follows says nothing."""
    steps: int = 0
    ended: str | None = None       # why it says nothing more, though nothing is wrong
    difference: str | None = None


def fails(value):
    if isinstance(value, dict):
        return value.get("error_code") == UNKNOWN_SERVER_ERROR or any(fails(v) for v in value.values())
    return isinstance(value, list) and any(fails(v) for v in value)


class Moves:
    """What Kafka's records say of reassignments: the adding and the removing replicas of each partition that moves."""

    def __init__(self):
        self.lists = {}

    def note(self, records):
        for name, _, f in records:
            if name == "RemoveTopic":
                self.lists = {p: lists for p, lists in self.lists.items() if p.rpartition("-")[0] != f["topic_id"]}
            if name not in ("Partition", "PartitionChange"):
                continue
            partition = f"{f['topic_id']}-{f['partition_id']}"
            lists = list(self.lists.get(partition, ([], [])))
            for n, field in enumerate(("adding_replicas", "removing_replicas")):
                lists[n] = lists[n] if f.get(field) is None else f[field]
            self.lists[partition] = lists
            if not any(lists):
                del self.lists[partition]

    def taking_back(self):
        """Whether a replica is being added and removed."""
        return any(set(adding) & set(removing) for adding, removing in self.lists.values())


def compare(seed, kafka, tested):
    compared, moves = Compared(), Moves()
    for (command, want, want_records), (other, have, have_records) in zip(kafka, tested, strict=True):
        assert command == other, f"history {seed} has other commands: record it again"
        # When the session of a fenced broker runs out, Kafka fences it once more, at any time.
        want_records = [r for r in want_records if r[0] != "BrokerRegistrationChange again"]
        if fails(want):
            compared.ended = "Kafka fails"
            break
        if command.startswith("auto") and None in (want, have):  # left to chance, see Player.do_auto
            continue
        differences = list(recording.differences(want, have)) + list(recording.differences(want_records, have_records, "records"))
        replaced = moves.taking_back() or command.startswith("reassign") and command.split()[1] in moves.lists
        moves.note(want_records)
        if differences and (replaced or moves.taking_back()):
            compared.ended = "a target takes back what an earlier one added, or wants what it removes: Kafka never completes it"
            break
        if differences:
            compared.difference = f"history {seed}, {command}: {differences[0]}"
            print(f"  history {seed}, {command}")
            for line in differences[:8]:
                print(f"    {line}", flush=True)
            break
        compared.steps += 1
    return compared


def side_by_side(play_on, *players):
    """What `play_on` gives for each; they play at the same time."""
    notes, errors = {}, []

    def run(n):
        try:
            notes[n] = play_on(players[n])
        except Exception as e:  # told by the thread that waits
            errors.append(e)
    threads = [threading.Thread(target=run, args=(n,)) for n in range(len(players))]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    if errors:
        raise errors[0]
    return [notes[n] for n in range(len(players))]
