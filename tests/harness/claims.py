"""Machine-wide claims on ports and networks, so that parallel workers and simultaneous runs never use the same one."""
import itertools
import pathlib
import random
import socket

FIRST_PORT, LAST_PORT = 10_000, 32_000
PORTS_PER_BLOCK = 50


def claim(name):
    """An object that holds the name until it is closed or this process ends; None if another process holds the name."""
    holder = socket.socket(socket.AF_UNIX)
    try:
        holder.bind(f"\0moldau-tests-{name}")  # an abstract address leaves no file behind
    except OSError:
        holder.close()
        return None
    return holder


def _own_ports():
    """The ports of blocks that this process claims one by one. A port comes a second time only when all blocks are taken,
    because clients of earlier cases may still connect to it."""
    low, high = map(int, pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split())
    blocks = [range(first, first + PORTS_PER_BLOCK) for first in range(FIRST_PORT, LAST_PORT, PORTS_PER_BLOCK)]
    blocks = [block for block in blocks if block[-1] < low or block[0] > high] or blocks
    random.SystemRandom().shuffle(blocks)
    held = {}
    for block in blocks:
        if holder := claim(f"ports-{block[0]}"):
            held[block] = holder
            yield from block
    yield from itertools.cycle(itertools.chain(*held))


_ports = _own_ports()


def next_free_port():
    for port in itertools.islice(_ports, LAST_PORT - FIRST_PORT):
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        return port
    raise RuntimeError(f"no free port between {FIRST_PORT} and {LAST_PORT}")
