#include "cli/mirror/log_fetcher.h"

#include <fmt/format.h>

#include "client/topics.h"
#include "mirror/source_batches.h"

namespace moldau::cli {
namespace {

constexpr int32_t kMostBytesOfFetch = 8 << 20;
constexpr int32_t kMostBytesOfPartition = 4 << 20;
constexpr int32_t kMostBytesOfLaterPartition = 1 << 20;
constexpr size_t kMostLaterPartitions = 1000;

Result<LogFetcher::Fetched> fetched_from(const protocol::FetchResponse::PartitionData& data) {
  const Buffer records = Buffer::copy_of(data.records ? data.records->bytes() : Bytes());
  TRY_ASSIGN(const auto batches, mirror::read_source_batches(records, {.end = Offset(data.high_watermark)},
                                                             Offset(0), LeaderEpoch(0)));
  return LogFetcher::Fetched{batches.fresh, client::AbortedFilter(data)};
}

Result<BrokerId> current_leader(Cluster& cluster, const TopicPartitionName& name) {
  TRY_ASSIGN(const TopicInfo topic, existing_topic(cluster, name.topic));
  const PartitionInfo* partition = topic.partition(name.partition);
  if (!partition || !partition->has_leader()) return fail(ErrorCode::kLeaderNotAvailable, "it has no leader");
  return partition->leader;
}

}  // namespace

Result<LogFetcher::Fetched> LogFetcher::fetch(size_t index, int64_t offset) {
  Read& read = reads_[index];
  const bool is_first = index >= first_unread_ && offset == read.from;
  first_unread_ = index + 1;
  if (auto kept = ahead_[{read.leader, read.read_committed}].extract(read.name); kept && is_first)
    return std::move(kept.mapped());
  Result<Fetched> fetched = fetch_once(index, offset, is_first);
  for (Retry retry(cluster_); !fetched && retry.again(fetched.error());) {
    read.leader = kNoBroker;
    fetched = fetch_once(index, offset, false);
  }
  return fetched;
}

// The wanted partition is the first, so it gets a batch of any size.
protocol::FetchRequest LogFetcher::request_for(size_t index, int64_t offset, bool with_later) const {
  const Read& wanted = reads_[index];
  protocol::FetchRequest request{.max_wait_ms = 500, .min_bytes = 1, .max_bytes = kMostBytesOfFetch};
  request.isolation_level = wanted.read_committed ? 1 : 0;
  const auto add = [&](const TopicPartitionName& name, int64_t from, int32_t bytes) {
    if (request.topics.empty() || request.topics.back().topic != name.topic)
      request.topics.push_back({.topic = name.topic});
    request.topics.back().partitions.push_back(
        {.partition = name.partition, .fetch_offset = from, .partition_max_bytes = bytes});
  };
  add(wanted.name, offset, kMostBytesOfPartition);
  if (!with_later) return request;
  const auto later = std::span(reads_).subspan(index + 1);
  for (const Read& read : later.first(std::min(later.size(), kMostLaterPartitions)))
    if (read.leader == wanted.leader && read.read_committed == wanted.read_committed && read.from < read.to)
      add(read.name, read.from, kMostBytesOfLaterPartition);
  return request;
}

Result<LogFetcher::Fetched> LogFetcher::fetch_once(size_t index, int64_t offset, bool with_later) {
  Read& read = reads_[index];
  if (read.leader == kNoBroker) {
    TRY_ASSIGN(read.leader, current_leader(cluster_, read.name));
  }
  FetchedByName& ahead = ahead_[{read.leader, read.read_committed}];
  if (with_later) ahead.clear();
  TRY_ASSIGN(const auto reply,
             cluster_.ask_broker(read.leader, request_for(index, offset, with_later), std::nullopt, {4, 12}));
  Result<Fetched> wanted =
      fail(ErrorCode::kOffsetNotAvailable, fmt::format("no records came for offset {}", offset));
  for (const auto& topic : reply->responses) {
    for (const auto& data : topic.partitions) {
      TopicPartitionName name{std::string(topic.topic), data.partition_index};
      Result<Fetched> fetched = fetched_from(data);
      if (name != read.name) {  // without batches, its own fetch will report why
        if (with_later && fetched && !fetched->batches.empty())
          ahead.emplace(std::move(name), *std::move(fetched));
      } else if (data.error_code != 0) {
        wanted = std::unexpected(answer_error(fmt::format("offset {}", offset), data.error_code));
      } else if (!fetched || !fetched->batches.empty()) {
        wanted = std::move(fetched);
      }
    }
  }
  return wanted;
}

}  // namespace moldau::cli
