"""The ARM64 program under qemu-user. `./dev release-check arm64-build` builds what these need."""
import io
import json
import os
import pathlib
import shlex
import shutil
import sys
import tarfile

import pytest
from compat.transactions.transactional import PROPERTIES, transactional
from harness import ROOT, topics
from harness.broker import MOLDAU
from harness.cluster import Cluster, kill_together
from harness.commands import moldau
from harness.processes import run
from sysroot import machine_for, unpack
from user_cache import install_once

pytestmark = [pytest.mark.full, pytest.mark.emulated, pytest.mark.timeout(3000)]

BUILD = ROOT / "build/arm64"
CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
SERVE = "moldau run --topic t -- /bin/sh -c 'echo book | moldau produce t >&2 && moldau consume t --exit'"
# The handler for ARM64 programs exists only in this user namespace.
ENTER = r"""
mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
printf '%s' ":arm64:M::\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00:$3:$1:F" >/proc/sys/fs/binfmt_misc/register
ip link set lo up
mount --rbind /dev "$2/dev"
mount --rbind /proc "$2/proc"
exec chroot "$2" /usr/bin/env -i PATH=/usr/bin:/bin:/opt/bin HOME=/tmp /bin/sh -ec "$4"
"""
ELF_MASK = r"\xff" * 7 + r"\x00" + r"\xff" * 8 + r"\xfe\xff\xff\xff"


def emulated(folder, page_bytes=4096):
    """A script that stands for the program."""
    folder.mkdir(parents=True, exist_ok=True)
    script = folder / f"moldau-{page_bytes}"
    # qemu refuses system calls on the loader's last large page, where thread-local storage lies unless it is too large for that.
    own_mapping = "GLIBC_TUNABLES=glibc.rtld.optional_static_tls=65536"
    words = [*machine_for("arm64").emulator, "-p", str(page_bytes), "-E", own_mapping, str(BUILD / "moldau_portable")]
    script.write_text(f'#!/bin/sh\nexec {shlex.join(words)} "$@"\n')
    script.chmod(0o755)
    return script


@pytest.mark.parametrize("folder", ["base", "formats", "log", "metadata", "protocol", "record"])
def test_unit_tests_of_the_formats(folder):
    long = [line.partition("/")[2] + "*" for line in (ROOT / "tests/long_tests.txt").read_text().splitlines() if line.startswith(f"{folder}_test/")]
    left_out = ":".join(["Slow*", "*/Slow*", *long])
    done = run([*machine_for("arm64").emulator, BUILD / f"{folder}_test", f"--gtest_filter=-{left_out}", "--gtest_brief=1"], cwd=ROOT, within=2400)
    assert done.returncode == 0 and "[  PASSED  ]" in done.stdout, done.stdout[-5000:]


def test_wire_cases(tmp_path):
    done = run([sys.executable, "-m", "pytest", "-q", "-n2", "-m", "not alone", "tests/wire"], cwd=ROOT, within=2400,
               env=os.environ | {"MOLDAU": str(emulated(tmp_path))})
    assert done.returncode == 0, done.stdout[-5000:]


@pytest.mark.parametrize("page_bytes", [16384, 65536])
def test_nodes_of_both_architectures_replicate_and_open_each_others_directories(context, page_bytes):
    arm = emulated(context.folder, page_bytes)
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False, properties=PROPERTIES | {"broker.session.timeout.ms": "9000"})
    written = []

    def start_and_write(*programs):
        for broker, program in zip(cluster.brokers.values(), programs, strict=True):
            broker.program = program
        cluster.start()
        if not written:
            topics.create(cluster, "t", 3, 3, {"segment.bytes": "1048576"})
        cluster.in_sync("t", 3)
        for codec in CODECS:
            producer = transactional(cluster, "writer", compression_type=codec)
            producer.begin_transaction()
            for partition in range(3):
                written.append(f"{len(written)}é{os.urandom(60_000).hex()}")
                producer.produce("t", written[-1], partition=partition)
            producer.commit_transaction(120)
        moldau(cluster, "cluster", "health", "--wait", "--timeout", "120")
        for program in arm, MOLDAU:
            assert sorted(run([program, "consume", "t", "--exit", "-b", cluster.bootstrap], check=True).stdout.split()) == sorted(written)
        assert all(len({broker.log_bytes("t", partition) for broker in cluster.brokers.values()}) == 1 for partition in range(3))

    start_and_write(arm, MOLDAU, arm)
    kill_together(*cluster.brokers.values())
    start_and_write(MOLDAU, arm, MOLDAU)
    for broker in cluster.brokers.values():
        broker.stop()
    start_and_write(arm, MOLDAU, arm)


