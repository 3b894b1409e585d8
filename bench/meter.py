"""Counts what a Moldau node does, from outside: with programs/call_counter.cc, perf, /proc and its metrics."""
import contextlib
import os
import pathlib
import re
import shutil
import struct
import subprocess
from collections.abc import Callable, Iterator
from typing import Self

from subjects import PROGRAMS, ROOT, UNSYNCED_NODE, new_subject
from harness.admin_port import metrics

PROGRAM = ROOT / "build" / "moldau"  # a preloaded library cannot see the packaged program's allocator
CALL_COUNTS = struct.Struct("3Q")
PERF = ["perf", "stat", "-x,", "-e", "raw_syscalls:sys_enter"]
Counts = dict[str, float]


def can_count_system_calls() -> bool:
    return bool(shutil.which("perf")) and subprocess.run([*PERF, "true"], capture_output=True).returncode == 0


@contextlib.contextmanager
def counting_system_calls(pid: int, counts: Counts) -> Iterator[None]:
    if not can_count_system_calls():
        yield
        return
    # perf counts for as long as its command runs.
    with subprocess.Popen([*PERF, "-p", str(pid), "sh", "-c", "echo; cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True) as perf:
        assert perf.stdout
        perf.stdout.readline()
        yield
        count = perf.communicate()[1].split(",")[0]
    counts["system calls"] = 0 if count == "<not counted>" else int(count)


class MeteredNode:
    """A context manager. The node runs from its entry to its exit."""

    def __init__(self, folder: pathlib.Path, lanes: int) -> None:
        self.subject = new_subject("moldau", folder, {"moldau.lanes": str(lanes), **UNSYNCED_NODE})
        self._file = folder.resolve() / "call-counts"
        self._file.write_bytes(bytes(CALL_COUNTS.size))
        self._wake_ups: dict[pathlib.Path, int] = {}  # of each thread when it was last seen, as idle ones end
        broker = self.subject.broker
        broker.program, broker.formatted = PROGRAM, False
        broker.environment = {**os.environ, "LD_PRELOAD": str(PROGRAMS / "libcall_counter.so"), "CALL_COUNTS": str(self._file)}

    def __enter__(self) -> Self:
        self.subject.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.subject.stop()

    @contextlib.contextmanager
    def counting(self, system_calls: Callable[[int, Counts], contextlib.AbstractContextManager[None]] = counting_system_calls) -> Iterator[Counts]:
        """The counts are complete when the block has ended."""
        counts: Counts = {}
        first_hops, hops = self._hops(), self._hops()
        with system_calls(self.subject.process.pid, counts):
            before = self._totals()
            yield counts
            counts |= {key: total - before[key] for key, total in self._totals().items()}
        hops_of_a_scrape = hops - first_hops
        counts["hops"] = max(0, self._hops() - hops - hops_of_a_scrape)

    def _hops(self) -> float:
        return float(metrics(self.subject.broker)["moldau_lane_hops_total"])

    def _totals(self) -> Counts:
        allocations, allocated_bytes, locks = CALL_COUNTS.unpack(self._file.read_bytes())
        assert allocations, f"libcall_counter.so is not loaded:\n{self.subject.broker.log_tail()}"
        for status in pathlib.Path(f"/proc/{self.subject.process.pid}/task").glob("*/status"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                self._wake_ups[status] = int(re.findall(r"^voluntary_ctxt_switches:\s+(\d+)", status.read_text(), re.MULTILINE)[0])
        return {"allocations": allocations, "allocated bytes": allocated_bytes, "locks": locks, "wake-ups": sum(self._wake_ups.values())}
