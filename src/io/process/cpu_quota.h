// The CPU quota of this process: cgroup v1 or v2, as containers and systemd's CPUQuota= set it.
#pragma once
#include <optional>
#include <string>

namespace moldau::io {

// The smallest quota of the process's cgroup and its visible ancestors, in cores, rounded up. nullopt: there is none.
// `root` is put in front of every path, for tests.
std::optional<int> cpu_quota_cores(const std::string& root = "");

}  // namespace moldau::io
