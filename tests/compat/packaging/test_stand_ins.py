"""The image's stand-ins for Kafka's tools, run from the checkout. test_image.py compares their output with that of Kafka's."""
from harness import ROOT, manual
from harness.processes import Process, run

TOOLS = ROOT / "packaging/image/tools"


def test_stand_ins_wait_for_the_broker_and_manage_topics(context, tmp_path):
    broker = context.new_broker()

    def command(line):
        tool, *arguments = line.split()
        return [TOOLS / f"kafka-{tool}", *arguments, f"--bootstrap-server=127.0.0.1:{broker.port}"]
    early = Process(["bash", "-x", *command("topics --create --topic a.b")], tmp_path / "log", env=manual.environment())
    early.wait_for_line("+ sleep", 60)
    broker.start()
    assert early.wait(60) == 0 and "\nCreated topic a.b.\n" in early.output()
    for line, code, text in [("topics --create --topic a.b", 1, "already exists"), ("topics --describe --topic a.*", 0, "\tPartitionCount: 1\t"),
                             ("topics --delete --topic a.b", 0, ""), ("topics --describe --topic a.b", 1, "does not exist"),
                             ("topics --delete --if-exists --topic a.b", 0, ""), ("topics --list --topic (", 1, "regular expression"),
                             ("topics --list --zookeeper z:1", 1, "--zookeeper is not supported"), ("topics", 1, "give one of"),
                             ("topics --list --delete --topic a", 1, "cannot be used"), ("topics --delete", 1, "needs --topic"),
                             ("cluster cluster-id", 0, "Cluster ID: "), ("cluster unregister", 1, "moldau cluster --help"),
                             ("broker-api-versions", 0, "\tProduce(0): 0 to "), ("broker-api-versions --version", 1, "is not supported")]:
        done = run(command(line), env=manual.environment())
        assert done.returncode == code and text in done.stdout + done.stderr, done
