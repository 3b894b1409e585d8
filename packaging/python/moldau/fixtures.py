"""pytest loads these fixtures by itself."""
from collections.abc import Iterator

import pytest

import moldau


@pytest.fixture
def moldau_broker() -> Iterator[moldau.Cluster]:
    """One empty node for this test."""
    with moldau.start() as broker:
        yield broker


@pytest.fixture
def moldau_cluster() -> Iterator[moldau.Cluster]:
    """Three empty nodes for this test, which it can kill, pause and start."""
    with moldau.start(nodes=3) as cluster:
        yield cluster
