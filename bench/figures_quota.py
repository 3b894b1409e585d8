"""How closely a byte quota holds over 30 s, from the first request of four connections that always have more to do."""
import functools

from figures import FETCH, LARGE, Figure, Setting, loadgen, notes
from harness.client import call
from harness.waiting import wait_until
from subjects import new_subject

BYTES_PER_SECOND = 10_000_000
SECS = 30
ENTITY = {"entity_type": "client-id", "entity_name": "loadgen"}


def set_quota(port: int, key: str) -> None:
    response = call(port, "AlterClientQuotas", 1, {"entries": [{"entity": [ENTITY], "ops": [{"key": key, "value": float(BYTES_PER_SECOND)}]}]})
    assert response["entries"][0]["error_code"] == 0, response
    wait_until(lambda: call(port, "DescribeClientQuotas", 1, {"components": []})["entries"], 30, "the quota")


def share_of_quota(setting: Setting, broker: str, key: str) -> float:
    """On a new node, so that no earlier usage counts."""
    subject = new_subject(broker, setting.folder / f"{broker}-{key}").start()
    try:
        topic = subject.fresh_topic()
        loadgen(subject.port, topic, LARGE, 2)  # warms the node, and gives the consumers their records
        set_quota(subject.port, key)
        result = loadgen(subject.port, topic, FETCH if key == "consumer_byte_rate" else LARGE, SECS, warmup=0)
        subject.drop_topic()
    finally:
        subject.stop()
    return float(result["bytes"]) / SECS / BYTES_PER_SECOND


def deviation(key: str, setting: Setting) -> dict[str, list[float]]:
    shares = {broker: share_of_quota(setting, broker, key) for broker in setting.brokers()}
    notes.append(f"{key}={BYTES_PER_SECOND}, share reached: " + ", ".join(f"{broker} {share:.1%}" for broker, share in shares.items()) + ".")
    return {broker: [abs(share - 1) * 100] for broker, share in shares.items()}


FIGURES = [
    Figure(f"quota-{name}", f"a byte quota over 30 s, {name}: deviation from the setting", "%", functools.partial(deviation, key),
           at_most=10, group="quota")
    for name, key in (("produce", "producer_byte_rate"), ("fetch", "consumer_byte_rate"))
]
