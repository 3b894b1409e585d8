"""The notices that the licences of the libraries in the portable program require, from Debian's copyright files and npm's packages."""
import pathlib
import re

from console_workspace import bundled_licences
from packager.machine import Machine

LIBRARIES = ("libabsl-dev", "libcjose-dev", "libcli11-dev", "libfmt-dev", "libisal-dev", "libjansson-dev", "liblz4-dev", "libmimalloc-dev",
             "libprotobuf-dev", "libprotozero-dev", "libpugixml-dev", "libre2-dev", "libsnappy-dev", "libssl-dev", "libxxhash-dev", "libzstd-dev",
             "libyaml-dev", "zlib1g-dev")
INTRODUCTION = """\
The moldau program contains the libraries below, as Debian builds or distributes them.
It also contains parts of Boost (Boost Software License 1.0) and of GCC's runtime
libraries (GPL 3 with the GCC Runtime Library Exception).
Its web console contains jsdiff, Preact and uPlot, as npm distributes them.
"""


def copyright_text(machine: Machine, package: str) -> str:
    return machine.path(f"/usr/share/doc/{package}/copyright").read_text()


def common_licences(text: str) -> list[pathlib.Path]:
    """The licence files that a Debian copyright file refers to instead of quoting them."""
    paths = {pathlib.Path(name) for name in re.findall(r"/usr/share/common-licenses/[\w.-]*\w", text)}
    return sorted(path for path in paths if path.exists())


def third_party_notices(machine: Machine) -> str:
    parts = [(" ".join(machine.source_of(package)), copyright_text(machine, package)) for package in LIBRARIES]
    parts += bundled_licences()
    parts += [(str(path), path.read_text()) for path in common_licences("".join(text for _, text in parts))]
    return INTRODUCTION + "".join(f"\n{'=' * 79}\n{title}\n{'=' * 79}\n\n{text}" for title, text in parts)
