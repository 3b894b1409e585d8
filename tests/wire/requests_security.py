"""Valid requests for ACLs, SCRAM credentials, quotas and delegation tokens, sent by a super user who has logged in with SASL."""
from harness.acls import EVERY_ACL, acl, count_acls, create_acls
from harness.waiting import wait_until
from pair import Row
from recording import HOUR_MS

PROPERTIES = {"delegation.token.secret.key": "sweep"}
RANDOM = {"token_id", "hmac"}
ENUMS = dict.fromkeys(("resource_type", "resource_type_filter", "resource_pattern_type", "pattern_type_filter", "operation", "permission_type"),
                      (-128, -1, *range(9), 15, 16, 127))
OWNER = {"principal_type": "User", "principal_name": "admin"}


def prepare(side):
    side.log_in("admin")
    create_acls([side.broker.port], [acl("a", "Read", "Topic", "listed"), acl("b", "Write", "Topic", "list", prefixed=True, deny=True),
                                     acl("a", "All", "Group", "*", host="10.0.0.1")])
    user(side, "listed")
    side.prepare("AlterClientQuotas", 1, quota(side, "listed"))
    side.until_quota("user", "listed", "producer_byte_rate", 1000.0)
    token(side)


def acl_filter(name):
    return {"resource_type_filter": 2, "resource_name_filter": name, "pattern_type_filter": 3, "principal_filter": "User:a",
            "host_filter": "*", "operation": 3, "permission_type": 3}


def acls_of(side, name):
    return {**EVERY_ACL, "resource_name_filter": name}


def only_acl(side, name):
    """Deletes the only ACL, so that a broader filter finds no others."""
    side.prepare("DeleteAcls", 3, {"filters": [EVERY_ACL]})
    wait_until(lambda: count_acls(side.broker.port) == 0, 30, "no ACLs")
    create_acls([side.broker.port], [acl("a", "Read", "Topic", name)])
    return {"filters": [acl_filter(name)]}


def upsertion(side, name):
    return {"upsertions": [{"name": name, "mechanism": 1, "iterations": 4096, "salt": b"salt", "salted_password": b"p" * 32}]}


def credentials_of(side, name):
    return {"users": [{"name": name}]}


def user(side, name):
    side.prepare("AlterUserScramCredentials", 0, upsertion(side, name))
    wait_until(lambda: side.prepare("DescribeUserScramCredentials", 0, credentials_of(side, name))["results"][0]["credential_infos"], 30, name)


def deletion(side, name):
    user(side, name)
    return {"deletions": [{"name": name, "mechanism": 1}]}


def quota(side, name):
    return {"entries": [{"entity": [{"entity_type": "user", "entity_name": name}], "ops": [{"key": "producer_byte_rate", "value": 1000.0}]}]}


def quotas_of(side, name):
    return {"components": [{"entity_type": "user", "match_type": 0, "match": name}]}


def new_token(side, _):
    return {"owner_principal_type": "User", "owner_principal_name": "admin", "max_lifetime_ms": 48 * HOUR_MS,
            "renewers": [{"principal_type": "User", "principal_name": "renewer"}]}


def token(side):
    """The HMAC of a new token. Kafka finds a token only a little after its creation."""
    hmac = side.connection.call("CreateDelegationToken", 3, new_token(side, ""))["hmac"]
    wait_until(lambda: any(found["hmac"] == hmac for found in side.connection.call("DescribeDelegationToken", 3, {"owners": None})["tokens"]),
               30, "the token")
    return hmac


CREDENTIALS = (("DescribeUserScramCredentials", 0, credentials_of),)
# The listings are first, while they have few entries.
ROWS = [
    Row("DescribeAcls", lambda side, _: acl_filter("listed"), ENUMS),
    Row("DescribeAcls", lambda side, _: EVERY_ACL, ENUMS, label="all"),
    Row("DescribeUserScramCredentials", lambda side, _: credentials_of(side, "listed")),
    Row("DescribeClientQuotas", lambda side, _: quotas_of(side, "listed")),
    Row("DescribeDelegationToken", lambda side, _: {"owners": [OWNER]}, unequal=RANDOM),
    Row("CreateAcls", lambda side, name: {"creations": [acl("a", "Read", "Topic", name)]}, ENUMS, again=True, then=(("DescribeAcls", 3, acls_of),)),
    Row("DeleteAcls", only_acl, ENUMS, again=True, then=(("DescribeAcls", 3, acls_of),)),
    Row("AlterUserScramCredentials", upsertion, {"iterations": (-1, 0, 4095, 4096, 16384, 16385)}, again=True, then=CREDENTIALS),
    Row("AlterUserScramCredentials", deletion, again=True, label="a deletion", then=CREDENTIALS),
    Row("AlterClientQuotas", quota, again=True, then=(("DescribeClientQuotas", 1, quotas_of),)),
    Row("RenewDelegationToken", lambda side, _: {"hmac": token(side), "renew_period_ms": 2 * HOUR_MS}, again=True),
    Row("ExpireDelegationToken", lambda side, _: {"hmac": token(side), "expiry_time_period_ms": 2 * HOUR_MS}, again=True),
    Row("CreateDelegationToken", new_token, unequal=RANDOM),
]
