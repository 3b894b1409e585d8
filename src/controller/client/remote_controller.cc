#include "controller/client/remote_controller.h"

#include "controller/client/envelope.h"
#include "protocol/field_access.h"
#include "protocol/frame.h"
#include "protocol/messages/alter_partition.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/envelope.h"

namespace moldau {
namespace {

constexpr Duration kForwardingTimeout = std::chrono::seconds(60);
constexpr Duration kRegistrationTimeout = std::chrono::seconds(5);

ChannelOptions channel(const RemoteControllerOptions& options, Duration retry_timeout = Duration::max()) {
  return {.client_id = std::to_string(options.node_id.value),
          .retry_timeout = retry_timeout,
          .request_timeout = options.request_timeout};
}

// The response's views point into the frame.
Result<ports::KeptAny> read_response(const protocol::ApiInfo& api, Buffer frame, size_t body,
                                     int16_t version) {
  ports::KeptAny kept{protocol::AnyMessage(*api.response), std::move(frame), {}};
  protocol::Decoder in(Bytes(kept.frame).subspan(body));
  if (auto decoded = protocol::decode(*api.response, in, version, kept.message.get()); !decoded)
    return fail(ErrorCode::kUnknownServerError,
                "cannot decode the controller's response: " + decoded.error().message);
  return kept;
}

// As the own controller answers: an error of the whole request is no response.
Result<ports::KeptAny> checked(Result<ports::KeptAny> response) {
  if (!response) return response;
  const auto* error =
      protocol::top_level_field<int16_t>(response->message.info(), response->message.get(), "errorCode");
  if (!error || *error == 0) return response;
  const auto code = static_cast<ErrorCode>(*error);
  return fail(code, "the active controller responded with " + std::string(error_name(code)));
}

// Kafka tells a client nothing of what goes wrong between nodes, save what it has to do itself.
Error for_client(Error error) {
  const bool tells =
      error.code == ErrorCode::kRequestTimedOut || error.code == ErrorCode::kUnsupportedVersion;
  return {tells ? error.code : ErrorCode::kUnknownServerError, {}};
}

}  // namespace

RemoteController::RemoteController(io::Runtime& runtime, ports::PeersPort& peers,
                                   const RemoteControllerOptions& options)
    : lane_(runtime.control_lane()),
      heartbeats_(peers, lane_, channel(options, options.heartbeat_timeout)),
      isr_changes_(peers, lane_, channel(options)),
      directory_changes_(peers, lane_, channel(options)),
      others_(peers, lane_, channel(options, kForwardingTimeout)),
      envelopes_(peers, lane_, channel(options, kForwardingTimeout)),
      registrations_(peers, lane_, channel(options, kRegistrationTimeout)) {}

void RemoteController::set_controller(const std::optional<io::Endpoint>& at) {
  for (ControllerChannel* each :
       {&heartbeats_, &isr_changes_, &directory_changes_, &others_, &envelopes_, &registrations_})
    each->set_controller(at);
}

ControllerChannel& RemoteController::channel_for(protocol::ApiKey key) {
  switch (key) {
    case protocol::BrokerRegistrationRequest::kApiKey:
    case protocol::BrokerHeartbeatRequest::kApiKey: return heartbeats_;
    case protocol::AlterPartitionRequest::kApiKey: return isr_changes_;
    case protocol::AssignReplicasToDirsRequest::kApiKey: return directory_changes_;
    case protocol::ControllerRegistrationRequest::kApiKey: return registrations_;
    default: return others_;
  }
}

void RemoteController::send_own(ports::ControllerCommand command) {
  const protocol::ApiInfo& api = protocol::api_info(command.key());
  const auto shared = std::make_shared<ports::ControllerCommand>(std::move(command));
  ChannelRequest out{.key = api.key, .versions = api.versions};
  out.write = [&api, shared](int16_t version, protocol::Encoder& to) {
    protocol::encode(*api.request, shared->request.message.get(), version, to);
  };
  out.is_not_controller = [&api](const ports::PeerReply& reply) {
    const auto response = read_response(api, reply.frame, reply.body, reply.version);
    return response &&
           protocol::has_error(*api.response->root, response->message.get(), ErrorCode::kNotController);
  };
  out.done = [&api, shared](Result<ports::PeerReply> reply) {
    if (!reply) return shared->complete(std::unexpected(std::move(reply).error()));
    shared->complete(checked(read_response(api, std::move(reply->frame), reply->body, reply->version)));
  };
  lane_.run(lifetime_.guard([this, out = std::move(out)]() mutable {
    ControllerChannel& channel = channel_for(out.key);
    channel.send(std::move(out));
  }));
}

void RemoteController::send_envelope(Buffer request, std::shared_ptr<const ports::Client> client,
                                     ports::ClientGone client_gone, ports::ForwardedAnswer done) {
  ChannelRequest out{.key = protocol::EnvelopeRequest::kApiKey,
                     .versions = protocol::EnvelopeRequest::kVersions};
  out.client_gone = std::move(client_gone);
  out.write = [request = std::move(request), client = std::move(client)](
                  int16_t version, protocol::Encoder& to) { write_envelope(request, *client, version, to); };
  out.is_not_controller = [](const ports::PeerReply& reply) {
    const auto opened = open_envelope_answer(reply.frame, reply.body, reply.version);
    return !opened && opened.error().code == ErrorCode::kNotController;
  };
  out.done = [done = std::move(done)](Result<ports::PeerReply> reply) mutable {
    // That the controller knows no envelopes is nothing that the client could mend by asking anew.
    if (!reply && reply.error().code == ErrorCode::kUnsupportedVersion)
      reply.error().code = ErrorCode::kUnknownServerError;
    if (!reply) return done(std::unexpected(for_client(std::move(reply).error())));
    auto opened = open_envelope_answer(reply->frame, reply->body, reply->version);
    if (!opened) opened.error() = for_client(std::move(opened).error());
    done(std::move(opened));
  };
  lane_.run(lifetime_.guard([this, out = std::move(out)]() mutable { envelopes_.send(std::move(out)); }));
}

void RemoteController::forward(const ports::RequestContext& context, Buffer frame,
                               ports::ClientGone client_gone, ports::ForwardedAnswer answer) {
  send_envelope(std::move(frame), context.client, std::move(client_gone),
                [back = context.lane, answer = std::move(answer)](Result<Buffer> response) mutable {
                  back->post([answer = std::move(answer), response = std::move(response)]() mutable {
                    answer(std::move(response));
                  });
                });
}

void RemoteController::execute(ports::ControllerCommand command) {
  if (!command.context.client) return send_own(std::move(command));
  Buffer request = encode_as_client(command.request.message, command.context);
  std::shared_ptr<const ports::Client> client = command.context.client;
  send_envelope(std::move(request), std::move(client), nullptr,
                [command = std::move(command)](Result<Buffer> frame) mutable {
                  if (!frame) return command.complete(std::unexpected(std::move(frame).error()));
                  const protocol::ApiInfo& api = protocol::api_info(command.key());
                  protocol::Decoder in(*frame);
                  if (!protocol::decode_response_header(in, api, command.context.version))
                    return command.complete(fail(ErrorCode::kUnknownServerError,
                                                 "cannot decode the header of the controller's response"));
                  const size_t body = in.position();
                  command.complete(read_response(api, *std::move(frame), body, command.context.version));
                });
}

}  // namespace moldau
