"""Whether the memory and the descriptors of running nodes stay flat."""
import collections
import os
import statistics

SLACK = {"MB": 8, "descriptors": 20}
LEAST_SAMPLES = 30  # the sockets of reconnecting clients vary by more than the slack, so each median needs ten


class Usage:
    def __init__(self):
        self.samples = collections.defaultdict(list)  # by node and unit

    def sample(self, nodes):
        for number, node in nodes.items():
            self.samples[number, "MB"].append(node.process.resident_bytes() / 1e6)
            self.samples[number, "descriptors"].append(len(os.listdir(f"/proc/{node.process.pid}/fd")))

    @property
    def has_enough(self):
        return any(len(values) >= LEAST_SAMPLES for values in self.samples.values())

    def check(self):
        """Compares the last third of the samples with the middle one; caches fill in the first. Returns the medians as text."""
        assert self.has_enough
        lines, grown = [], []
        for (number, unit), values in self.samples.items():
            third = len(values) // 3
            before, after = statistics.median(values[third:-third]), statistics.median(values[-third:])
            lines.append(f"node {number}: from {before:.0f} to {after:.0f} {unit}")
            if after > before + SLACK[unit]:
                grown.append(f"{lines[-1]}: {list(map(round, values))}")
        assert not grown, "\n".join(grown)
        return "; ".join(lines)
