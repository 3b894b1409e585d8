"""Random requests that create topics and partitions, by seed, in clusters of which brokers are missing: absent, never unfenced,
fenced, shutting down, cordoned, in racks or not. Commands for CreationPlayer, who takes away what each request made: placement is
chance, so that nothing may follow from it."""
import json
import random

from history_commands import Player

PROPERTIES = {"broker.session.timeout.ms": "3600000",  # nobody is fenced unless he wants it
              "broker.crash.detection.enable": "false",  # scripted brokers don't listen at their addresses
              "metadata.max.idle.interval.ms": "0", "controller.quorum.append.linger.ms": "0", "auto.leader.rebalance.enable": "false",
              "num.partitions": "2", "default.replication.factor": "2"}
REQUESTS = 25  # of a history
BROKERS, NOBODY = range(1, 7), 9
ODD_NAMES = ["", ".", "..", "a b", "a/b", "x" * 249, "x" * 250, "__cluster_metadata", "old.name", "old_name", "old"]
STANDING = "create old assign={0}", "create old.name assign={0}"  # a request meets them


class CreationPlayer(Player):
    def beat_if_due(self):
        pass

    def settle(self):
        self.follow()

    def do_topics(self, options):
        request = json.loads(options["request"])
        standing = set(self.image.topics)
        answer = self.call("CreateTopics", int(options["v"]), request)
        by_hand = {t["name"] for t in request["topics"] if t["assignments"]}
        return self._made(answer["topics"], standing, by_hand)

    def do_partitions(self, options):
        request = json.loads(options["request"])
        standing = set(self.image.topics)
        for topic, rows in json.loads(options["of"]).items():
            self.do_create(topic, {"assign": ";".join(",".join(map(str, row)) for row in rows)})
        answer = self.call("CreatePartitions", int(options["v"]), request)
        return self._made(answer["results"], standing, {t["name"] for t in request["topics"] if t["assignments"] is not None})

    def _made(self, answers, standing, by_hand):
        """The answers, and what became of each topic; those that weren't there before are removed."""
        self.follow()
        for answer in answers:
            answer.pop("topic_id", None)  # chance
        answers.sort(key=lambda t: t["name"])
        made = sorted(set(self.image.topics) - standing)
        shapes = [[name, self._rows(name) if name in by_hand else None, self._spread(name)] for name in made]
        if any(b["rack"] for b in self.image.brokers.values()):  # whether a fenced one's rack has its turn is chance
            for *_, spread in shapes:
                del spread["isrs"]
        for name in made:
            self.do_delete(name, {})
        self.follow()
        self._new = []
        return [answers, shapes]

    def _rows(self, name):
        topic = self.image.topics[name]
        return [[index, p.replicas, p.isr, p.leader] for (t, index), p in sorted(self.image.partitions.items(), key=lambda e: e[0][1])
                if t == topic]


def compact(value):
    """Without a space: commands are words."""
    return json.dumps(value, separators=(",", ":")).replace(" ", "\\u0020")


