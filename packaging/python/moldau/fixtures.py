"""pytest loads these fixtures by itself."""
from __future__ import annotations

from collections.abc import Iterator

import pytest

import moldau

_REGISTRY_MARK = "moldau_schema_registry"


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", f"{_REGISTRY_MARK}: moldau_broker and moldau_cluster also serve the schema registry")


@pytest.fixture
def moldau_broker(request: pytest.FixtureRequest) -> Iterator[moldau.Cluster]:
    """One empty node for this test."""
    with _start(request, nodes=1) as broker:
        yield broker


@pytest.fixture
def moldau_cluster(request: pytest.FixtureRequest) -> Iterator[moldau.Cluster]:
    """Three empty nodes for this test, which it can kill, pause and start."""
    with _start(request, nodes=3) as cluster:
        yield cluster


def _start(request: pytest.FixtureRequest, nodes: int) -> moldau.Cluster:
    return moldau.start(nodes=nodes, schema_registry=request.node.get_closest_marker(_REGISTRY_MARK) is not None)
