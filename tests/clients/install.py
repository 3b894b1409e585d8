#!/usr/bin/env python3
"""Installs Apache Kafka, every client and the last release into the cache directory, so that no case spends its time limit on that."""
import pathlib
import sys

sys.path[0] = str(pathlib.Path(__file__).resolve().parent.parent)
from clients.clients import CLIENTS, debezium_jars, streams_jars  # noqa: E402
from harness import released  # noqa: E402
from kafka import kafka  # noqa: E402

if __name__ == "__main__":
    kafka.fetch()
    kafka.class_archive()
    for client in CLIENTS:
        client.ready()
    streams_jars()
    debezium_jars()
    released.program()