class CreationHistory:
    def __init__(self, seed):
        self.random = random.Random(f"creations {seed}")
        self.active = []

    def commands(self, count=REQUESTS):
        yield from self.brokers()
        if self.active:
            yield from (each.format(self.active[0]) for each in STANDING)
        for _ in range(count):
            yield self.topics() if self.random.random() < 0.65 else self.partitions()

    def brokers(self):
        racks = self.random.choice([None, None, "all", "some"])
        for b in BROKERS:
            fate = self.random.choices(["absent", "registered", "active", "stopping", "fenced", "unregistered", "cordoned"],
                                       [12, 8, 55, 9, 8, 4, 4])[0]
            if fate == "absent":
                continue
            rack = f" rack=r{self.random.randrange(3)}" if racks == "all" or racks == "some" and self.random.random() < 0.5 else ""
            yield f"register {b} incarnation=1 dirs={1000 + b},{2000 + b}{rack}"
            if fate == "registered":
                continue
            yield f"heartbeat {b}"
            if fate == "active":
                self.active.append(b)
            elif fate == "stopping":  # it leads something, so that it may not go at once; nobody has told yet that he knows
                yield f"create led assign={b}"
                yield f"heartbeat {b} shutdown"
                yield "delete led"
            elif fate == "fenced":
                yield f"heartbeat {b} fence"
            elif fate == "unregistered":
                yield f"unregister {b}"
            elif fate == "cordoned":
                cordoned = self.random.choice([f"{1000 + b}", f"{1000 + b},{2000 + b}"])
                yield f"heartbeat {b} cordoned={cordoned}"

    def topics(self):
        topics = [self.topic(n) for n in range(self.random.choice([1, 1, 1, 1, 2, 3]))]
        if self.random.random() < 0.05:
            topics.append(dict(topics[0]))
        request = {"topics": topics, "timeout_ms": 10000, "validate_only": self.random.random() < 0.2}
        return f"topics v={self.random.randint(2, 7)} request={compact(request)}"

    def topic(self, number):
        chance = self.random.random()
        name = self.random.choice(ODD_NAMES) if chance < 0.12 else f"t{number}"
        by_hand = self.random.random() < 0.4
        both = by_hand and self.random.random() < 0.08
        configs = [] if self.random.random() < 0.6 else [
            {"name": "min.insync.replicas", "value": self.random.choice(["1", "2", "3", "3", "0", "x", None])}]
        return {"name": name, "configs": configs,
                "num_partitions": self.random.choice([1, 2, 3, 5, 7, -1, 0, -2, 20000]) if not by_hand or both else -1,
                "replication_factor": self.random.choice([1, 2, 3, 3, 4, 5, 6, 7, -1, 0, -2]) if not by_hand or both else -1,
                "assignments": self.assignments() if by_hand else []}

    def rows(self, count, width):
        return [self.row(width) for _ in range(count)]

    def row(self, width):
        """Mostly of brokers that there may be, now and then of one that there isn't, or twice the same, or none."""
        odd = self.random.random()
        ids = [*BROKERS] if odd < 0.9 else [*BROKERS, NOBODY, NOBODY, -1, -1]
        row = self.random.sample(ids, min(width, len(ids)))
        if odd > 0.97:
            row = self.random.choice([[], row + row[:1]])
        return row

    def assignments(self):
        width = self.random.randint(1, 4)
        rows = self.rows(self.random.randint(1, 4), width)
        if self.random.random() < 0.06:
            rows.append(self.row(width + 1))
        first = 1 if self.random.random() < 0.04 else 0
        return [{"partition_index": first + n, "broker_ids": row} for n, row in enumerate(rows)]

    def partitions(self):
        standing, width, before = "grown", self.random.randint(1, 4), self.random.randint(1, 3)
        base = []
        for _ in range(before):  # somebody active leads each, else it can't be created
            leader = self.random.choice(self.active) if self.active else 1
            base.append([leader, *self.random.sample([b for b in BROKERS if b != leader], width - 1)])
        more = self.random.choice([1, 1, 2, 3, 3, 0, -1, 20000])
        rows = None
        if self.random.random() < 0.4:
            rows = [{"broker_ids": r} for r in self.rows(max(1, min(more, 4) + self.random.choice([0, 0, 0, 1])),
                                                         self.random.choice([width, width, width, width + 1]))]
        topics = [{"name": self.random.choice([standing] * 12 + ["nothing", ""]), "count": before + more, "assignments": rows}]
        if self.random.random() < 0.05:
            topics.append(dict(topics[0]))
        request = {"topics": topics, "timeout_ms": 10000, "validate_only": self.random.random() < 0.2}
        return f"partitions v={self.random.randint(0, 3)} of={compact({standing: base})} request={compact(request)}"
