"""Keeps tests and benchmarks away from the developer's cloud account and from the machine's metadata service."""
import os

VARIABLES = {"AWS_EC2_METADATA_DISABLED": "true", "AWS_SHARED_CREDENTIALS_FILE": os.devnull, "AWS_CONFIG_FILE": os.devnull}


def isolate() -> None:
    """Changes the environment of this process, which its children inherit."""
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    os.environ.update(VARIABLES)
