"""A Kafka cluster with SASL_SSL, SCRAM users, ACLs and a delegation token moves to Moldau by a rolling restart, and back. (--all)"""
import base64
import json

from compat.security.users import PASSWORD, PLAIN_MODULE, SCRAM_MODULE, moldau
from harness.acls import AUTHORIZER
from harness.broker import MOLDAU
from harness.cases import case
from harness.certificates import Authority, write_properties
from harness.cluster import Cluster, replacement_for
from harness.processes import run
from harness.waiting import wait_until
from kafka import kafka

TOPIC = "orders"


def scram_login(user, password=PASSWORD, options=""):
    return f'{SCRAM_MODULE} required username="{user}" password="{password}" {options};'


class SecuredCluster:
    """Three nodes. Brokers authenticate to each other with SCRAM, and to the controllers with PLAIN."""

    def __init__(self, context):
        self.context, self.authority = context, Authority(context.folder / "ca")
        self.cluster = Cluster(context, ["kafka"] * 3, controller=None)
        self.users, self.records = [], []
        store = self.authority.issue("node").pkcs12("store-secret")
        for node in self.cluster.brokers.values():
            node.format_arguments = ("--add-scram", f"SCRAM-SHA-512=[name=node,password={PASSWORD}]")
            node.properties.update(AUTHORIZER | self.authority.trust_store() | {
                "listeners": node.properties["listeners"].replace("PLAINTEXT", "SASL_SSL"),
                "advertised.listeners": f"SASL_SSL://{node.bootstrap}",
                "listener.security.protocol.map": "SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL",
                "security.inter.broker.protocol": "SASL_SSL",
                "ssl.keystore.type": "PKCS12", "ssl.keystore.location": store, "ssl.keystore.password": "store-secret",
                "sasl.enabled.mechanisms": "SCRAM-SHA-512", "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-512",
                "listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config": scram_login("node"),
                "listener.name.controller.sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.controller.protocol": "PLAIN",
                "listener.name.controller.plain.sasl.jaas.config":
                    f'{PLAIN_MODULE} required username="node" password="{PASSWORD}" user_node="{PASSWORD}";',
                "super.users": "User:node", "delegation.token.secret.key": "token-secret",
                "broker.session.timeout.ms": "9000", "replica.lag.time.max.ms": "30000"})
        self.cluster.start()
        self.operate("cluster health --wait")
        self.operate(f"topic create {TOPIC} --partitions 3 --replication-factor 3")

    def login(self, user, password=PASSWORD, options="", node=None):
        path = write_properties(self.context.folder / f"{user}.properties", self.authority.trust_store() | {
            "security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512", "sasl.jaas.config": scram_login(user, password, options)})
        return ["--bootstrap-server", (node or self.cluster).bootstrap, "--command-config", str(path)]

    def operate(self, line):
        return run([MOLDAU, *line.split(), *self.login("node")], within=240, check=True).stdout

    def add_user(self, name):
        """It may write to every topic but one."""
        moldau(self.login("node"), f"user set {name} --mechanism SCRAM-SHA-512", stdin=PASSWORD)
        self.operate(f"acl add --allow-principal User:{name} --producer --topic *")
        self.operate(f"acl add --deny-principal User:{name} --topic secret")
        self.users.append(name)

    def create_token(self, owner):
        """The arguments of login()."""
        done = run(kafka.tool_command("delegation-tokens", [*self.login(owner), "--create", "--max-life-time-period", "-1"]), check=True)
        token_id, hmac = done.stdout.splitlines()[-1].split()[:2]
        assert len(base64.b64decode(hmac)) == 64, done
        return token_id, hmac, 'tokenauth="true"'

    def check_access(self, token):
        """On every node: the users and the token log in, ACLs allow and deny, and a wrong password fails."""
        acls = 4 * len(self.users)
        for node in self.cluster.brokers.values():
            wait_until(lambda n=node: len(moldau(self.login("node", node=n), "acl list")[0]) == acls, 60, f"{acls} ACLs on each node")
            assert "TOPIC_AUTHORIZATION_FAILED" in moldau(self.login(self.users[-1], node=node), "topic describe secret", 1)[1]
            moldau(self.login(self.users[0], "wrong", node=node), "topic list", 1)
            for login in (*((user,) for user in self.users), token):
                self.records.append(f"record-{len(self.records)}")
                run([MOLDAU, "produce", TOPIC, *self.login(*login, node=node)], input=self.records[-1].encode(), check=True)

    def replace_nodes(self, kind, token):
        for number, node in list(self.cluster.brokers.items()):
            self.operate(f"broker safe-to-stop {number} --wait")
            node.stop()
            self.cluster.brokers[number] = replacement_for(self.context, node, kind).start()
            self.operate("cluster health --wait")
            self.add_user(f"{kind}-{len(self.users)}")
            self.check_access(token)


@case(full=True, within=900)
def secured_kafka_moves_to_moldau_and_back(context):
    secured = SecuredCluster(context)
    secured.add_user("alice")
    for node in secured.cluster.brokers.values():
        report = json.loads(secured.operate(f"migrate check --format json --config {node.folder / 'server.properties'}"))
        assert report["ready"], report
        wait_until(lambda n=node: len(moldau(secured.login("node", node=n), "user list")[0]) == 2, 60, "the user on each node")
    token = secured.create_token("alice")
    secured.replace_nodes(context.options.broker, token)
    secured.replace_nodes("kafka", secured.create_token("alice"))
    assert sorted(secured.operate(f"consume {TOPIC} --from earliest --max-messages {len(secured.records)}").split()) == sorted(secured.records)
