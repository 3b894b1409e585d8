#include "operations/admin/transfer.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::client {

std::string transfer_summary(Cluster& cluster, std::span<const Reassignment> running) {
  std::string line =
      fmt::format("{} {} moving", running.size(), running.size() == 1 ? "partition is" : "partitions are");
  if (!running.empty()) {
    const Reassignment& first = running.front();
    line += fmt::format(" ({}-{}", first.topic, first.partition);
    if (!first.adding.empty()) line += fmt::format(" to broker {}", fmt::join(first.adding, " and "));
    line += running.size() > 1 ? ", ...)" : ")";
  }
  std::set<BrokerId> unresponsive;
  const auto sizes = replica_sizes(cluster, running, unresponsive);
  if (!unresponsive.empty())
    return fmt::format("{}; broker {} does not respond", line, unresponsive.begin()->value);
  if (!sizes || sizes->empty()) return line;
  double left = 0;
  for (const Reassignment& r : running) {
    const auto size_on = [&](int32_t broker) {
      const auto at = sizes->find({r.topic, r.partition, broker});
      return at == sizes->end() ? 0.0 : static_cast<double>(at->second.bytes);
    };
    double largest = 0;
    for (const int32_t broker : r.replicas) largest = std::max(largest, size_on(broker));
    for (const int32_t broker : r.adding) left += largest - size_on(broker);
  }
  return fmt::format("{}, {:.1f} MB left to copy", line, left / 1e6);
}

}  // namespace moldau::client
