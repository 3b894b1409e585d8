// Access: what the principal of one call may do, by the node's authorizer. Without an authorizer it may do everything.
// A cheap value that a handler makes when it needs one. Use it on the call's lane; it may outlive the call. Each check
// uses the lane's current ACLs.
//
// A route whose rule is AccessRule::cluster(operation) needs no check in its handler: the dispatcher does it.
#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/access_rule.h"
#include "api/services.h"
#include "metadata/topic_access.h"

namespace moldau::api {

class Access {
 public:
  Access(const Services& services, const Call& call) : Access(services, call, call.lane()) {}
  // For use on another lane than the call's.
  Access(const Services& services, const Call& call, io::Lane& lane)
      : authorization_(services.authorization), audit_(services.audit), lane_(&lane), api_(&call.api()) {
    if (authorization_) client_ = call.shared_client(), client_id_ = call.client_id();
  }

  bool has_authorizer() const { return authorization_ != nullptr; }

  // For a resource that the request names. A denial is counted and written to the audit log.
  bool allows(AclOperation operation, ResourceType type, std::string_view name) const {
    return !authorization_ || check(operation, type, name);
  }
  bool allows_on_cluster(AclOperation operation) const {
    return allows(operation, ResourceType::kCluster, kClusterResource);
  }
  // For filtering what a response lists, and for a check that has an alternative. A denial leaves no trace.
  bool allows_quietly(AclOperation operation, ResourceType type, std::string_view name) const {
    return (operations(type, name) & authorizer::bit(operation)) != 0;
  }
  bool allows_on_cluster_quietly(AclOperation operation) const {
    return allows_quietly(operation, ResourceType::kCluster, kClusterResource);
  }
  // Whether the operation is allowed on at least one topic, existing or not.
  bool allows_on_any_topic(AclOperation operation) const;
  // As allows(), for the resource of a configuration request. The error is that of the resource's type.
  Status check_config(AclOperation operation, ConfigType type, std::string_view name) const;
  // Removes from `names` those on which allows() fails, and returns them.
  std::vector<std::string> take_denied(AclOperation operation, ResourceType type,
                                       std::vector<std::string_view>& names) const;

  // The authorized operations of responses (KIP-430).
  int32_t topic_operations(std::string_view topic) const {
    return operations(ResourceType::kTopic, topic) & authorizer::kTopicOperations;
  }
  int32_t group_operations(std::string_view group) const {
    return operations(ResourceType::kGroup, group) & authorizer::kGroupOperations;
  }
  int32_t cluster_operations() const;  // none without Describe

  // For RequestContext::topic_access; null without an authorizer.
  // The checks of CreateTopics, DeleteTopics and CreatePartitions. They run on this access's lane.
  std::shared_ptr<const TopicAccess> topic_changes() const;
  // Only `describe`, by the ACLs of this moment. It runs on any lane.
  std::shared_ptr<const TopicAccess> visible_topics() const;

 private:
  bool check(AclOperation operation, ResourceType type, std::string_view name) const;
  authorizer::Operations operations(ResourceType type, std::string_view name) const;

  Authorization* authorization_;
  audit::AuditLog* audit_;
  io::Lane* lane_;
  const protocol::ApiInfo* api_;
  std::shared_ptr<const ports::Client> client_;  // null without an authorizer
  std::string client_id_;
};

// The error of a denial on a topic, a group, the cluster or a transactional id, with Kafka's message.
Error denial(ResourceType type);

// For a check on which the whole request depends. If it fails, the call gets the API's error response and the result is false.
// The call has its frame.
bool require(const Services& services, Call& call, AclOperation operation, ResourceType type,
             std::string_view name);

// The dispatcher's check of a route's rule. If the result is false, the call has been refused.
bool admit(const Services& services, Call& call, AccessRule rule);

}  // namespace moldau::api
