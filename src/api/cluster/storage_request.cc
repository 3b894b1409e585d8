#include "api/cluster/storage_request.h"

#include "api/access.h"

namespace moldau::api {
namespace {

// Other nodes describe for their health probes, and brokers forward scrubs to controllers. Neither ever skips.
bool authorize_storage_request(const Services& services, Call& call, const ports::StorageRequest& request) {
  const bool skips = request.action == StorageAction::kSkip;
  if (!skips && Access(services, call).allows_on_cluster_quietly(AclOperation::kClusterAction)) return true;
  const auto needed =
      request.action == StorageAction::kDescribe ? AclOperation::kDescribe : AclOperation::kAlter;
  return require(services, call, needed, ResourceType::kCluster, kClusterResource) &&
         (!skips || require(services, call, AclOperation::kDelete, ResourceType::kTopic, request.topic));
}

Status check_storage_request(const ports::StorageRequest& request) {
  switch (request.action) {
    case StorageAction::kDescribe:
    case StorageAction::kCancelScrub: return {};
    case StorageAction::kScrub:
      if (request.bytes_per_second > 0) return {};
      return fail(ErrorCode::kInvalidRequest, "The rate of a scrub must be positive.");
    case StorageAction::kSkip:
      if (request.controller != kNoBroker)
        return fail(ErrorCode::kInvalidRequest, "A controller has no partitions.");
      if (request.first.value >= 0 && request.first <= request.last && request.last.value < INT64_MAX)
        return {};
      return fail(ErrorCode::kInvalidRequest, "The offsets to skip are not a range.");
  }
  return fail(ErrorCode::kInvalidRequest,
              "Unknown storage action " + std::to_string(std::to_underlying(request.action)));
}

}  // namespace

void handle_storage_request(Services& services, Call call, const protocol::DescribeClusterRequest& request) {
  const auto& given = request.storage;
  ports::StorageRequest wanted{StorageAction{given.action},   BrokerId(given.controller_id),
                               std::string(given.topic_name), PartitionId(given.partition_index),
                               given.bytes_per_second,        Offset(given.first_offset),
                               Offset(given.last_offset),     given.force};
  if (!authorize_storage_request(services, call, wanted)) return;
  if (const Status valid = check_storage_request(wanted); !valid) return call.refuse_whole(valid.error());
  if (!services.storage)
    return call.refuse_whole({ErrorCode::kInvalidRequest, "This node does not report damage."});
  io::Lane& lane = call.lane();
  call.take_frame();
  services.storage->handle(lane, std::move(wanted),
                           [call = std::move(call)](const Result<std::string>& report) mutable {
                             if (!report) return call.refuse_whole(report.error());
                             protocol::DescribeClusterResponse response;
                             response.report = as_bytes(*report);
                             call.reply(response);
                           });
}

}  // namespace moldau::api
