#!/usr/bin/env python3
"""Runs typical loads on the program that $MOLDAU names, so that an instrumented build writes its profile (cmake/profile.cmake)."""
import pathlib
import tempfile
import time
from typing import Any

from app_client import LIBRDKAFKA, Application
from figures import loadgen
from figures_cluster import ClusterSubject
from subjects import new_subject

APPLICATION_S = 5
SINGLE = ["--conns", 16, "--depth", 1, "--batch-records", 1, "--requests", 10_000]
PIPELINED = ["--conns", 8, "--depth", 16, "--batch-records", 1, "--record-bytes", 100, "--requests", 20_000]
BULK = ["--conns", 4, "--requests", 5000]
FETCH = ["--mode", "fetch", "--conns", 4, "--requests", 2000]
LOADS = [("plain", SINGLE), ("plain", PIPELINED), ("plain", BULK), ("plain", FETCH), ("synced", SINGLE)]


def train(subject: Any, nodes: list[Any], **placement: int) -> None:
    try:
        subject.start()
        subject.create("app", 100)
        with Application(LIBRDKAFKA, subject.bootstrap, "app", 5000, 2) as application:
            time.sleep(APPLICATION_S)
            application.finish()
        subject.create("plain", 16, **placement)
        subject.create("synced", 16, configs={"flush.messages": "1"}, **placement)
        for topic, arguments in LOADS:
            loadgen(subject.port, topic, arguments, secs=10, warmup=0)
        for node in nodes:
            node.stop()  # only a clean exit writes the profile
    finally:
        subject.stop()


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        one = new_subject("moldau", pathlib.Path(folder) / "one")
        train(one, [one.broker])
        three = ClusterSubject("moldau", pathlib.Path(folder) / "three")
        train(three, three.brokers, leader=1)


if __name__ == "__main__":
    main()
