#!/usr/bin/env python3
"""Apache Kafka 4.4.0 for tests and benchmarks: its jars (fetched with Maven, once a machine), its tools, its nodes.

  kafka.py fetch                     get the jars
  kafka.py start FOLDER [PORT]       one node, broker and controller, in the foreground; Ctrl-C stops it
  kafka.py tool NAME [ARGUMENT...]   one of Kafka's tools, e.g. kafka.py tool topics --bootstrap-server 127.0.0.1:9092 --list
  kafka.py tools                     their names
Environment: MOLDAU_CACHE (default ~/.cache/moldau): where the jars are kept; JAVA (default java).
"""
import os
import pathlib
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))
from harness.processes import free_port, run  # noqa: E402
from user_cache import CACHE, locked  # noqa: E402

VERSION = "4.4.0"
HERE = pathlib.Path(__file__).resolve().parent
JAVA = os.environ.get("JAVA", "java")
# A measured broker runs with the collector settings of Kafka's own start script. Tools and test nodes start as fast as they can.
BROKER_JVM = ["-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
              "-XX:+ExplicitGCInvokesConcurrent", "-Djava.awt.headless=true"]
SHORT_LIVED_JVM = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Djava.awt.headless=true"]
TEST_NODE_JVM = ["-Xms256M", *SHORT_LIVED_JVM]
TOOL_JVM = ["-Xmx512M", *SHORT_LIVED_JVM]
TOOLS = {
    "topics": "org.apache.kafka.tools.TopicCommand",
    "configs": "org.apache.kafka.tools.ConfigCommand",
    "get-offsets": "org.apache.kafka.tools.GetOffsetShell",
    "console-producer": "org.apache.kafka.tools.ConsoleProducer",
    "console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
    "producer-perf-test": "org.apache.kafka.tools.ProducerPerformance",
    "consumer-perf-test": "org.apache.kafka.tools.ConsumerPerformance",
    "broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
    "dump-log": "org.apache.kafka.tools.DumpLogSegments",
    "storage": "kafka.tools.StorageTool",
    "delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
    "consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "log-dirs": "org.apache.kafka.tools.LogDirsCommand",
    "features": "org.apache.kafka.tools.FeatureCommand",
    "metadata-quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
    "cluster": "org.apache.kafka.tools.ClusterTool",
    "acls": "org.apache.kafka.tools.AclCommand",
    "delegation-tokens": "org.apache.kafka.tools.DelegationTokenCommand",
    "transactions": "org.apache.kafka.tools.TransactionsCommand",
    "leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
    "reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    "client-metrics": "org.apache.kafka.tools.ClientMetricsCommand",
    "replica-verification": "org.apache.kafka.tools.ReplicaVerificationTool",
    "verifiable-producer": "org.apache.kafka.tools.VerifiableProducer",
    "verifiable-consumer": "org.apache.kafka.tools.VerifiableConsumer",
}
LOGGING = """rootLogger.level = WARN
rootLogger.appenderRef.c.ref = c
appender.c.type = Console
appender.c.name = c
appender.c.target = SYSTEM_ERR
appender.c.layout.type = PatternLayout
appender.c.layout.pattern = [%d] %p %m (%c)%n
logger.lifecycle.name = org.apache.kafka.server.BrokerLifecycleManager
logger.lifecycle.level = INFO
logger.lifecycle_scala.name = kafka.server.BrokerLifecycleManager
logger.lifecycle_scala.level = INFO
"""
as_shipped = False  # for who measures Kafka; tests want JVMs that start quickly and live for seconds
_listing = None     # the folder into which JVMs list their classes, while the archive is made


def cache(version=VERSION):
    return CACHE / f"kafka-{version}"


