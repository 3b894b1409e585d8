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
from typing import Any

__all__ = ["PROGRAM", "Cluster", "Error", "Rule", "start"]

PROGRAM = str(pathlib.Path(__file__).parent / "bin" / "moldau")


class Error(RuntimeError):
    """The program has failed. The text is what it printed."""


class Rule:
    """A fault that applies to the next requests that match it, on any node."""

    def __init__(self, folder: pathlib.Path, number: int) -> None:
        self._folder, self._number = folder, number

    @property
    def fired(self) -> int:
        """How many requests it has hit so far."""
        return int(_playground(self._folder, "faults", self._number)[0]["fired"])

    def clear(self) -> None:
        _playground(self._folder, "clear-faults", self._number)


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
        self.schema_registry_url: str | None = addresses["schema_registry_url"]
        self.folder = pathlib.Path(addresses["folder"])
        self._logins: str | None = addresses["logins"]

    def create_topic(self, name: str, partitions: int = 1, config: Mapping[str, object] | None = None) -> None:
        login = [f"--command-config={self._logins}/moldau-run.properties"] if self._logins else []
        _call("topic", "create", "-b", self.bootstrap_servers, *login, f"--partitions={partitions}", *_settings("--config", config), "--", name)

    def login(self, user: str) -> dict[str, str]:
        """The settings with which confluent-kafka connects as this user. `moldau-run` is a super user."""
        if not self._logins:
            raise Error("the nodes have no logins; pass logins=True to moldau.start")
        try:
            return dict(json.loads(pathlib.Path(self._logins, user.replace("%", "%25").replace("/", "%2F") + ".json").read_bytes()))
        except FileNotFoundError:
            raise Error(f"the applied files have neither a user {user} nor an ACL for one") from None

    def fail(self, api: str, error: str | int, *, count: int | None = 1, topic: str | None = None, group: str | None = None,
             client_id: str | None = None) -> Rule:
        """The next `count` requests of an API, such as "Produce", get the error and have no effect. None means all."""
        return self._rule("fail", api, error, count=count, topic=topic, group=group, client_id=client_id)

    def delay(self, api: str, seconds: float, *, count: int | None = 1, topic: str | None = None, group: str | None = None,
              client_id: str | None = None) -> Rule:
        return self._rule("delay", api, seconds, count=count, topic=topic, group=group, client_id=client_id)

    def drop_response(self, api: str, *, count: int | None = 1, topic: str | None = None, group: str | None = None,
                      client_id: str | None = None) -> Rule:
        """The node carries the request out, and closes the connection instead of responding."""
        return self._rule("drop-response", api, count=count, topic=topic, group=group, client_id=client_id)

    def move_leader(self, topic: str, partition: int = 0, *, to: int | None = None) -> int:
        """Returns the new leader."""
        return int(_playground(self.folder, "move-leader", topic, partition=partition, to=to)[0]["leader"])

    def expire_member(self, group: str, *, member_id: str | None = None, client_id: str | None = None) -> list[str]:
        """Removes the members that match, by default all. Returns their ids."""
        return [row["member_id"] for row in _playground(self.folder, "expire-member", group, member_id=member_id, client_id=client_id)]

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
        _playground(self.folder, action, node)

    def _rule(self, action: str, *arguments: object, **options: object) -> Rule:
        return Rule(self.folder, _playground(self.folder, action, *arguments, always=options["count"] is None or None, **options)[0]["id"])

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


def start(*, nodes: int | None = None, topics: Mapping[str, int] | None = None, config: Mapping[str, object] | None = None,
          apply: str | os.PathLike[str] | None = None, port: int | None = None, keep: bool = False, schema_registry: bool = False,
          logins: bool = False) -> Cluster:
    """`topics` maps names to numbers of partitions. `config` has keys of server.properties. `apply` names a file for `moldau apply`.

    `nodes` is 1 or 3; by default 1, unless that file needs more.
    `port` is that of node 1, and further nodes take the next ones. `keep` keeps the folder with the nodes' data and logs.
    `schema_registry` turns on the built-in registry, whose address is then the cluster's `schema_registry_url`.
    With `logins`, clients must log in and the ACLs of `apply` are enforced; the cluster's `login` gives each user's settings.
    """
    arguments = [f"--topic={name}:{partitions}" for name, partitions in (topics or {}).items()]
    if nodes is not None:
        arguments.append(f"--nodes={nodes}")
    if apply is not None:
        arguments += ["--apply", os.fspath(apply)]
    if port is not None:
        arguments.append(f"--port={port}")
    if keep:
        arguments.append("--keep")
    if schema_registry:
        arguments.append("--schema-registry")
    if logins:
        arguments.append("--logins")
    return Cluster([*arguments, *_settings("--override", config)])


def _settings(option: str, config: Mapping[str, object] | None) -> list[str]:
    return [f"{option}={key}={value}" for key, value in (config or {}).items()]


def _playground(folder: pathlib.Path, action: str, *arguments: object, **options: object) -> Any:
    given = [f"--{name.replace('_', '-')}={value}" for name, value in options.items() if value is not None]
    return json.loads(_call("playground", action, f"--dir={folder}", "--format=json", *given, "--", *map(str, arguments)))


def _call(*arguments: str) -> str:
    done = subprocess.run([PROGRAM, *arguments], capture_output=True, text=True)
    if done.returncode != 0:
        raise Error(done.stderr.strip())
    return done.stdout
