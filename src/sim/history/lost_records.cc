#include "sim/history/lost_records.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::sim {

void forget_from(ClientHistory& history, int32_t partition, int64_t offset) {
  using enum HistoryEvent::Kind;
  std::map<int32_t, int32_t> partitions;  // by operation; only its first event names the partition
  for (HistoryEvent& event : history) {
    const int32_t own = event.operation == 0
                            ? event.partition
                            : partitions.try_emplace(event.operation, event.partition).first->second;
    if (own != partition) continue;
    if (event.kind == kDelivered || (event.kind == kAcked && event.offset >= offset)) event.kind = kUnknown;
    std::erase_if(event.records,
                  [&](const SeenRecord& record) { return event.kind == kPolled && record.offset >= offset; });
    event.offset = std::min(event.offset, offset);
    event.end = std::min(event.end, offset);
  }
}

std::string first_lost_record(const ClientHistory& history, int32_t partition, int64_t from,
                              const std::map<int64_t, int64_t>& values) {
  std::map<int32_t, const HistoryEvent*> sends;  // by operation
  for (const HistoryEvent& event : history) {
    if (event.kind == HistoryEvent::Kind::kSend && event.partition == partition && event.acks == -1)
      sends[event.operation] = &event;
    if (event.kind != HistoryEvent::Kind::kAcked || !sends.contains(event.operation)) continue;
    int64_t offset = event.offset;
    for (const SeenRecord& record : sends.at(event.operation)->records) {
      const auto found = values.find(offset);
      if (offset >= from && (found == values.end() || found->second != record.value))
        return fmt::format("value {} was acknowledged at offset {}, which has {}", record.value, offset,
                           found == values.end() ? "no record" : fmt::format("value {}", found->second));
      ++offset;
    }
  }
  return {};
}

}  // namespace moldau::sim
