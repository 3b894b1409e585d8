"""Terraform's Kafka provider replaces a topic, and an undelete takes that back. (--all)"""
import os
import pathlib
import shutil

import pytest
from compat.recovery.undoing import fill, three_nodes
from harness import conda
from harness.commands import moldau
from harness.processes import run

PROVIDER = shutil.which("terraform-provider-kafka")
pytestmark = [pytest.mark.full, pytest.mark.skipif(not PROVIDER, reason="needs Mongey's terraform-provider-kafka on the PATH")]

CONFIGURATION = """
terraform {{
  required_providers {{
    kafka = {{ source = "mongey/kafka" }}
  }}
}}
provider "kafka" {{
  bootstrap_servers = ["{server}"]
  tls_enabled       = false
}}
resource "kafka_topic" "orders" {{
  name               = "orders"
  replication_factor = 2
  partitions         = {partitions}
}}
"""


def test_a_group_continues_after_terraform_replaced_its_topic(context):
    cluster, tofu = three_nodes(context), conda.installed("tofu", "opentofu")
    server, settings = cluster.brokers[1].bootstrap, context.folder / "settings"
    settings.write_text(f'provider_installation {{\n  dev_overrides {{ "mongey/kafka" = "{pathlib.Path(PROVIDER).parent}" }}\n}}\n')

    def terraform(partitions, *action):
        (context.folder / "main.tf").write_text(CONFIGURATION.format(server=server, partitions=partitions))
        env = os.environ | {"TF_CLI_CONFIG_FILE": str(settings), "CHECKPOINT_DISABLE": "1", "AWS_EC2_METADATA_DISABLED": "true"}
        return run([tofu, *action, "-no-color"], cwd=context.folder, env=env, within=300, check=True).stdout

    def read(*until):
        return run(["kcat", "-q", "-b", server, "-X", "auto.offset.reset=earliest", *until, "-G", "billing", "orders"], check=True).stdout.split()

    terraform(6, "apply", "-auto-approve")
    for partition in range(6):
        fill(cluster, "orders", *range(partition * 100, partition * 100 + 100), partition=partition)
    seen = read("-c", "250")
    cluster.brokers[3].kill9()
    assert "must be replaced" in terraform(3, "apply", "-auto-approve")
    moldau(cluster, "topic", "undelete", "orders", "--replace")
    assert sorted(map(int, seen + read("-e"))) == list(range(600))
    assert "No changes" in terraform(6, "plan")
