"""The keys of tiered storage, credentials, `moldau tier`, and what monitoring shows."""
import json
import os
import socket

from compat.tiered.mock_cloud import SECRET, mock_cloud
from compat.tiered.support import PATIENCE_S, TIERED, bucket, check_records, objects, tiered_cluster, wait_until_remote, write
from harness import bodies
from harness.admin_port import get, metrics
from harness.broker import MOLDAU
from harness.cases import case
from harness.certificates import Authority, write_properties
from harness.commands import moldau
from harness.console import Console
from harness.processes import run
from harness.topics import create_on
from harness.waiting import wait_until


def checked(context, properties, **variables):
    """The cause that `tier check` names, or None, and its standard error."""
    context.folder.mkdir(parents=True, exist_ok=True)
    file = write_properties(context.folder / "store.properties", {"remote.log.storage.system.enable": "true", **properties})
    done = run([MOLDAU, "tier", "check", file, "--format", "json"], env=os.environ | variables)
    assert done.stdout and SECRET not in done.stdout + done.stderr, done
    cause = json.loads(done.stdout)["cause"]
    assert done.returncode == (1 if cause else 0), done
    return cause, done.stderr


def described(node, condition):
    """Waits until `condition` holds for the only partition and the kinds of problems. Returns the partition."""
    done = None

    def holds():
        nonlocal done
        done = moldau(node, "tier", "describe", "--format", "json", check=False)
        assert SECRET not in done.stdout + done.stderr, done
        report = json.loads(done.stdout or "{}")
        return next((row for row in report.get("partitions", []) if condition(row, {each["kind"] for each in report["problems"]})), None)
    return wait_until(holds, PATIENCE_S, lambda: str(done))


@case()
def tier_check_names_the_cause(context):
    root = bucket(context)
    assert checked(context, {"rsm.config.storage.root": root / "absent"})[0] == "bucket"
    assert checked(context, {"rsm.config.storage.root": root})[0] is None
    assert not list(root.iterdir())  # an empty mount point must not look like a store afterwards
    authority = Authority(context.folder / "ca")
    with mock_cloud(authority.issue("store")) as cloud, socket.socket() as closed:
        assert checked(context, cloud.store | cloud.keys)[0] == "certificate"
        valid = cloud.store | cloud.keys | {"rsm.config.storage.ssl.truststore.location": authority.certificate}
        assert checked(context, valid) == (None, "") and not cloud.objects
        for cause, method, refusal in (("credentials", "PUT", (403, "SignatureDoesNotMatch")), ("clock", "PUT", (403, "RequestTimeTooSkewed")),
                                       ("region", "PUT", (400, "AuthorizationHeaderMalformed")), ("bucket", "PUT", (404, "NoSuchBucket")),
                                       ("permission", "GET", (403, "AccessDenied")), ("permission", "DELETE", (403, "AccessDenied"))):
            assert not cloud.objects
            cloud.refusals = {method: refusal}
            named, message = checked(context, valid)
            assert named == cause and refusal[1] in message, message
        closed.bind(("127.0.0.1", 0))
        assert checked(context, valid | {"rsm.config.storage.s3.endpoint.url": f"http://127.0.0.1:{closed.getsockname()[1]}"})[0] == "network"


@case()
def tier_check_uses_the_first_source_of_credentials(context):
    with mock_cloud() as cloud:
        container = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{cloud.url}/container"}
        assert checked(context, cloud.store, **container) == (None, "")
        assert checked(context, cloud.store, **container, AWS_ACCESS_KEY_ID="other", AWS_SECRET_ACCESS_KEY=SECRET)[0] == "credentials"
        token = context.folder / "token"
        identity = {"AWS_WEB_IDENTITY_TOKEN_FILE": str(token), "AWS_ROLE_ARN": "role", "AWS_ENDPOINT_URL_STS": f"{cloud.url}/sts"}
        token.write_text(f"{SECRET}\n")
        assert checked(context, cloud.store, **identity) == (None, "")
        token.write_text("old")
        assert "status 400 (InvalidIdentityToken)" in checked(context, cloud.store, **identity, **container)[1]
        cause, message = checked(context, cloud.store, AWS_EC2_METADATA_SERVICE_ENDPOINT=cloud.url)
        assert cause == "credentials" and "AWS_EC2_METADATA_DISABLED is true" in message, message