def fetch(version=VERSION):
    """The folder with the jars. It appears in one step, when it is complete."""
    jars, logging = cache(version) / "libs", cache(version) / "log4j2.properties"
    with locked("kafka-jars"):
        if not jars.exists():
            cache(version).mkdir(parents=True, exist_ok=True)
            with tempfile.TemporaryDirectory(dir=cache(version)) as temporary:
                fresh = pathlib.Path(temporary) / "libs"
                run(["mvn", "-q", "-B", "-f", HERE / "pom.xml", f"-Dkafka.version={version}", "dependency:copy-dependencies",
                     "-DexcludeArtifactIds=slf4j-reload4j",  # Kafka 3 would log through it, and ignore LOGGING
                     f"-DoutputDirectory={fresh}"], within=900, check=True)
                fresh.rename(jars)
        if not logging.exists() or logging.read_text() != LOGGING:
            logging.write_text(LOGGING)
    return jars


def class_archive():
    """Options with which a JVM maps the classes that a node and the tools load, instead of parsing them: half of a tool's time. A JVM
    that can't use the archive does without."""
    if as_shipped:
        return []
    if _listing:
        return [f"-XX:DumpLoadedClassList={_listing}/%p.classes"]
    archive = cache() / "classes.jsa"
    with locked("kafka-classes"):
        if not archive.exists():
            _make_class_archive(archive)
    return [f"-XX:SharedArchiveFile={archive}", "-Xlog:disable"]


def _make_class_archive(archive):
    global _listing
    from harness.broker import KafkaBroker
    with tempfile.TemporaryDirectory(dir=cache()) as temporary:
        folder = _listing = pathlib.Path(temporary)
        try:
            node = KafkaBroker(folder).start()
            run(tool_command("topics", ["--bootstrap-server", node.bootstrap, "--create", "--topic", "t"]), check=True)
            node.stop()
        finally:
            _listing = None
        lines = (line.partition(" id:")[0] for path in folder.glob("*.classes") for line in path.read_text().splitlines())
        (folder / "all").write_text("".join(f"{line}\n" for line in dict.fromkeys(lines)))
        made = folder / archive.name
        run([JAVA, "-Xshare:dump", f"-XX:SharedClassListFile={folder / 'all'}", f"-XX:SharedArchiveFile={made}", "-cp", f"{fetch()}/*"])
        made.touch()
        made.rename(archive)


def java(main, arguments=(), jvm=TOOL_JVM, classpath=(), version=VERSION):
    """The command line that runs a class with Kafka's jars."""
    jars = fetch(version)
    paths = ":".join([f"{jars}/*", *map(str, classpath)])
    archive = class_archive() if version == VERSION else []
    return [JAVA, *jvm, *archive, f"-Dlog4j2.configurationFile={cache(version) / 'log4j2.properties'}",
            f"-Dkafka.logs.dir={tempfile.gettempdir()}", "-cp", paths, main, *map(str, arguments)]


def node_command(properties, heap="1G", version=VERSION, plugins=()):
    # bench/jit.py reads the times of the compiler threads, so none may end.
    jvm = [f"-Xms{heap}", "-XX:-UseDynamicNumberOfCompilerThreads", *BROKER_JVM] if as_shipped else TEST_NODE_JVM
    return java("kafka.Kafka", [properties], [*jvm, f"-Xmx{heap}"], plugins, version)


def tool_command(name, arguments, version=VERSION):
    return java(TOOLS[name], arguments, version=version)


def format_storage(properties, cluster_id, *how):
    run(tool_command("storage", ["format", "-t", cluster_id, "-c", properties, *how]), check=True)


def main(arguments):
    from harness.broker import KafkaBroker
    match arguments:
        case ["fetch"]:
            print(fetch())
            class_archive()
        case ["tools"]:
            print("\n".join(sorted(TOOLS)))
        case ["tool", name, *rest] if name in TOOLS:
            return subprocess.run(tool_command(name, rest)).returncode
        case ["start", folder, *port]:
            global as_shipped
            as_shipped = True
            broker = KafkaBroker(folder, port=int(port[0]) if port else free_port())
            broker.start()
            print(f"Apache Kafka {VERSION} on {broker.bootstrap}, process {broker.process.pid}, data in {broker.data}", flush=True)
            try:
                broker.process.wait(10 ** 6)
            except KeyboardInterrupt:
                broker.stop()
        case _:
            print(__doc__)
            return 2
    return 0


if __name__ == "__main__":
    from kafka import kafka  # the one that the harness uses
    sys.exit(kafka.main(sys.argv[1:]))
