"""Runs Moldau's commands and kcat against a node or a cluster."""
import json
import shlex

from .broker import MOLDAU
from .processes import run


def moldau(broker, *arguments, input=None, check=True):
    return run([MOLDAU, *arguments, "--bootstrap-server", broker.bootstrap], input=input, check=check, within=60)


def answer(broker, *arguments, input=None):
    return json.loads(moldau(broker, *arguments, "--format", "json", input=input).stdout)


def lines(broker, *arguments):
    """Records, one JSON object each."""
    return [json.loads(line) for line in moldau(broker, "consume", *arguments, "--format", "json").stdout.splitlines()]


def moldau_json(at, line, code=0, input=None):
    """The command's JSON output; its standard error if it has no output."""
    done = run([MOLDAU, *line.split(), "-b", at.bootstrap, "--format", "json"], input=input)
    assert done.returncode == code, done
    return json.loads(done.stdout) if done.stdout else done.stderr


def at_terminal(at, line: str, code: int = 0, input: str = "") -> str:
    """What the command prints if its standard output is a terminal."""
    done = run([MOLDAU, *shlex.split(line), "-b", at.bootstrap], input=input.encode(), terminal=True)
    assert done.returncode == code, done
    return done.stdout


def reasons(verdict):
    return {reason["reason"] for reason in verdict["reasons"]}


def txn(cluster, line, code=0):
    """The command's JSON output, or None, and its standard error."""
    done = run([MOLDAU, "txn", *shlex.split(line), "-b", cluster.bootstrap, "--format", "json"])
    assert done.returncode == code, done
    return json.loads(done.stdout or "null"), done.stderr


def written(context, name, value):
    context.folder.mkdir(parents=True, exist_ok=True)
    path = context.folder / name
    path.write_text(json.dumps(value))
    return path


def kcat(broker, *arguments, input=None, check=True):
    return run(["kcat", "-b", broker.bootstrap, *arguments], input=input, check=check, within=60)


def send(broker, topic, lines, *arguments):
    kcat(broker, "-P", "-t", topic, *arguments, input="".join(f"{line}\n" for line in lines).encode())


def receive(broker, topic, *arguments, form="%o %s\\n"):
    return kcat(broker, "-C", "-q", "-e", "-t", topic, "-f", form, *arguments).stdout.splitlines()
