"""The broker under test beside Apache Kafka: both get the same requests, right ones and wrong ones, and the answers are compared
field by field. With --broker kafka two of Kafka are compared: what differs there can't be expected of anybody."""
from harness.acls import add_users
from harness.bodies_streams import WITHOUT_DELAYS
from harness.cases import case
from harness.client import call
from harness.messages import Apis
from harness.share_groups import TIMELESS
from harness.telemetry import telemetry_node
from pair import PROPERTIES, Pair
import allowed
import requests_admin
import requests_cluster
import requests_consumer_groups
import requests_controller
import requests_data
import requests_groups
import requests_security
import requests_share_delivery
import requests_share_groups
import requests_share_state
import requests_streams
import requests_telemetry
import requests_transactions

SHOWN = 200
ALL_ROWS = []
# These have no row. Voters send the first four to each other, in the cases with both kinds of controller; acl_matrix compares Envelope.
WITHOUT_ROWS = {"Vote", "BeginQuorumEpoch", "EndQuorumEpoch", "UpdateRaftVoter", "Envelope"}


def brokers(context):
    kafka = context.new_broker(PROPERTIES, "kafka", "kafka").start()
    return Pair(context.new_broker(PROPERTIES).start(), kafka)


def coordinators(context):
    properties = PROPERTIES | WITHOUT_DELAYS | requests_transactions.PROPERTIES | requests_consumer_groups.PROPERTIES
    kafka = context.new_broker(properties, "kafka", "kafka").start()
    return Pair(context.new_broker(properties).start(), kafka, allowed.OF_COORDINATORS)


def share_coordinators(context):
    properties = PROPERTIES | requests_share_state.PROPERTIES
    kafka = context.new_broker(properties, "kafka", "kafka").start()
    return Pair(context.new_broker(properties).start(), kafka)


def share_leaders(context):
    properties = PROPERTIES | requests_share_delivery.PROPERTIES
    kafka = context.new_broker(properties, "kafka", "kafka").start()
    return Pair(context.new_broker(properties).start(), kafka)


def share_group_coordinators(context):
    kafka = context.new_broker(PROPERTIES | TIMELESS, "kafka", "kafka").start()
    return Pair(context.new_broker(PROPERTIES | TIMELESS).start(), kafka, allowed.OF_SHARE_GROUPS)


def secured_brokers(context):
    properties = PROPERTIES | requests_security.PROPERTIES
    kafka = add_users(context.new_broker(properties, "kafka", "kafka"), ()).start()
    return Pair(add_users(context.new_broker(properties), ()).start(), kafka, allowed.OF_SECURED_BROKERS)


def telemetry_brokers(context):
    nodes = (telemetry_node(context, requests_telemetry.PROPERTIES, kind, kind or "broker") for kind in (None, "kafka"))
    return Pair(*(add_users(node, [requests_telemetry.USER]).start() for node in nodes), allowed.OF_TELEMETRY)


def controllers(context):
    kafka = context.new_controller(requests_controller.PROPERTIES, "kafka", "kafka").start()
    return Pair(context.new_controller(requests_controller.PROPERTIES).start(), kafka, allowed.OF_CONTROLLERS)


def differential(name, prepare, rows, within, of=brokers):
    def run(context):
        pair = of(context)
        for side in pair.sides:
            prepare(side)
        for row in rows:
            if context.options.api in (None, row.api):
                pair.run(row)
        found = pair.lines()
        for line in found[:SHOWN]:
            print(f"  {line}")
        print(f"  {pair.compared} requests compared, {len(found)} differences", flush=True)
        assert not found, f"{len(found)} differences from Apache Kafka, the first: {found[0]}"
    ALL_ROWS.extend(rows)
    run.__name__ = name
    case(full=True, within=within)(run)


differential("differential_data", requests_data.prepare, requests_data.ROWS, 900)
differential("differential_groups", requests_groups.prepare, requests_groups.ROWS, 900)
differential("differential_consumer_groups", requests_consumer_groups.prepare, requests_consumer_groups.ROWS, 900, coordinators)
differential("differential_streams", requests_streams.prepare, requests_streams.ROWS, 900, coordinators)
differential("differential_transactions", requests_transactions.prepare, requests_transactions.ROWS, 900, coordinators)
differential("differential_share_delivery", requests_share_delivery.prepare, requests_share_delivery.ROWS, 900, share_leaders)
differential("differential_share_state", requests_share_state.prepare, requests_share_state.ROWS, 900, share_coordinators)
differential("differential_share_groups", requests_share_groups.prepare, requests_share_groups.ROWS, 900, share_group_coordinators)
differential("differential_security", requests_security.prepare, requests_security.ROWS, 900, secured_brokers)
differential("differential_telemetry", requests_telemetry.prepare, requests_telemetry.ROWS, 300, telemetry_brokers)
differential("differential_admin", requests_admin.prepare, requests_admin.ROWS, 900)
differential("differential_cluster", requests_cluster.prepare, requests_cluster.ROWS, 900)
differential("differential_controller", requests_controller.prepare, requests_controller.ROWS, 900, controllers)


@case()
def every_advertised_version_has_a_differential_row(context):
    node = telemetry_node(context, kind="moldau").start()
    names = {api.key: api.name for api in Apis.all()}
    advertised = {(names[api["api_key"]], version) for port in (node.port, node.controller_port)
                  for api in call(port, "ApiVersions", 0, {})["api_keys"] for version in range(api["min_version"], api["max_version"] + 1)}
    missing = advertised - {(row.api, version) for row in ALL_ROWS for version in row.versions}
    assert {api for api, _ in missing} == WITHOUT_ROWS, sorted(missing)
