"""The installed tree that all packages are made from, and archives of such trees."""
import dataclasses
import gzip
import os
import pathlib
import re
import subprocess
import tarfile
import time
from collections.abc import Mapping

from packager.machine import Machine
from packager.notices import third_party_notices
from packager.programs import run

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
PACKAGING = ROOT / "packaging"
OLDEST_GLIBC = (2, 34)
GLIBC = {"libc.so.6", "libm.so.6", "ld-linux-x86-64.so.2", "ld-linux-aarch64.so.1"}


@dataclasses.dataclass(frozen=True)
class Release:
    machine: Machine
    version: str
    time: int            # of every file in the packages, in seconds since 1970
    tree: pathlib.Path   # bin/ and share/
    debug: pathlib.Path  # bin/moldau.debug

    @property
    def program(self) -> pathlib.Path:
        return self.tree / "bin" / "moldau"


def too_new_symbols(program: pathlib.Path) -> list[str]:
    found = re.findall(r"(\w+)@+GLIBC_(\d+)\.(\d+)", run("nm", "--dynamic", program))
    return [f"{name} ({major}.{minor})" for name, major, minor in found if (int(major), int(minor)) > OLDEST_GLIBC]


def stage_release(machine: Machine, build: pathlib.Path, portable: pathlib.Path, work: pathlib.Path) -> Release:
    """Installs into `work`, with the stripped portable program in the place of the ordinary one."""
    if others := set(re.findall(r"NEEDED\s+(\S+)", run("objdump", "--private-headers", portable))) - GLIBC:
        raise SystemExit(f"{portable} needs more than glibc: {', '.join(sorted(others))}")
    if symbols_needed := too_new_symbols(portable):
        raise SystemExit(f"{portable} needs a newer glibc for {', '.join(symbols_needed)}; see packaging/older_glibc.cc")
    release = Release(machine, run(*machine.emulator, portable, "--version").strip(), _release_time(), work / "tree", work / "debug")
    run("cmake", "--install", build, "--prefix", release.tree)
    symbols = release.debug / "bin" / "moldau.debug"
    symbols.parent.mkdir(parents=True)
    run(machine.tool("objcopy"), "--only-keep-debug", portable, symbols)
    symbols.chmod(0o644)
    run(machine.tool("objcopy"), "--strip-all", "--remove-section=.comment", f"--add-gnu-debuglink={symbols}", portable, release.program)
    put(release.tree / "share/doc/moldau/THIRD-PARTY-NOTICES", third_party_notices(machine))
    return release


def _release_time() -> int:
    """SOURCE_DATE_EPOCH, else the time of the last commit, else now."""
    last_commit = subprocess.run("git log -1 --format=%ct", shell=True, cwd=ROOT, capture_output=True, text=True).stdout.strip()
    return int(os.environ.get("SOURCE_DATE_EPOCH") or last_commit or time.time())


def put(path: pathlib.Path, content: str | pathlib.Path, mode: int = 0o644) -> None:
    """Writes a text or copies a file, and makes the folders above it."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content.encode() if isinstance(content, str) else content.read_bytes())
    path.chmod(mode)


def write_tar(archive: pathlib.Path, folder: pathlib.Path, mtime: int, top: str = "", owners: Mapping[str, int] | None = None) -> None:
    """Archives what the folder holds, under `top`; compressed if the name ends in gz. root owns all that `owners` doesn't name."""
    def normalize(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid, entry.gid, entry.uname, entry.gname, entry.mtime = (owners or {}).get(entry.name, 0), 0, "", "", mtime
        return entry

    with gzip.GzipFile(archive, "wb", compresslevel=6, mtime=0) if archive.suffix.endswith("gz") else archive.open("wb") as file:
        with tarfile.open(fileobj=file, mode="w") as tar:
            for path, name in [(folder, top)] if top else [(path, path.name) for path in sorted(folder.iterdir())]:
                tar.add(path, name, filter=normalize)
