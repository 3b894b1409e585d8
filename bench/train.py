#!/usr/bin/env python3
"""Runs typical loads on the program that $MOLDAU names, so that an instrumented build writes its profile (cmake/profile.cmake)."""
import pathlib
import tempfile
import time
from typing import Any

from app_client import LIBRDKAFKA, Application
from figures import loadgen
from figures_backlog import age
from figures_coordinators import commit_for, prepare_transactions, producers_of
from secured_cluster import SecuredCluster
from subjects import NO_SYNCS, new_subject

APPLICATION_S = 5
SINGLE = ["--conns", 16, "--depth", 1, "--batch-records", 1, "--requests", 10_000]
PIPELINED = ["--conns", 8, "--depth", 16, "--batch-records", 1, "--record-bytes", 100, "--requests", 20_000]
BULK = ["--conns", 4, "--requests", 5000]
FETCH = ["--mode", "fetch", "--conns", 4, "--requests", 2000]
LARGE_BATCHES = ["--conns", 4, "--batch-records", 256, "--requests", 500]
LOADS = [*((topic, load) for topic in ("plain", "synced") for load in (SINGLE, PIPELINED, BULK, LARGE_BATCHES)), ("plain", FETCH)]


def train(subject: Any, clients: list[dict[str, str]], **placement: int) -> None:
    try:
        subject.start()
        subject.create("app", 100)
        for settings in clients:
            with Application(LIBRDKAFKA, subject.bootstrap, "app", 5000, 2, settings=settings) as application:
                time.sleep(APPLICATION_S)
                application.finish()
        subject.create("plain", 16, configs={"segment.bytes": str(16 << 20), **NO_SYNCS}, **placement)
        subject.create("synced", 16, **placement)
        for topic, arguments in LOADS:
            loadgen(subject.port, topic, arguments, secs=10, warmup=0)
        age(subject, "plain")
        loadgen(subject.port, "plain", FETCH, secs=10, warmup=0)
        if isinstance(subject, SecuredCluster):
            prepare_transactions(subject)
            with producers_of(subject) as producers:
                commit_for(producers, APPLICATION_S)
        for node in subject.brokers:
            node.stop()  # only a clean exit writes the profile
    finally:
        subject.stop()


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        train(new_subject("moldau", pathlib.Path(folder) / "one"), [{}, {"compression.type": "lz4", "linger.ms": "100"}])
        three = SecuredCluster("moldau", pathlib.Path(folder) / "three")
        train(three, [{}, three.client_settings], leader=1)


if __name__ == "__main__":
    main()