@pytest.fixture(scope="module")
def packages(tmp_path_factory):
    folder = tmp_path_factory.mktemp("packages")
    run([sys.executable, ROOT / "tools/package.py", folder, f"amd64={ROOT}/build/release/moldau_portable", f"arm64={BUILD}/moldau_portable"],
        within=1200, check=True)
    return folder


def unpacked(architecture, *names):
    return install_once(f"root-{architecture}", names, lambda root: unpack(root, architecture, names))


def run_in(root, script):
    if tuple(map(int, os.uname().release.split(".")[:2])) < (6, 7):
        pytest.skip("needs Linux 6.7, whose user namespaces have their own binfmt_misc")
    for name in "dev", "proc", "tmp", "opt":
        (root / name).mkdir(exist_ok=True)
    qemu = unpacked("amd64", "qemu-user-static") / "usr/bin/qemu-aarch64-static"
    return run(["unshare", "--user", "--map-root-user", "--mount", "--net", "sh", "-ec", ENTER, "sh", qemu, root, ELF_MASK, script],
               within=240, check=True).stdout


@pytest.fixture
def debian(tmp_path):
    root = tmp_path / "root"
    run(["cp", "-a", unpacked("arm64", "dash", "coreutils", "python3-pip", "nodejs"), root], check=True)
    (root / "opt").mkdir(exist_ok=True)
    return root


def one(folder, pattern):
    (found,) = folder.glob(pattern)
    return found


def test_the_tarball_serves_a_record(packages, debian):
    run(["tar", "-xf", one(packages, "*-aarch64.tar.gz"), "--strip-components=1", "-C", debian / "opt"], check=True)
    assert run_in(debian, f"uname -m; {SERVE}") == "aarch64\nbook\n"


def test_the_wheel_serves_a_record(packages, debian):
    shutil.copy(one(packages, "*_aarch64.whl"), debian / "opt")
    script = "import moldau; moldau.start(topics={'t': 1}).delay('Produce', 1).clear()"
    assert run_in(debian, f'''python3 -m pip install -q --no-index --break-system-packages /opt/*.whl; PATH=$PATH:/usr/local/bin
        python3 -c "{script}"; {SERVE}''') == "book\n"


def test_the_npm_package_starts_a_node(packages, debian):
    run(["tar", "-xf", one(packages, "*-arm64.tgz"), "--strip-components=1", "-C", debian / "opt"], check=True)
    assert run_in(debian, """node -e 'require("/opt").start().then((broker) => console.log(broker.brokers.length))' """) == "1\n"


def test_the_deb_is_for_arm64(packages):
    assert run(["dpkg-deb", "--field", one(packages, "*_arm64.deb"), "Architecture"], check=True).stdout == "arm64\n"


@pytest.mark.parametrize(("architecture", "processor"), [("amd64", "x86_64"), ("arm64", "aarch64")])
def test_one_archive_has_both_images_and_each_serves_a_record(packages, tmp_path, architecture, processor):
    with tarfile.open(one(packages, "*-oci.tar")) as archive:
        def blob(descriptor):
            return archive.extractfile(pathlib.PurePath("blobs", *descriptor["digest"].split(":")).as_posix()).read()
        (index,) = json.load(archive.extractfile("index.json"))["manifests"]
        (image,) = (json.loads(blob(entry)) for entry in json.loads(blob(index))["manifests"] if entry["platform"]["architecture"] == architecture)
        assert json.loads(blob(image["config"]))["architecture"] == architecture
        with tarfile.open(fileobj=io.BytesIO(blob(image["layers"][0]))) as layer:
            for member in layer:
                member.uid = os.getuid()  # the only user in the namespace
            layer.extractall(tmp_path)
    (tmp_path / "etc/hosts").write_text("127.0.0.1 localhost\n")  # as an engine does
    assert run_in(tmp_path, """uname -m; /etc/kafka/docker/run >&2 & trap "kill $!" EXIT
        until moldau topic create t >&2; do kill -0 $!; done
        echo book | moldau produce t >&2; moldau consume t --exit""") == f"{processor}\nbook\n"
