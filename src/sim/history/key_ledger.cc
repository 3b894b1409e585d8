#include "sim/history/key_ledger.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

namespace moldau::sim {

size_t KeyLedger::add_write(std::string key, bool is_tombstone) {
  writes_.push_back({std::move(key), is_tombstone});
  return writes_.size() - 1;
}

std::optional<KeyLedger::Fault> KeyLedger::check_read(size_t write) const {
  const Write& read = writes_.at(write);
  if (read.may_be_visible) return std::nullopt;
  return Fault{"aborted read", fmt::format("key {} at offset {} is visible", read.key, read.offset)};
}

bool KeyLedger::may_be_deleted(size_t write) const {
  return std::ranges::any_of(std::span(writes_).subspan(write), [&](const Write& later) {
    return later.is_tombstone && later.may_be_visible && later.key == writes_[write].key;
  });
}

std::optional<KeyLedger::Fault> KeyLedger::check_table(const Table& table, int64_t log_start) const {
  for (const auto& [key, number] : last_committed_) {
    const Write& last = writes_[number];
    const auto found = table.find(key);
    if (found == table.end() || !found->second) {
      if (last.offset >= log_start && !may_be_deleted(number))
        return Fault{"lost key",
                     fmt::format("key {} was written at offset {}, and has no value", key, last.offset)};
    } else if (*found->second < number) {
      return Fault{last.is_tombstone ? "deleted read" : "lost key",
                   fmt::format("key {} has the value of offset {}, which offset {} replaced", key,
                               writes_[*found->second].offset, last.offset)};
    }
  }
  return std::nullopt;
}

bool KeyLedger::lacks_tombstone(const Table& table, int64_t log_start) const {
  return std::ranges::any_of(last_committed_, [&](const auto& entry) {
    const Write& last = writes_[entry.second];
    return last.is_tombstone && last.offset >= log_start && !table.contains(last.key);
  });
}

}  // namespace moldau::sim
