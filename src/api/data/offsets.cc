#include "api/data/offsets.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "api/access.h"
#include "api/services.h"
#include "ports/unread_ages.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/offset_for_leader_epoch.h"

namespace moldau::api {
namespace {

using protocol::ListOffsetsRequest;
using protocol::ListOffsetsResponse;
using protocol::OffsetForLeaderEpochRequest;
using protocol::OffsetForLeaderEpochResponse;

constexpr int32_t kConsumerReplicaId = -1, kDebuggingReplicaId = -2;
// Of the ages in one request. Further ones stay unknown.
constexpr size_t kMaxAges = 200'000;
constexpr Duration kDefaultAgesTimeout = std::chrono::seconds(1), kMaxAgesTimeout = std::chrono::seconds(30);

// The first version in which each special timestamp has its meaning; before that it is refused.
bool timestamp_is_supported(WallMs timestamp, int16_t version) {
  switch (timestamp) {
    case ports::kMaxTimestampOffset: return version >= 7;      // KIP-734
    case ports::kEarliestLocal: return version >= 8;           // KIP-405
    case ports::kLatestTiered: return version >= 9;            // KIP-1005
    case ports::kEarliestPendingUpload: return version >= 11;  // KIP-1023
    default: return timestamp >= ports::kEarliest;
  }
}

// A partition's place in an answer: topic and partition index in it.
using Place = std::pair<uint32_t, uint32_t>;

// A partition of a ListOffsets request: its topic's row in the response, and its index. A name may be too long to compare for
// each partition.
using RowAndIndex = std::pair<uint32_t, int32_t>;

// Gives each topic one row of the response, as Kafka does. The result has the row of each of the request's topics.
std::vector<uint32_t> add_rows(const ListOffsetsRequest& request, ListOffsetsResponse& response) {
  std::vector<uint32_t> rows(request.topics.size());
  std::map<std::string_view, uint32_t> by_name;
  for (size_t i = 0; i < rows.size(); ++i) {
    const auto& topic = request.topics[i];
    if (topic.partitions.empty()) continue;
    const auto [row, first] = by_name.try_emplace(topic.name, static_cast<uint32_t>(response.topics.size()));
    if (first) response.topics.emplace_back().name = topic.name;
    rows[i] = row->second;
  }
  return rows;
}

// Partitions that stand in a request more than once; each is answered INVALID_REQUEST, once.
std::set<RowAndIndex> duplicates(const ListOffsetsRequest& request, const std::vector<uint32_t>& rows) {
  std::set<RowAndIndex> seen, twice;
  for (size_t i = 0; i < rows.size(); ++i) {
    for (const auto& partition : request.topics[i].partitions) {
      const RowAndIndex key(rows[i], partition.partition_index);
      if (!seen.insert(key).second) twice.insert(key);
    }
  }
  return twice;
}

ErrorCode check_offset_query(const TopicImage* topic,
                             const ListOffsetsRequest::ListOffsetsPartition& partition, int16_t version,
                             bool twice) {
  if (twice) return ErrorCode::kInvalidRequest;
  if (!timestamp_is_supported(partition.timestamp, version)) return ErrorCode::kUnsupportedVersion;
  if (!topic || !topic->partition(PartitionId(partition.partition_index)))
    return ErrorCode::kUnknownTopicOrPartition;
  return ErrorCode::kNone;
}

struct PendingOffsets {
  Buffer frame;  // names in `response` point into it
  ListOffsetsResponse response;
  std::vector<Place> places;
  std::vector<ports::ConsumerPosition> unread;  // for all ages of the partitions at unread_places, in order
  std::vector<Place> unread_places;
  Duration ages_timeout{};
};

// For the partition of the last place.
void add_unread(const TopicPartition& partition, const std::vector<int64_t>& offsets,
                PendingOffsets& pending) {
  if (offsets.empty() || pending.unread.size() + offsets.size() > kMaxAges) return;
  pending.unread_places.push_back(pending.places.back());
  for (const int64_t offset : offsets) pending.unread.push_back({partition, Offset(offset)});
}

void reply_with_ages(ports::UnreadAgesPort* port, Call call, std::unique_ptr<PendingOffsets> pending) {
  if (!port || pending->unread.empty()) return call.reply(pending->response);
  io::Lane& lane = call.lane();
  std::vector<ports::ConsumerPosition> positions = std::move(pending->unread);
  const Duration timeout = pending->ages_timeout;
  port->find(lane, std::move(positions), timeout,
             [call = std::move(call), pending = std::move(pending)](std::vector<int64_t> ages) mutable {
               auto next = ages.begin();
               for (const auto& [topic, partition] : pending->unread_places)
                 for (int64_t& age : pending->response.topics[topic].partitions[partition].unread_ages_ms)
                   age = *next++;
               call.reply(pending->response);
             });
}

std::vector<ports::OffsetQuery> plan(const ClusterImage& image, const Access& access,
                                     const ListOffsetsRequest& request, int16_t version,
                                     PendingOffsets& pending) {
  std::vector<ports::OffsetQuery> queries;
  const std::vector<uint32_t> rows = add_rows(request, pending.response);
  const std::set<RowAndIndex> twice = duplicates(request, rows);
  std::set<RowAndIndex> told;  // of those that come more than once
  for (size_t i = 0; i < rows.size(); ++i) {
    const auto& topic = request.topics[i];
    if (topic.partitions.empty()) continue;
    const TopicImage* known = image.topic(topic.name);
    auto& answered = pending.response.topics[rows[i]];
    const bool from_follower =
        request.replica_id >= 0 && access.allows_on_cluster_quietly(AclOperation::kClusterAction);
    if (!from_follower && !access.allows(AclOperation::kDescribe, ResourceType::kTopic, topic.name)) {
      for (const auto& partition : topic.partitions) {
        auto& answer = answered.partitions.emplace_back();
        answer.partition_index = partition.partition_index;
        answer.error_code = static_cast<int16_t>(ErrorCode::kTopicAuthorizationFailed);
        answer.unread_ages_ms.assign(partition.unread_from.size(), ports::kUnknownAge);
      }
      continue;
    }
    for (const auto& partition : topic.partitions) {
      const RowAndIndex key(rows[i], partition.partition_index);
      const bool repeated = twice.contains(key);
      if (repeated && !told.insert(key).second) continue;
      auto& answer = answered.partitions.emplace_back();
      answer.partition_index = partition.partition_index;
      answer.unread_ages_ms.assign(partition.unread_from.size(), ports::kUnknownAge);
      const ErrorCode error = request.isolation_level < 0 || request.isolation_level > 1
                                  ? ErrorCode::kUnknownServerError
                                  : check_offset_query(known, partition, version, repeated);
      if (error != ErrorCode::kNone) {
        answer.error_code = static_cast<int16_t>(error);
        continue;
      }
      pending.places.emplace_back(rows[i], answered.partitions.size() - 1);
      queries.push_back({{known->id, PartitionId(partition.partition_index)},
                         partition.timestamp,
                         LeaderEpoch(partition.current_leader_epoch),
                         request.isolation_level == 1,
                         request.replica_id != kConsumerReplicaId,
                         request.replica_id == kDebuggingReplicaId,
                         request.timeout_ms});
      add_unread(queries.back().partition, partition.unread_from, pending);
    }
  }
  return queries;
}

// KIP-207 came with version 5; clients of before know another error that makes them ask again.
ErrorCode told_offset_error(ErrorCode error, int16_t version) {
  return error == ErrorCode::kOffsetNotAvailable && version < 5 ? ErrorCode::kLeaderNotAvailable : error;
}

struct PendingEpochs {
  Buffer frame;
  OffsetForLeaderEpochResponse response;
  std::vector<Place> places;
};

}  // namespace

void handle_list_offsets(Services& services, Call call) {
  const auto request = call.decode<ListOffsetsRequest>();
  if (!request) return;
  auto pending = std::make_unique<PendingOffsets>();
  pending->frame = call.take_frame();
  auto queries =
      plan(services.image(call.lane()), Access(services, call), *request, call.version(), *pending);
  pending->ages_timeout =
      request->timeout_ms > 0 ? std::min(from_ms(request->timeout_ms), kMaxAgesTimeout) : kDefaultAgesTimeout;
  io::Lane& lane = call.lane();
  services.broker->partitions.list_offsets(
      lane, std::move(queries),
      [ages = services.broker->unread_ages, call = std::move(call),
       pending = std::move(pending)](std::vector<ports::OffsetAnswer> answers) mutable {
        for (size_t i = 0; i < answers.size(); ++i) {
          const auto [topic, partition] = pending->places[i];
          auto& answer = pending->response.topics[topic].partitions[partition];
          answer.error_code = static_cast<int16_t>(told_offset_error(answers[i].error, call.version()));
          answer.timestamp = answers[i].timestamp;
          answer.offset = answers[i].offset.value;
          answer.leader_epoch = answers[i].epoch.value;
        }
        reply_with_ages(ages, std::move(call), std::move(pending));
      });
}

void handle_offset_for_leader_epoch(Services& services, Call call) {
  const auto request = call.decode<OffsetForLeaderEpochRequest>();
  if (!request) return;
  auto pending = std::make_unique<PendingEpochs>();
  pending->frame = call.take_frame();
  const ClusterImage& image = services.image(call.lane());
  std::vector<ports::EpochQuery> queries;
  const Access access(services, call);
  const bool from_node = access.allows_on_cluster_quietly(AclOperation::kClusterAction);
  for (const auto& topic : request->topics) {
    const TopicImage* known = image.topic(topic.topic);
    auto& answered = pending->response.topics.emplace_back();
    answered.topic = topic.topic;
    const bool allowed =
        from_node || access.allows(AclOperation::kDescribe, ResourceType::kTopic, topic.topic);
    for (const auto& partition : topic.partitions) {
      auto& answer = answered.partitions.emplace_back();
      answer.partition = partition.partition;
      if (!allowed || !known || !known->partition(PartitionId(partition.partition))) {
        answer.error_code = static_cast<int16_t>(allowed ? ErrorCode::kUnknownTopicOrPartition
                                                         : ErrorCode::kTopicAuthorizationFailed);
        continue;
      }
      pending->places.emplace_back(pending->response.topics.size() - 1, answered.partitions.size() - 1);
      queries.push_back({{known->id, PartitionId(partition.partition)},
                         LeaderEpoch(partition.current_leader_epoch),
                         LeaderEpoch(partition.leader_epoch)});
    }
  }
  io::Lane& lane = call.lane();
  services.broker->partitions.end_offsets_for_epochs(
      lane, std::move(queries),
      [call = std::move(call),
       pending = std::move(pending)](std::vector<ports::EpochAnswer> answers) mutable {
        for (size_t i = 0; i < answers.size(); ++i) {
          const auto [topic, partition] = pending->places[i];
          auto& answer = pending->response.topics[topic].partitions[partition];
          answer.error_code = static_cast<int16_t>(answers[i].error);
          answer.leader_epoch = answers[i].epoch.value;
          answer.end_offset = answers[i].end_offset.value;
        }
        call.reply(pending->response);
      });
}

}  // namespace moldau::api
