"""The .deb: the release's tree under /usr, with the files of packaging/debian."""
import email.utils
import gzip
import hashlib
import os
import pathlib
import re
import shutil

from packager.programs import run
from packager.release import PACKAGING, Release, put

DEBIAN = PACKAGING / "debian"
CONFIGURATION = "etc/moldau/server.properties"


def build_deb(release: Release, work: pathlib.Path, output: pathlib.Path) -> pathlib.Path:
    root = work / "deb"
    _lay_out(release, root)
    files = sorted(path for path in root.rglob("*") if path.is_file())
    put(root / "DEBIAN/md5sums", "".join(f"{hashlib.md5(path.read_bytes(), usedforsecurity=False).hexdigest()}  {path.relative_to(root)}\n"
                                         for path in files if path != root / CONFIGURATION))
    put(root / "DEBIAN/conffiles", f"/{CONFIGURATION}\n")
    put(root / "DEBIAN/control", (DEBIAN / "control.in").read_text().format(
        version=release.version, architecture=release.machine.architecture, glibc=_newest_glibc(release.program),
        size=sum(path.stat().st_size // 1024 + 1 for path in files)))
    for script in ("postinst", "prerm", "postrm"):
        put(root / "DEBIAN" / script, DEBIAN / script, 0o755)
    for path in (root, *root.rglob("*")):
        os.utime(path, (release.time, release.time))
    package = output / f"moldau_{release.version}_{release.machine.architecture}.deb"
    run("env", f"SOURCE_DATE_EPOCH={release.time}", "dpkg-deb", "--root-owner-group", "-Zxz", "-z2", "--build", root, package)
    return package


def _lay_out(release: Release, root: pathlib.Path) -> None:
    shutil.copytree(release.tree, root / "usr")
    share = root / "usr/share"
    documents = share / "doc/moldau"
    shutil.rmtree(documents / "examples")  # both are installed for real
    put(root / CONFIGURATION, PACKAGING / "server.properties")
    put(root / "lib/systemd/system/moldau.service", PACKAGING / "moldau.service")
    (share / "zsh/site-functions").rename(share / "zsh/vendor-completions")
    (documents / "LICENSE").unlink()
    put(documents / "copyright", DEBIAN / "copyright")
    put(share / "lintian/overrides/moldau", "# All packages share one program, whose libraries are static.\nmoldau: embedded-library libyaml *\n")
    maintainer = re.findall(r"^Maintainer: (.*)", (DEBIAN / "control.in").read_text(), re.MULTILINE)[0]
    put(documents / "changelog", f"moldau ({release.version}) unstable; urgency=medium\n\n  * Moldau {release.version}.\n\n"
                                 f" -- {maintainer}  {email.utils.formatdate(release.time).replace('-0000', '+0000')}\n")
    for path in (documents / "changelog", documents / "THIRD-PARTY-NOTICES", share / "man/man1/moldau.1"):
        path.with_name(f"{path.name}.gz").write_bytes(gzip.compress(path.read_bytes(), mtime=0))
        path.unlink()


def _newest_glibc(program: pathlib.Path) -> str:
    versions: list[str] = re.findall(r"GLIBC_([\d.]+)", run("objdump", "--private-headers", program))
    return max(versions, key=lambda version: [int(part) for part in version.split(".")])
