#include "controller/client/remote_controller.h"

#include "controller/client/envelope.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_partition.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/envelope.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/remove_raft_voter.h"
#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"
#include "protocol/messages/update_features.h"

namespace moldau {
namespace {

constexpr Duration kForwardingTimeout = std::chrono::seconds(60);
constexpr Duration kRegistrationTimeout = std::chrono::seconds(5);

ChannelOptions channel(const RemoteControllerOptions& options, Duration retry_timeout = Duration::max()) {
  return {.client_id = std::to_string(options.node_id.value),
          .retry_timeout = retry_timeout,
          .request_timeout = options.request_timeout};
}

// A reply's message, whose views point into the reply's frame.
template <class Response>
Result<ports::Kept<Response>> read(Buffer frame, size_t body, int16_t version) {
  ports::Kept<Response> kept{{}, std::move(frame), {}};
  protocol::Decoder in(Bytes(kept.frame).subspan(body));
  if (auto decoded = protocol::decode(in, version, kept.message); !decoded)
    return fail(ErrorCode::kUnknownServerError,
                "cannot decode the controller's response: " + decoded.error().message);
  return kept;
}

template <class Response>
bool is_not_controller(const ports::PeerReply& reply) {
  const auto kept = read<Response>(reply.frame, reply.body, reply.version);
  return kept && protocol::has_error(kept->message, ErrorCode::kNotController);
}

// As the own controller answers: an error of the whole request is no response.
template <class Response>
Result<ports::Kept<Response>> checked(Result<ports::Kept<Response>> answer) {
  if constexpr (requires(const Response& response) { response.error_code; }) {
    if (answer && answer->message.error_code != 0) {
      const auto code = static_cast<ErrorCode>(answer->message.error_code);
      return fail(code, "the active controller responded with " + std::string(error_name(code)));
    }
  }
  return answer;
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
      registrations_(peers, lane_, channel(options, kRegistrationTimeout)) {}

void RemoteController::set_controller(const std::optional<io::Endpoint>& at) {
  for (ControllerChannel* each :
       {&heartbeats_, &isr_changes_, &directory_changes_, &others_, &registrations_})
    each->set_controller(at);
}

template <class Request>
void RemoteController::ask(ControllerChannel& channel, ports::Caller caller, ports::Kept<Request> request,
                           AnswerTo<Request> answer) {
  using Response = typename Request::Response;
  auto kept = std::make_shared<ports::Kept<Request>>(std::move(request));
  ChannelRequest out{.key = Request::kApiKey, .versions = Request::kVersions};
  out.write = [kept](int16_t version, protocol::Encoder& to) {
    protocol::encode(kept->message, version, to);
  };
  out.is_not_controller = is_not_controller<Response>;
  out.done = [lane = caller.lane, answer = std::move(answer)](Result<ports::PeerReply> reply) mutable {
    auto read_it = [&]() -> Result<ports::Kept<Response>> {
      if (!reply) return std::unexpected(std::move(reply).error());
      return checked(read<Response>(std::move(reply->frame), reply->body, reply->version));
    };
    lane->post([answer = std::move(answer), response = read_it()]() mutable { answer(std::move(response)); });
  };
  lane_.run([life = std::weak_ptr(life_), &channel, out = std::move(out)]() mutable {
    if (!life.expired()) channel.send(std::move(out));
  });
}

void RemoteController::send_envelope(Buffer request, io::Endpoint client,
                                     std::move_only_function<void(Result<Buffer>)> done) {
  ChannelRequest out{.key = protocol::ApiKey::kEnvelope, .versions = protocol::EnvelopeRequest::kVersions};
  out.write = [request = std::move(request), client = std::move(client)](
                  int16_t version, protocol::Encoder& to) { write_envelope(request, client, version, to); };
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
  lane_.run([this, life = std::weak_ptr(life_), out = std::move(out)]() mutable {
    if (!life.expired()) others_.send(std::move(out));
  });
}

void RemoteController::forward(io::Lane& back, ports::ForwardedRequest request,
                               ports::ForwardedAnswer answer) {
  send_envelope(std::move(request.frame), std::move(request.client),
                [&back, answer = std::move(answer)](Result<Buffer> frame) mutable {
                  back.post([answer = std::move(answer), frame = std::move(frame)]() mutable {
                    answer(std::move(frame));
                  });
                });
}

template <class Request>
void RemoteController::ask_for_client(ports::Caller caller, ports::Kept<Request> request,
                                      AnswerTo<Request> answer) {
  using Response = typename Request::Response;
  if (!caller.client) return ask(others_, std::move(caller), std::move(request), std::move(answer));
  const ports::Client client = *std::move(caller.client);
  protocol::Encoded encoded = encode_as_client(Request::kInfo, &request.message, caller.version, client);
  send_envelope(std::move(encoded.bytes), client.address,
                [lane = caller.lane, version = caller.version,
                 answer = std::move(answer)](Result<Buffer> frame) mutable {
                  auto read_it = [&]() -> Result<ports::Kept<Response>> {
                    if (!frame) return std::unexpected(std::move(frame).error());
                    protocol::Decoder in(*frame);
                    in.i32();
                    if (protocol::response_header_version(protocol::api_info(Request::kApiKey), version) >= 1)
                      in.skip_tagged_part();
                    const size_t body = in.position();
                    return read<Response>(*std::move(frame), body, version);
                  };
                  lane->post([answer = std::move(answer), response = read_it()]() mutable {
                    answer(std::move(response));
                  });
                });
}

// ---- for clients

void RemoteController::create_topics(ports::Caller caller, ports::Kept<protocol::CreateTopicsRequest> request,
                                     ports::Answer<protocol::CreateTopicsResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::delete_topics(ports::Caller caller, ports::Kept<protocol::DeleteTopicsRequest> request,
                                     ports::Answer<protocol::DeleteTopicsResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::create_partitions(ports::Caller caller,
                                         ports::Kept<protocol::CreatePartitionsRequest> request,
                                         ports::Answer<protocol::CreatePartitionsResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::incremental_alter_configs(
    ports::Caller caller, ports::Kept<protocol::IncrementalAlterConfigsRequest> request,
    ports::Answer<protocol::IncrementalAlterConfigsResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::alter_configs(ports::Caller caller, ports::Kept<protocol::AlterConfigsRequest> request,
                                     ports::Answer<protocol::AlterConfigsResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::elect_leaders(ports::Caller caller, ports::Kept<protocol::ElectLeadersRequest> request,
                                     ports::Answer<protocol::ElectLeadersResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::alter_partition_reassignments(
    ports::Caller caller, ports::Kept<protocol::AlterPartitionReassignmentsRequest> request,
    ports::Answer<protocol::AlterPartitionReassignmentsResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::alter_client_quotas(ports::Caller caller,
                                           ports::Kept<protocol::AlterClientQuotasRequest> request,
                                           ports::Answer<protocol::AlterClientQuotasResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::unregister_broker(ports::Caller caller,
                                         ports::Kept<protocol::UnregisterBrokerRequest> request,
                                         ports::Answer<protocol::UnregisterBrokerResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::unregister_controller(ports::Caller caller,
                                             ports::Kept<protocol::UnregisterControllerRequest> request,
                                             ports::Answer<protocol::UnregisterControllerResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::update_features(ports::Caller caller,
                                       ports::Kept<protocol::UpdateFeaturesRequest> request,
                                       ports::Answer<protocol::UpdateFeaturesResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::add_raft_voter(ports::Caller caller,
                                      ports::Kept<protocol::AddRaftVoterRequest> request,
                                      ports::Answer<protocol::AddRaftVoterResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::remove_raft_voter(ports::Caller caller,
                                         ports::Kept<protocol::RemoveRaftVoterRequest> request,
                                         ports::Answer<protocol::RemoveRaftVoterResponse> answer) {
  ask_for_client(std::move(caller), std::move(request), std::move(answer));
}

// ---- for this node

void RemoteController::allocate_producer_ids(ports::Caller caller,
                                             ports::Kept<protocol::AllocateProducerIdsRequest> request,
                                             ports::Answer<protocol::AllocateProducerIdsResponse> answer) {
  ask(others_, std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::register_broker(ports::Caller caller,
                                       ports::Kept<protocol::BrokerRegistrationRequest> request,
                                       ports::Answer<protocol::BrokerRegistrationResponse> answer) {
  ask(heartbeats_, std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::heartbeat(ports::Caller caller, ports::Kept<protocol::BrokerHeartbeatRequest> request,
                                 ports::Answer<protocol::BrokerHeartbeatResponse> answer) {
  ask(heartbeats_, std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::alter_partition(ports::Caller caller,
                                       ports::Kept<protocol::AlterPartitionRequest> request,
                                       ports::Answer<protocol::AlterPartitionResponse> answer) {
  ask(isr_changes_, std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::assign_replicas_to_dirs(ports::Caller caller,
                                               ports::Kept<protocol::AssignReplicasToDirsRequest> request,
                                               ports::Answer<protocol::AssignReplicasToDirsResponse> answer) {
  ask(directory_changes_, std::move(caller), std::move(request), std::move(answer));
}

void RemoteController::register_controller(ports::Caller caller,
                                           ports::Kept<protocol::ControllerRegistrationRequest> request,
                                           ports::Answer<protocol::ControllerRegistrationResponse> answer) {
  ask(registrations_, std::move(caller), std::move(request), std::move(answer));
}

}  // namespace moldau
