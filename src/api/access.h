// Access: what the principal of one call may do, by the node's authorizer. Without an authorizer it may do everything.
// A cheap value that a handler makes when it needs one. Use it on the call's lane; it may outlive the call. Each check
// uses the ACLs of the lane's current image.
//
// A route whose rule is AccessRule::cluster(operation) needs no check in its handler: the dispatcher does it.
#pragma once
#include <string_view>

#include "api/access_rule.h"
#include "api/services.h"

namespace moldau::api {

class Access {
 public:
  Access(Services& services, const Call& call);

  bool has_authorizer() const;

  // For a resource that the request names. A denial is counted and written to the audit log.
  bool allows(AclOperation operation, ResourceType type, std::string_view name) const;
  bool allows_on_cluster(AclOperation operation) const;
  // For filtering what a response lists, and for a check that has an alternative. A denial leaves no trace.
  bool allows_quietly(AclOperation operation, ResourceType type, std::string_view name) const;
};

}  // namespace moldau::api
