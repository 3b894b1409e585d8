"""Figures of TLS: CPU for produced and fetched bytes, and a producer's latency while 2,000 clients log in at once."""
import asyncio
import base64
import concurrent.futures
import functools
import hashlib
import hmac
import os
import pathlib
import ssl
import struct
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import jit
from figures import FETCH, LARGE, OPEN, PRELOAD_SECS, Figure, Setting, gigabytes, loadgen, notes, with_cpu
from harness.certificates import RSA, Authority
from harness.messages import Apis, read_response, request_frame
from harness.processes import free_port, raise_descriptor_limit
from subjects import new_subject

CLIENTS = 2000
USER, PASSWORD = "bench", "bench-secret"
WARMUP_SECS = 1.0
BURST_LIMIT_SECS = 120  # one process plays all clients, so each login lasts about as long as the whole burst
Runs = dict[str, list[float]]


class Secured:
    """A broker with two more listeners, SSL and SASL_SSL, and an RSA key of 2,048 bits."""

    def __init__(self, name: str, folder: pathlib.Path) -> None:
        self.authority = Authority(folder / "ca")
        self.ssl_port, self.scram_port = free_port(), free_port()
        self.subject: Any = new_subject(name, folder, {
            **self.authority.issue("server", key=RSA).key_store(), "socket.listen.backlog.size": str(2 * CLIENTS),
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL,SASL_SSL:SASL_SSL",
            "sasl.enabled.mechanisms": "SCRAM-SHA-256", "socket.connection.setup.timeout.max.ms": str(BURST_LIMIT_SECS * 1000),
            "listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;"})
        broker = self.subject.broker
        broker.format_arguments = ("--add-scram", f"SCRAM-SHA-256=[name={USER},password={PASSWORD}]")
        for key in ("listeners", "advertised.listeners"):
            broker.properties[key] += f",SSL://127.0.0.1:{self.ssl_port},SASL_SSL://127.0.0.1:{self.scram_port}"

    def load(self, topic: str, arguments: list[Any], secs: float) -> Any:
        return loadgen(self.ssl_port, topic, ["--tls", self.authority.certificate, *arguments], secs, WARMUP_SECS)


@contextmanager
def _started(setting: Setting) -> Iterator[dict[str, Secured]]:
    brokers = {name: Secured(name, setting.folder / name) for name in setting.brokers()}
    try:
        for broker in brokers.values():
            broker.subject.start()
        yield brokers
    finally:
        for broker in brokers.values():
            broker.subject.stop()


def _cpu_per_gigabyte(arguments: list[Any]) -> Callable[[Setting], Runs]:
    def one_run(broker: Secured, secs: float) -> float:
        topic = broker.subject.fresh_topic()
        if arguments is FETCH:
            broker.load(topic, LARGE, PRELOAD_SECS)
        result, cpu = with_cpu(broker.subject.cpu_seconds, lambda: broker.load(topic, arguments, secs))
        return float(cpu / gigabytes(result))

    def measure(setting: Setting) -> Runs:
        options: Any = setting.options
        with _started(setting) as brokers:
            if "kafka" in brokers:
                jit.warm(setting, brokers["kafka"].subject, functools.partial(one_run, brokers["kafka"]))
            out: Runs = {name: [] for name in brokers}
            for _ in range(options.runs):
                for name, broker in brokers.items():
                    out[name].append(one_run(broker, options.secs))
            return out
    return measure


@functools.cache
def _client_key(salt: str, iterations: str) -> bytes:
    return hmac.digest(hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), base64.b64decode(salt), int(iterations)), b"Client Key", "sha256")


async def _log_in(port: int, tls: ssl.SSLContext) -> asyncio.StreamWriter:
    reader, writer = await asyncio.open_connection("127.0.0.1", port, ssl=tls, ssl_handshake_timeout=BURST_LIMIT_SECS)

    async def call(name: str, body: dict[str, Any]) -> Any:
        api = Apis.get(name)
        frame = request_frame(api, 1, 0, body, "burst")
        writer.write(struct.pack(">i", len(frame)) + frame)
        (size,) = struct.unpack(">i", await reader.readexactly(4))
        _, response = read_response(api, 1, await reader.readexactly(size))
        assert response["error_code"] == 0, response
        return response

    await call("SaslHandshake", {"mechanism": "SCRAM-SHA-256"})
    first = f"n={USER},r={os.urandom(12).hex()}"
    challenge = (await call("SaslAuthenticate", {"auth_bytes": f"n,,{first}".encode()}))["auth_bytes"].decode()
    fields = dict(field.split("=", 1) for field in challenge.split(","))
    final, key = f"c=biws,r={fields['r']}", _client_key(fields["s"], fields["i"])
    signature = hmac.digest(hashlib.sha256(key).digest(), f"{first},{challenge},{final}".encode(), "sha256")
    proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))).decode()
    await call("SaslAuthenticate", {"auth_bytes": f"{final},p={proof}".encode()})
    return writer


async def _burst(broker: Secured) -> float:
    """Seconds until all clients have logged in."""
    tls, began = broker.authority.client(), time.monotonic()
    async with asyncio.timeout(BURST_LIMIT_SECS):
        writers = await asyncio.gather(*(_log_in(broker.scram_port, tls) for _ in range(CLIENTS)))
    took = time.monotonic() - began
    for writer in writers:
        writer.transport.abort()
    return took


def _p99_during_burst(broker: Secured, secs: float) -> tuple[float, float]:
    """The p99 in ms of the producer's requests that were due during the burst, and the burst's seconds."""
    topic, timeline = broker.subject.fresh_topic(), broker.subject.broker.folder / "timeline"
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        producer = pool.submit(broker.load, topic, [*OPEN, "--timeline", timeline], secs)
        time.sleep(WARMUP_SECS)
        took = asyncio.run(_burst(broker))
        producer.result()
    samples = [[float(word) for word in line.split()] for line in timeline.read_text().splitlines()]
    latencies = sorted(latency for due, latency in samples if due <= took)
    return latencies[len(latencies) * 99 // 100], took


def _burst_p99(setting: Setting) -> Runs:
    options: Any = setting.options
    raise_descriptor_limit(4 * CLIENTS)
    with _started(setting) as brokers:
        if "kafka" in brokers:
            _p99_during_burst(brokers["kafka"], options.warmup)
        runs: dict[str, list[tuple[float, float]]] = {name: [] for name in brokers}
        for _ in range(options.runs):
            for name, broker in brokers.items():
                runs[name].append(_p99_during_burst(broker, options.secs))
    longest = ", ".join(f"{name} {max(took for _, took in results):.1f} s" for name, results in runs.items())
    notes.append(f"The longest time until {CLIENTS:,} clients had logged in: {longest}.")
    if any(took > options.secs for results in runs.values() for _, took in results):
        notes.append("A burst outlasted the producer, so its p99 covers only the beginning. Raise --secs.")
    return {name: [p99 for p99, _ in results] for name, results in runs.items()}


FIGURES = [
    Figure("tls-produce", "produce over TLS, 4 × 8 in flight, 16 × 1 KiB: CPU", "s/GB", _cpu_per_gigabyte(LARGE), share_of_kafka=1 / 3),
    Figure("tls-fetch", "fetch over TLS, 4 connections: CPU", "s/GB", _cpu_per_gigabyte(FETCH), share_of_kafka=1 / 2),
    Figure("tls-burst", "2,000 TLS and SCRAM connections at once: p99 of a producer over TLS", "ms", _burst_p99, share_of_kafka=1 / 3),
]
