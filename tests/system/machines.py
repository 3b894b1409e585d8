"""Machines for the package cases: a root folder, a network namespace, a host name and private mounts. Needs root."""
import json
import os
import pathlib
import tarfile

import no_cloud
from harness import ROOT
from harness.broker import MOLDAU
from harness.processes import Process, run
from user_cache import digest, install_once, locked

from .fresh_debian import bootstrap

# The mounts end with the command, so that removing the folder can never reach this machine's /dev.
ENTER = 'mount --bind /dev "$1/dev" && mount -t proc proc "$1/proc" && hostname "$2" && shift 2 && exec "$@"'
SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"


def package(pattern):
    """A file that `./dev package` makes; that runs once for each build. $MOLDAU_PACKAGES names a folder to use instead."""
    folder = pathlib.Path(os.environ.get("MOLDAU_PACKAGES") or ROOT / "build" / "package")
    if not os.environ.get("MOLDAU_PACKAGES"):
        sources = [*(ROOT / "packaging").rglob("*"), *(ROOT / "tools").rglob("*.py"), *(ROOT / "cmake").iterdir()]
        stamp = folder / f".made-from-{digest([MOLDAU, *sorted(filter(pathlib.Path.is_file, sources))])}"
        with locked("package"):
            if not stamp.exists():
                run([ROOT / "dev", "package"], within=1800, check=True)
                stamp.touch()
    (found,) = folder.glob(pattern)
    return found


class Machine:
    def __init__(self, root, network, node=1, hostname="machine"):
        self.root, self.network, self.node, self.hostname = root, network, node, hostname
        self.user, self.directory, self.environment = "0:0", "/", {"PATH": SYSTEM_PATH}
        self.know_hosts({hostname: network.address(node)})

    def know_hosts(self, addresses):
        self.write("/etc/hosts", "127.0.0.1 localhost\n" + "".join(f"{address} {name}\n" for name, address in addresses.items()))

    def path(self, inside):
        return self.root / inside.lstrip("/")

    def write(self, inside, text, mode=0o644):
        self.path(inside).write_text(text)
        self.path(inside).chmod(mode)

    def _command(self, command, user):
        variables = [f"{name}={value}" for name, value in (no_cloud.VARIABLES | self.environment).items()]
        return self.network.command(self.node, [
            "unshare", "--mount", "--uts", "sh", "-c", ENTER, "sh", self.root, self.hostname, "chroot", f"--userspec={user or self.user}",
            "--groups=", self.root, "/bin/sh", "-c", 'cd "$0" && exec /usr/bin/env -i "$@"', self.directory, *variables, *command])

    def run(self, *command, user=None, input=None, check=True):
        return run(self._command(command, user), within=300, input=input, check=check)

    def start(self, *command, user=None):
        return Process(self._command(command, user), self.root.with_suffix(".log"))


def debian_root(*packages):
    """A minimal Debian 12 with these packages, which is made once. Change only a copy."""
    def install(cache):
        bootstrap(cache / "root", *([f"--include={','.join(packages)}"] if packages else []))
        for download in (cache / "root/var/cache/apt/archives").glob("*.deb"):
            download.unlink()

    return install_once("debian-root", ["bookworm", *packages], install) / "root"


def debian_machine(folder, network, *packages):
    folder.mkdir(parents=True, exist_ok=True)
    run(["cp", "-a", "--reflink=auto", debian_root(*packages), folder / "root"], within=300, check=True)
    return Machine(folder / "root", network)


def container(folder, network, node=1, hostname="container"):
    """The unpacked image, with the user, directory and environment that it names. `command` is its default command."""
    with tarfile.open(package("*-oci.tar")) as archive:
        archive.extractall(folder / "oci")
    run(["umoci", "unpack", "--image", f"{folder}/oci:moldau", folder / "bundle"], check=True)
    process = json.loads((folder / "bundle/config.json").read_text())["process"]
    machine = Machine(folder / "bundle/rootfs", network, node, hostname)
    machine.user, machine.directory, machine.command = "{uid}:{gid}".format(**process["user"]), process["cwd"], process["args"]
    machine.environment = dict(variable.split("=", 1) for variable in process["env"]) | {"HOSTNAME": hostname}
    return machine
