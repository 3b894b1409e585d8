#include "operations/admin/offset_reset.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::client {
namespace {

// Never beyond what is there: the consumer would only be sent back. `found`: one partition's results of reset_queries().
int64_t new_offset(ResetTarget target, std::optional<int64_t> before, std::span<const FoundOffset> found) {
  const int64_t first = found[0].offset, end = found[1].offset;
  int64_t to = end;
  switch (target.to) {
    case ResetTo::kLogStart: to = first; break;
    case ResetTo::kLogEnd: break;
    case ResetTo::kOffset: to = target.value; break;
    case ResetTo::kShift:
      if (__builtin_add_overflow(before.value_or(end), target.value, &to))
        to = target.value < 0 ? first : end;
      break;
    case ResetTo::kTime: to = found[2].offset < 0 ? end : found[2].offset; break;
  }
  return std::max(first, std::min(to, end));  // the two lookups are separate, so `first` can exceed `end`
}

}  // namespace

std::vector<OffsetQuery> reset_queries(std::span<const TopicPartitionName> names, ResetTarget target) {
  std::vector<OffsetQuery> queries;
  for (const auto& name : names) {
    queries.push_back({name.topic, name.partition, kEarliest});
    queries.push_back({name.topic, name.partition, kLatest});
    // Negative timestamps have special meanings in ListOffsets.
    if (target.to == ResetTo::kTime)
      queries.push_back({name.topic, name.partition, std::max<WallMs>(target.value, 0)});
  }
  return queries;
}

Result<std::vector<PlannedOffset>> plan_reset(std::span<const TopicPartitionName> names, ResetTarget target,
                                              const std::map<TopicPartitionName, int64_t>& committed,
                                              std::span<const FoundOffset> found) {
  const size_t each = target.to == ResetTo::kTime ? 3 : 2;
  std::vector<PlannedOffset> plans;
  for (const auto& name : names) {
    const auto own = found.subspan(plans.size() * each, each);
    for (const FoundOffset& offset : own)
      if (offset.error != ErrorCode::kNone)
        return std::unexpected(answer_error(fmt::format("{}-{}", name.topic, name.partition),
                                            static_cast<int16_t>(offset.error)));
    const auto at = committed.find(name);
    const auto before = at == committed.end() ? std::nullopt : std::optional(at->second);
    plans.push_back({name, before, new_offset(target, before, own), own[1].offset});
  }
  return plans;
}

}  // namespace moldau::client
