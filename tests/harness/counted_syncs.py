"""Lists a node's calls of fsync, fdatasync and syncfs, and holds chosen ones, with a library that is loaded before libc's.

The counts must not depend on the machine or its other users. So the library leaves out the real syncs, which kill -9 does not need,
and shows the node what lets it use syncfs: no dirty pages, ext4, and a recent kernel.

A sync is a line of the call and the path below the node's data, such as `fdatasync /journal`. Patterns are those of fnmatch."""
import contextlib
import fcntl
import fnmatch
import os

from .processes import run
from .waiting import wait_until

SOURCE = r"""
#define _GNU_SOURCE
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <unistd.h>

static int open_own(const char *name, int flags) {
  char path[PATH_MAX];
  snprintf(path, sizeof path, "%s/%s", getenv("SYNCS_FOLDER"), name);
  return syscall(SYS_openat, AT_FDCWD, path, flags | O_CLOEXEC, 0);
}

static void note(const char *list, const char *sync) {
  char line[PATH_MAX + 32];
  const int file = open_own(list, O_WRONLY | O_APPEND);
  if (write(file, line, snprintf(line, sizeof line, "%s\n", sync)) < 0) abort();
  close(file);
}

static int is_held(int gate, const char *sync) {
  char patterns[4096] = "", *rest;
  if (read(gate, patterns, sizeof patterns - 1) < 0) abort();
  for (char *pattern = strtok_r(patterns, "\n", &rest); pattern; pattern = strtok_r(NULL, "\n", &rest))
    if (fnmatch(pattern, sync, 0) == 0) return 1;
  return 0;
}

static int count(const char *call, int fd) {
  char link[64], path[PATH_MAX] = "", sync[PATH_MAX + 16];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) < 0) return -1;
  const char *data = getenv("SYNCS_DATA");
  const char *below = strncmp(path, data, strlen(data)) == 0 ? path + strlen(data) : path;
  snprintf(sync, sizeof sync, "%s %s", call, *below ? below : "/");
  note("begun", sync);
  const int gate = open_own("gate", O_RDONLY);
  if (gate < 0) return 0;
  if (is_held(gate, sync)) {
    note("held", sync);
    while (flock(gate, LOCK_SH) != 0) {}
  }
  close(gate);
  return 0;
}

int fsync(int fd) { return count("fsync", fd); }
int fdatasync(int fd) { return count("fdatasync", fd); }
int syncfs(int fd) { return count("syncfs", fd); }

int open(const char *path, int flags, ...) {
  va_list more;
  va_start(more, flags);
  const int mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(more, int) : 0;
  va_end(more);
  return strcmp(path, "/proc/meminfo") == 0 ? open_own("meminfo", flags) : syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}
int open64(const char *path, int flags, ...) __attribute__((alias("open")));

int fstatfs(int fd, struct statfs *volume) {
  if (syscall(SYS_fstatfs, fd, volume) != 0) return -1;
  volume->f_type = EXT4_SUPER_MAGIC;
  return 0;
}
int fstatfs64(int fd, struct statfs64 *volume) __attribute__((alias("fstatfs")));

int uname(struct utsname *system) {
  if (syscall(SYS_uname, system) != 0) return -1;
  strcpy(system->release, "6.1.0");
  return 0;
}
"""


def matching(syncs, *patterns):
    return [sync for sync in syncs if any(fnmatch.fnmatchcase(sync, pattern) for pattern in patterns)]


class CountedSyncs:
    """Takes effect at the node's next start."""

    def __init__(self, node):
        self._folder = node.folder / "syncs"
        self._folder.mkdir()
        library = self._folder / "counted_syncs.so"
        run(["cc", "-shared", "-fPIC", "-o", library, "-x", "c", "-"], input=SOURCE.encode(), check=True)
        (self._folder / "meminfo").write_text("MemTotal: 8388608 kB\nDirty: 0 kB\n")
        (self._folder / "begun").touch()
        (self._folder / "held").touch()
        node.environment = {**os.environ, "LD_PRELOAD": str(library), "SYNCS_FOLDER": str(self._folder), "SYNCS_DATA": str(node.data)}

    def _list(self, name):
        return (self._folder / name).read_text().split("\n")[:-1]

    @contextlib.contextmanager
    def counting(self):
        """Gives a list. After the block, it has the syncs that began within it."""
        before, syncs = len(self._list("begun")), []
        assert before, "the node does not call the library"
        yield syncs
        syncs += self._list("begun")[before:]

    @contextlib.contextmanager
    def holding(self, *patterns):
        """The syncs that match do not return before the end of the block. Blocks cannot be nested."""
        draft, gate = self._folder / "gate.tmp", self._folder / "gate"
        draft.write_text("\n".join(patterns))
        os.truncate(self._folder / "held", 0)
        with draft.open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            draft.rename(gate)
            try:
                yield
            except Exception as error:
                held = self._list("held")
                error.add_note(f"{len(held)} syncs were held: {held[:5]}")
                raise
            finally:
                gate.unlink()

    def wait_until_held(self):
        wait_until(lambda: self._list("held"), 30, "a sync that is held")
