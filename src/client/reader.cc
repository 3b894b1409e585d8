#include "client/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/aborted_filter.h"
#include "protocol/messages/fetch.h"
#include "record/batch_walk.h"

namespace moldau::client {
namespace {

constexpr protocol::VersionRange kFetch{4, 12};  // 13 names topics by id
constexpr int32_t kRoundBytes = 8 << 20;         // of each leader
constexpr int32_t kPartitionBytes = 1 << 20;

}  // namespace

Reader::Reader(Cluster& cluster, ReaderOptions options, std::map<TopicPartitionName, Position> positions)
    : cluster_(cluster), options_(options), positions_(std::move(positions)) {
  for (const auto& [name, position] : positions_)
    if (position.stop && position.next >= *position.stop) stopped_at_[name] = position.next;
  std::erase_if(positions_, [this](const auto& entry) { return stopped_at_.contains(entry.first); });
}

std::map<TopicPartitionName, int64_t> Reader::next_offsets() const {
  std::map<TopicPartitionName, int64_t> offsets = stopped_at_;
  for (const auto& [name, position] : positions_) offsets[name] = position.next;
  return offsets;
}

Status Reader::find_leaders() {
  std::set<std::string> names;
  for (const auto& [name, position] : positions_) names.insert(name.topic);
  const std::vector<std::string> list(names.begin(), names.end());
  TRY_ASSIGN(const auto topics, named_topics(cluster_, list));
  leaders_.clear();
  for (const TopicInfo& topic : topics) {
    if (topic.error == ErrorCode::kUnknownTopicOrPartition) return std::unexpected(no_topic(topic));
    for (const PartitionInfo& partition : topic.partitions)
      if (partition.has_leader()) leaders_[{topic.name, partition.index}] = partition.leader;
  }
  return {};
}

std::vector<Reader::Ask> Reader::requests() const {
  std::map<BrokerId, Ask> by_leader;
  for (const auto& [name, position] : positions_) {
    const auto leader = leaders_.find(name);
    if (leader == leaders_.end()) continue;
    Ask& ask = by_leader[leader->second];
    ask.broker = leader->second;
    auto& topics = ask.request.topics;
    if (topics.empty() || topics.back().topic != name.topic) topics.emplace_back().topic = name.topic;
    auto& partition = topics.back().partitions.emplace_back();
    partition.partition = name.partition;
    partition.fetch_offset = position.next;
    partition.partition_max_bytes = kPartitionBytes;
  }
  std::vector<Ask> out;
  for (auto& [leader, ask] : by_leader) {
    // All answers are waited for, so one leader without news must not hold up another's for long.
    ask.request.max_wait_ms =
        by_leader.size() > 1 ? std::min(options_.max_wait_ms, 100) : options_.max_wait_ms;
    ask.request.min_bytes = 1;
    ask.request.max_bytes = kRoundBytes;
    ask.request.isolation_level = options_.read_committed ? 1 : 0;
    out.push_back(std::move(ask));
  }
  return out;
}

Status Reader::poll(const Each& each, const std::function<void(const std::string&)>& warn) {
  // A partition without a leader needs new metadata even while the others deliver records.
  const auto has_leader = [this](const auto& entry) { return leaders_.contains(entry.first); };
  if (!std::ranges::all_of(positions_, has_leader)) TRY(find_leaders());
  if (const auto offline = std::ranges::find_if_not(positions_, has_leader); offline == positions_.end())
    had_all_leaders_at_ = cluster_.wire().now();
  else if (cluster_.wire().now() - had_all_leaders_at_ >= kNoticeableWait)
    cluster_.report_wait(fmt::format("a leader of {}-{}", offline->first.topic, offline->first.partition));
  passes_.reset();
  const std::vector<Ask> asks = requests();
  if (asks.empty()) passes_ = ErrorCode::kLeaderNotAvailable;
  for (auto& reply : cluster_.ask_each(std::span(asks), kFetch)) {
    if (reply) {
      TRY(take(reply->message, each, warn));
    } else if (reply.error().code == ErrorCode::kBrokerNotAvailable) {
      passes_ = ErrorCode::kNotLeaderOrFollower;  // another may lead soon
    } else if (reply.error().code == ErrorCode::kRequestTimedOut) {
      passes_ = ErrorCode::kRequestTimedOut;  // the leader's machine may be gone
    } else {
      return std::unexpected(reply.error());
    }
    if (stopped_) return {};
  }
  if (!passes_) {
    retry_.reset();
    return {};
  }
  if (!retry_) retry_.emplace(cluster_);
  if (!retry_->again(*passes_, fmt::format("the partitions' leaders ({})", error_name(*passes_))))
    return std::unexpected(answer_error(positions_.begin()->first.topic, static_cast<int16_t>(*passes_),
                                        "retried until --timeout"));
  return find_leaders();
}

Status Reader::take(const protocol::FetchResponse& response, const Each& each,
                    const std::function<void(const std::string&)>& warn) {
  if (response.error_code != 0) return std::unexpected(answer_error("fetch", response.error_code));
  for (const auto& topic : response.responses) {
    for (const Data& data : topic.partitions) {
      const TopicPartitionName name{std::string(topic.topic), data.partition_index};
      if (!positions_.contains(name)) continue;
      if (data.error_code != 0)
        TRY(take_error(name, static_cast<ErrorCode>(data.error_code), warn));
      else
        TRY(take_partition(name, data, each));
      if (stopped_) return {};
      if (options_.read_committed && data.error_code == 0) watch_transaction(name, data, warn);
    }
  }
  return {};
}

void Reader::watch_transaction(const TopicPartitionName& name, const Data& data,
                               const std::function<void(const std::string&)>& warn) {
  const int64_t stable = data.last_stable_offset;
  const auto position = positions_.find(name);
  if (stable >= data.high_watermark || position == positions_.end() || position->second.next < stable) return;
  const Instant now = cluster_.wire().now();
  auto& [offset, report_at] = held_.try_emplace(name, -1, now).first->second;
  if (std::exchange(offset, stable) != stable) report_at = now + kNoticeableWait;
  if (now < report_at) return;
  report_at = Instant::max();
  warn(fmt::format("{}-{}: reading waits at offset {} of {}, because a transaction is open there", name.topic,
                   name.partition, stable, data.high_watermark));
}

Status Reader::take_error(const TopicPartitionName& name, ErrorCode error,
                          const std::function<void(const std::string&)>& warn) {
  const std::string text = fmt::format("{}-{}", name.topic, name.partition);
  if (error == ErrorCode::kOffsetOutOfRange) {
    const OffsetQuery query{name.topic, name.partition, kEarliest};
    TRY_ASSIGN(const auto found, await_offsets(cluster_, std::span(&query, 1)));
    Position& position = positions_[name];
    const std::optional<int64_t> first = found.front().known();
    if (!first || position.next >= *first)
      return fail(
          error,
          fmt::format("{}: offset {} is out of range; `moldau topic describe {}` shows the valid offsets",
                      text, position.next, name.topic));
    warn(fmt::format("{}: records {} to {} were deleted; continuing at offset {}", text, position.next,
                     *first - 1, *first));
    position.next = *first;
    return {};
  }
  if (!is_retriable(error)) return std::unexpected(answer_error(text, static_cast<int16_t>(error)));
  passes_ = error;
  return {};
}

Status Reader::take_partition(const TopicPartitionName& name, const Data& data, const Each& each) {
  Position& position = positions_[name];
  AbortedFilter aborted(data);
  const std::string text = fmt::format("{}-{}", name.topic, name.partition);
  BatchWalk walk(data.records ? data.records->bytes() : Bytes{});
  for (NextBatch next = walk.next(); next.whole() && !stopped_; next = walk.next()) {
    const int64_t last = next.last_offset().value;
    if (last < position.next) continue;
    // Formats 0 and 1 have neither transactions nor control records.
    const bool dropped =
        next.what == BatchFound::kBatch &&
        (options_.read_committed ? aborted.drops(next.header()) : next.header().is_control());
    if (!dropped) {
      const auto read = records_.for_each_stored(next.bytes, [&](const RecordView& record) {
        if (record.offset.value < position.next) return Visit::kNext;
        if (position.stop && record.offset.value >= *position.stop) return Visit::kStop;
        position.next = record.offset.value + 1;
        stopped_ = !each(name.topic, name.partition, record);
        return stopped_ ? Visit::kStop : Visit::kNext;
      });
      if (!read.ok())
        return fail(ErrorCode::kCorruptMessage,
                    fmt::format("{}: the batch at offset {} cannot be read: {}", text,
                                load_be<int64_t>(next.bytes.data()), to_error(read).message));
    }
    if (!stopped_) position.next = std::max(position.next, last + 1);
  }
  if (const NextBatch next = walk.next(); !stopped_ && next.what == BatchFound::kCorrupt)
    return fail(ErrorCode::kCorruptMessage,
                fmt::format("{} at offset {}: {}", text, position.next, describe(next)));
  if (!position.stop || position.next < *position.stop) return {};
  stopped_at_[name] = *position.stop;
  positions_.erase(name);
  return {};
}

}  // namespace moldau::client
