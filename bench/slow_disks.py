"""The disks that programs/slow_sync.cc can model for a node."""
import os
from typing import Any, NamedTuple

from subjects import PROGRAMS


class Disk(NamedTuple):
    sync_us: int
    operations_per_s: int = 0  # 0: no limit
    mb_per_s: int = 0

    def attach(self, *brokers: Any) -> None:
        """From their next start. Each has a budget of its own."""
        for broker in brokers:
            broker.environment = {**os.environ, "LD_PRELOAD": str(PROGRAMS / "libslow_sync.so"), "SLOW_SYNC_US": str(self.sync_us),
                                  "SLOW_SYNC_IOPS": str(self.operations_per_s), "SLOW_SYNC_MBPS": str(self.mb_per_s)}


SLOW = Disk(2000)
VERY_SLOW = Disk(20_000)
CLOUD_VOLUME = Disk(2000, 3000, 125)
