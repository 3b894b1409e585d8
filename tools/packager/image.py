"""The container image, made with umoci and no engine. Its settings are read from packaging/Containerfile, so both ways give one image."""
import datetime
import hashlib
import json
import pathlib
import re
import shlex
import shutil
from collections.abc import Iterator, Sequence
from typing import Any

from packager.machine import Machine, this_machine
from packager.notices import common_licences, copyright_text
from packager.programs import run
from packager.release import PACKAGING, Release, put, write_tar

NAME = "moldau"
MAX_BYTES = 25_000_000  # for each architecture
USER_ID = 1000  # appuser of apache/kafka, so that its volumes stay writable
# The user can write here in the images of Apache, Confluent or Bitnami. A new volume takes the owner of its mount point.
USER_FOLDERS = ("home/appuser", "mnt/shared/config", "usr/logs", "var/lib/kafka", "var/lib/kafka/data", "var/log/kafka",
                "etc/kafka", "etc/kafka/kraft", "etc/kafka/secrets", "etc/confluent/docker",
                "opt/kafka", "opt/kafka/bin", "opt/kafka/config", "opt/kafka/config/kraft", "opt/kafka/logs",
                "bitnami", "bitnami/kafka", "bitnami/kafka/config", "bitnami/kafka/data", "opt/bitnami/kafka", "opt/bitnami/kafka/config",
                "opt/bitnami/kafka/config/certs", "opt/bitnami/kafka/config/kraft", "opt/bitnami/kafka/logs", "opt/bitnami/kafka/tmp")
# Testcontainers edits these scripts of Confluent's image as the container's user.
HOOKS = tuple(f"etc/confluent/docker/{name}" for name in ("bash-config", "configure", "ensure"))
TOOLS_FOLDER = "usr/lib/moldau"
KAFKA_TOOLS = ("kafka-broker-api-versions", "kafka-cluster", "kafka-server-start", "kafka-storage", "kafka-topics")
SCRIPTS = {"etc/kafka/docker/run": "run", "etc/kafka/docker/bitnami.sh": "bitnami.sh", "usr/bin/nc": "tools/nc",
           "etc/confluent/docker/run": "confluent/run", "etc/confluent/docker/launch": "confluent/launch",
           "opt/bitnami/scripts/kafka/entrypoint.sh": "entrypoint", **dict.fromkeys(HOOKS, "confluent/hook"),
           **{f"{TOOLS_FOLDER}/{name}": f"tools/{name}" for name in (*KAFKA_TOOLS, "client.sh")}}
LINKS = {**dict.fromkeys(("opt/bitnami/scripts/kafka/run.sh", "run.sh"), "/etc/kafka/docker/run"),
         **dict.fromkeys(("entrypoint.sh", "__cacert_entrypoint.sh"), "/opt/bitnami/scripts/kafka/entrypoint.sh"),
         **{path.format(name): f"/{TOOLS_FOLDER}/{name}" for name in KAFKA_TOOLS
            for path in ("usr/bin/{}", "usr/bin/{}.sh", "opt/kafka/bin/{}.sh", "opt/bitnami/kafka/bin/{}.sh")}}
# Testcontainers starts the node through sh and a bash script. Both shells and their libraries are Debian's.
SHELLS = ("/bin/bash", "/bin/busybox")
LOADERS = {"amd64": "/lib64/ld-linux-x86-64.so.2", "arm64": "/lib/ld-linux-aarch64.so.1"}
REFERENCE = "org.opencontainers.image.ref.name"
INDEX_TYPE = "application/vnd.oci.image.index.v1+json"
LIBRARIES = ("libm.so.6", "libgssapi_krb5.so.2")  # the node loads Kerberos when it needs it
DEBIAN_PACKAGES = ("bash", "busybox", "libc6", "libtinfo6", "ca-certificates",
                   "libgssapi-krb5-2", "libkrb5-3", "libk5crypto3", "libkrb5support0", "libcom-err2", "libkeyutils1")
OPTIONS = {"USER": "user", "WORKDIR": "workingdir", "ENV": "env", "EXPOSE": "exposedports", "VOLUME": "volume", "CMD": "cmd", "LABEL": "label"}


