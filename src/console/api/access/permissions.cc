// The operations that the ACLs are known to deny (KIP-430). The pages disable buttons by them; the brokers still decide.
#include <algorithm>
#include <limits>

#include "console/api/access/handlers.h"
#include "console/api/group_reader.h"
#include "console/api/input.h"
#include "console/api/topic_lookup.h"
#include "operations/access/acls.h"

namespace moldau::console {
namespace {

constexpr int32_t kOperationsNotReported = std::numeric_limits<int32_t>::min();
constexpr int8_t kFirstAclOperation = 3, kLastAclOperation = 11;  // READ to ALTER_CONFIGS

// A broker reports no operations to a user without Describe. The rights on configurations do not imply Describe, so that
// user may still have them.
json::Object denied_among(std::initializer_list<std::string_view> wanted, int32_t allowed) {
  json::Array denied;
  for (int8_t operation = kFirstAclOperation; operation <= kLastAclOperation; ++operation) {
    const std::string name(acl_name(AclField::kOperation, operation));
    const bool is_known = allowed != kOperationsNotReported && (allowed != 0 || !name.ends_with("_CONFIGS"));
    if (is_known && (allowed & (1 << operation)) == 0 && std::ranges::find(wanted, name) != wanted.end())
      denied.emplace_back(name);
  }
  return {{"denied", std::move(denied)}};
}

Result<int32_t> request_group_operations(const Call& call, const std::string& id) {
  TRY_ASSIGN(const BrokerId coordinator, find_group_coordinator(call, id));
  int32_t allowed = kOperationsNotReported;
  const auto group = client::describe_any_kind(id, [&](auto request) -> Result<client::GroupInfo> {
    request.include_authorized_operations = true;
    TRY_ASSIGN(const auto reply, call.cluster.ask_broker(coordinator, request, kBrokerWait));
    if (reply->groups.empty()) return group_failure(id, ErrorCode::kGroupIdNotFound);
    allowed = reply->groups.front().authorized_operations;
    return client::read_group(reply->groups.front());
  });
  if (group) return allowed;
  if (group.error().code == ErrorCode::kTopicAuthorizationFailed) return kOperationsNotReported;
  return group_failure(id, group.error().code);
}

}  // namespace

Result<json::Object> get_cluster_permissions(const Call& call) {
  TRY_ASSIGN(
      const auto reply,
      call.cluster.ask(protocol::DescribeClusterRequest{.include_cluster_authorized_operations = true}));
  return denied_among({"ALTER", "DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"},
                      reply->cluster_authorized_operations);
}

Result<json::Object> get_topic_permissions(const Call& call) {
  TRY_ASSIGN(const std::string name, topic_parameter(call));
  protocol::MetadataRequest request;
  request.topics.emplace().emplace_back().name = name;
  request.include_topic_authorized_operations = true;
  TRY_ASSIGN(const auto reply, call.cluster.metadata(std::move(request)));
  int32_t allowed = kOperationsNotReported;
  for (const auto& topic : reply->topics)
    allowed = ErrorCode{topic.error_code} == ErrorCode::kTopicAuthorizationFailed
                  ? 0
                  : topic.topic_authorized_operations;
  return denied_among({"READ", "WRITE", "DELETE", "ALTER", "DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"},
                      allowed);
}

Result<json::Object> get_group_permissions(const Call& call) {
  TRY_ASSIGN(const std::string id, text_parameter(call, "id"));
  const auto allowed = request_group_operations(call, id);
  if (!allowed && allowed.error().code != ErrorCode::kGroupAuthorizationFailed)
    return std::unexpected(allowed.error());
  return denied_among({"READ", "DELETE", "DESCRIBE"}, allowed.value_or(0));
}

}  // namespace moldau::console