@case()
def a_node_takes_aivens_keys_and_refuses_what_it_cannot_read(context):
    aiven = {"remote.log.storage.manager.class.name": "io.aiven.kafka.tieredstorage.RemoteStorageManager",
             "remote.log.storage.manager.class.path": "/opt/plugin/*",
             "rsm.config.storage.backend.class": "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
             "rsm.config.storage.aws.access.key.id": SECRET, "rsm.config.storage.aws.secret.access.key": SECRET,
             "rsm.config.chunk.size": "4194304", "rlmm.config.remote.log.metadata.common.client.ssl.key.password": SECRET}
    node = tiered_cluster(context, properties=aiven).start().brokers[1]
    assert "class.path=/opt/plugin/* has no effect" in node.process.output() and "is not known" not in node.process.output()
    shown = node.call("DescribeConfigs", 4, {"resources": [{"resource_type": 4, "resource_name": "1", "configuration_keys": None}],
                                             "include_synonyms": True})
    assert "secret.access.key" in str(shown) and SECRET not in str(shown) + node.process.output()
    for setting, reason in (("rsm.config.encryption.enabled=true", "encrypted segments"),
                            ("remote.log.storage.manager.class.name=org.example.Other", "cannot load Java classes"),
                            ("rsm.config.storage.backend.class=org.example.Other", "a store that Moldau does not have")):
        done = run([MOLDAU, "start", node.folder / "server.properties", "--override", setting])
        assert done.returncode == 1 and reason in done.stderr and SECRET not in done.stdout + done.stderr, done
    assert "must not keep more" in moldau(node, "config", "alter", "broker", "1", "--set", "log.local.retention.ms=-1", check=False).stderr


@case()
def a_node_reports_a_failing_store_and_takes_new_credentials(context):
    with mock_cloud() as cloud:
        cluster = tiered_cluster(context, store=cloud.store)
        node = cluster.brokers[1]
        node.environment = os.environ | {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{cloud.url}/container", "KAFKA_LOG4J_ROOT_LOGLEVEL": "DEBUG"}
        cloud.refusals = {"PUT": (403, "AccessDenied")}
        cluster.start()
        create_on(node, "t", [1], configs=TIERED | {"local.retention.bytes": "1000"})
        write(node, "t", 0, 21)
        row = described(node, lambda row, problems: row["lag_segments"] == 2 and problems == {"tier_failure"})
        assert (row["remote_bytes"], row["last_tiered"], row["local_start"]) == (0, None, 0), row
        wait_until(lambda: "AccessDenied" in get(node, "/health")[1], PATIENCE_S, "the cause in /health")
        assert SECRET not in get(node, "/health")[1] + get(node, "/metrics")[1] + str(Console(node).get("/topics/t"))
        cloud.key_id += "-2"
        cloud.refusals = {}
        described(node, lambda row, problems: row["last_tiered"] == 19 and not problems)
        wait_until_remote(node, "t", 10)
        check_records(node, "t", 0, 21)
        assert SECRET not in node.process.output()


@case()
def monitoring_shows_both_tiers_and_a_damaged_object(context):
    node = tiered_cluster(context).start().brokers[1]
    create_on(node, "t", [1], configs=TIERED | {"local.retention.bytes": "1000"})
    write(node, "t", 0, 31)
    row = described(node, lambda row, problems: (row["last_tiered"], row["local_start"], row["lag_bytes"]) == (29, 20, 0) and not problems)
    segment = objects(context, "t", ".log")[0].stat().st_size
    assert (row["start"], row["end"], row["remote_bytes"], row["local_bytes"]) == (0, 31, 3 * segment, segment * 11 // 10), row
    tier = wait_until(lambda: Console(node).get("/topics/t")["partitions"][0].get("tier"), PATIENCE_S, "the tier in the console")
    assert tier == {"local_start_offset": 20, "local_bytes": row["local_bytes"], "remote_bytes": row["remote_bytes"], "lag_bytes": 0}
    wanted = {'kafka_server_brokertopicmetrics_remotelogsizebytes{topic="t"}': row["remote_bytes"],
              'moldau_tier_local_bytes{topic="t"}': row["local_bytes"], "moldau_tier_damaged_objects": 0}
    wait_until(lambda: wanted.items() <= metrics(node).items(), PATIENCE_S, str(wanted))
    for path in objects(context, "t", ".log"):
        path.write_bytes(bytes(segment))
    described(node, lambda _, problems: node.call("Fetch", 12, bodies.fetch("t", 0)) and "damaged_object" in problems)
    wait_until(lambda: "damaged_object" in moldau(node, "cluster", "health", check=False).stdout, PATIENCE_S, "an unhealthy cluster")
