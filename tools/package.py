#!/usr/bin/env python3
"""The last step of `./dev package`: makes the tarballs, the .deb, the image archive, the wheel and the npm package."""
import argparse
import hashlib
import os
import pathlib
import shutil
import tempfile

from packager.debian_package import build_deb
from packager.image import build_image
from packager.language_packages import build_npm_package, build_wheel
from packager.release import ROOT, Release, stage_release, write_tar
from sysroot import machine_for


def build_tarballs(release: Release, output: pathlib.Path) -> list[pathlib.Path]:
    """Both unpack into one folder, where a debugger finds the symbols next to the program."""
    name = f"moldau-{release.version}-linux-{release.machine.processor}"
    trees = {output / f"{name}.tar.gz": release.tree, output / f"{name}-debug.tar.gz": release.debug}
    for archive, tree in trees.items():
        write_tar(archive, tree, release.time, top=name)
    return list(trees)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("output", type=pathlib.Path, help="a folder, which is replaced")
    parser.add_argument("programs", nargs="+", metavar="ARCHITECTURE=PROGRAM", help="a moldau_portable for amd64 or arm64")
    arguments = parser.parse_args()
    output = arguments.output.absolute()
    os.umask(0o022)
    os.environ.pop("DESTDIR", None)
    shutil.rmtree(output, ignore_errors=True)
    output.mkdir(parents=True)
    releases, packages = [], []
    with tempfile.TemporaryDirectory() as folder:
        for architecture, program in dict(text.split("=", 1) for text in arguments.programs).items():
            work = pathlib.Path(folder) / architecture
            release = stage_release(machine_for(architecture), ROOT / "build" / "release", pathlib.Path(program).absolute(), work)
            releases.append(release)
            packages += [*build_tarballs(release, output), build_deb(release, work, output), build_wheel(release, output),
                         build_npm_package(release, work, output)]
        packages.append(build_image(releases, pathlib.Path(folder), output))
    (output / "SHA256SUMS").write_text("".join(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in packages))
    for path in packages:
        print(f"{path.stat().st_size / 1e6:5.1f} MB  {os.path.relpath(path)}")


if __name__ == "__main__":
    main()