def build_image(releases: Sequence[Release], work: pathlib.Path, output: pathlib.Path) -> pathlib.Path:
    """Returns the archive, which holds an image for each release."""
    layout = work / "oci"
    run("umoci", "init", f"--layout={layout}")
    for release in releases:
        _add_image(release, layout, work, output)
    run("umoci", "gc", f"--layout={layout}")
    _write_indexes(layout, [release.machine.architecture for release in releases])
    for path in layout.rglob("*"):
        path.chmod(0o755 if path.is_dir() else 0o644)
    archive = output / f"moldau-{releases[0].version}-oci.tar"
    write_tar(archive, layout, releases[0].time)
    if archive.stat().st_size > MAX_BYTES * len(releases):
        raise SystemExit(f"{archive} has {archive.stat().st_size} bytes; the limit is {MAX_BYTES * len(releases)}")
    return archive


def _add_image(release: Release, layout: pathlib.Path, work: pathlib.Path, output: pathlib.Path) -> None:
    """Under the name of its architecture. This machine's layer is left in output/image, where the Containerfile unpacks it."""
    architecture = release.machine.architecture
    root, layer = work / f"image-{architecture}", (output if release.machine == this_machine() else work) / "image" / "root.tar"
    _add_system(release.machine, root)
    _add_moldau(release, root)
    layer.parent.mkdir()
    write_tar(layer, root, release.time, owners=dict.fromkeys(USER_FOLDERS + HOOKS, USER_ID))
    image = f"--image={layout}:{architecture}"
    created = datetime.datetime.fromtimestamp(release.time, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    run("umoci", "new", image)
    run("umoci", "raw", "add-layer", image, f"--history.created={created}", layer)
    run("umoci", "config", image, "--no-history", f"--created={created}", f"--architecture={architecture}", *_settings(),
        f"--config.label=org.opencontainers.image.version={release.version}")


def _with_libraries(machine: Machine) -> set[str]:
    """The shells, LIBRARIES and all that these load, by their paths on the machine."""
    loader = LOADERS[machine.architecture]
    folders = [f"{top}/{machine.processor}-linux-gnu" for top in ("/lib", "/usr/lib")]  # one folder only where /usr is merged
    wanted = {*SHELLS, *(next(path for folder in folders if machine.path(path := f"{folder}/{name}").exists()) for name in LIBRARIES)}
    listed = "".join(run(*machine.emulator, machine.path(loader), "--list", machine.path(path)) for path in wanted)
    return {loader, *wanted, *re.findall(r"\tlib\S+ => (/\S+)", listed)}


def _add_system(machine: Machine, root: pathlib.Path) -> None:
    (root / "usr/bin").mkdir(parents=True)
    (root / "bin").symlink_to("usr/bin")  # as in Confluent's image, where files call /bin/kafka-topics
    for file in _with_libraries(machine):
        put(root / file.lstrip("/"), machine.path(file), 0o755)
    (root / "bin/sh").symlink_to("bash")  # BusyBox's sh drops variables with a hyphen, such as KAFKA_..._SCRAM-SHA-512_...
    for applet in run(*machine.emulator, machine.path("/bin/busybox"), "--list").split():
        if not (root / "bin" / applet).exists() and f"usr/bin/{applet}" not in SCRIPTS:
            (root / "bin" / applet).symlink_to("busybox")
    for package in DEBIAN_PACKAGES:  # their licences, and their versions where vulnerability scanners look
        origin = this_machine() if package == "ca-certificates" else machine
        put(root / f"usr/share/doc/{package}/copyright", copyright_text(origin, package))
        qualified = f"{package}:{machine.architecture}" if package.startswith("lib") else package
        put(root / f"var/lib/dpkg/status.d/{package}", origin.query("--status", qualified))
        for path in common_licences(copyright_text(origin, package)):
            put(root / path.relative_to("/"), path)
    _add_authorities(root)
    put(root / "etc/os-release", pathlib.Path("/etc/os-release"))
    put(root / "etc/passwd", f"root:x:0:0:root:/:/bin/sh\nappuser:x:{USER_ID}:{USER_ID}::/home/appuser:/bin/bash\n")
    put(root / "etc/group", f"root:x:0:\nappuser:x:{USER_ID}:\n")
    put(root / "etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n")
    # The user's folders are writable for group 0 too: OpenShift runs a container with any user id and that group.
    modes = {**dict.fromkeys(("dev", "proc", "sys", "usr/sbin"), 0o755), "tmp": 0o1777, "var/tmp": 0o1777, **dict.fromkeys(USER_FOLDERS, 0o775)}
    for folder, mode in modes.items():
        (root / folder).mkdir(parents=True)
        (root / folder).chmod(mode)


def _add_authorities(root: pathlib.Path) -> None:
    """Adds the public authorities of Debian's package. This machine's bundle may also hold private ones."""
    paths = sorted(re.findall(r"^/usr/share/ca-certificates/.*\.crt$", run("dpkg-query", "--listfiles", "ca-certificates"), re.MULTILINE))
    put(root / "etc/ssl/certs/ca-certificates.crt", "".join(pathlib.Path(path).read_text().rstrip() + "\n" for path in paths))
    (root / "usr/lib/ssl").mkdir(parents=True, exist_ok=True)
    (root / "usr/lib/ssl/cert.pem").symlink_to("../../../etc/ssl/certs/ca-certificates.crt")  # where Debian's OpenSSL looks


def _add_moldau(release: Release, root: pathlib.Path) -> None:
    put(root / "usr/bin/moldau", release.program, 0o755)
    for path, source in SCRIPTS.items():
        put(root / path, PACKAGING / "image" / source, 0o755)
    for path, target in LINKS.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).symlink_to(target)
    shutil.copytree(release.tree / "share/moldau", root / "usr/share/moldau")
    shutil.copytree(release.tree / "share/doc/moldau", root / "usr/share/doc/moldau", ignore=shutil.ignore_patterns("examples"))


