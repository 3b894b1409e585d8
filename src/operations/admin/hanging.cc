#include "operations/admin/hanging.h"

#include <algorithm>
#include <tuple>

namespace moldau::client {

int64_t idle_ms(const OpenTransaction& open, WallMs now) {
  return now - std::max<WallMs>(open.last_timestamp, 0);
}

const TransactionDescription* owner_of(const OpenTransaction& open, const TransactionsByProducer& known) {
  const auto found = known.find(open.producer_id);
  return found != known.end() && found->second.partitions.contains(open.partition) ? &found->second : nullptr;
}

std::vector<OpenTransaction> still_open(std::vector<OpenTransaction> earlier,
                                        const std::vector<OpenTransaction>& later) {
  const auto identity = [](const OpenTransaction& open) {
    return std::tuple(open.partition, open.producer_id, open.start_offset);
  };
  std::set<std::tuple<TopicPartitionName, int64_t, int64_t>> remaining;
  for (const OpenTransaction& open : later) remaining.insert(identity(open));
  std::erase_if(earlier, [&](const OpenTransaction& open) { return !remaining.contains(identity(open)); });
  return earlier;
}

int32_t abort_coordinator_epoch(const OpenTransaction& open) {
  return std::max(open.coordinator_epoch, 0);
}

}  // namespace moldau::client
