#include "api/audit/audited_call.h"

#include <algorithm>

#include "api/access.h"
#include "api/audit/changes.h"
#include "protocol/frame.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/write_txn_markers.h"
#include "security/audit/driver/audit_log.h"

namespace moldau::api {
namespace {

// Members and brokers send these all the time, so they are told apart without decoding them.
bool is_routine(const Services& services, const Call& call) {
  if (call.api().key == protocol::WriteTxnMarkersRequest::kApiKey)
    return call.client_id().ends_with("-txn-marker-sender") &&
           Access(services, call).allows_on_cluster_quietly(AclOperation::kClusterAction);
  if (call.api().key != protocol::OffsetCommitRequest::kApiKey) return false;
  protocol::Decoder in(Bytes(call.frame()).subspan(call.body_position()));
  std::optional<std::string_view> group;
  in.string(call.api().request->flexible.contains(call.version()), false, group);
  return in.i32() >= 0;  // the generation
}

// Empty if this request changes nothing, unlike others of its API.
std::string_view audited_action(const Call& call, const protocol::AnyMessage& request) {
  const protocol::ApiInfo& api = call.api();
  if (api.key == protocol::LeaveGroupRequest::kApiKey) {
    // A member's id begins with its instance id, or else its client id.
    const bool evicts = std::ranges::any_of(
        static_cast<const protocol::LeaveGroupRequest*>(request.get())->members, [&](const auto& member) {
          return !member.member_id.starts_with(member.group_instance_id.value_or(call.client_id()));
        });
    return evicts ? api.name : "";
  }
  if (api.key != protocol::DescribeClusterRequest::kApiKey) return api.name;
  switch (
      StorageAction{static_cast<const protocol::DescribeClusterRequest*>(request.get())->storage.action}) {
    case StorageAction::kScrub:
    case StorageAction::kScrubRemote: return "Scrub";
    case StorageAction::kCancelScrub: return "CancelScrub";
    case StorageAction::kSkip: return "SkipRecords";
    case StorageAction::kRestore: return "RestoreLogs";
    case StorageAction::kDescribe:
    case StorageAction::kDescribeTier:
    case StorageAction::kDescribeHolds: break;
  }
  return {};
}

// A consumer that assigns its own partitions commits just as an administrator resets offsets. Only the offsets may differ
// between commits that count as repeats.
std::string committed_partitions(const protocol::OffsetCommitRequest& request) {
  size_t hash = 0;
  for (const auto& topic : request.topics) {
    const size_t of_topic = std::hash<std::string_view>()(topic.name) ^ topic.topic_id.low;
    for (const auto& partition : topic.partitions)
      hash +=
          std::hash<std::string>()(std::to_string(of_topic + static_cast<size_t>(partition.partition_index)));
  }
  return std::to_string(hash);
}

class AuditedResponse final : public ResponseSink {
 public:
  AuditedResponse(audit::AuditLog& log, Call& call, protocol::AnyMessage request, std::string_view action)
      : log_(log),
        api_(call.api()),
        version_(call.version()),
        action_(action),
        actor_(actor_of(call.client(), call.client_id())),
        frame_(call.frame()),
        request_(std::move(request)),
        next_(std::move(call.responder())) {}

  void send(uint64_t /*ticket*/, Response response) override {
    protocol::Decoder in(Bytes(response.bytes).subspan(sizeof(int32_t)));
    protocol::AnyMessage message(*api_.response);
    const bool decoded = protocol::decode_response_header(in, api_, version_) &&
                         protocol::decode(message.info(), in, version_, message.get());
    if (api_.key == protocol::CreateTopicsRequest::kApiKey)  // it lists each topic's whole configuration
      for (auto& topic : static_cast<protocol::CreateTopicsResponse*>(message.get())->topics)
        topic.configs.reset();
    write(decoded ? &message : nullptr);
    next_.send(std::move(response));
  }
  void send_nothing(uint64_t /*ticket*/) override {
    write(nullptr);
    next_.send_nothing();
  }
  void close(uint64_t /*ticket*/, std::string reason) override {
    write(nullptr);
    next_.close(std::move(reason));
  }
  void mute(Duration time) override {
    if (next_) next_.mute(time);
  }

 private:
  void write(const protocol::AnyMessage* response) {
    for (audit::Event& event : describe_changes(*change_rule(api_.key), version_, request_, response)) {
      event.actor = actor_, event.action = action_;
      if (api_.key == protocol::OffsetCommitRequest::kApiKey)
        event.likeness =
            committed_partitions(*static_cast<const protocol::OffsetCommitRequest*>(request_.get()));
      if (event.has_success() && event.likeness.empty())
        log_.write(std::move(event));
      else
        log_.write_or_count(std::move(event));
    }
  }

  audit::AuditLog& log_;
  const protocol::ApiInfo& api_;
  int16_t version_;
  std::string_view action_;
  audit::Actor actor_;
  Buffer frame_;  // request_ points into it
  protocol::AnyMessage request_;
  Responder next_;
};

}  // namespace

audit::Actor actor_of(const ports::Client& client, std::string_view client_id) {
  return {client.principal.type + ":" + client.principal.name, client.address.host,
          std::string(client_id.substr(0, audit::kMaxTextBytes)), client.address.port == 0};
}

void audit_if_changing(Services& services, Call& call) {
  if (!change_rule(call.api().key) || is_routine(services, call)) return;
  protocol::Decoder in(Bytes(call.frame()).subspan(call.body_position()));
  protocol::AnyMessage request(*call.api().request);
  if (!protocol::decode(request.info(), in, call.version(), request.get())) return;  // nor can the handler
  const std::string_view action = audited_action(call, request);
  if (action.empty()) return;
  auto sink = std::make_shared<AuditedResponse>(*services.audit, call, std::move(request), action);
  call.responder() = Responder(std::move(sink), 0, call.lane());
}

void audit_created_topics(audit::AuditLog* log, const ports::RequestContext& context,
                          const protocol::CreateTopicsResponse& response) {
  if (!log || !context.client) return;
  for (const auto& topic : response.topics)
    if (topic.error_code == 0)
      log->write({.actor = actor_of(*context.client, context.client_id),
                  .action = "AutoCreateTopics",
                  .resource = "topic:" + std::string(topic.name),
                  .result = std::string(audit::kOk)});
}

}  // namespace moldau::api