def _settings() -> Iterator[str]:
    for line in (PACKAGING / "Containerfile").read_text().split("\nFROM scratch\n")[1].splitlines():
        instruction, _, rest = line.partition(" ")
        if instruction in OPTIONS:
            for value in json.loads(rest) if rest.startswith("[") else shlex.split(rest):
                yield f"--config.{OPTIONS[instruction]}={value}"
        elif line and not line.startswith("#") and line != "COPY --from=build /image/ /":
            raise SystemExit(f"packaging/Containerfile: an image that is made without an engine can't follow '{line}'")


def _write_indexes(layout: pathlib.Path, architectures: Sequence[str]) -> None:
    """Gives the images one name. `docker load` without containerd's image store reads manifest.json instead, where a tag stands for
    one architecture."""
    def blob(descriptor: dict[str, Any]) -> str:
        return "blobs/" + str(descriptor["digest"]).replace(":", "/")

    named = {entry.pop("annotations")[REFERENCE]: entry for entry in json.loads((layout / "index.json").read_text())["manifests"]}
    images: list[dict[str, Any]] = []
    for_docker: list[dict[str, Any]] = []
    for architecture in architectures:
        images.append(named[architecture] | {"platform": {"os": "linux", "architecture": architecture}})
        manifest = json.loads((layout / blob(images[-1])).read_text())
        for_docker.append({"Config": blob(manifest["config"]), "RepoTags": [f"{NAME}:{architecture if for_docker else 'latest'}"],
                           "Layers": [blob(layer) for layer in manifest["layers"]]})
    top = images[0]
    if len(images) > 1:
        index = json.dumps({"schemaVersion": 2, "mediaType": INDEX_TYPE, "manifests": images})
        top = {"mediaType": INDEX_TYPE, "digest": f"sha256:{hashlib.sha256(index.encode()).hexdigest()}", "size": len(index)}
        put(layout / blob(top), index)
    put(layout / "index.json", json.dumps({"schemaVersion": 2, "manifests": [top | {"annotations": {REFERENCE: NAME}}]}))
    put(layout / "manifest.json", json.dumps(for_docker))
