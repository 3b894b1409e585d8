"""`moldau run` as a test uses it. Moldau alone, with librdkafka's defaults."""
import contextlib
import functools
import json
import subprocess
import time
from collections.abc import Callable, Iterator

from figures import Figure, Setting
from harness.broker import MOLDAU
from harness.rdkafka import library

AT_ONCE = 50


@contextlib.contextmanager
def instance(topic: str) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen([MOLDAU, "run", "--topic", f"{topic}:3"], stdout=subprocess.PIPE) as process:
        try:
            yield process
        finally:
            process.terminate()


def servers_of(process: subprocess.Popen[bytes]) -> dict[str, str]:
    """Waits until it is ready. Empty if it has failed."""
    assert process.stdout
    line = process.stdout.readline()
    return {"bootstrap.servers": json.loads(line)["bootstrap_server"]} if line else {}


def seconds_to_first_read() -> float:
    kafka = library()
    began = time.monotonic()
    with instance("t") as process:
        servers = servers_of(process)
        producer = kafka.Producer(servers)
        producer.produce("t", b"first")
        producer.flush(30)
        del producer
        with contextlib.closing(kafka.Consumer({**servers, "group.id": "g", "auto.offset.reset": "earliest"})) as consumer:
            consumer.subscribe(["t"])
            assert consumer.poll(30).value() == b"first"
            return time.monotonic() - began


def collisions() -> float:
    """Instances that do not start, or whose address shows other topics than their own."""
    with contextlib.ExitStack() as stack:
        processes = {f"t{n}": stack.enter_context(instance(f"t{n}")) for n in range(AT_ONCE)}
        started = {topic: servers_of(process) for topic, process in processes.items()}
        return sum(not servers or list(library().Producer(servers).list_topics(timeout=30).topics) != [topic] for topic, servers in started.items())


def measure(once: Callable[[], float], setting: Setting) -> dict[str, list[float]]:
    return {"moldau": [once() for _ in range(vars(setting.options)["runs"])]} if "moldau" in setting.subjects else {}


FIGURES = [Figure("run", "moldau run: from the start to the first record that a consumer group reads", "s",
                  functools.partial(measure, seconds_to_first_read), at_most=0.5),
           Figure("run-many", f"{AT_ONCE} instances of moldau run at once: collisions", "instances",
                  functools.partial(measure, collisions), at_most=0, group="run")]
