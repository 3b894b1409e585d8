#!/usr/bin/env python3
"""`./dev package`: makes the tarballs, the .deb, the image archive, the wheel and the npm package in build/package."""
import hashlib
import os
import pathlib
import platform
import shutil
import tempfile

from packager.debian_package import build_deb
from packager.image import build_image
from packager.language_packages import build_npm_package, build_wheel
from packager.release import ROOT, Release, stage_release, write_tar

OUTPUT = ROOT / "build" / "package"


def build_tarballs(release: Release) -> list[pathlib.Path]:
    """Both unpack into one folder, where a debugger finds the symbols next to the program."""
    name = f"moldau-{release.version}-linux-{platform.machine()}"
    trees = {OUTPUT / f"{name}.tar.gz": release.tree, OUTPUT / f"{name}-debug.tar.gz": release.debug}
    for archive, tree in trees.items():
        write_tar(archive, tree, release.time, top=name)
    return list(trees)


def main() -> None:
    os.umask(0o022)
    os.environ.pop("DESTDIR", None)
    shutil.rmtree(OUTPUT, ignore_errors=True)
    OUTPUT.mkdir(parents=True)
    with tempfile.TemporaryDirectory() as folder:
        work = pathlib.Path(folder)
        release = stage_release(ROOT / "build" / "release", ROOT / "build" / "profiled" / "moldau_portable", work)
        packages = [*build_tarballs(release), build_deb(release, work, OUTPUT), build_image(release, work, OUTPUT),
                    build_wheel(release, OUTPUT), build_npm_package(release, work, OUTPUT)]
    (OUTPUT / "SHA256SUMS").write_text("".join(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in packages))
    for path in packages:
        print(f"{path.stat().st_size / 1e6:5.1f} MB  {path.relative_to(ROOT)}")


if __name__ == "__main__":
    main()
