#include "client/consumer/share_consumer.h"

#include <fmt/format.h>

#include <algorithm>
#include <random>

#include "client/consumer/share_session.h"
#include "protocol/messages/share_group_heartbeat.h"
#include "record/batch_walk.h"

namespace moldau::client {
namespace {

constexpr Duration kShareIdleLimit = std::chrono::seconds(2);
constexpr Duration kMaxShareHeartbeatInterval = std::chrono::seconds(1);
constexpr Duration kAssignmentPoll = std::chrono::milliseconds(200);
constexpr int32_t kShareRoundWaitMs = 500;  // over all leaders
constexpr int64_t kShareFetchRecords = 500;
constexpr int32_t kJoiningEpoch = 0, kLeavingEpoch = -1;
constexpr int8_t kAcceptRecord = 1, kReleaseRecord = 2;

using SharedRecords = protocol::ShareFetchResponse::PartitionData;

std::string random_member_id() {
  std::random_device device;
  std::uniform_int_distribution<uint64_t> bits;
  return Uuid{bits(device), bits(device)}.text();
}

bool is_transient(const Error& error) {
  return error.code == ErrorCode::kBrokerNotAvailable || error.code == ErrorCode::kFencedStateEpoch ||
         (is_retriable(error.code) && error.code != ErrorCode::kCorruptMessage);
}

// Accepts the acquired offsets below `written_end`, and releases the others.
protocol::ShareAcknowledgeRequest::AcknowledgePartition acknowledgements(const SharedRecords& data,
                                                                         int64_t written_end) {
  protocol::ShareAcknowledgeRequest::AcknowledgePartition out{.partition_index = data.partition_index};
  auto& batches = out.acknowledgement_batches;
  for (const auto& range : data.acquired_records) {
    if (range.first_offset < written_end)
      batches.push_back({range.first_offset, std::min(range.last_offset, written_end - 1), {kAcceptRecord}});
    if (range.last_offset >= written_end)
      batches.push_back({std::max(range.first_offset, written_end), range.last_offset, {kReleaseRecord}});
  }
  return out;
}

class ShareConsumer {
 public:
  ShareConsumer(Cluster& cluster, const ShareConsumerOptions& options, const RecordSink& sink)
      : cluster_(cluster), options_(options), sink_(sink) {}

  Status run() {
    Status status = read();
    for (auto& [broker, session] : sessions_) session.close();
    if (member_epoch_ == kJoiningEpoch) return status;
    member_epoch_ = kLeavingEpoch;
    if (const Status left = heartbeat(); !left) sink_.warn("cannot leave the group: " + left.error().message);
    return status;
  }

 private:
  Instant now() const { return cluster_.wire().now(); }
  bool is_done() const { return done_ || sink_.stop_requested(); }

  Status read() {
    std::optional<Retry> retry;
    Instant idle_since = now();
    while (!is_done()) {
      const int64_t before = written_;
      run_round();
      busy_ = written_ > before;
      const std::optional<Error> error = std::exchange(error_, std::nullopt);
      if (busy_ || error || sessions_.empty()) idle_since = now();
      if (options_.stop_when_idle && now() - idle_since >= kShareIdleLimit) break;
      if (error && !is_transient(*error)) return std::unexpected(*error);
      if (!error || busy_) {
        retry.reset();
        continue;
      }
      if (!retry) retry.emplace(cluster_);
      if (!retry->again(Error{ErrorCode::kNetworkException, error->message})) return std::unexpected(*error);
    }
    return {};
  }

  // A failed broker does not keep the member from reading the others.
  void note(const Status& status) {
    if (status) return;
    leaders_known_ = false;
    if (!error_ || is_transient(*error_)) error_ = status.error();
    if (!is_transient(status.error())) done_ = true;
  }

