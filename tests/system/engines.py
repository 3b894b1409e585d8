"""podman and systemd-nspawn for the package cases. Each container has a network of its own with only loopback. Needs root."""
import contextlib
import ctypes
import os
import shutil
import tempfile
import unittest

import no_cloud
from harness.processes import Process, run
from harness.waiting import wait_until

from .machines import SYSTEM_PATH, package

# podman's default limits can exceed the caller's.
LIMITS = ("--network=none", "--memory=1g", "--ulimit=nofile=4096:4096", "--ulimit=nproc=4096:4096")
SYSTEM_PACKAGES = ("systemd", "libgssapi-krb5-2", "ca-certificates", "git")


def require_root():
    if os.geteuid() != 0 or run(["unshare", "--net", "--mount", "true"]).returncode != 0:
        raise unittest.SkipTest("needs root, with the right to make namespaces")


@contextlib.contextmanager
def in_network_of(pid):
    """Meanwhile this thread and its new child processes use the network of that process."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net") as own, open(f"/proc/{pid}/ns/net") as other:
        assert libc.setns(other.fileno(), 0) == 0, ctypes.get_errno()
        try:
            yield
        finally:
            assert libc.setns(own.fileno(), 0) == 0, ctypes.get_errno()


class Podman:
    """An engine with storage of its own. It uses runc, because crun does not support machines with hybrid cgroups."""

    def __init__(self, folder, load=True):
        require_root()
        folder.mkdir(parents=True, exist_ok=True)
        self._log = folder / "container.log"
        self._state = state = tempfile.mkdtemp(prefix="podman-")  # podman limits the length of these paths
        self._command = ["podman", "--runtime=runc", f"--root={state}/root", f"--runroot={state}/run", f"--tmpdir={state}/tmp",
                         f"--network-config-dir={state}/net", "--storage-driver=vfs", "--cgroup-manager=cgroupfs", "--events-backend=none"]
        if load:
            self("load", "--input", package("*-oci.tar"))

    def __call__(self, *arguments, input=None):
        return run([*self._command, *arguments], within=600, input=input, check=True).stdout.strip()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self("rm", "--force", "--time=0", "--ignore", "node")
        # podman cleans up after a container in the background.
        wait_until(lambda: self._state not in run(["ps", "-eww", "-o", "args"]).stdout, 60, "podman's processes to end")
        shutil.rmtree(self._state)

    def start(self, variables, *options, command=()):
        """Starts the container `node`, in place of the previous one. The returned process has its output and exit code."""
        self("rm", "--force", "--time=0", "--ignore", "node")
        variables = no_cloud.VARIABLES | variables
        return Process([*self._command, "run", "--name=node", "--pull=never", "--cgroups=no-conmon", "--log-driver=k8s-file", *LIMITS,
                        "--hostname=broker", "--add-host=broker:127.0.0.1", *(f"--env={name}={value}" for name, value in variables.items()),
                        *options, "localhost/moldau", *command], self._log)

    def network(self):
        return in_network_of(self("inspect", "--format={{.State.Pid}}", "node"))


class BootedSystem:
    """A Debian root whose systemd runs under systemd-nspawn."""

    def __init__(self, root):
        self._nspawn = Process(["systemd-nspawn", f"--directory={root}", f"--machine=moldau-{os.getpid()}", "--boot", "--private-network",
                                "--register=no", "--keep-unit", "--link-journal=no", "--console=read-only", "--system-call-filter=cachestat"],
                               root.with_suffix(".log"))
        self._nspawn.wait_for_line("Multi-User System", 180)
        self.pid = int(run(["ps", "-o", "pid=", "--ppid", self._nspawn.pid], check=True).stdout)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._nspawn.terminate(120)

    def __call__(self, *command, check=True):
        return run(["nsenter", "--all", "--target", self.pid, *command], within=180, env={"PATH": SYSTEM_PATH}, check=check).stdout.strip()
