// The keys of the replication throttles (KIP-73), and their lists of PARTITION:BROKER entries.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace moldau::config {

inline constexpr std::string_view kLeaderThrottledReplicas = "leader.replication.throttled.replicas",
                                  kFollowerThrottledReplicas = "follower.replication.throttled.replicas",
                                  kLeaderThrottledRate = "leader.replication.throttled.rate",
                                  kFollowerThrottledRate = "follower.replication.throttled.rate";

// The entries for which keep(partition, broker) holds, and "*". Nullopt: none is left.
std::optional<std::string> filter_throttle_list(std::string_view list,
                                                const std::function<bool(int32_t, int32_t)>& keep);
// Removes the brokers that the list throttles: with "*", all.
void erase_throttled_brokers(std::string_view list, std::set<int32_t>& brokers);

}  // namespace moldau::config
