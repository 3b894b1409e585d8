"""moldau config check: the same verdict as moldau start, with all errors at once and without side effects."""
import json
import os

from harness.acls import AUTHORIZER
from harness.broker import MOLDAU
from harness.cases import case
from harness.certificates import Authority
from harness.processes import run


def write_file(broker, *lines):
    path = broker.folder / "checked.properties"
    own = [f"{key}={value}" for key, value in broker.properties.items()]
    path.write_text("\n".join([*own, *lines]) + "\n")
    return path


def check(path, *arguments, environment=None):
    return run([MOLDAU, "config", "check", path, *arguments], cwd=path.parent, env={**os.environ, **(environment or {})})


@case()
def config_check_warns_and_creates_nothing(context):
    broker = context.new_broker(kind="moldau")
    path = write_file(broker, "log.retention.hour=1", "num.io.threads=16", "ssl.key.password=hunter2")
    before = sorted(broker.folder.rglob("*"))
    done = check(path, "--override", f"log.dirs={broker.folder / 'new'}")
    assert done.returncode == 0 and not done.stderr and done.stdout.endswith("is valid, with 2 warnings\n"), done
    assert "did you mean log.retention.hours?" in done.stdout and "num.io.threads=16 has no effect" in done.stdout, done
    assert "hunter2" not in done.stdout, done
    assert sorted(broker.folder.rglob("*")) == before


@case()
def config_check_accepts_the_file_of_a_running_node(context):
    broker = context.new_broker(kind="moldau").start()
    path = write_file(broker)
    done = check(path, "--format", "json")
    assert done.returncode == 0, done
    assert json.loads(done.stdout) == {"file": str(path), "valid": True, "errors": [], "warnings": []}, done


@case()
def config_check_reports_the_errors_of_a_start(context):
    broker = context.new_broker(kind="moldau")
    path = write_file(broker, "log.segment.bytes=\x1b[2J", "authorizer.class.name=org.example.Authorizer", "log.retention.hour=1")
    environment = {"KAFKA_LOG_CLEANUP_POLICY": "shred"}
    done = check(path, "--format", "json", environment=environment)
    result = json.loads(done.stdout)
    assert done.returncode == 1 and not result["valid"] and "3 errors" in done.stderr, done
    assert any("did you mean" in warning for warning in result["warnings"]), result
    started = run([MOLDAU, "start", path], cwd=broker.folder, env={**os.environ, **environment})
    assert started.returncode == 1, started
    for key, error in zip(("authorizer.class.name", "log.cleanup.policy", "log.segment.bytes"), result["errors"], strict=True):
        assert key in error and error in started.stderr, (error, started)
    text = check(path, environment=environment).stdout
    assert text.count("error: ") == 3 and "\x1b" not in text, text


@case()
def config_check_warns_of_expiry_and_wrong_super_users(context):
    authority = Authority(context.folder / "ca")
    broker = context.new_broker({**AUTHORIZER, **authority.trust_store(), "ssl.client.auth": "required"}, kind="moldau")
    broker.properties["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL"
    for days, users, expected in ((30, "User:CN=node;User:CN=admin,O=Acme", None),
                                  (10, "User:CN=node", "CN=node, which expires on"),
                                  (-1, "User:CN=node", "CN=node, which expired on"),
                                  (30, "User:CN=node;User:a,User:b", "separate principals with semicolons"),
                                  (30, "User:CN=node;user:a", "matches nobody"),
                                  (30, "User:node", "User:CN=node, which is not in super.users")):
        broker.properties.update({**authority.issue("node", days=days).key_store(), "super.users": users})
        done = check(write_file(broker), "--format", "json")
        assert done.returncode == 0, done
        assert [expected in warning for warning in json.loads(done.stdout)["warnings"]] == ([True] if expected else []), done


@case()
def config_check_needs_a_readable_file(context):
    missing = context.new_broker(kind="moldau").folder / "missing.properties"
    done = check(missing)
    assert done.returncode == 1 and f"cannot read {missing}" in done.stdout, done
    for arguments in ((), ("",)):
        assert run([MOLDAU, "config", "check", *arguments]).returncode == 2
