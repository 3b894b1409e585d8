#include "client/consumer/start_positions.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::client {
namespace {

int64_t first_offset(const StartPoint& from, int64_t start, int64_t end, int64_t at_time) {
  switch (from.kind) {
    case StartPoint::Kind::kEarliest: return start;
    case StartPoint::Kind::kLatest: return end;
    case StartPoint::Kind::kOffset: return from.number;
    case StartPoint::Kind::kBeforeEnd: return std::max(start, end + from.number);
    case StartPoint::Kind::kTime: return at_time < 0 ? end : at_time;
  }
  return start;
}

Status check_found(std::span<const OffsetQuery> queries, std::span<const FoundOffset> found) {
  for (size_t i = 0; i < found.size(); ++i)
    if (found[i].error != ErrorCode::kNone)
      return std::unexpected(answer_error(fmt::format("{}-{}", queries[i].topic, queries[i].partition),
                                          static_cast<int16_t>(found[i].error)));
  return {};
}

}  // namespace

Result<Positions> start_positions(Cluster& cluster, const std::set<TopicPartitionName>& partitions,
                                  const ReadRange& range,
                                  const std::map<TopicPartitionName, int64_t>& committed,
                                  const std::function<void(const std::string&)>& warn) {
  const bool by_time = range.from.kind == StartPoint::Kind::kTime;
  const bool ends_by_time = range.until && range.until->kind == StartPoint::Kind::kTime &&
                            !(by_time && range.until->number == range.from.number);
  std::vector<int64_t> times{kEarliest, kLatest};
  if (by_time) times.push_back(range.from.number);
  if (ends_by_time) times.push_back(range.until->number);
  const size_t stride = times.size();
  Positions positions;
  std::vector<OffsetQuery> queries;
  for (const TopicPartitionName& name : partitions) {
    if (const auto at = committed.find(name); at != committed.end()) {
      positions[name].next = at->second;
      if (!range.stop_at_end) continue;
    }
    for (const int64_t time : times) queries.push_back({name.topic, name.partition, time});
  }
  // First, so that a higher offset here proves an open transaction, and not just a later append.
  std::vector<FoundOffset> uncommitted;
  if (range.stop_at_end && range.reader.read_committed) {
    TRY_ASSIGN(uncommitted, await_offsets(cluster, queries));
  }
  TRY_ASSIGN(const auto found, await_offsets(cluster, queries, range.reader.read_committed));
  TRY(check_found(queries, found));
  for (size_t i = 0; i < found.size(); i += stride) {
    const TopicPartitionName name{queries[i].topic, queries[i].partition};
    const int64_t end = found[i + 1].offset;
    const int64_t first = first_offset(range.from, found[i].offset, end, by_time ? found[i + 2].offset : -1);
    Reader::Position& position = positions.try_emplace(name, Reader::Position{first}).first->second;
    if (!range.stop_at_end) continue;
    position.stop =
        range.until
            ? std::min(end, first_offset(*range.until, found[i].offset, end, found[i + stride - 1].offset))
            : end;
    if (position.stop == end && !uncommitted.empty() && uncommitted[i + 1].offset > end)
      warn(fmt::format("{}-{}: reading stops at offset {} of {}, because a transaction is open there",
                       name.topic, name.partition, end, uncommitted[i + 1].offset));
    if (position.next > end)
      warn(fmt::format("{}-{}: offset {} is beyond the end offset {}", name.topic, name.partition,
                       position.next, end));
  }
  return positions;
}

}  // namespace moldau::client
