// What the handlers of groups' requests have in common.
#pragma once
#include "api/services.h"
#include "ports/groups.h"

namespace moldau::api {

// Adds a result with GROUP_AUTHORIZATION_FAILED for each group. The results point into `denied`.
template <class GroupResult>
void add_denied_groups(const std::vector<std::string>& denied, std::vector<GroupResult>& results) {
  for (const std::string& group : denied) {
    GroupResult& result = results.emplace_back();
    result.group_id = group;
    result.error_code = static_cast<int16_t>(ErrorCode::kGroupAuthorizationFailed);
  }
}

// Submits the request unchanged, and replies with the coordinator's response or the API's top-level error.
template <protocol::Message Request>
void submit_to_coordinator(Services& services, Call call, Request request) {
  ports::RequestContext context = call.context();
  ports::Kept<Request> kept{std::move(request), call.take_frame(), {}};
  services.broker->groups.submit(
      std::move(context), std::move(kept),
      [call = std::move(call)](Result<ports::Kept<typename Request::Response>> answer) mutable {
        if (answer) return call.reply(answer->message);
        // A member goes on while its coordinator loads, as in Kafka.
        const bool goes_on = std::is_same_v<Request, protocol::HeartbeatRequest> &&
                             answer.error().code == ErrorCode::kCoordinatorLoadInProgress;
        call.refuse_whole({goes_on ? ErrorCode::kNone : answer.error().code});
      });
}

}  // namespace moldau::api
