"""Small disks in memory, so that a node's disk can be full, and have room again. Needs root."""
import errno
import functools
import os
import pathlib
import subprocess
import tempfile

from .waiting import wait_until

ROOMY = "2g"  # what nobody writes takes no memory


def _run(*words):
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True)
    if done.returncode:
        raise RuntimeError(f"{' '.join(map(str, words))}: {done.stderr.strip()} (this case mounts a disk of its own: it needs root)")


@functools.cache
def why_not():
    """Why no disk can be made here; None: one can."""
    try:
        with tempfile.TemporaryDirectory() as folder:
            Disk(folder).close()
    except (RuntimeError, FileNotFoundError) as e:
        return str(e)
    return None


class Disk:
    """A file system at `folder`. End it with close()."""

    def __init__(self, folder):
        self.folder = pathlib.Path(folder)
        self.folder.mkdir(parents=True, exist_ok=True)
        _run("mount", "-t", "tmpfs", "-o", f"size={ROOMY}", "tmpfs", self.folder)

    def fill(self, slack):
        """Nearly: `slack` bytes more can be written."""
        def shrunk():  # fails if the node has written more than `slack` meanwhile
            at = os.statvfs(self.folder)
            used = (at.f_blocks - at.f_bfree) * at.f_frsize
            return subprocess.run(["mount", "-o", f"remount,size={used + slack}", self.folder], capture_output=True).returncode == 0
        wait_until(shrunk, 30, f"a smaller {self.folder}")

    def fill_completely(self, instead_of=None):
        """As another process would. `instead_of`: a file whose space is taken too."""
        with open(self.folder / "filler", "ab", buffering=0) as filler:
            try:
                while True:
                    filler.write(bytes(1 << 20))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
        if instead_of:
            instead_of.rename(self.folder / "taken")

    @property
    def is_full(self):
        """Less is free than a node keeps as its reserve."""
        at = os.statvfs(self.folder)
        return at.f_bfree < at.f_blocks / 8

    def give_room(self):
        _run("mount", "-o", f"remount,size={ROOMY}", self.folder)

    def close(self):
        _run("umount", "--lazy", self.folder)
