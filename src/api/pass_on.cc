#include "api/pass_on.h"

#include <fmt/format.h>

#include <memory>

#include "api/dispatcher.h"

namespace moldau::api {

using protocol::ApiKey;

bool may_be_passed_on(const Services& services, const Call& call) {
  return services.forwarding && call.kind() == protocol::ListenerKind::kBroker && call.api().forwardable &&
         call.api().key != ApiKey::kAlterConfigs && call.api().key != ApiKey::kIncrementalAlterConfigs &&
         !call.refusal();
}

bool is_passed_on(const Services& services, const Call& call) {
  return may_be_passed_on(services, call) && !services.forwarding->is_here(call.lane());
}

ports::Client client_of(const Call& call) {
  return {call.client_id(), call.correlation_id(), call.peer().address};
}

void pass_on(Services& services, Call call) {
  ports::ForwardedRequest request{call.frame(), call.peer().address};
  io::Lane& lane = call.lane();
  auto open = std::make_shared<Call>(std::move(call));
  services.forwarding->forward(lane, std::move(request), [&services, open](Result<Buffer> answer) {
    if (answer) return open->reply_as_is(*answer);
    if (answer.error().code == ErrorCode::kUnsupportedVersion)
      return open->close(fmt::format("the controller cannot read the forwarded {} request of version {}",
                                     open->api().name, open->version()));
    open->refuse_with(std::move(answer).error());
    find_route(open->kind(), static_cast<int16_t>(open->api().key))->handler(services, std::move(*open));
  });
}

}  // namespace moldau::api
