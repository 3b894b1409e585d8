#include "api/admin/backup_requests.h"

#include "api/access.h"
#include "metadata/topic_names.h"
#include "ports/mirrors.h"
#include "protocol/messages/hold_commits.h"

namespace moldau::api {

// A hold is of use only to a client that may read the transactions' log.
void handle_hold_commits(Services& services, Call call) {
  const auto request = call.decode<protocol::HoldCommitsRequest>();
  if (!request || !require(services, call, AclOperation::kRead, ResourceType::kTopic, kTransactionStateTopic))
    return;
  io::Lane& lane = call.lane();
  services.broker->transactions.hold_commits(lane, request->hold, [call = std::move(call)]() mutable {
    call.reply(protocol::HoldCommitsResponse{});
  });
}

void handle_copy_batches(Services& services, Call call) {
  auto request = call.decode<protocol::CopyBatchesRequest>();
  if (!request) return;
  if (!services.mirrors) return call.refuse_whole({ErrorCode::kBrokerNotAvailable});
  io::Lane& lane = call.lane();
  ports::Kept<protocol::CopyBatchesRequest> kept{std::move(*request), call.frame(), {}};
  services.mirrors->copy(lane, std::move(kept), [call = std::move(call)](auto copied) mutable {
    copied ? call.reply(copied->message) : call.refuse_whole(copied.error());
  });
}

}  // namespace moldau::api
