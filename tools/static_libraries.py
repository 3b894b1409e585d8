#!/usr/bin/env python3
"""static_libraries.py PROCESSOR FOLDER: puts mimalloc.o, libisal.a and libfmt.a there, which Debian ships only as shared libraries.

They are built once, into the user's cache, from the Debian source packages of the installed versions.
"""
import os
import pathlib
import shutil
import sys
import tempfile

from packager.machine import PROCESSORS, Machine
from packager.private_apt import private_apt
from packager.programs import run
from sysroot import machine_for
from user_cache import install_once

INSTALLED = ("libmimalloc-dev", "libisal-dev", "libfmt-dev")
PRODUCTS = ("mimalloc.o", "libisal.a", "libfmt.a")
FLAGS = ("-O2", "-DNDEBUG", "-fPIC", "-fstack-protector-strong", "-D_FORTIFY_SOURCE=2")


def fetch_sources(machine: Machine, work: pathlib.Path) -> list[pathlib.Path]:
    """Returns the unpacked source tree of each of INSTALLED."""
    apt = private_apt(work, "deb-src", machine.architecture)
    trees = []
    for package in INSTALLED:
        folder = work / package
        folder.mkdir()
        run(*apt, "source", "--only-source", "=".join(machine.source_of(package)), cwd=folder)
        trees.append(next(path for path in folder.iterdir() if path.is_dir()))
    return trees


def build(machine: Machine, into: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory() as work:
        mimalloc, isal, fmt = fetch_sources(machine, pathlib.Path(work))
        # An object file, not an archive: it must replace all of malloc, also the functions that only glibc calls.
        run(machine.tool("gcc"), *FLAGS, "-DMI_MALLOC_OVERRIDE", "-ftls-model=initial-exec", "-fno-builtin-malloc", "-Iinclude",
            "-c", "src/static.c", "-o", into / "mimalloc.o", cwd=mimalloc)
        run("make", "-f", "Makefile.unx", f"-j{len(os.sched_getaffinity(0))}", "units=igzip", f"host_cpu={machine.processor}",
            f"CC={machine.tool('gcc')}", f"AR={machine.tool('ar')}", *(["arch=aarch64"] if machine.architecture == "arm64" else []), "lib", cwd=isal)
        shutil.copyfile(isal / "bin" / "isa-l.a", into / "libisal.a")
        run(machine.tool("g++"), *FLAGS, "-Iinclude", "-c", "src/format.cc", "src/os.cc", cwd=fmt)
        run(machine.tool("ar"), "rcs", into / "libfmt.a", "format.o", "os.o", cwd=fmt)


def main() -> None:
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    machine = machine_for({processor: name for name, processor in PROCESSORS.items()}[sys.argv[1]])
    versions = ["=".join(machine.source_of(package)) for package in INSTALLED]
    cached = install_once("static-libraries", [pathlib.Path(__file__), machine.architecture, *versions], lambda into: build(machine, into))
    folder = pathlib.Path(sys.argv[2])
    folder.mkdir(parents=True, exist_ok=True)
    for name in PRODUCTS:
        shutil.copyfile(cached / name, folder / name)


if __name__ == "__main__":
    main()
