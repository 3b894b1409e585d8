"""The registry of cases, and the Context that a case is given. tests/conftest.py hands both to pytest.

A case is a function of one Context. `@case()` belongs to ./dev test, `@case(full=True)` to --all.
"""
import collections
import contextlib
import dataclasses
import os
import sys
import typing

from .broker import CONTROLLERS, KINDS
from .cluster import Cluster


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    function: typing.Callable
    full: bool
    alone: bool
    within: int


registered = collections.defaultdict(list)  # by the real path of the file whose import registered them


def case(full=False, within=120, alone=False):
    """Registers a case; its name is the function's. `within`: seconds after which it has failed on a quiet machine.
    `alone`: it asserts on time or CPU, so nothing else runs at the same time."""
    def register(function):
        frame = sys._getframe()
        while frame.f_code.co_name != "<module>":
            frame = frame.f_back
        registered[os.path.realpath(frame.f_code.co_filename)].append(Case(function.__name__, function, full, alone, within))
        return function
    return register


def client_case(client, function, **options):
    """Registers function(client, context) as a case whose name begins with the client's."""
    def run(context):
        function(client, context)
    run.__name__ = f"{client.name}_{function.__name__}"
    case(**options)(run)


class Context:
    """What a case is given: a default broker or cluster (started at first use), a folder of its own, names that are its own.
    `shared_kafka` returns the Apache Kafka node that cases share, because it takes seconds to start. Moldau's nodes are new
    for each case, so that no case depends on the cases before it."""

    def __init__(self, options, root, name, shared_kafka=None):
        self.options, self.root, self.name = options, root, name
        self.folder = root / name
        self._shared_kafka = shared_kafka
        self._broker = None
        self._cluster = None
        self._own = []
        self._has_kafka_defaults = False
        self._resources = contextlib.ExitStack()

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        """Kills the nodes, then closes their networks and disks. After an error it prints the ends of the nodes' logs."""
        with self._resources:
            for node in self._own:
                if node.alive:
                    node.kill9()
        if error:
            for node in dict.fromkeys(filter(None, [*self._own, self._broker])):
                print(f"--- log of {node.kind} in {node.folder}\n{node.log_tail()}")

    def close_at_end(self, resource):
        return self._resources.enter_context(contextlib.closing(resource))

    @property
    def sanitized(self):
        """Whether the nodes are built with a sanitizer, which multiplies their memory."""
        return self.options.sanitized

    @property
    def broker(self):
        """One node with default properties. The case fails if it dies or does not stop cleanly."""
        if self._broker is None:
            if self.options.broker == "kafka":
                self._broker = self._shared_kafka()
            else:
                self._broker = self.new_broker(folder="default-broker").start()
        return self._broker

    @property
    def cluster(self):
        """Four nodes, the first three of them controllers, too. A case may stop and kill them."""
        if self._cluster is None:
            inner = Context(self.options, self.folder, "default-cluster")
            inner._own, inner._has_kafka_defaults = self._own, self._has_kafka_defaults
            self._cluster = Cluster(inner, [self.options.broker] * 4, controller=None, only_brokers=1,
                                    properties={"enable.under.replicated.topic.creation": "true"}).start()
        return self._cluster

    def new_broker(self, properties=None, kind=None, folder="broker"):
        """A node of this case's own, not started yet; it is ended after the case."""
        return self._add(KINDS[kind or self.options.broker](self.folder / folder, properties))

    def new_controller(self, properties=None, kind=None, folder="controller"):
        """Likewise, a node that is only a controller."""
        return self._add(CONTROLLERS[kind or self.options.broker](self.folder / folder, properties))

    def use_kafka_defaults(self):
        """For the nodes that the case makes from now on: it compares them with Apache Kafka, or is about logs that are not synced."""
        self._has_kafka_defaults = True

    def _add(self, node):
        if self._has_kafka_defaults and node.kind == "moldau":
            node.properties.setdefault("moldau.defaults", "kafka")
        self._own.append(node)
        return node

    def topic(self, suffix="topic"):
        return f"{self.name}-{suffix}"

    def stop_default_broker(self):
        if self._broker is not None:
            assert self._broker.alive, "the default broker died"
            if self._broker in self._own:
                self._broker.stop()
