#include "mirror_driver/source_fetcher.h"

#include <algorithm>
#include <ranges>

#include "base/backoff.h"
#include "config/value.h"
#include "mirror/copied_configs.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/list_offsets.h"

namespace moldau::mirror {
namespace {

using std::chrono::milliseconds;

constexpr Duration kLongestPoll = milliseconds(500), kShortPause = milliseconds(50);
constexpr Backoff kParking{milliseconds(2), milliseconds(1000)};
// Before Fetch 13, a topic could be re-created unnoticed while its partition is not asked for.
constexpr Duration kLongestAbsence = std::chrono::seconds(2);
constexpr int kWaitsOfLongAbsence = 10;
constexpr int16_t kFirstFetchWithIds = 13;
constexpr int32_t kFetchBytes = 4 << 20, kPartitionBytes = 1 << 20, kLongestThrottleMs = 30'000;

constexpr Duration kListEndsEvery = std::chrono::seconds(1);  // under the source's quota

constexpr const char *kPolicyKey = "cleanup.policy", *kDeleteRetentionKey = "delete.retention.ms";

std::optional<int64_t> delete_retention_of(
    const protocol::DescribeConfigsResponse::DescribeConfigsResult& result) {
  config::Properties values;
  for (const auto& entry : result.configs) values[std::string(entry.name)] = entry.value.value_or("");
  values = copied_configs(std::move(values));
  if (!values.contains(kPolicyKey)) return std::nullopt;
  if (!values[kPolicyKey].contains("compact")) return Synced::kNotCompacted;
  return config::parse_integer(values[kDeleteRetentionKey]).transform([](int64_t ms) {
    return std::clamp<int64_t>(ms, 0, Synced::kNotCompacted - 1);
  });
}

template <class Value>
const Error* error_of(const Result<Value>& result) {
  return result ? nullptr : &result.error();
}

Uuid local_id_in(const auto& ids, const auto& key) {
  const auto found = ids.find(key);
  return found == ids.end() ? Uuid() : found->second;
}

}  // namespace

void SourceFetcher::add(PartitionCopy& copy) {
  entries_[copy.identity().id] = {&copy};
  if (!std::exchange(must_identify_, true) || entries_.size() == 1)
    timer_ = lane_.after({}, [this] { step(); });
}

void SourceFetcher::remove(const TopicPartition& id) {
  session_.leave(id);
  parked_.erase(id);
  out_of_range_.erase(id);
  entries_.erase(id);
}

void SourceFetcher::release(TopicPartition id, const std::string& problem) {
  entries_.at(id).copy->interrupt(problem);
  remove(id);
}

void SourceFetcher::report_contact() {
  for (auto& [id, entry] : entries_)
    if (entry.fetched_at)
      entry.copy->on_contact(entry.is_watched ? std::max(answered_for_, *entry.fetched_at)
                                              : *entry.fetched_at);
}

bool SourceFetcher::is_usable(const Error* error) {
  in_flight_ = false;
  if (!error && link_->connections() == 1) return true;
  while (!empty())
    release(entries_.begin()->first, error ? error->message : "the connection to the source was lost");
  return false;
}

void SourceFetcher::step() {
  if (in_flight_ || empty()) return;
  if (rules_.quota->is_exceeded(now())) throttled_until_ = std::max(throttled_until_, now() + kShortPause);
  if (now() < throttled_until_) {
    timer_ = lane_.at(throttled_until_, [this] { step(); });
    return;
  }
  Instant next = now() + kLongestPoll;
  for (const auto& [id, until] : std::map(parked_))
    if (until <= now()) offer(id, entries_.at(id));
  for (const auto& [id, until] : parked_) next = std::min(next, until);
  if (must_identify_ || now() - asked_at_ > kLongestAbsence) return identify();
  if (!out_of_range_.empty()) return find_starts();
  if (was_throttled_ && now() - listed_at_ >= kListEndsEvery) return find_ends();
  if (parked_.size() < entries_.size()) return fetch(std::max(next - now(), Duration()));
  timer_ = lane_.at(next, [this] { step(); });
}

void SourceFetcher::identify() {
  topics_.clear();
  by_name_.clear();
  by_source_id_.clear();
  for (const auto& [id, entry] : entries_)
    topics_[id.topic_id] = {entry.copy->identity().topic, entry.copy->mark().source_id};
  std::vector<std::string> names;
  for (const auto& [id, topic] : topics_) {
    names.push_back(topic.name);
    by_name_[topic.name] = by_source_id_[topic.source_id] = id;
  }
  must_identify_ = false;
  in_flight_ = true;
  link_->describe(std::move(names), [this](const Result<SourceView>& view) {
    if (!is_usable(error_of(view))) return;
    find_compaction(*view);
  });
}

void SourceFetcher::find_compaction(SourceView view) {
  protocol::DescribeConfigsRequest request;
  for (const auto& [id, topic] : topics_)
    request.resources.push_back({static_cast<int8_t>(ConfigType::kTopic), topic.name,
                                 std::vector<std::string_view>{kPolicyKey, kDeleteRetentionKey}});
  in_flight_ = true;
  link_->ask(std::move(request), {1, 4}, [this, view = std::move(view)](const auto& reply) {
    const bool has_no_such_request = !reply && reply.error().code == ErrorCode::kUnsupportedVersion;
    if (!is_usable(has_no_such_request ? nullptr : error_of(reply))) return;
    std::map<Uuid, int64_t> limits;
    if (reply) {
      for (const auto& result : reply->message.results)
        if (const auto limit = delete_retention_of(result))
          limits[local_id_in(by_name_, result.resource_name)] = *limit;
    }
    on_view(view, limits);
    step();
  });
}

void SourceFetcher::release_outdated(const SourceView& view) {
  for (auto next = entries_.begin(); next != entries_.end();) {
    const auto& [id, entry] = *next++;
    const auto topic = view.topics.find(entry.copy->identity().topic);
    const auto index = static_cast<size_t>(id.partition.value);
    if (entry.epoch && topic != view.topics.end() && index < topic->second.partitions.size() &&
        topic->second.partitions[index].epoch > entry.epoch)
      release(id, "the source's leader has changed");
  }
}

void SourceFetcher::on_view(const SourceView& view, const std::map<Uuid, int64_t>& delete_retention_ms) {
  asked_at_ = now();
  for (auto next = entries_.begin(); next != entries_.end();) {
    auto& [id, entry] = *next++;
    if (!topics_.contains(id.topic_id)) continue;  // added meanwhile
    const auto leader = entry.copy->locate(view, rules_.cluster_id);
    if (!leader || leader->broker != broker_ || entry.epoch.value_or(leader->epoch) != leader->epoch)
      release(id, "the source's leader has changed");
    else if (delete_retention_ms.contains(id.topic_id) &&
             !entry.copy->on_source_compaction(delete_retention_ms.at(id.topic_id)))
      release(id, "the source's new cleanup.policy is not copied yet");
    else if (!std::exchange(entry.epoch, leader->epoch))
      offer(id, entry);
  }
  session_.on_lost();
}

void SourceFetcher::offer(const TopicPartition& id, Entry& entry) {
  const auto offset = entry.copy->fetch_offset();
  if (!offset) return park(id, entry);
  if (parked_.erase(id) > 0 && entry.waits >= kWaitsOfLongAbsence) must_identify_ = true;
  // A session that still has the partition would not repeat the source's offsets.
  if (session_.asked(id) && !entry.is_watched) session_.on_lost();
  session_.want(id, {*offset, Offset(-1), entry.epoch.value_or(kNoLeaderEpoch)});
}

void SourceFetcher::park(const TopicPartition& id, Entry& entry) {
  session_.leave(id);
  entry.is_watched = false;
  parked_[id] = now() + kParking.delay(entry.waits++, now());
}

void SourceFetcher::list_offsets(const std::vector<TopicPartition>& ids, int64_t timestamp, OnOffsets done) {
  protocol::ListOffsetsRequest request{.replica_id = -1};
  for (const TopicPartition& id : ids) {
    const std::string& name = topics_.at(id.topic_id).name;
    if (request.topics.empty() || request.topics.back().name != name)
      request.topics.push_back({.name = name});
    request.topics.back().partitions.push_back(
        {id.partition.value, entries_.at(id).epoch.value_or(kNoLeaderEpoch).value, timestamp});
  }
  in_flight_ = true;
  link_->ask(std::move(request), {1, 7}, [this, done = std::move(done)](const auto& reply) {
    if (!is_usable(error_of(reply))) return;
    std::map<TopicPartition, Offset> offsets;
    for (const auto& topic : reply->message.topics) {
      for (const auto& found : topic.partitions) {
        const TopicPartition id{local_id_in(by_name_, topic.name), PartitionId(found.partition_index)};
        if (found.error_code == 0 && found.offset >= 0 && has(id)) offsets[id] = Offset(found.offset);
      }
    }
    done(offsets);
    step();
  });
}

void SourceFetcher::find_starts() {
  const auto ids = std::views::keys(out_of_range_);
  list_offsets({ids.begin(), ids.end()}, ports::kEarliest, [this](const auto& starts) {
    for (const auto& [id, start] : starts)
      if (const auto asked = out_of_range_.extract(id))
        entries_.at(id).copy->on_out_of_range(asked.mapped(), start);
    while (!out_of_range_.empty())
      release(out_of_range_.begin()->first, "the source has not told its log start offset");
  });
}

// A response that the source's quota has throttled is empty, so it does not show the lag.
void SourceFetcher::find_ends() {
  was_throttled_ = false;
  listed_at_ = now();
  const auto ids = std::views::keys(entries_);
  list_offsets({ids.begin(), ids.end()}, ports::kLatest, [this](const auto& ends) {
    for (const auto& [id, end] : ends) entries_.at(id).copy->on_listed_end(end);
  });
}

void SourceFetcher::fetch(Duration max_wait) {
  const ReplicaFetchSession::Request next = session_.next();
  protocol::FetchRequest request{
      .max_wait_ms = static_cast<int32_t>(to_ms(max_wait)) + 1,
      .min_bytes = 1,
      .max_bytes = static_cast<int32_t>(std::clamp<int64_t>(rules_.bytes_per_second / 4, 1, kFetchBytes)),
      .session_id = next.session_id,
      .session_epoch = next.epoch};
  for (const auto& [id, point] : next.fetch) {
    const Topic& topic = topics_.at(id.topic_id);
    if (request.topics.empty() || request.topics.back().topic != topic.name)
      request.topics.push_back({.topic = topic.name, .topic_id = topic.source_id});
    request.topics.back().partitions.push_back({.partition = id.partition.value,
                                                .current_leader_epoch = point.current_epoch.value,
                                                .fetch_offset = point.offset.value,
                                                .partition_max_bytes = kPartitionBytes});
  }
  for (const TopicPartition& id : next.forget) {
    const Topic& topic = topics_.at(id.topic_id);
    request.forgotten_topics_data.push_back({topic.name, topic.source_id, {id.partition.value}});
  }
  in_flight_ = true;
  asked_at_ = now();
  const auto newest = static_cast<int16_t>(kFirstFetchWithIds - (by_source_id_.contains(Uuid()) ? 1 : 0));
  link_->ask(std::move(request), {4, newest}, [this](const auto& reply) {
    if (!is_usable(error_of(reply))) return;
    on_fetched(*reply);
    step();
  });
}

void SourceFetcher::on_fetched(const ports::Replied<protocol::FetchResponse>& reply) {
  const protocol::FetchResponse& response = reply.message;
  rules_.quota->record(static_cast<int64_t>(reply.frame.size()), now());
  throttled_until_ = now() + from_ms(std::clamp(response.throttle_time_ms, 0, kLongestThrottleMs));
  if (response.throttle_time_ms > 0) {
    was_throttled_ = true;
    for (auto& [id, entry] : entries_) entry.copy->on_throttled(throttled_until_);
  }
  std::vector<TopicPartition> answered;
  for (const auto& topic : response.responses) {
    const Uuid id = reply.version >= kFirstFetchWithIds ? local_id_in(by_source_id_, topic.topic_id)
                                                        : local_id_in(by_name_, topic.topic);
    for (const auto& data : topic.partitions) answered.push_back({id, PartitionId(data.partition_index)});
  }
  if (!session_.on_answer(static_cast<ErrorCode>(response.error_code), response.session_id, answered)) {
    throttled_until_ += kShortPause;
    return;
  }
  if (response.throttle_time_ms <= 0) answered_for_ = asked_at_;
  auto id = answered.begin();
  for (const auto& topic : response.responses)
    for (const auto& data : topic.partitions) take(*id++, data, reply.frame);
}

void SourceFetcher::take(const TopicPartition& id, const protocol::FetchResponse::PartitionData& data,
                         const Buffer& frame) {
  const auto found = entries_.find(id);
  if (found == entries_.end() || !found->second.epoch) return;
  Entry& entry = found->second;
  const Offset asked = session_.asked(id)->offset;
  const auto error = static_cast<ErrorCode>(data.error_code);
  if (error == ErrorCode::kOffsetOutOfRange) {
    out_of_range_[id] = asked;
    return park(id, entry);
  }
  if (error == ErrorCode::kCorruptMessage) entry.copy->on_damaged(source_error_text("Fetch", error));
  if (error != ErrorCode::kNone) return release(id, source_error_text("Fetch", error));
  const Bytes bytes = data.records ? data.records->bytes() : Bytes();
  const Buffer records =
      bytes.empty() ? Buffer() : frame.slice(static_cast<size_t>(bytes.data() - frame.data()), bytes.size());
  const SourceLog source{Offset(data.log_start_offset), Offset(data.high_watermark),
                         Offset(data.last_stable_offset)};
  if (!entry.copy->on_fetched(asked, source, records) ||
      (!records.empty() && entry.copy->fetch_offset() == asked))
    return park(id, entry);
  entry.fetched_at = asked_at_;
  entry.is_watched = true;
  entry.waits = 0;
  offer(id, entry);
}

}  // namespace moldau::mirror
