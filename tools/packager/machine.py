"""The kind of machine that packages are made for: this one's, or ARM64 by a cross compiler."""
import dataclasses
import functools
import pathlib

from packager.programs import run

PROCESSORS = {"amd64": "x86_64", "arm64": "aarch64"}


@dataclasses.dataclass(frozen=True)
class Machine:
    architecture: str   # Debian's name
    root: pathlib.Path  # where its Debian packages are installed or unpacked

    @property
    def processor(self) -> str:
        return PROCESSORS[self.architecture]

    @property
    def emulator(self) -> tuple[str, ...]:
        """What stands before a command to run a program of this machine."""
        return () if self == this_machine() else (f"qemu-{self.processor}", "-L", str(self.root))

    def tool(self, name: str) -> str:
        """gcc, objcopy and the like. Debian has the native ones under these names, too."""
        return f"{self.processor}-linux-gnu-{name}"

    def path(self, absolute: str | pathlib.Path) -> pathlib.Path:
        return self.root / pathlib.Path(absolute).relative_to("/")

    def query(self, *arguments: str) -> str:
        return run("dpkg-query", f"--admindir={self.path('/var/lib/dpkg')}", *arguments)

    def source_of(self, package: str) -> tuple[str, str]:
        """The name and version of the source package that a package was built from."""
        name, version = self.query("--show", "--showformat=${source:Package} ${source:Version}\n", package).split()[:2]
        return name, version


@functools.cache
def this_machine() -> Machine:
    return Machine(run("dpkg", "--print-architecture").strip(), pathlib.Path("/"))
