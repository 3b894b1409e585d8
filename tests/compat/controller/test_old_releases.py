"""A cluster upgrades node by node from the last release only."""
import uuid

import pytest
from harness.broker import CLUSTER_ID
from harness.cluster import Cluster
from harness.waiting import wait_until

UNSUPPORTED_VERSION = 35
LEVEL_OF_0_4, LEVEL_OF_0_5 = 8, 9


@pytest.mark.parametrize(("api", "version"), [("BrokerRegistration", 4), ("ControllerRegistration", 0)])
def test_a_node_of_0_4_is_refused_with_the_steps_to_take(context, api, version):
    cluster = Cluster(context, ["moldau"]).start()
    versions = cluster.brokers[1].call("ApiVersions", 4, {"client_software_name": "test", "client_software_version": "1"})
    levels = {each["name"]: each["max_version"] for each in versions["supported_features"]}
    node = {"broker_id": 2, "cluster_id": CLUSTER_ID, "log_dirs": [uuid.uuid4()]} if api == "BrokerRegistration" else {"controller_id": 2}
    for level, error in (LEVEL_OF_0_4, UNSUPPORTED_VERSION), (LEVEL_OF_0_5, 0):
        features = [{"name": name, "min_supported_version": 0, "max_supported_version": highest}
                    for name, highest in (levels | {"moldau.version": level}).items()]
        assert cluster.controller.call(api, version, node | {"features": features})["error_code"] == error
    wait_until(lambda: "Upgrade all nodes to 0.5 first. Or stop all nodes" in cluster.controller.log.read_text(), 30, "the steps")
