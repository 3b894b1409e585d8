"""A temporary broker or cluster that speaks Apache Kafka's protocol. It ends with this process at the latest.

    with moldau.start(topics={"orders": 3}) as broker:
        connect(broker.bootstrap_servers)
"""
from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys
import threading
from collections.abc import Mapping, Sequence

__all__ = ["PROGRAM", "Cluster", "Error", "start"]

PROGRAM = str(pathlib.Path(__file__).parent / "bin" / "moldau")


class Error(RuntimeError):
    """The program has failed. The text is what it printed."""


class Cluster:
    """One or three nodes, numbered from 1. Each method returns once it has taken effect."""

    def __init__(self, arguments: Sequence[str]) -> None:
        # In its own session, it survives Ctrl-C until the clients have closed.
        self._process = subprocess.Popen([PROGRAM, "run", *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                         stderr=subprocess.PIPE, start_new_session=True, text=True, errors="replace")
        # Not a temporary file, which would lose the error that the temporary directory is full.
        self._errors: list[str] = []
        self._reader = threading.Thread(target=self._read_errors, daemon=True)
        self._reader.start()
        assert self._process.stdout
        with self._process.stdout as output:
            line = output.readline()
        if not line:
            raise Error(self._end().strip() or f"moldau run ended with {self._process.returncode}")
        addresses = json.loads(line)
        self.bootstrap_servers: str = addresses["bootstrap_server"]
        self.console: str | None = addresses["console"]
        # With three nodes, three URLs separated by commas, as Confluent's clients take them.
        self.schema_registry_url: str | None = addresses["schema_registry_url"]
        self.folder = pathlib.Path(addresses["folder"])

    def create_topic(self, name: str, partitions: int = 1, config: Mapping[str, object] | None = None) -> None:
        _call("topic", "create", "-b", self.bootstrap_servers, f"--partitions={partitions}", *_settings("--config", config), "--", name)

    def kill(self, node: int) -> None:
        self._control("kill", node)

    def stop(self, node: int) -> None:
        self._control("stop", node)

    def start(self, node: int) -> None:
        self._control("start", node)

    def pause(self, node: int) -> None:
        self._control("pause", node)

    def resume(self, node: int) -> None:
        self._control("resume", node)

    def close(self) -> None:
        """Ends all nodes and deletes their data, unless `keep` is set."""
        sys.stderr.write(self._end())

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _control(self, action: str, node: int) -> None:
        _call("playground", action, str(node), "--dir", str(self.folder))

    def _read_errors(self) -> None:
        assert self._process.stderr
        with self._process.stderr as lines:
            self._errors.extend(lines)

    def _end(self) -> str:
        self._process.terminate()
        self._process.wait()
        self._reader.join()
        errors, self._errors = self._errors, []
        return "".join(errors)


def start(*, nodes: int = 1, topics: Mapping[str, int] | None = None, config: Mapping[str, object] | None = None,
          apply: str | os.PathLike[str] | None = None, port: int | None = None, keep: bool = False, schema_registry: bool = False) -> Cluster:
    """`topics` maps names to numbers of partitions. `config` has keys of server.properties. `apply` names a file for `moldau apply`.

    `port` is that of node 1, and further nodes take the next ones. `keep` keeps the folder with the nodes' data and logs.
    `schema_registry` turns on the built-in registry, whose address is then the cluster's `schema_registry_url`.
    """
    arguments = [f"--nodes={nodes}", *(f"--topic={name}:{partitions}" for name, partitions in (topics or {}).items())]
    if apply is not None:
        arguments += ["--apply", os.fspath(apply)]
    if port is not None:
        arguments.append(f"--port={port}")
    if keep:
        arguments.append("--keep")
    if schema_registry:
        arguments.append("--schema-registry")
    return Cluster([*arguments, *_settings("--override", config)])


def _settings(option: str, config: Mapping[str, object] | None) -> list[str]:
    return [f"{option}={key}={value}" for key, value in (config or {}).items()]


def _call(*arguments: str) -> None:
    done = subprocess.run([PROGRAM, *arguments], capture_output=True, text=True)
    if done.returncode != 0:
        raise Error(done.stderr.strip())
