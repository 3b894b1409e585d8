#include "operations/restore/restore_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "client/reader.h"
#include "client/sender.h"
#include "metadata/topic_names.h"
#include "protocol/reports.h"
#include "tiered/segment_records.h"

namespace moldau::client {
namespace {

// The old cluster's clients may know epochs and producer ids that never reached the bucket.
constexpr int32_t kUnseenEpochs = 1000;
constexpr int64_t kUnseenProducerIds = 1'000'000;
constexpr size_t kRestoredLogsPerRequest = 64;
constexpr size_t kSegmentRecordBytesPerRound = 256 << 10;

protocol::DescribeClusterRequest::RestoredLog restored_log(const RestoreTarget& target, PartitionId index,
                                                           const tiered::PartitionRestore& partition) {
  protocol::DescribeClusterRequest::RestoredLog log;
  log.topic_id = target.id;
  log.partition_index = index.value;
  log.start_offset = partition.start.value;
  log.end_offset = partition.end.value;
  for (const EpochEntry& entry : partition.epochs)
    log.epochs.push_back({entry.epoch.value, entry.start.value});
  for (const tiered::OpenTransaction& open : partition.open_transactions)
    log.open_transactions.push_back({open.producer.value, open.first_offset.value});
  log.marker_epoch = target.plan.highest_epoch.value + 1;
  if (!partition.segments.empty()) log.marker_timestamp = partition.segments.back().max_timestamp;
  return log;
}

}  // namespace

Status RestoreRun::check() {
  protocol::CreateTopicsRequest request = creation();
  request.validate_only = true;
  TRY(send(request));
  TRY_ASSIGN(const TopicInfo topic, find_topic(target_.topic));
  continues_ = topic.id == target_.id;
  TRY_ASSIGN(const TopicInfo catalog, find_topic(std::string(kRemoteLogMetadataTopic)));
  return read_registered(catalog);
}

Status RestoreRun::run() {
  protocol::CreateTopicsRequest request = creation();
  TRY(send(request));
  request.topics.front().restore.finish = true;
  Status status = start_replicas();
  if (status) status = register_segments();
  if (status) status = send(request);
  if (!status) warn_(target_.topic + " stays unavailable until you run this command again");
  return status;
}

Status RestoreRun::verify() {
  std::vector<OffsetQuery> queries;
  bool searches = false;
  for (const auto& [index, partition] : target_.plan.partitions) {
    const bool search = !searches && !partition.segments.empty();
    searches = searches || search;
    queries.push_back({target_.topic, index.value, search ? 0 : kLatest});
  }
  TRY_ASSIGN(const auto found, find_offsets(cluster_, queries));
  for (size_t i = 0; i < found.size(); ++i)
    if (found[i].error != ErrorCode::kNone)
      return fail(found[i].error,
                  fmt::format("partition {}: {}", queries[i].partition, error_name(found[i].error)));
  return {};
}

protocol::CreateTopicsRequest RestoreRun::creation() const {
  protocol::CreateTopicsRequest request;
  request.timeout_ms = cluster_.timeout_ms();
  auto& topic = request.topics.emplace_back();
  topic.name = target_.topic;
  topic.num_partitions = target_.partitions;
  topic.replication_factor = target_.replication_factor;
  for (const auto& [key, value] : target_.configs) topic.configs.push_back({key, value});
  topic.configs.push_back({kRestoringKey, "true"});
  topic.restore.topic_id = target_.id;
  topic.restore.leader_epoch = std::min(target_.plan.highest_epoch.value, INT32_MAX / 2) + kUnseenEpochs;
  // A client can write under any id, which must not use up the cluster's ids.
  topic.restore.next_producer_id =
      std::min(target_.plan.highest_producer.value, INT64_MAX / 4) + kUnseenProducerIds;
  return request;
}

Status RestoreRun::send(const protocol::CreateTopicsRequest& request) {
  for (Retry retry(cluster_);;) {
    TRY_ASSIGN(const auto reply, cluster_.ask(request));
    if (reply->topics.size() != 1)
      return fail(ErrorCode::kUnknownServerError, "the response lacks the topic");
    const auto& result = reply->topics.front();
    if (result.error_code == 0 && result.topic_id == target_.id) return {};
    if (result.error_code == 0 || result.error_message.value_or("").contains(kRestoringKey))
      return fail(ErrorCode::kUnsupportedVersion,
                  "a restore needs a release of Moldau with tiered storage on all brokers and controllers");
    const Error error = answer_error(target_.topic, result.error_code, result.error_message);
    if (!retry.again(error)) return std::unexpected(error);
  }
}

Result<TopicInfo> RestoreRun::find_topic(const std::string& name) {
  TRY_ASSIGN(const auto topics, named_topics(cluster_, std::span(&name, 1)));
  if (topics.empty()) return fail(ErrorCode::kUnknownServerError, "the response lacks the topic " + name);
  if (topics.front().error == ErrorCode::kTopicAuthorizationFailed)
    return std::unexpected(no_topic(topics.front()));
  return topics.front();
}

Result<TopicInfo> RestoreRun::await_topic(const std::string& name) {
  for (Retry retry(cluster_);;) {
    TRY_ASSIGN(TopicInfo topic, find_topic(name));
    if (topic.error == ErrorCode::kNone && !topic.partitions.empty()) return topic;
    if (!retry.again(ErrorCode::kLeaderNotAvailable, "the creation of " + name))
      return fail(ErrorCode::kRequestTimedOut, name + " was not created in time; see the brokers' logs");
  }
}

Status RestoreRun::read_registered(const TopicInfo& catalog) {
  if (catalog.partitions.empty()) return {};
  std::set<PartitionId> sources;
  for (const auto& [index, partition] : target_.plan.partitions)
    sources.insert(
        tiered::catalog_partition_for({target_.id, index}, static_cast<int32_t>(catalog.partitions.size())));
  std::vector<OffsetQuery> queries;
  for (const PartitionId source : sources)
    for (const int64_t which : {kEarliest, kLatest}) queries.push_back({catalog.name, source.value, which});
  TRY_ASSIGN(const auto offsets, find_offsets(cluster_, queries));
  for (const auto& found : offsets)
    if (!found.known()) return std::unexpected(answer_error(catalog.name, static_cast<int16_t>(found.error)));
  std::map<client::TopicPartitionName, client::Reader::Position> positions;
  for (size_t i = 0; i < queries.size(); i += 2)
    if (offsets[i].offset < offsets[i + 1].offset)
      positions[{catalog.name, queries[i].partition}] = {offsets[i].offset, offsets[i + 1].offset};
  const auto take = [this](const std::string& /*topic*/, int32_t /*partition*/, const RecordView& record) {
    const auto decoded = tiered::decode_segment_record(record.value.value_or(Bytes()));
    if (decoded && decoded->partition.id.topic_id == target_.id)
      registered_[decoded->segment.id] = decoded->segment.state;
    return true;
  };
  for (client::Reader reader(cluster_, {}, std::move(positions)); !reader.finished();)
    TRY(reader.poll(take, warn_));
  for (const auto& [index, partition] : target_.plan.partitions)
    for (const tiered::RemoteSegment& segment : partition.segments)
      if (state_of(segment) == tiered::SegmentState::kDeleteStarted)
        return fail(ErrorCode::kPolicyViolation,
                    "this cluster is deleting the topic's objects. Restore a copy of the bucket into another "
                    "cluster");
  return {};
}

tiered::SegmentState RestoreRun::state_of(const tiered::RemoteSegment& segment) const {
  const auto found = registered_.find(segment.id);
  return found == registered_.end() ? tiered::SegmentState::kDeleteFinished : found->second;
}

// Also those outside the ISR: an eligible leader replica must not have an empty log.
Status RestoreRun::start_replicas() {
  TRY_ASSIGN(const TopicInfo topic, await_topic(target_.topic));
  std::map<BrokerId, std::vector<RestoredLog>> logs;
  size_t total = 0, done = 0;
  for (const auto& [index, partition] : target_.plan.partitions) {
    const PartitionInfo* assigned = topic.partition(index.value);
    if (!assigned)
      return fail(ErrorCode::kInvalidPartitions, fmt::format("the topic lacks partition {}", index.value));
    for (const int32_t replica : assigned->replicas) {
      if (replica < 0 || partition.end.value == 0) continue;
      logs[BrokerId(replica)].push_back(restored_log(target_, index, partition));
      ++total;
    }
  }
  const auto progress = progress_of_("starting replicas");
  for (const auto& [broker, all] : logs) {
    for (std::span rest(all); !rest.empty();) {
      const size_t count = std::min(rest.size(), kRestoredLogsPerRequest);
      TRY(start_replicas_on(broker, rest.first(count)));
      rest = rest.subspan(count);
      progress(done += count, total);
    }
  }
  return {};
}

Status RestoreRun::start_replicas_on(BrokerId broker, std::span<const RestoredLog> logs) {
  protocol::DescribeClusterRequest request;
  request.storage.action = std::to_underlying(StorageAction::kRestore);
  request.restored_logs.assign(logs.begin(), logs.end());
  const std::string subject = fmt::format("cannot start the replicas on broker {}", broker.value);
  for (Retry retry(cluster_);;) {
    const auto reply = cluster_.ask_broker(broker, request);
    if (reply && (*reply)->error_code == 0) {
      if (!(*reply)->report.empty()) return {};
      return fail(ErrorCode::kUnsupportedVersion, subject + ": it does not run Moldau");
    }
    const Error error = reply ? answer_error(subject, (*reply)->error_code, (*reply)->error_message)
                              : Error{reply.error().code, subject + ": " + reply.error().message};
    if (error.code == ErrorCode::kInvalidRequest || error.code == ErrorCode::kClusterAuthorizationFailed ||
        !retry.again(ErrorCode::kRequestTimedOut, "this error to pass: " + error.message))
      return std::unexpected(error);
    TRY(cluster_.learn_brokers());
  }
}

Status RestoreRun::register_segments() {
  TRY_ASSIGN(const TopicInfo catalog, await_topic(std::string(kRemoteLogMetadataTopic)));
  TRY(read_registered(catalog));  // a deletion may have begun before the topic was created
  client::Sender sender(cluster_, catalog, {});
  TRY(sender.begin());
  size_t total = 0, done = 0;
  for (const auto& [index, partition] : target_.plan.partitions) total += partition.segments.size();
  const auto progress = progress_of_("registering segments");
  for (const auto& [index, partition] : target_.plan.partitions) {
    const tiered::NamedPartition name{target_.topic, {target_.id, index}};
    const PartitionId to =
        tiered::catalog_partition_for(name.id, static_cast<int32_t>(catalog.partitions.size()));
    for (tiered::RemoteSegment segment : partition.segments) {
      // Both records share a batch: a start alone would look like an abandoned upload.
      if (state_of(segment) != tiered::SegmentState::kCopyFinished) {
        segment.event_timestamp = wall_ms_();
        segment.state = tiered::SegmentState::kCopyStarted;
        sender.add({.value = tiered::encode_segment_record(name, segment)}, to.value,
                   segment.event_timestamp);
        segment.state = tiered::SegmentState::kCopyFinished;
        sender.add({.value = tiered::encode_update_record(name, segment)}, to.value, segment.event_timestamp);
      }
      if (++done < total && sender.bytes() < kSegmentRecordBytesPerRound) continue;
      TRY(sender.flush());
      progress(done, total);
    }
  }
  return {};
}

}  // namespace moldau::client
