"""Runs the programs of tests/clients and checks their output."""
from harness.load import Load
from harness.processes import Process, run

PROPERTIES = {"num.partitions": "3", "group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "5"}  # quick groups


def perform(client, broker, *steps):
    """Runs the client's program; the lines that it printed."""
    done = run([*client.ready(), broker.bootstrap, *steps], within=100)
    assert done.returncode == 0, f"{' '.join(steps)} ended with {done.returncode}: {(done.stdout + done.stderr)[-1500:]}"
    return done.stdout.splitlines()


def records(lines):
    """(partition, offset, key, value) of each record that was read."""
    fields = [line.split(" ") for line in lines if line.startswith("read ")]
    return [(int(partition), int(offset), key, value) for _, partition, offset, key, value in fields]


def assert_read(got, count):
    """All that a produce step sent, each once, every partition's in the order of its offsets."""
    want = {f"key-{n}": f"value-{n}-{'x' * 100}" for n in range(count)}
    assert len(got) == count and {key: value for _, _, key, value in got} == want, f"{len(got)} records of {count}, {got[:2]}"
    for partition in {p for p, *_ in got}:
        offsets = [offset for p, offset, *_ in got if p == partition]
        assert offsets == sorted(set(offsets)), f"partition {partition}: {offsets}"


class ClientLoad(Load):
    """The promises of librdkafka's load, from a client's program."""

    def __init__(self, client, context, broker, topic):
        self.topic, self.stop, self.log = topic, context.folder / "stop", context.folder / "load"
        self.process = Process([*client.ready(), broker.bootstrap, f"load,{topic},{self.stop}"], self.log)

    def lines(self, word):
        text = self.process.output()
        return [line.split(" ", 3)[1:] for line in text[:text.rfind("\n") + 1].splitlines() if line.startswith(f"{word} ")]

    @property
    def acknowledged(self):
        return {tuple(map(int, fields)) for fields in self.lines("acknowledged")}

    @property
    def refused(self):
        return self.lines("refused")

    def end(self):
        self.stop.touch()
        assert self.process.wait(150) == 0, self.process.output()[-2000:]
