"""Real file systems on loop devices, for nodes that run as an ordinary user. Needs root."""
import contextlib
import errno
import fcntl
import itertools
import mmap
import os
import shutil
import struct
import tempfile
from pathlib import Path

from .processes import run

FILE_SYSTEMS = ("ext4", "xfs", "btrfs")
NOBODY = 65534
SHUT_DOWN, WITHOUT_FLUSH = 0x8004587D, 2  # an ioctl of ext4 and XFS


class LoopDisk:
    """Holds the log directories of `node`, which then runs as nobody. End it with close()."""

    def __init__(self, node, kind, megabytes=320, directories=1):
        self.node = node
        # The checkout and the case's folder may be closed to other users.
        self._home = Path(tempfile.mkdtemp(prefix="moldau-disk-"))
        self._home.chmod(0o755)
        self._image, self.folder = self._home / "image", self._home / "disk"
        self.folder.mkdir()
        with self._image.open("wb") as image:
            image.truncate(megabytes << 20)
        run([f"mkfs.{kind}", "-q", *(("-b", "4096") if kind == "ext4" else ()), self._image], check=True)
        self._mount()
        os.chown(self.folder, NOBODY, NOBODY)
        self.directories = [self.folder / f"data{number}" for number in range(directories)]
        node.disk, node.data = self, self.directories[0]
        node.properties["log.dirs"] = ",".join(map(str, self.directories))
        self._run_as_nobody()

    def _run_as_nobody(self):
        node, script = self.node, self._home / "as-nobody"
        program = shutil.copy(node.program, self._home)
        script.write_text(f"#!/bin/sh\ncd {self._home}\nchown -R --from=0 {NOBODY} disk\n"  # Cluster formats as root
                          f'HOME=$PWD exec setpriv --pdeathsig keep --reuid={NOBODY} --regid={NOBODY} --clear-groups {program} "$@"\n')
        script.chmod(0o755)
        write = node.write_properties
        node.program, node.write_properties = script, lambda: shutil.copyfile(write(), self._home / "server.properties")

    def _mount(self):
        run(["mount", "-o", "loop", self._image, self.folder], check=True)
        self._is_mounted = True

    @contextlib.contextmanager
    def _unmounted(self):
        run(["umount", self.folder], check=True)
        self._is_mounted = False
        self.folder.rmdir()  # also ends the mount's copies in the mount namespaces of parallel cases
        self.folder.mkdir()
        yield
        self._mount()

    def write_back(self):
        run(["sync", "--file-system", self.folder], check=True)

    @property
    def free_bytes(self):
        self.write_back()  # btrfs counts only what it has committed
        return shutil.disk_usage(self.folder).free

    def fill(self, slack=0):
        """As a process of root would: to the last block, or until `slack` bytes are free."""
        self.write_back()
        with open(self.folder / "filler", "ab", buffering=0) as filler:
            for step in 1 << 24, 1 << 20, 1 << 16, 1 << 12:
                # Measuring syncs the disk. After each block, that takes minutes if a busy node frees space meanwhile.
                steps = range((self.free_bytes - slack) // step) if slack else itertools.count()
                try:
                    for _ in steps:
                        os.posix_fallocate(filler.fileno(), os.fstat(filler.fileno()).st_size, step)
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise

    @property
    def is_full(self):
        return self.free_bytes < shutil.disk_usage(self.folder).total / 8

    def give_room(self):
        (self.folder / "filler").unlink(missing_ok=True)

    def fail(self):
        """Nothing more reaches the image, and all writes fail. Not on btrfs."""
        assert self.folder.is_mount()
        descriptor = os.open(self.folder, os.O_RDONLY)
        fcntl.ioctl(descriptor, SHUT_DOWN, struct.pack("I", WITHOUT_FLUSH))
        os.close(descriptor)

    def cut_power(self):
        """Kills the node, and drops what the kernel has not written to the image."""
        if self.node.alive:
            self.node.kill9()
        copy, written = self._home / "copy", None
        while written != (written := self._image.stat().st_mtime_ns):
            run(["cp", "--sparse=always", self._image, copy], check=True)
        with self._unmounted():
            copy.replace(self._image)

    def flip_bit_of(self, content):
        """Below the file system. The node must be stopped."""
        with self._unmounted(), self._image.open("r+b") as file, mmap.mmap(file.fileno(), 0) as image:
            at = image.find(content)
            assert at >= 0
            while at >= 0:  # copy-on-write leaves older copies
                image[at] ^= 1
                at = image.find(content, at)

    def close(self):
        if self._is_mounted:
            run(["umount", "--lazy", self.folder], check=True)
        shutil.rmtree(self._home)
