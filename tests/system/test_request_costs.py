"""Keeps a feature from making requests more expensive unnoticed. Raise a limit only with a reason."""
import json
import os
import re
import sys

import pytest

from harness import ROOT
from harness.processes import run

# For a produce of 16 KiB or a fetch of 1 MiB. Bytes read are relative to those served; sendfile counts once.
LIMITS = {
    "produce": {"system calls": 6, "allocations": 12, "bytes read": 0.01},
    "recent fetch": {"system calls": 14, "allocations": 30, "bytes read": 1.1},
    "first fetch": {"system calls": 36, "allocations": 72, "bytes read": 2.1},
    "repeated fetch": {"system calls": 15, "allocations": 32, "bytes read": 1.2},
    # For each of 1,000 logs, which get one record before the first stop.
    "creation": {"system calls": 55, "syncs": 2.1},
    "stop": {"system calls": 55, "syncs": 10.1},
    "idle stop": {"system calls": 8, "syncs": 0.05},
}
SHARED_SYNCS = 0.06


def shares_syncs(folder):
    kernel = tuple(map(int, re.findall(r"\d+", os.uname().release)[:2]))
    return kernel >= (5, 17) and run(["stat", "-f", "-c", "%T", folder], check=True).stdout.strip() in ("ext2/ext3", "xfs")


@pytest.mark.alone
def test_requests_stay_cheap(tmp_path):
    done = run([sys.executable, ROOT / "bench" / "request_costs.py", tmp_path], within=120, check=True)
    costs = json.loads(done.stdout)
    excess = {(load, key): costs[load][key] for load, limits in LIMITS.items() for key in limits if costs[load][key] > limits[key]}
    print(done.stderr)
    assert not excess
    assert not shares_syncs(tmp_path) or max(costs["creation"]["syncs"], costs["stop"]["syncs"]) <= SHARED_SYNCS
    assert costs["first fetch"]["bytes read"] > 1.9, "older data is verified before it is sent"
