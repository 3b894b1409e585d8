#!/usr/bin/env python3
"""Unpacks Debian's ARM64 libraries into the user's cache, and prints the folder.

They cannot be installed beside this machine's, because some are not Multi-Arch. An upgrade of this machine's gives a new folder.
"""
import os
import pathlib
import tempfile
from collections.abc import Sequence

from packager.machine import Machine, this_machine
from packager.private_apt import private_apt
from packager.programs import run
from user_cache import install_once

PACKAGES = """libc6-dev libstdc++6 libboost1.81-dev libboost-json1.81-dev libboost-url1.81-dev libssl-dev libisal-dev zlib1g-dev libzstd-dev
    liblz4-dev libsnappy-dev libabsl-dev libfmt-dev libcli11-dev libmimalloc-dev libre2-dev libxxhash-dev libgtest-dev libcjose-dev
    libjansson-dev libkrb5-dev libprotozero-dev libpugixml-dev libprotobuf-dev libprotoc-dev libyaml-dev bash busybox""".split()


def unpack(root: pathlib.Path, architecture: str, packages: Sequence[str]) -> None:
    """With what they depend on. It runs none of their scripts."""
    entries = []
    with tempfile.TemporaryDirectory() as work:
        run(*private_apt(pathlib.Path(work), "deb", architecture), "install", "--download-only", "--no-install-recommends", *packages)
        for package in sorted(pathlib.Path(work).glob("archives/*.deb")):
            run("dpkg-deb", "--extract", package, root)
            entries.append(run("dpkg-deb", "--field", package) + "Status: install ok installed\n")
    (root / "var/lib/dpkg").mkdir(parents=True, exist_ok=True)
    (root / "var/lib/dpkg/status").write_text("\n".join(entries))
    for link in [path for path in root.rglob("*") if path.is_symlink() and path.readlink().is_absolute()]:
        target = root / link.readlink().relative_to("/")
        link.unlink()
        link.symlink_to(os.path.relpath(target, link.parent))


def machine_for(architecture: str) -> Machine:
    here = this_machine()
    if architecture == here.architecture:
        return here
    if architecture != "arm64":
        raise SystemExit(f"This machine is {here.architecture}, and cannot build for {architecture}. Only arm64 has a cross build.")
    return Machine(architecture, install_once("sysroot-arm64", [here.query("--show", *PACKAGES)], lambda root: unpack(root, architecture, PACKAGES)))


if __name__ == "__main__":
    print(machine_for("arm64").root)
