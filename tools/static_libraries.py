#!/usr/bin/env python3
"""static_libraries.py FOLDER: puts mimalloc.o, libisal.a and libfmt.a there, which Debian ships only as shared libraries.

They are built once, into the user's cache, from the Debian source packages of the installed versions. apt fetches and verifies these
with package lists of its own, so this needs no root and leaves the machine's sources alone.
"""
import os
import pathlib
import shutil
import sys
import tempfile

from packager.programs import installed_source, run
from user_cache import install_once

INSTALLED = ("libmimalloc-dev", "libisal-dev", "libfmt-dev")
PRODUCTS = ("mimalloc.o", "libisal.a", "libfmt.a")
FLAGS = ("-O2", "-DNDEBUG", "-fPIC", "-fstack-protector-strong", "-D_FORTIFY_SOURCE=2")


def source_repositories() -> list[str]:
    """A deb-src line for each of the machine's Debian repositories."""
    query = ["apt-get", "indextargets", "--format", "deb-src $(REPO_URI) $(RELEASE) main", "Created-By: Packages"]
    lines = run(*query, "Origin: Debian").splitlines()
    if not lines:  # apt has no package lists, as in many containers, so it knows no origins
        lines = [line for line in run(*query, "--no-release-info", "Component: main").splitlines() if " bookworm" in line]
    if not lines:
        raise SystemExit("apt knows no Debian mirror to fetch source packages from: run apt-get update")
    return list(dict.fromkeys(lines))


def fetch_sources(work: pathlib.Path) -> list[pathlib.Path]:
    """Returns the unpacked source tree of each of INSTALLED."""
    (work / "sources.list").write_text("".join(f"{line}\n" for line in source_repositories()))
    (work / "lists" / "partial").mkdir(parents=True)
    settings = {"Dir::Etc::SourceList": work / "sources.list", "Dir::Etc::SourceParts": "/dev/null", "Dir::State::Lists": work / "lists",
                "Dir::Cache": work}
    apt = ["apt-get", "-qq", *(f"--option={key}={value}" for key, value in settings.items())]
    run(*apt, "update")
    trees = []
    for package in INSTALLED:
        folder = work / package
        folder.mkdir()
        run(*apt, "source", "--only-source", "=".join(installed_source(package)), cwd=folder)
        trees.append(next(path for path in folder.iterdir() if path.is_dir()))
    return trees


def build(into: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory() as work:
        mimalloc, isal, fmt = fetch_sources(pathlib.Path(work))
        # An object file, not an archive: it must replace all of malloc, also the functions that only glibc calls.
        run("gcc", *FLAGS, "-DMI_MALLOC_OVERRIDE", "-ftls-model=initial-exec", "-fno-builtin-malloc", "-Iinclude", "-c", "src/static.c",
            "-o", into / "mimalloc.o", cwd=mimalloc)
        run("make", "-f", "Makefile.unx", f"-j{len(os.sched_getaffinity(0))}", "units=igzip", "lib", cwd=isal)
        shutil.copyfile(isal / "bin" / "isa-l.a", into / "libisal.a")
        run("g++", *FLAGS, "-Iinclude", "-c", "src/format.cc", "src/os.cc", cwd=fmt)
        run("ar", "rcs", into / "libfmt.a", "format.o", "os.o", cwd=fmt)


def main() -> None:
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    versions = ["=".join(installed_source(package)) for package in INSTALLED]
    cached = install_once("static-libraries", [pathlib.Path(__file__), *versions], build)
    folder = pathlib.Path(sys.argv[1])
    folder.mkdir(parents=True, exist_ok=True)
    for name in PRODUCTS:
        shutil.copyfile(cached / name, folder / name)


if __name__ == "__main__":
    main()
