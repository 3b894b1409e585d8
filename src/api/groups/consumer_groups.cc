#include "api/groups/consumer_groups.h"

#include "api/cluster/authorized_operations.h"
#include "api/repeats.h"
#include "api/services.h"

namespace moldau::api {
namespace {

using protocol::ConsumerGroupDescribeRequest;
using protocol::ConsumerGroupDescribeResponse;
using protocol::ConsumerGroupHeartbeatRequest;
using protocol::ConsumerGroupHeartbeatResponse;

bool has_consumer_groups(Services& services, Call& call) {
  return services.image(call.lane()).feature_level(kGroupFeature) >= 1;
}

}  // namespace

void handle_consumer_group_heartbeat(Services& services, Call call) {
  if (!has_consumer_groups(services, call)) return call.refuse({ErrorCode::kUnsupportedVersion});
  auto request = call.decode<ConsumerGroupHeartbeatRequest>();
  if (!request) return;
  ports::RequestContext context = call.context();
  ports::Kept<ConsumerGroupHeartbeatRequest> kept{std::move(*request), call.take_frame(), {}};
  services.broker->groups.consumer_heartbeat(
      std::move(context), std::move(kept),
      [call = std::move(call)](Result<ports::Kept<ConsumerGroupHeartbeatResponse>> result) mutable {
        if (result) return call.reply(result->message);
        ConsumerGroupHeartbeatResponse response{.error_code = static_cast<int16_t>(result.error().code)};
        if (!result.error().message.empty()) response.error_message = result.error().message;
        call.reply(response);
      });
}

void handle_consumer_group_describe(Services& services, Call call) {
  if (!has_consumer_groups(services, call)) return call.refuse({ErrorCode::kUnsupportedVersion});
  auto request = call.decode<ConsumerGroupDescribeRequest>();
  if (!request) return;
  drop_excess_repeats<std::string_view>([&](const auto& drop) { std::erase_if(request->group_ids, drop); });
  const bool operations = request->include_authorized_operations;
  ports::RequestContext context = call.context();
  ports::Kept<ConsumerGroupDescribeRequest> kept{std::move(*request), call.frame(), {}};
  services.broker->groups.describe_consumers(
      std::move(context), std::move(kept),
      [call = std::move(call),
       operations](Result<ports::Kept<ConsumerGroupDescribeResponse>> result) mutable {
        if (!result) return call.refuse(result.error());
        for (auto& group : result->message.groups)
          if (operations && group.error_code == 0) group.authorized_operations = kGroupOperations;
        call.reply(result->message);
      });
}

}  // namespace moldau::api
