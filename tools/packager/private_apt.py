"""apt with package lists of its own. It fetches and verifies as usual, but needs no root and leaves the machine's state alone."""
import pathlib

from packager.programs import run


def _repositories() -> list[str]:
    """The machine's Debian repositories, as in sources.list after the type."""
    query = ["apt-get", "indextargets", "--format", "$(REPO_URI) $(RELEASE) main", "Created-By: Packages"]
    lines = run(*query, "Origin: Debian").splitlines()
    if not lines:  # apt has no package lists, as in many containers, so it knows no origins
        lines = [line for line in run(*query, "--no-release-info", "Component: main").splitlines() if " bookworm" in line]
    if not lines:
        raise SystemExit("apt knows no Debian mirror to fetch packages from: run apt-get update")
    return list(dict.fromkeys(lines))


def private_apt(work: pathlib.Path, kind: str, architecture: str) -> list[str]:
    """Fetches the lists of `kind`, deb or deb-src, and returns the command. Packages are downloaded to work/archives."""
    (work / "sources.list").write_text("".join(f"{kind} {line}\n" for line in _repositories()))
    (work / "status").touch()
    for folder in ("lists", "archives"):
        (work / folder / "partial").mkdir(parents=True)
    settings = {"Dir::Etc::SourceList": work / "sources.list", "Dir::Etc::SourceParts": "/dev/null", "Dir::State::Lists": work / "lists",
                "Dir::State::status": work / "status", "Dir::Cache": work, "Debug::NoLocking": "1",
                "APT::Architecture": architecture, "APT::Architectures": architecture}
    apt = ["apt-get", "-qq", *(f"--option={key}={value}" for key, value in settings.items())]
    run(*apt, "update")
    return apt
