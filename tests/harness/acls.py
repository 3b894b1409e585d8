"""ACLs for tests, and a node on which SASL/PLAIN users meet them."""
from .client import Connection
from .processes import free_port
from .waiting import wait_until

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
RESOURCE_TYPES = {"Topic": 2, "Group": 3, "Cluster": 4, "TransactionalId": 5, "DelegationToken": 6, "User": 7}
OPERATIONS = {name: number for number, name in enumerate(
    ("All", "Read", "Write", "Create", "Delete", "Alter", "Describe", "ClusterAction", "DescribeConfigs", "AlterConfigs",
     "IdempotentWrite", "CreateTokens", "DescribeTokens", "TwoPhaseCommit"), 2)}
CLUSTER = "kafka-cluster"
EVERY_ACL = {"resource_type_filter": 1, "resource_name_filter": None, "pattern_type_filter": 1, "principal_filter": None,
             "host_filter": None, "operation": 1, "permission_type": 1}


def acl(user, operation, resource_type, name, *, prefixed=False, deny=False, host="*"):
    return {"resource_type": RESOURCE_TYPES[resource_type], "resource_name": name, "resource_pattern_type": 4 if prefixed else 3,
            "principal": f"User:{user}", "host": host, "operation": OPERATIONS[operation], "permission_type": 2 if deny else 3}


def count_acls(port):
    with Connection(port) as connection:
        return sum(len(resource["acls"]) for resource in connection.call("DescribeAcls", 3, EVERY_ACL)["resources"])


def create_acls(ports, acls):
    """As User:ANONYMOUS. Returns when the node of each port has them."""
    expected = count_acls(ports[0]) + len(acls)
    with Connection(ports[0]) as connection:
        results = connection.call("CreateAcls", 3, {"creations": acls})["results"]
    assert not any(result["error_code"] for result in results), results
    wait_until(lambda: all(count_acls(port) == expected for port in ports), 30, f"{expected} ACLs")


def add_users(node, users):
    """Gives a node that has not started an authorizer and SASL/PLAIN listeners: `users_port`, and for a controller
    `controller_users_port`. On its other listeners everyone is a super user, as is `admin`."""
    properties = node.properties
    node.users_port, node.controller_users_port = free_port(), free_port()
    login = "org.apache.kafka.common.security.plain.PlainLoginModule required " + " ".join(
        f'user_{user}="secret"' for user in ("admin", *users)) + ";"
    properties.update(AUTHORIZER | {
        "super.users": "User:ANONYMOUS;User:admin",
        "listeners": f"{properties['listeners']},USERS://127.0.0.1:{node.users_port}",
        "advertised.listeners": f"{properties['advertised.listeners']},USERS://127.0.0.1:{node.users_port}",
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT,OPERATORS:SASL_PLAINTEXT",
        "inter.broker.listener.name": "PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN",
        "listener.name.users.plain.sasl.jaas.config": login})
    if "controller" in properties["process.roles"]:
        properties.update({"listeners": f"{properties['listeners']},OPERATORS://127.0.0.1:{node.controller_users_port}",
                           "controller.listener.names": "CONTROLLER,OPERATORS",
                           "listener.name.operators.plain.sasl.jaas.config": login})
    return node


def log_in(port, user):
    connection = Connection(port)
    assert connection.call("SaslHandshake", 1, {"mechanism": "PLAIN"})["error_code"] == 0
    response = connection.call("SaslAuthenticate", 2, {"auth_bytes": f"\0{user}\0secret".encode()})
    assert response["error_code"] == 0, response
    return connection
