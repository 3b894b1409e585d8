#include "api/admin/describe_mirror.h"

#include "api/access.h"
#include "ports/mirrors.h"

namespace moldau::api {

void handle_describe_mirror(Services& services, Call call) {
  const auto request = call.decode<protocol::DescribeMirrorRequest>();
  if (!request) return;
  const AclOperation needed =
      request->probe || request->refresh ? AclOperation::kAlter : AclOperation::kDescribe;
  if (!Access(services, call).allows_on_cluster_quietly(AclOperation::kClusterAction) &&
      !require(services, call, needed, ResourceType::kCluster, kClusterResource))
    return;
  if (!services.mirrors) return call.refuse_whole({ErrorCode::kBrokerNotAvailable});
  io::Lane& lane = call.lane();
  ports::MirrorQuery query{std::string(request->name), request->probe, request->refresh};
  services.mirrors->describe(lane, std::move(query), [call = std::move(call)](auto described) mutable {
    described ? call.reply(described->message) : call.refuse_whole(described.error());
  });
}

}  // namespace moldau::api
