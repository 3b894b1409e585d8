"""Apache Kafka with Aiven's tiered storage plugin on a directory, for tests and benchmarks."""
import pathlib
import tempfile

from harness.kafka_tools import format_at_default_levels
from harness.processes import run
from user_cache import CACHE, locked

KAFKA_VERSION = "4.3.1"  # the plugin does not load in 4.4.0
PLUGIN_VERSION = "1.0.0"


def fetch():
    """The folder with the plugin's jars."""
    jars = CACHE / f"aiven-tiered-storage-{PLUGIN_VERSION}"
    with locked("aiven-jars"):
        if not jars.exists():
            with tempfile.TemporaryDirectory(dir=CACHE) as temporary:
                fresh = pathlib.Path(temporary) / "libs"
                run(["mvn", "-q", "-B", "-f", pathlib.Path(__file__).with_name("aiven-pom.xml"), f"-Dplugin.version={PLUGIN_VERSION}",
                     "org.apache.maven.plugins:maven-dependency-plugin:3.6.0:copy-dependencies", f"-DoutputDirectory={fresh}",
                     "-DexcludeGroupIds=org.apache.kafka,org.slf4j,com.github.luben"], within=900, check=True)  # the broker has these
                fresh.rename(jars)
    return jars


def properties(bucket, chunk_bytes=4 << 20, replicas=1):
    """A broker's settings for the directory `bucket`, which is created. Moldau accepts them unchanged."""
    bucket.mkdir(parents=True, exist_ok=True)
    return {"remote.log.storage.system.enable": "true",
            "remote.log.storage.manager.class.name": "io.aiven.kafka.tieredstorage.RemoteStorageManager",
            "remote.log.storage.manager.class.path": f"{fetch()}/*",
            "remote.log.metadata.manager.listener.name": "PLAINTEXT",
            "rsm.config.storage.backend.class": "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
            "rsm.config.storage.root": str(bucket),
            "rsm.config.chunk.size": str(chunk_bytes),
            "rlmm.config.remote.log.metadata.topic.replication.factor": str(replicas),
            "rlmm.config.remote.log.metadata.topic.min.isr": "1",
            "rlmm.config.remote.log.metadata.topic.num.partitions": "3",
            "remote.log.manager.task.interval.ms": "200",
            "log.retention.check.interval.ms": "200",
            "log.initial.task.delay.ms": "0"}


def prepare(node):
    """Gives a Kafka node, whose properties are complete, the release that can load the plugin. Formats it if it is new."""
    node.version = KAFKA_VERSION
    if not (node.data / "meta.properties").exists():
        format_at_default_levels(node)
    return node
