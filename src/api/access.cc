#include "api/access.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "api/audit/audited_call.h"
#include "api/authorization.h"
#include "base/quote.h"
#include "metadata/topic_names.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/envelope.h"
#include "security/audit/driver/audit_log.h"

namespace moldau::api {
namespace {

authorizer::Sender sender_of(const ports::Client& client) {
  return {client.principal.type, client.principal.name, client.address.host};
}

// Brokers consume and produce the remote log metadata with their inter-broker principal.
bool is_used_by_brokers(AclOperation operation, ResourceType type, std::string_view name) {
  using enum AclOperation;
  return type == ResourceType::kTopic && name == kRemoteLogMetadataTopic &&
         (operation == kRead || operation == kWrite || operation == kDescribe);
}

// Until the ACLs are loaded, the quorum's nodes must still reach each other: so early-start listeners serve super users.
bool admit_before_loading(const Services& services, Call& call, AccessRule rule) {
  const ports::Client& client = call.client();
  if (!services.authorization->starts_early(client.listener)) {
    call.close(fmt::format("the ACLs are not loaded yet, and the listener {} is not in early.start.listeners",
                           client.listener));
    return false;
  }
  const std::string principal = sender_of(client).requester().principal;
  if (rule.is_open() || services.authorization->decisions(call.lane()).authorizer().is_super_user(principal))
    return true;
  services.runtime.logger().limited(
      io::Level::kWarn, "authorizer",
      fmt::format("refused a {} request of {} from {}: the ACLs are not loaded yet. The principals of "
                  "controllers must be in super.users",
                  call.api().name, quote(principal), client.address.host));
  const protocol::ApiKey key = call.api().key;
  if (!call.from_envelope() && key != protocol::EnvelopeRequest::kApiKey) {
    call.refuse({ErrorCode::kUnknownServerError, "The authorizer has not loaded the ACLs yet."});
  } else {  // the broker that forwarded it tries again
    call.refuse({key == protocol::DescribeQuorumRequest::kApiKey ? ErrorCode::kNotLeaderOrFollower
                                                                 : ErrorCode::kNotController});
  }
  return false;
}

}  // namespace

authorizer::Operations Access::operations(ResourceType type, std::string_view name) const {
  if (!authorization_) return authorizer::kAllOperations;
  return authorization_->decisions(*lane_).decide(sender_of(*client_), type, name).allowed;
}

bool Access::check(AclOperation operation, ResourceType type, std::string_view name) const {
  ASSERT(lane_->inside());
  const authorizer::Sender sender = sender_of(*client_);
  const authorizer::Verdict verdict = authorization_->decisions(*lane_).decide(sender, type, name);
  if ((verdict.allowed & authorizer::bit(operation)) != 0) return true;
  const bool by_acl = (verdict.denied_by_acl & authorizer::bit(operation)) != 0;
  if (!by_acl && is_used_by_brokers(operation, type, name) &&
      allows_on_cluster_quietly(AclOperation::kClusterAction))
    return true;
  if (audit_)
    audit_->write_or_count(
        {audit::Kind::kDenial, actor_of(*client_, client_id_), std::string(api_->name),
         fmt::format("{}:{}", absl::AsciiStrToLower(std::string(authorizer::name_of(type))), name), "DENIED",
         audit::detail("operation", authorizer::name_of(operation))});
  authorization_->audit(*lane_, [&] {
    constexpr size_t kMaxLoggedName = 512;  // more than any topic's name, and than usual distinguished names
    return fmt::format("denied {} on {} {} to {} from {} in a {} request: {}", authorizer::name_of(operation),
                       authorizer::name_of(type), quote(name, kMaxLoggedName),
                       quote(sender.requester().principal, kMaxLoggedName), sender.host, api_->name,
                       by_acl ? "a DENY ACL applies" : "no ACL allows it");
  });
  return false;
}

bool Access::allows_on_any_topic(AclOperation operation) const {
  return !authorization_ || authorization_->decisions(*lane_).allows_on_any(sender_of(*client_), operation,
                                                                            ResourceType::kTopic);
}

Status Access::check_config(AclOperation operation, ConfigType type, std::string_view name) const {
  const ResourceType resource = type == ConfigType::kTopic   ? ResourceType::kTopic
                                : type == ConfigType::kGroup ? ResourceType::kGroup
                                                             : ResourceType::kCluster;
  if (allows(operation, resource, resource == ResourceType::kCluster ? kClusterResource : name)) return {};
  return std::unexpected(denial(resource));
}

std::vector<std::string> Access::take_denied(AclOperation operation, ResourceType type,
                                             std::vector<std::string_view>& names) const {
  std::vector<std::string> denied;
  std::erase_if(names, [&](std::string_view name) {
    if (allows(operation, type, name)) return false;
    denied.emplace_back(name);
    return true;
  });
  return denied;
}

int32_t Access::cluster_operations() const {
  if (!allows_on_cluster(AclOperation::kDescribe)) return 0;
  return operations(ResourceType::kCluster, kClusterResource) & authorizer::kClusterOperations;
}

std::shared_ptr<const TopicAccess> Access::topic_changes() const {
  using enum AclOperation;
  if (!authorization_) return nullptr;
  const auto on_cluster_or_topic = [this](AclOperation on_cluster, AclOperation on_topic) {
    return [access = *this, on_cluster, on_topic](std::string_view topic) {
      return access.allows_on_cluster_quietly(on_cluster) ||
             access.allows(on_topic, ResourceType::kTopic, topic);
    };
  };
  auto topics = std::make_shared<TopicAccess>();
  topics->create = on_cluster_or_topic(kCreate, kCreate);
  topics->remove = on_cluster_or_topic(kDelete, kDelete);
  topics->describe = on_cluster_or_topic(kDelete, kDescribe);  // only DeleteTopics asks
  topics->alter = [access = *this](std::string_view topic) {
    return access.allows(kAlter, ResourceType::kTopic, topic);
  };
  topics->restore = [access = *this](std::string_view /*topic*/) { return access.allows_on_cluster(kAlter); };
  topics->describe_configs = [access = *this](std::string_view topic) {
    return access.allows_quietly(kDescribeConfigs, ResourceType::kTopic, topic);
  };
  return topics;
}

std::shared_ptr<const TopicAccess> Access::visible_topics() const {
  if (!authorization_) return nullptr;
  auto topics = std::make_shared<TopicAccess>();
  topics->describe = [acls = authorization_->decisions(*lane_).snapshot(),
                      client = client_](std::string_view topic) {
    return (acls->decide(sender_of(*client).requester(), ResourceType::kTopic, topic).allowed &
            authorizer::bit(AclOperation::kDescribe)) != 0;
  };
  return topics;
}

Error denial(ResourceType type) {
  switch (type) {
    case ResourceType::kTopic: return {ErrorCode::kTopicAuthorizationFailed, "Topic authorization failed."};
    case ResourceType::kGroup: return {ErrorCode::kGroupAuthorizationFailed, "Group authorization failed."};
    case ResourceType::kTransactionalId:
      return {ErrorCode::kTransactionalIdAuthorizationFailed, "Transactional Id authorization failed."};
    default: return {ErrorCode::kClusterAuthorizationFailed, "Cluster authorization failed."};
  }
}

bool require(const Services& services, Call& call, AclOperation operation, ResourceType type,
             std::string_view name) {
  if (Access(services, call).allows(operation, type, name)) return true;
  call.refuse(denial(type));
  return false;
}

bool admit(const Services& services, Call& call, AccessRule rule) {
  if (!services.authorization->decisions(call.lane()).authorizer().is_loaded())
    return admit_before_loading(services, call, rule);
  const auto operation = rule.on_cluster();
  return !operation || require(services, call, *operation, ResourceType::kCluster, kClusterResource);
}

}  // namespace moldau::api
