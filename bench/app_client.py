"""Runs an application's load, app_load.py, AppLoad.java or franzload, in a child process."""
import json
import os
import select
import subprocess
import sys
import tempfile
from typing import NamedTuple, Self

from subjects import ROOT
from clients.clients import go
from harness.venv import site_packages
from kafka import kafka

HERE = ROOT / "bench"
TIMEOUT_S = 150


class Client(NamedTuple):
    title: str
    suffix: str  # of a figure's name
    warmup_s: float  # until the client itself runs steadily


LIBRDKAFKA = Client("librdkafka", "", 2)
JAVA = Client("Java clients", "-java", 4)
FRANZ_GO = Client("franz-go", "-franz", 1)
CLIENTS = (LIBRDKAFKA, JAVA)
PRODUCERS = (*CLIENTS, FRANZ_GO)  # for loads without consumers


class Sample(NamedTuple):
    sent: float  # by time.time()
    wait_ms: float


class Application:
    """A context manager. The load runs from its entry until finish()."""

    def __init__(self, client: Client, bootstrap: str, topic: str, rate: int, consumers: int, share_group: str | None = None,
                 settings: dict[str, str] | None = None) -> None:
        arguments = [bootstrap, topic, str(rate), str(consumers), *([share_group] if share_group else [])]
        if client == JAVA:
            self._command = kafka.java(str(HERE / "AppLoad.java"), arguments)
            self._environment = {**os.environ, "APP_SETTINGS": "".join(f"{key}={value}\n" for key, value in (settings or {}).items())}
        elif client == FRANZ_GO:
            self._command, self._environment = [*go("franzload")(), *arguments], dict(os.environ)
        else:
            self._command = [sys.executable, str(HERE / "app_load.py"), *arguments]
            self._environment = {**os.environ, "PYTHONPATH": str(site_packages()), "APP_SETTINGS": json.dumps(settings or {})}

    def __enter__(self) -> Self:
        self._log = tempfile.TemporaryFile("w+", errors="replace")
        self._child = subprocess.Popen(self._command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._log,
                                       env=self._environment, text=True)
        output = self._child.stdout
        assert output
        if not select.select([output], [], [], TIMEOUT_S)[0] or output.readline() != "ready\n":
            error = self._failure("did not start")
            self.__exit__()
            raise error
        return self

    def __exit__(self, *_: object) -> None:
        self._child.kill()
        self._child.wait()
        self._log.close()

    def finish(self) -> list[Sample]:
        """Stops the load, and waits until every record is acknowledged and consumed."""
        output, _ = self._child.communicate(timeout=TIMEOUT_S)
        if self._child.returncode != 0:
            raise self._failure(f"exited with {self._child.returncode}")
        return [Sample(float(sent), float(wait) * 1000) for sent, wait in map(str.split, output.splitlines())]

    def _failure(self, what: str) -> RuntimeError:
        self._log.seek(0)
        return RuntimeError(f"the application's load {what}:\n{self._log.read()[-2000:]}")
