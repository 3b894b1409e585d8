#include "api/forward.h"

#include <fmt/format.h>

#include <memory>

#include "api/access.h"
#include "api/waiting_call.h"
#include "protocol/field_access.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/list_partition_reassignments.h"
#include "protocol/messages/renew_delegation_token.h"

namespace moldau::api {
namespace {

bool may_forward(const Services& services, const Call& call) {
  return services.forwarding != nullptr && call.kind() == protocol::ListenerKind::kBroker &&
         call.api().forwardable && call.api().key != protocol::AlterConfigsRequest::kApiKey &&
         call.api().key != protocol::IncrementalAlterConfigsRequest::kApiKey;
}

bool is_for_another_node(const Services& services, const Call& call) {
  return may_forward(services, call) && !services.forwarding->is_here(call.lane());
}

bool is_token_change(protocol::ApiKey key) {
  return key == protocol::CreateDelegationTokenRequest::kApiKey ||
         key == protocol::RenewDelegationTokenRequest::kApiKey ||
         key == protocol::ExpireDelegationTokenRequest::kApiKey;
}

// A change is made even if its client has closed the connection.
bool is_read_only(protocol::ApiKey key) {
  return key == protocol::DescribeQuorumRequest::kApiKey ||
         key == protocol::ListPartitionReassignmentsRequest::kApiKey;
}

void reply_unchanged(Call& call, Result<ports::KeptAny> response) {
  if (!response) return call.refuse(response.error());
  call.reply(response->message);
}

}  // namespace

bool must_forward(const Services& services, const Call& call) {
  return is_for_another_node(services, call) && !is_token_change(call.api().key);
}

void forward(Services& services, Call call) {
  const auto open = std::make_shared<Call>(std::move(call));
  const ports::ClientGone gone = is_read_only(open->api().key) ? open->client().gone : nullptr;
  services.forwarding->forward(open->context(), open->frame(), gone, [open](const Result<Buffer>& response) {
    if (response) return open->reply_encoded(*response);
    if (response.error().code != ErrorCode::kUnsupportedVersion) return open->refuse(response.error());
    open->close(fmt::format("the controller cannot read the forwarded {} request of version {}",
                            open->api().name, open->version()));
  });
}

void submit_to_controller(Services& services, Call call, ports::KeptAny request, int32_t timeout_ms,
                          ControllerReply reply) {
  const auto time_out = [reply](Call& late) { reply(late, fail(ErrorCode::kRequestTimedOut)); };
  if (timeout_ms <= 0) return time_out(call);
  ports::RequestContext context = call.context();
  if (call.api().forwardable)  // not for the heartbeats and ISR changes of brokers
    context.topic_access = Access(services, call, services.runtime.control_lane()).topic_changes();
  ports::ControllerPort& controller = services.controller_for(call.kind());
  auto waiting = WaitingCall::start(std::move(call), from_ms(timeout_ms), time_out);
  controller.execute(
      {std::move(context), std::move(request),
       [&services, waiting, reply = std::move(reply)](Result<ports::KeptAny> response) {
         Call* open = waiting->settle();
         if (!open) return;
         if (!response && response.error().code == ErrorCode::kNotController && may_forward(services, *open))
           return forward(services, std::move(*open));  // this node has lost the role meanwhile
         reply(*open, std::move(response));
       }});
}

void handle_controller_command(Services& services, Call call) {
  auto message = call.decode_any();
  if (!message) return;
  ports::KeptAny request{std::move(*message), call.frame(), {}};
  submit_to_controller(services, std::move(call), std::move(request), kForwardTimeoutMs, reply_unchanged);
}

void forward_or_submit(Services& services, Call call) {
  if (is_for_another_node(services, call)) return forward(services, std::move(call));
  handle_controller_command(services, std::move(call));
}

void handle_timed_controller_command(Services& services, Call call) {
  auto message = call.decode_any();
  if (!message) return;
  const int32_t* timeout_ms =
      protocol::top_level_field<int32_t>(message->info(), message->get(), "timeoutMs");
  ASSERT(timeout_ms != nullptr, "the route's request has a timeout");
  ports::KeptAny request{std::move(*message), call.frame(), {}};
  submit_to_controller(services, std::move(call), std::move(request), *timeout_ms, reply_unchanged);
}

}  // namespace moldau::api
