#include "api/cluster/metadata_fetch.h"

#include <algorithm>
#include <memory>

#include "api/cluster/cluster_claim.h"
#include "api/services.h"
#include "metadata/topic_names.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/fetch_snapshot.h"

namespace moldau::api {
namespace {

using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::FetchSnapshotRequest;
using protocol::FetchSnapshotResponse;

constexpr int16_t kFetchHasEndpoints = 17;
constexpr int16_t kSnapshotHasEndpoints = 1;

int16_t code(ErrorCode error) {
  return static_cast<int16_t>(error);
}

// Where the leader listens, under the name of the listener that was asked, if it is known by a name.
template <class Response>
void add_leader_endpoint(std::string_view listener, const ports::QuorumLeader& leader, Response& response) {
  for (const auto& endpoint : leader.endpoints) {
    if (!endpoint.listener.empty() && endpoint.listener != listener) continue;
    auto& node = response.node_endpoints.emplace_back();
    node.node_id = leader.id.value;
    node.host = endpoint.at.host;
    node.port = endpoint.at.port;
    return;
  }
}

// ---- Fetch

// Partition 0 of the metadata topic and nothing else; null otherwise. By its id only: versions that name topics are refused,
// as by Kafka.
const FetchRequest::FetchPartition* metadata_partition(const FetchRequest& request) {
  if (request.topics.size() != 1 || request.topics[0].partitions.size() != 1) return nullptr;
  const auto& topic = request.topics[0];
  const bool known = topic.topic_id == kClusterMetadataTopicId && topic.partitions[0].partition == 0;
  return known ? &topic.partitions[0] : nullptr;
}

ports::MetadataFetch to_port(const FetchRequest& request, const FetchRequest::FetchPartition& partition,
                             int32_t most_bytes) {
  ports::MetadataFetch fetch;
  fetch.follower.id = BrokerId(std::max(request.replica_id, request.replica_state.replica_id));
  fetch.follower.directory_id = partition.replica_directory_id;
  fetch.leader_epoch = LeaderEpoch(partition.current_leader_epoch);
  fetch.from = {Offset(partition.fetch_offset), LeaderEpoch(partition.last_fetched_epoch)};
  fetch.high_watermark = Offset(partition.high_watermark);
  fetch.max_bytes = std::clamp(partition.partition_max_bytes, 0, most_bytes);
  fetch.max_wait = from_ms(request.max_wait_ms);
  return fetch;
}

void answer_fetch(Call& call, ports::MetadataFetched fetched) {
  if (fetched.error == ErrorCode::kInconsistentClusterId) return call.refuse_whole({fetched.error});
  FetchResponse response;
  auto& topic = response.responses.emplace_back();
  topic.topic = kClusterMetadataTopic;
  topic.topic_id = kClusterMetadataTopicId;
  auto& partition = topic.partitions.emplace_back();
  partition.partition_index = 0;
  partition.error_code = code(fetched.error);
  partition.high_watermark = fetched.high_watermark.value;
  partition.log_start_offset = fetched.log_start.value;
  partition.current_leader = {fetched.leader.id.value, fetched.leader.epoch.value};
  if (fetched.diverging)
    partition.diverging_epoch = {fetched.diverging->epoch.value, fetched.diverging->offset.value};
  if (fetched.snapshot)
    partition.snapshot_id = {fetched.snapshot->offset.value, fetched.snapshot->epoch.value};
  partition.records.emplace();
  std::vector<io::FileRange> ranges;
  if (fetched.records.length > 0) {
    partition.records = protocol::Records::external(0, static_cast<uint32_t>(fetched.records.length));
    ranges.push_back(std::move(fetched.records));
  }
  if (call.version() >= kFetchHasEndpoints)
    add_leader_endpoint(call.client().listener, fetched.leader, response);
  call.reply(response, std::move(ranges));
}

// ---- FetchSnapshot

bool is_metadata(const FetchSnapshotRequest::TopicSnapshot& topic) {
  return topic.name == kClusterMetadataTopic && topic.partitions[0].partition == 0;
}

FetchSnapshotResponse::PartitionSnapshot& add_partition(FetchSnapshotResponse& response,
                                                        std::string_view topic_name) {
  auto& topic = response.topics.emplace_back();
  topic.name = topic_name;
  return topic.partitions.emplace_back();
}

// Of the one that it names.
void refuse_unknown(Call& call, const FetchSnapshotRequest::TopicSnapshot& topic) {
  FetchSnapshotResponse response;
  auto& partition = add_partition(response, topic.name);
  partition.index = topic.partitions[0].partition;
  partition.error_code = code(ErrorCode::kUnknownTopicOrPartition);
  call.reply(response);
}

void answer_snapshot(Call& call, const ports::SnapshotFetch& asked, ports::SnapshotFetched fetched) {
  if (fetched.error == ErrorCode::kInconsistentClusterId) return call.refuse_whole({fetched.error});
  FetchSnapshotResponse response;
  auto& partition = add_partition(response, kClusterMetadataTopic);
  partition.error_code = code(fetched.error);
  partition.current_leader = {fetched.leader.id.value, fetched.leader.epoch.value};
  std::vector<io::FileRange> ranges;
  if (fetched.error == ErrorCode::kNone) {
    partition.snapshot_id = {asked.id.offset.value, asked.id.epoch.value};
    partition.size = fetched.size;
    partition.position = asked.position;
  }
  if (fetched.records.length > 0) {
    partition.unaligned_records =
        protocol::Records::external(0, static_cast<uint32_t>(fetched.records.length));
    ranges.push_back(std::move(fetched.records));
  }
  if (call.version() >= kSnapshotHasEndpoints)
    add_leader_endpoint(call.client().listener, fetched.leader, response);
  call.reply(response, std::move(ranges));
}

// Another cluster's id counts first, also where nothing else of the request makes sense.
ErrorCode error_of_malformed(const Services& services, const Call& call,
                             const std::optional<std::string_view>& cluster_id) {
  const std::string& own = services.cluster_id(call.lane());
  return cluster_id && !own.empty() && *cluster_id != own ? ErrorCode::kInconsistentClusterId
                                                          : ErrorCode::kInvalidRequest;
}

}  // namespace

void handle_metadata_fetch(Services& services, Call call) {
  const auto request = call.decode<FetchRequest>();
  if (!request) return;
  const auto* partition = metadata_partition(*request);
  if (!partition) return call.refuse_whole({error_of_malformed(services, call, request->cluster_id)});
  ports::MetadataFetch fetch = to_port(*request, *partition, services.fetch_limits.max_bytes);
  fetch.cluster = cluster_claim(call, *request);
  call.take_frame();  // nothing points into it any more; the wait may be long
  io::Lane& lane = call.lane();
  services.metadata_log.fetch(lane, fetch, [call = std::move(call)](ports::MetadataFetched fetched) mutable {
    answer_fetch(call, std::move(fetched));
  });
}

void handle_fetch_snapshot(Services& services, Call call) {
  const auto request = call.decode<FetchSnapshotRequest>();
  if (!request) return;
  const ErrorCode malformed = error_of_malformed(services, call, request->cluster_id);
  const bool whole = request->topics.size() == 1 && request->topics[0].partitions.size() == 1;
  if (!whole || (malformed == ErrorCode::kInconsistentClusterId && !is_metadata(request->topics[0])))
    return call.refuse_whole({malformed});
  if (!is_metadata(request->topics[0])) return refuse_unknown(call, request->topics[0]);
  const auto* partition = &request->topics[0].partitions[0];
  const ports::SnapshotFetch fetch{
      LeaderEpoch(partition->current_leader_epoch),
      {Offset(partition->snapshot_id.end_offset), LeaderEpoch(partition->snapshot_id.epoch)},
      partition->position,
      std::min(request->max_bytes, services.fetch_limits.max_bytes),
      cluster_claim(call, *request)};
  call.take_frame();
  io::Lane& lane = call.lane();
  services.metadata_log.fetch_snapshot(
      lane, fetch, [fetch, call = std::move(call)](ports::SnapshotFetched fetched) mutable {
        answer_snapshot(call, fetch, std::move(fetched));
      });
}

}  // namespace moldau::api
