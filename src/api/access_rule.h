// AccessRule: the permissions that a route needs, in the terms of Kafka's ACLs. Every route declares one: the type has no
// default, so a route without a rule does not compile. Without an authorizer every principal has every permission.
#pragma once
#include <array>
#include <initializer_list>
#include <optional>
#include <span>

#include "api/cluster/authorized_operations.h"

namespace moldau::api {

enum class ResourceType : int8_t {
  kTopic = 2,
  kGroup = 3,
  kCluster = 4,
  kTransactionalId = 5,
  kDelegationToken = 6,
  kUser = 7,
};

struct Permission {
  AclOperation operation;
  ResourceType resource_type;
  constexpr bool operator==(const Permission&) const = default;
};

class AccessRule {
 public:
  static constexpr AccessRule anyone() { return {}; }
  // The whole request needs this operation on the cluster.
  static constexpr AccessRule cluster(AclOperation operation) { return anyone().or_cluster(operation); }
  // Each resource that the request names, or that the response would list, needs the operation given for its type.
  static constexpr AccessRule each(std::initializer_list<Permission> permissions) {
    AccessRule rule;
    for (const Permission& permission : permissions) rule.per_resource_.at(rule.count_++) = permission;
    return rule;
  }
  // This operation on the cluster replaces the permissions for single resources.
  constexpr AccessRule or_cluster(AclOperation operation) const {
    AccessRule rule = *this;
    rule.on_cluster_ = operation;
    return rule;
  }

  constexpr std::optional<AclOperation> on_cluster() const { return on_cluster_; }
  constexpr std::span<const Permission> per_resource() const {
    return std::span(per_resource_).first(count_);
  }

 private:
  constexpr AccessRule() = default;

  std::optional<AclOperation> on_cluster_;
  std::array<Permission, 3> per_resource_{};
  size_t count_ = 0;
};

}  // namespace moldau::api
