"""Keeps the JIT compiler out of Kafka's figures: it warms a JVM, and tells what its compiler threads have used."""
import contextlib
import pathlib
import time
from collections.abc import Callable
from typing import Any

WARM_SHARE = 0.05
SLICE_SECS = 10.0
THREADS = ("C1 CompilerThre", "C2 CompilerThre", "Sweeper thread")
_last_seen: dict[int, float] = {}  # by process id
warmups: list[str] = []  # lines for below the table


def compiler_seconds(pid: int) -> float:
    nanoseconds = 0
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if (thread / "comm").read_text().startswith(THREADS):
                nanoseconds += int((thread / "schedstat").read_text().split()[0])
    _last_seen[pid] = nanoseconds / 1e9
    return _last_seen[pid]


def total_seconds() -> float:
    """Of all processes, as of the last compiler_seconds() of each."""
    return sum(_last_seen.values())


def warm(setting: Any, subject: Any, load: Callable[[float], object]) -> None:
    """Repeats `load(seconds)` on Kafka until the compiler was quiet twice in a row, or until --warmup is over."""
    limit = setting.options.warmup
    if subject.name != "kafka" or not limit:
        return
    started, shares = time.monotonic(), [1.0]
    while max(shares[-2:]) >= WARM_SHARE and time.monotonic() - started < limit:
        others, compilers = subject.cpu_seconds(), total_seconds()
        load(min(SLICE_SECS, limit))
        others, compilers = subject.cpu_seconds() - others, total_seconds() - compilers
        shares.append(compilers / (compilers + others))
    warmups.append(f"{setting.folder.name}: after {time.monotonic() - started:.0f} s of warm-up, Kafka's compiler threads took "
                   f"{shares[-1]:.1%} of its CPU. Its CPU figures leave them out.")