  void run_round() {
    if (sessions_.empty() || now() >= heartbeat_at_) note(heartbeat());
    if (!leaders_known_ && !is_done()) note(find_leaders());
    for (auto& [broker, session] : sessions_)
      if (!is_done()) note(fetch(session));
    if (!sessions_.empty() || error_) return;
    cluster_.wire().pause(kAssignmentPoll);
    if (options_.stop_when_idle)
      note(fail(ErrorCode::kRequestTimedOut,
                fmt::format("group {} has not assigned any partition", options_.group)));
  }

  Status heartbeat() {
    protocol::ShareGroupHeartbeatRequest request{
        .group_id = options_.group, .member_id = member_id_, .member_epoch = member_epoch_};
    // With the topics, the response has the assignment even if an earlier response was lost.
    if (member_epoch_ != kLeavingEpoch)
      request.subscribed_topic_names.emplace(options_.topics.begin(), options_.topics.end());
    const auto error_of = [](const auto& response) { return static_cast<ErrorCode>(response.error_code); };
    TRY_ASSIGN(const auto reply, ask_coordinator(cluster_, options_.group, request, error_of));
    const ErrorCode error = error_of(reply.message);
    if (error == ErrorCode::kUnknownMemberId || error == ErrorCode::kFencedMemberEpoch) {
      member_epoch_ = kJoiningEpoch;
      assign({});
      return {};
    }
    if (error != ErrorCode::kNone)
      return std::unexpected(
          answer_error("group " + options_.group, reply->error_code, reply->error_message));
    member_epoch_ = reply->member_epoch;
    heartbeat_at_ = now() + std::min(kMaxShareHeartbeatInterval, from_ms(reply->heartbeat_interval_ms));
    if (!reply->assignment) return {};
    SharePartitions assigned;
    for (const auto& topic : reply->assignment->topic_partitions)
      assigned[topic.topic_id].insert(topic.partitions.begin(), topic.partitions.end());
    assign(std::move(assigned));
    return {};
  }

  void assign(SharePartitions assigned) {
    if (assigned != assigned_) leaders_known_ = false;
    assigned_ = std::move(assigned);
  }

  Status find_leaders() {
    TRY_ASSIGN(const auto topics, named_topics(cluster_, options_.topics));
    leaders_known_ = true;
    std::map<BrokerId, SharePartitions> by_leader;
    std::set<TopicPartitionName> names;
    for (const TopicInfo& topic : topics) {
      if (topic.error != ErrorCode::kNone) note(std::unexpected(no_topic(topic)));
      const auto assigned = assigned_.find(topic.id);
      if (assigned == assigned_.end()) continue;
      topic_names_[topic.id] = topic.name;
      for (const int32_t index : assigned->second) {
        names.insert({topic.name, index});
        const PartitionInfo* partition = topic.partition(index);
        if (partition && partition->has_leader())
          by_leader[partition->leader][topic.id].insert(index);
        else if (options_.stop_when_idle)
          note(fail(ErrorCode::kLeaderNotAvailable, fmt::format("{}-{} has no leader", topic.name, index)));
        else
          leaders_known_ = false;
      }
    }
    if (names != announced_)
      sink_.warn(fmt::format("group {}: assigned {}", options_.group, partitions_text(names)));
    announced_ = std::move(names);
    replace_sessions(by_leader);
    return {};
  }

  // The member holds no record between fetches, so closing a session releases none.
  void replace_sessions(const std::map<BrokerId, SharePartitions>& by_leader) {
    for (auto at = sessions_.begin(); at != sessions_.end();) {
      const auto wanted = by_leader.find(at->first);
      if (wanted != by_leader.end() && wanted->second == at->second.partitions()) {
        ++at;
        continue;
      }
      at->second.close();
      at = sessions_.erase(at);
    }
    for (const auto& [broker, partitions] : by_leader)
      sessions_.try_emplace(broker, cluster_, broker, options_.group, member_id_, partitions);
  }

