"""Shifts a process's wall clock: a library that is loaded before libc's adds to the time while a file exists."""
import contextlib
import os

from .processes import run

SOURCE = r"""
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *now) {
  const int result = syscall(SYS_clock_gettime, clock, now);  // dlsym() allocates, and ASan's allocator reads the clock
  if (clock == CLOCK_REALTIME && access(getenv("SHIFT_WHILE"), F_OK) == 0) now->tv_sec += atol(getenv("SHIFT_SECONDS"));
  return result;
}
"""


class ShiftedClock:
    """Affects the node from its next start."""

    def __init__(self, node, seconds):
        library = node.folder / "shifted_clock.so"
        library.with_suffix(".c").write_text(SOURCE)
        run(["cc", "-shared", "-fPIC", "-o", library, library.with_suffix(".c")], check=True)
        self._switch = library.with_suffix(".on")
        node.environment = {**os.environ, "LD_PRELOAD": str(library), "SHIFT_WHILE": str(self._switch), "SHIFT_SECONDS": str(seconds)}

    @contextlib.contextmanager
    def shifted(self):
        self._switch.touch()
        try:
            yield
        finally:
            self._switch.unlink()
