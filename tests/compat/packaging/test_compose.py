"""Compose files of the kinds that people write for other Kafka images, with this image in place of each `image`.

Each service is an unpacked image in a network namespace. A file's `x-expect` has the address for clients, the services that are jobs
and the topics that those create, or else the text with which the start is refused.
"""
import pathlib
import shlex

import pytest
import yaml
from harness import network
from harness.waiting import wait_until
from system.machines import container

pytestmark = pytest.mark.full
FILES = sorted(pathlib.Path(__file__).with_name("compose_files").glob("*.yaml"))


def words(value):
    return shlex.split(value) if isinstance(value, str) else value


class Service:
    def __init__(self, machine, spec, configs):
        self.machine, self.spec, self.process = machine, spec, None
        variables = spec.get("environment", {})
        machine.environment |= variables if isinstance(variables, dict) else dict(entry.split("=", 1) for entry in variables)
        machine.directory = spec.get("working_dir", machine.directory)
        for volume in spec.get("volumes", []):  # a new volume has the owner of its mount point, and root if the image lacks that
            machine.path(volume.split(":")[1]).mkdir(parents=True, exist_ok=True)
        for config in spec.get("configs", []):
            machine.write(config["target"], configs[config["source"]]["content"], config.get("mode", 0o444))

    def start(self):
        self.process = self.machine.start(*words(self.spec.get("entrypoint", [])) + words(self.spec.get("command", [])) or self.machine.command)

    def wait_until_healthy(self):
        test = self.spec["healthcheck"]["test"]
        kind, *command = ["CMD-SHELL", test] if isinstance(test, str) else test
        command = command if kind == "CMD" else ["/bin/sh", "-c", *command]
        wait_until(lambda: self.machine.run(*command, check=False).returncode == 0, 120, self.process.output)


def bring_up(context, compose):
    """Starts the services in the order of the file."""
    hosts = context.close_at_end(network.Network(len(compose["services"])))
    numbers = {name: number for number, name in enumerate(compose["services"], 1)}
    services = {}
    for name, spec in compose["services"].items():
        machine = container(context.folder / name, hosts, numbers[name], name)
        machine.know_hosts({other: hosts.address(number) for other, number in numbers.items()})
        for other in spec.get("depends_on", {}):
            services[other].wait_until_healthy()
        services[name] = Service(machine, spec, compose.get("configs"))
        services[name].start()
    return services


@pytest.mark.parametrize("file", FILES, ids=lambda file: file.stem)
def test_package_image_runs_the_compose_file(context, file):
    if problem := network.why_not():
        pytest.skip(problem)
    compose = yaml.safe_load(file.read_text().replace("$$", "$"))
    expected, services = compose["x-expect"], bring_up(context, compose)
    for name in expected.get("jobs", []):
        job = services.pop(name).process
        assert job.wait(120) == 0, job.output()
    first = next(iter(services.values()))
    if "refusal" in expected:
        assert first.process.wait(60) == 1 and expected["refusal"] in first.process.output()
        return
    for service in services.values():
        service.process.wait_for_line("Kafka Server started", 120)
        if "healthcheck" in service.spec:
            service.wait_until_healthy()

    def moldau(line, input=None):
        return first.machine.run("moldau", *line.split(), "-b", expected["bootstrap"], "--timeout", "90", input=input).stdout
    assert [line.split()[0] for line in moldau("topic list").splitlines()[1:]] == expected.get("topics", [])
    moldau("topic create check")
    moldau("produce check", b"hello\n")
    assert moldau("consume check --group g --exit") == "hello\n"
