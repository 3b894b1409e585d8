"""A node's configuration as people save it, and config providers, through the real program."""
import os

from harness.broker import MOLDAU, READY
from harness.cases import case
from harness.client import call
from harness.processes import Process, run

PROVIDERS = "org.apache.kafka.common.config.provider."


def properties_text(broker, *more):
    return "".join(f"{line}\n" for line in (*(f"{key}={value}" for key, value in broker.properties.items()), *more))


def rack_after_start(broker, content, environment=None):
    """Starts the node from these bytes; returns its rack and its log."""
    path = broker.folder / "saved.properties"
    path.write_bytes(content)
    broker.process = Process([MOLDAU, "start", path], broker.log, cwd=broker.folder, env={**os.environ, **(environment or {})})
    broker.process.wait_for_line(READY, 90)
    rack = call(broker.port, "Metadata", 12, {"topics": []})["brokers"][0]["rack"]
    return rack, broker.process.output()


def format_with(broker, content, environment=None):
    path = broker.folder / "saved.properties"
    path.write_bytes(content)
    return run([MOLDAU, "storage", "format", "-g", "-c", path], cwd=broker.folder,
               env={**os.environ, "CLUSTER_ID": "ZmlsZXMtYXMtc2F2ZWQtMQ\r", **(environment or {})})


@case()
def files_in_every_encoding_format_and_start(context):
    broker = context.new_broker(kind="moldau")
    text = properties_text(broker, "broker.rack=zürich").replace("node.id=", "broker.id=")
    for encoding, line_end in (("utf-8-sig", "\r\n"), ("latin-1", "\r"), ("utf-16-be", "\n"), ("utf-32", "\n")):
        done = format_with(broker, text.replace("\n", line_end).encode(encoding))
        assert done.returncode == 0 and "not known" not in done.stderr, (encoding, done)
    assert "cluster.id=ZmlsZXMtYXMtc2F2ZWQtMQ\n" in (broker.data / "meta.properties").read_text()
    rack, log = rack_after_start(broker, text.replace("\n", "\r\n").encode("utf-16"))
    assert rack == "zürich" and "not known" not in log, (rack, log)


@case()
def files_with_odd_values_name_the_cause(context):
    broker = context.new_broker(kind="moldau")
    for line, code, cause in (("broker.rack=a # east", 0, "comment"), ("num.partitions=3 # three", 1, "comment"),
                              ('num.partitions="3"', 1, "quotes"), ("num.partitions=${env:N}", 1, "config.providers"),
                              ("num.partitions=1\nnum.partitions=2", 0, "set twice"), ("num.partitions=\x1b[2J", 1, r"\x1b[2J")):
        done = format_with(broker, properties_text(broker, line).encode())
        assert done.returncode == code and cause in done.stderr, (line, done)


@case()
def files_with_a_latin1_data_directory_are_refused(context):
    broker = context.new_broker({"log.dirs": "größe"}, kind="moldau")
    old = broker.folder / os.fsdecode("größe".encode("latin-1"))
    old.mkdir()
    (old / "meta.properties").touch()
    done = format_with(broker, properties_text(broker).encode("latin-1"))
    assert done.returncode == 1 and "Rename the directory" in done.stderr, done


@case()
def config_providers_supply_values_and_keep_them_out_of_messages(context):
    broker = context.new_broker(kind="moldau")
    secrets = broker.folder / "secrets"
    secrets.mkdir()
    (secrets / "row").write_text("row-7\n")
    (secrets / "site.properties").write_text("hall=hall-2\n")
    declared = ("config.providers=env,file,dir", f"config.providers.env.class={PROVIDERS}EnvVarConfigProvider",
                f"config.providers.file.class={PROVIDERS}FileConfigProvider", f"config.providers.file.param.allowed.paths={secrets}",
                f"config.providers.dir.class={PROVIDERS}DirectoryConfigProvider")
    for key in ("num.partitions", "process.roles", "listeners", "controller.listener.names", "inter.broker.listener.name"):
        done = format_with(broker, properties_text(broker, *declared, key + "=${env:SECRET}").encode(), {"SECRET": "hunter2,swordfish"})
        assert done.returncode == 1 and key in done.stderr, done
        assert "hunter2" not in done.stderr.lower() and "swordfish" not in done.stderr.lower(), done
    text = properties_text(broker, *declared, "ssl.secure.random.implementation=${env:SECRET}",
                           f"broker.rack=${{env:ZONE}}/${{file:{secrets}/site.properties:hall}}/${{dir:{secrets}:row}}")
    rack, log = rack_after_start(broker, text.encode(), {"ZONE": "zone-b", "SECRET": "hunter2"})
    assert rack == "zone-b/hall-2/row-7", rack
    assert "ssl.secure.random.implementation=${env:SECRET} has no effect" in log and "hunter2" not in log and "not known" not in log, log


@case()
def files_with_json_mistakes_name_the_cause(context):
    broker, topic = context.broker, context.topic()
    run([MOLDAU, "topic", "create", topic, "-b", broker.bootstrap], check=True)
    for text, cause in (("```json\n{}", "Markdown"), ("// note\n{}", "comments"), ('{"value":"v",}', "comma"), ("[\n{},", "array")):
        for command in (("produce", topic, "--input", "json"), ("reassign", "plan", "--file", "-")):
            done = run([MOLDAU, *command, "-b", broker.bootstrap], input=text.encode())
            assert done.returncode != 0 and cause in done.stderr, done
