"""Stalls a process's writes to some files: a library that is loaded before libc's makes them wait for a file lock, and for as many ms as that
file has bytes."""
import contextlib
import fcntl
import os

from .processes import run

SOURCE = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/uio.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static void pass_gate(int fd, const char *variable) {
  char link[64], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  const char *prefix = getenv("STALL_PREFIX");
  if (readlink(link, path, sizeof path - 1) < 0 || strncmp(path, prefix, strlen(prefix)) != 0) return;
  const int gate = open(getenv(variable), O_RDONLY);
  usleep(1000 * lseek(gate, 0, SEEK_END));  // the delay is the fault
  flock(gate, LOCK_SH);
  close(gate);
}

ssize_t write(int fd, const void *bytes, size_t size) { return pass_gate(fd, "STALL_WRITES"), REAL(write)(fd, bytes, size); }
ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t at) { return pass_gate(fd, "STALL_WRITES"), REAL(pwritev)(fd, parts, count, at); }
int fsync(int fd) { return pass_gate(fd, "STALL_SYNCS"), REAL(fsync)(fd); }
int fdatasync(int fd) { return pass_gate(fd, "STALL_SYNCS"), REAL(fdatasync)(fd); }
"""


class StalledDisk:
    """Affects the files whose paths begin with `prefix`, from the node's next start."""

    def __init__(self, node, prefix):
        library = node.folder / "stalled_disk.so"
        library.with_suffix(".c").write_text(SOURCE)
        run(["cc", "-shared", "-fPIC", "-o", library, library.with_suffix(".c"), "-ldl"], check=True)
        self._writes, self._syncs = library.with_suffix(".writes"), library.with_suffix(".syncs")
        self._writes.touch()
        self._syncs.touch()
        node.environment = {**os.environ, "LD_PRELOAD": str(library), "STALL_PREFIX": str(prefix),
                            "STALL_WRITES": str(self._writes), "STALL_SYNCS": str(self._syncs)}

    @contextlib.contextmanager
    def stalled(self, syncs_only=False):
        with self._writes.open() as writes, self._syncs.open() as syncs:
            fcntl.flock(syncs, fcntl.LOCK_EX)
            if not syncs_only:
                fcntl.flock(writes, fcntl.LOCK_EX)
            yield

    @contextlib.contextmanager
    def slow_syncs(self, ms):
        os.truncate(self._syncs, ms)
        try:
            yield
        finally:
            os.truncate(self._syncs, 0)
