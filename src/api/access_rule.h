// AccessRule: how a route's requests are authorized. Every route has one: the type has no default, so a route without a rule
// does not compile. tests/wire/cases_acl_matrix.py compares each route's checks with Kafka's, and fails for a route that it lacks.
#pragma once
#include <optional>

#include "security/authorizer/acl.h"

namespace moldau::api {

using authorizer::AclOperation;
using authorizer::kClusterResource;
using authorizer::ResourceType;

class AccessRule {
 public:
  // No check. Such a request is also served before the ACLs are loaded.
  static constexpr AccessRule anyone() { return {true, std::nullopt}; }
  // The whole request needs this operation on the cluster. The dispatcher checks it.
  static constexpr AccessRule cluster(AclOperation operation) { return {false, operation}; }
  // The checks depend on the request's content. The handler makes them with api/access.h.
  static constexpr AccessRule in_handler() { return {false, std::nullopt}; }

  constexpr bool is_open() const { return open_; }
  constexpr std::optional<AclOperation> on_cluster() const { return on_cluster_; }
  constexpr bool operator==(const AccessRule&) const = default;

 private:
  constexpr AccessRule(bool open, std::optional<AclOperation> on_cluster)
      : open_(open), on_cluster_(on_cluster) {}

  bool open_;
  std::optional<AclOperation> on_cluster_;
};

}  // namespace moldau::api
