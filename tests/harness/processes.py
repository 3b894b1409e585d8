"""Child processes: every one is ended by its own id, at the latest when this program ends."""
import atexit
import contextlib
import ctypes
import os
import pathlib
import pty
import resource
import signal
import subprocess
import threading
import time
import tty
from concurrent.futures import ThreadPoolExecutor

import no_cloud

from .claims import next_free_port
from .waiting import NotInTime, wait_until

PR_SET_PDEATHSIG = 1
TICKS = os.sysconf("SC_CLK_TCK")
PAGE = os.sysconf("SC_PAGE_SIZE")
_libc = ctypes.CDLL(None, use_errno=True)
_running = set()
_ports_lock = threading.Lock()


def _die_with_parent():
    _libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def _isolated(env):
    return {**no_cloud.VARIABLES, **(os.environ if env is None else env)}


class Process:
    """One child with its output in a file."""

    def __init__(self, command, log, cwd=None, env=None):
        self.command = [str(c) for c in command]
        self.log = pathlib.Path(log)
        self._log_start = self.log.stat().st_size if self.log.exists() else 0
        with open(self.log, "ab") as out:
            self._child = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=out, stderr=subprocess.STDOUT,
                                           cwd=cwd, env=_isolated(env), preexec_fn=_die_with_parent)
        self.pid = self._child.pid
        _running.add(self)

    @property
    def alive(self):
        return self._child.poll() is None

    @property
    def exit_code(self):
        return self._child.poll()

    def output(self):
        """What it printed since this start."""
        with open(self.log, "rb") as f:
            f.seek(self._log_start)
            return f.read().decode(errors="replace")

    def wait_for_line(self, text, within):
        def seen():
            if text in self.output():
                return True
            if not self.alive:
                raise NotInTime(f"{self.command[0]} ended with {self.exit_code} before '{text}':\n{self.output()[-2000:]}")
            return False
        wait_until(seen, within, lambda: f"'{text}' from {self.command[0]}:\n{self.output()[-2000:]}")

    def signal(self, number):
        if self.alive:
            self._child.send_signal(number)
            if number == signal.SIGSTOP:  # the other threads go on until the one that got the signal is scheduled
                wait_until(lambda: not self.alive or self._stopped(), 60, f"process {self.pid} to stop")

    def _stopped(self):
        try:
            return all(stat.read_text().rpartition(")")[2].split()[0] in "TtZX" for stat in pathlib.Path(f"/proc/{self.pid}/task").glob("*/stat"))
        except OSError:  # a thread has just ended
            return False

    def wait(self, within):
        """Its exit code."""
        try:
            self._child.wait(within)
        except subprocess.TimeoutExpired as e:
            raise NotInTime(f"{self.command[0]} (process {self.pid}) did not end within {within} s") from e
        _running.discard(self)
        return self._child.returncode

    def terminate(self, within=60):
        """SIGTERM; returns the exit code and how long it took, in seconds."""
        started = time.monotonic()
        self.signal(signal.SIGTERM)
        return self.wait(within), time.monotonic() - started

    def kill9(self):
        self.signal(signal.SIGKILL)
        self.wait(30)

    def cpu_seconds(self):
        """User and system time so far, of all its threads."""
        fields = pathlib.Path(f"/proc/{self.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / TICKS

    def resident_bytes(self):
        return int(pathlib.Path(f"/proc/{self.pid}/statm").read_text().split()[1]) * PAGE


def is_running(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] != "Z"
    except OSError:
        return False


def keep_running(process):
    """end_all() leaves this process alone. It still dies with this program."""
    _running.discard(process)


@atexit.register
def end_all():
    for process in list(_running):
        try:
            process.kill9()
        except NotInTime:
            print(f"process {process.pid} does not end: {process.command}", flush=True)


def _run_at_terminal(command: list[str], **options) -> subprocess.CompletedProcess[bytes]:
    screen, terminal = pty.openpty()
    tty.setraw(terminal)  # or each line break would become two characters

    def read() -> bytes:
        shown = b""
        with contextlib.suppress(OSError):  # EIO marks the end of a terminal's output
            while part := os.read(screen, 65536):
                shown += part
        os.close(screen)
        return shown
    with ThreadPoolExecutor(1) as pool:
        output = pool.submit(read)
        try:
            done = subprocess.run(command, stdout=terminal, stderr=subprocess.PIPE, **options)
        finally:
            os.close(terminal)
        done.stdout = output.result()
    return done


def run(command, within=120, input=None, cwd=None, env=None, check=False, terminal=False):
    """Runs to the end; its output is text. With `check`, a non-zero exit is an AssertionError with the output.
    With `terminal`, its standard output is one."""
    command = [str(c) for c in command]
    try:
        options = {"input": input, "timeout": within, "cwd": cwd, "env": _isolated(env), "preexec_fn": _die_with_parent}
        done = _run_at_terminal(command, **options) if terminal else subprocess.run(command, capture_output=True, **options)
    except subprocess.TimeoutExpired as e:
        raise NotInTime(f"{' '.join(command)[:200]} did not end within {within} s: {(e.stdout or b'')[-500:]}") from e
    done.stdout, done.stderr = (s.decode(errors="replace") for s in (done.stdout, done.stderr))
    if check and done.returncode != 0:
        raise AssertionError(f"{' '.join(command)[:200]} ended with {done.returncode}: {(done.stdout + done.stderr)[-1500:]}")
    return done


def free_port():
    """A loopback port that is free, that no other test process hands out, and that is outside the range for outgoing connections:
    a client that dials a stopped broker there could otherwise be connected to itself."""
    with _ports_lock:
        return next_free_port()


def raise_descriptor_limit(wanted):
    """As far as the hard limit allows; returns the limit. Children inherit it."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft < wanted:
        soft = min(wanted, hard)
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    return soft
