#!/usr/bin/env python3
"""Shows that a long step is still running. As a program: progress.py LABEL COMMAND..."""
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator

INTERVAL_S = 10.0
NINJA_STATUS = re.compile(r"\[(\d+)/(\d+)\] ")
OWN_LINE = re.compile(r" +\d+:\d\d  (.*)")
TEST_STATUS = re.compile(rf"\[ *(\d+%)\]|^ *(\d+/\d+) Test|^{OWN_LINE.pattern}", re.MULTILINE)  # pytest, ctest, this module


@contextlib.contextmanager
def showing(label: str, detail: Callable[[], str] = str, interval_s: float = INTERVAL_S) -> Iterator[None]:
    """Prints a whole line to stderr at each interval, which suits both a terminal and a log."""
    started, done = time.monotonic(), threading.Event()

    def tick() -> None:
        while not done.wait(interval_s):
            minutes, seconds = divmod(round(time.monotonic() - started), 60)
            text = detail().removeprefix(f"{label}: ")
            sys.stderr.write(f"{minutes:4}:{seconds:02}  {label}{text and ': '}{text}\n")

    thread = threading.Thread(target=tick, daemon=True)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


def status_in(log: pathlib.Path) -> str:
    """The latest progress that the end of the log reports."""
    with open(log, "rb") as file:
        file.seek(max(0, log.stat().st_size - 4096))
        found = TEST_STATUS.findall(file.read().decode(errors="replace"))
    return "".join(found[-1]) if found else ""


def last_result_line(log: pathlib.Path) -> str:
    """The log's last line that is not a progress line."""
    lines = reversed(log.read_text(errors="replace").splitlines())
    return next((line for line in lines if line.strip() and not OWN_LINE.match(line)), "")


def main(label: str, *command: str) -> int:
    """Ninja's status lines become the detail. All other output passes through."""
    steps = ""
    with subprocess.Popen(command, stdout=subprocess.PIPE if command[0] == "ninja" else None, text=True, errors="replace",
                          env={**os.environ, "NINJA_STATUS": "[%f/%t] "}) as process, showing(label, lambda: steps):
        signal.signal(signal.SIGINT, signal.SIG_IGN)  # the terminal sends it to the command too
        signal.signal(signal.SIGTERM, lambda *_: process.terminate())
        for line in process.stdout or ():
            if status := NINJA_STATUS.match(line):
                steps = f"{status[1]} of {status[2]} steps"
            elif not line.startswith(("ninja: Entering", "ninja: no work")):
                print(line, end="", flush=True)
        code = process.wait()
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