  Status fetch(ShareSession& session) {
    const int64_t wanted = options_.max_records < 0 ? kShareFetchRecords : options_.max_records - written_;
    const int32_t round_ms = busy_ ? 0 : std::min(kShareRoundWaitMs, cluster_.timeout_ms() / 2);
    TRY_ASSIGN(auto reply, session.fetch(static_cast<int32_t>(std::min(wanted, kShareFetchRecords)),
                                         std::max(1, round_ms / static_cast<int32_t>(sessions_.size()))));
    protocol::ShareAcknowledgeRequest request;
    for (auto& topic : reply.message.responses) {
      for (SharedRecords& data : topic.partitions) {
        const std::string& name = topic_names_[topic.topic_id];
        if (data.error_code != 0)
          note(std::unexpected(answer_error(fmt::format("{}-{}", name, data.partition_index), data.error_code,
                                            data.error_message)));
        if (data.acquired_records.empty()) continue;
        std::ranges::sort(data.acquired_records, {},
                          &protocol::ShareFetchResponse::AcquiredRecords::first_offset);
        if (request.topics.empty() || request.topics.back().topic_id != topic.topic_id)
          request.topics.push_back({.topic_id = topic.topic_id});
        request.topics.back().partitions.push_back(acknowledgements(data, write(name, data)));
      }
    }
    return request.topics.empty() ? Status() : acknowledge(session, std::move(request));
  }

  Status acknowledge(ShareSession& session, protocol::ShareAcknowledgeRequest request) {
    Status status = session.acknowledge(std::move(request));
    if (status) return status;
    sink_.warn("cannot acknowledge, so the group may deliver some records again: " + status.error().message);
    if (status.error().code == ErrorCode::kInvalidRecordState) return {};  // the locks have expired
    return status;
  }

  // Returns the offset below which every acquired record has reached the output.
  int64_t write(const std::string& topic, const SharedRecords& data) {
    int64_t end = 0;
    auto range = data.acquired_records.begin();
    const auto write_acquired = [&](const RecordView& record) {
      while (range != data.acquired_records.end() && range->last_offset < record.offset.value) ++range;
      if (range == data.acquired_records.end()) return Visit::kStop;
      if (record.offset.value < range->first_offset) return Visit::kNext;  // responses have whole batches
      end = record.offset.value + 1;
      ++written_;
      done_ = !sink_.write(topic, data.partition_index, record);
      return done_ ? Visit::kStop : Visit::kNext;
    };
    const auto unreadable = [&](const std::string& why) {
      note(fail(ErrorCode::kCorruptMessage,
                fmt::format("{}-{}: a batch cannot be read: {}", topic, data.partition_index, why)));
    };
    for (BatchWalk walk(data.records.bytes()); !done_;) {
      const NextBatch next = walk.next();
      if (next.what == BatchFound::kCorrupt) unreadable(describe(next));
      if (!next.whole()) break;
      if (next.what != BatchFound::kBatch || !next.header().is_control()) {
        const auto visited = records_.for_each_stored(next.bytes, write_acquired);
        if (!visited.ok()) unreadable(to_error(visited).message);
      }
      if (!done_) end = next.last_offset().value + 1;  // with markers and compacted offsets
    }
    if (sink_.flush()) return end;
    done_ = true;
    return 0;
  }

  Cluster& cluster_;
  const ShareConsumerOptions& options_;
  const RecordSink& sink_;
  const std::string member_id_ = random_member_id();
  int32_t member_epoch_ = kJoiningEpoch;
  Instant heartbeat_at_;
  SharePartitions assigned_;
  std::set<TopicPartitionName> announced_;
  std::map<Uuid, std::string> topic_names_;
  std::map<BrokerId, ShareSession> sessions_;
  RecordReader records_{RecordLimits::stored()};
  std::optional<Error> error_;  // of this round
  int64_t written_ = 0;
  bool leaders_known_ = true;
  bool busy_ = false;  // the last round had records, so an idle leader must not delay the others
  bool done_ = false;
};

}  // namespace

Status consume_in_share_group(Cluster& cluster, const ShareConsumerOptions& options, const RecordSink& sink) {
  return ShareConsumer(cluster, options, sink).run();
}

}  // namespace moldau::client
