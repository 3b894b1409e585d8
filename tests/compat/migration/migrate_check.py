"""Runs `moldau migrate check` and the commands that it suggests."""
import json
import shlex

from harness.broker import MOLDAU
from harness.processes import run
from harness.waiting import wait_until
from kafka import kafka


def migrate_check(node, with_file=True):
    file = ["--config", node.folder / "server.properties"] if with_file else []
    done = run([MOLDAU, "migrate", "check", "-b", node.bootstrap, "--format", "json", *file])
    assert done.stdout, done
    report = json.loads(done.stdout)
    assert done.returncode == (1 if report["blockers"] else 0) and report["ready"] == (not report["blockers"]), done
    return report


def checks(findings):
    return {finding["check"] for finding in findings}


def wait_for_blockers(node, expected):
    """A broker shows a change a little after it is acknowledged."""
    def matching():
        report = migrate_check(node)
        return report if checks(report["blockers"]) == expected else None
    return wait_until(matching, 90, lambda: f"the blockers {expected}: {migrate_check(node)['blockers']}")


def run_suggested_commands(report):
    for finding in report["blockers"]:
        for command in finding["commands"]:
            program, *arguments = shlex.split(command)
            tool = program.removeprefix("kafka-").removesuffix(".sh")
            run([MOLDAU, *arguments] if program == "moldau" else kafka.tool_command(tool, arguments), check=True)
