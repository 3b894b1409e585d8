"""Requests to the admin port of a Moldau node."""
import http.client
import re

LINE = re.compile(r'^([a-zA-Z_:][a-zA-Z0-9_:]*)(\{([a-zA-Z_][a-zA-Z0-9_]*="(\\.|[^"\\])*",?)*\})? ([-+0-9.eE]+|NaN|[+-]Inf)$')


def get(broker, path):
    connection = http.client.HTTPConnection("127.0.0.1", broker.admin_port, timeout=30)
    connection.request("GET", path)
    response = connection.getresponse()
    body = response.read().decode()
    connection.close()
    return response.status, body


def metrics(broker):
    """Samples by name and labels, as they stand in the text."""
    status, text = get(broker, "/metrics")
    assert status == 200
    samples = {}
    for line in text.splitlines():
        if line.startswith("#"):
            continue
        assert LINE.match(line), line
        name, value = line.rsplit(" ", 1)
        assert name not in samples, name
        samples[name] = float(value)
    return samples


def group_series(*nodes):
    """The kafka_consumergroup_ series of all nodes. No two nodes report the same one."""
    found = {}
    for node in nodes:
        own = {name: value for name, value in metrics(node).items() if name.startswith("kafka_consumergroup_")}
        assert not own.keys() & found.keys(), (own, found)
        found |= own
    return found
