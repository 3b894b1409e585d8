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

Result<std::vector<TopicPartitionName>> partitions_to_reset(Cluster& cluster, const GroupInfo& group,
                                                            const GroupOffsets& offsets, ResetTarget target) {
  const std::set<TopicPartitionName> known = offsets.partitions();
  const auto whole =
      target.to == ResetTo::kShift ? std::set<std::string>() : topics_read_whole(group, offsets);
  std::set<std::string> names = whole;
  for (const TopicPartitionName& name : known) names.insert(name.topic);
  TRY_ASSIGN(const auto topics, named_topics(cluster, std::vector(names.begin(), names.end())));
  std::vector<TopicPartitionName> all;
  for (const TopicInfo& topic : topics)
    for (const PartitionInfo& partition : topic.partitions)
      if (TopicPartitionName name{topic.name, partition.index};
          whole.contains(topic.name) || known.contains(name))
        all.push_back(std::move(name));
  return all;
}

std::vector<std::string> losses_by_reset(std::span<const PlannedOffset> plans, ResetTarget target) {
  int64_t skipped = 0;
  for (const PlannedOffset& plan : plans) skipped += plan.skipped;
  if (target.to != ResetTo::kTime || skipped == 0) return {};
  return {fmt::format("the group is behind that time, so the reset skips {} record{} that it has not read",
                      skipped, skipped == 1 ? "" : "s")};
}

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
    const int64_t after = new_offset(target, before, own);
    const auto of_topic = committed.lower_bound({name.topic, 0});
    const bool reads_topic = of_topic != committed.end() && of_topic->first.topic == name.topic;
    const int64_t skipped = reads_topic ? after - std::max(before.value_or(0), own[0].offset) : 0;
    plans.push_back({name, before, after, own[1].offset, std::max<int64_t>(skipped, 0)});
  }
  return plans;
}

}  // namespace moldau::client
