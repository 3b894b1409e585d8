// Reads and changes ACLs (KIP-140).
#pragma once
#include <set>

#include "client/cluster.h"
#include "metadata/security/acl_filter.h"
#include "security/authorizer/authorizer.h"

namespace moldau::client {

using AclSet = std::set<StandardAcl>;

AclFilter exact_filter(const StandardAcl& acl);  // points into `acl`
Result<AclSet> find_acls(Cluster& cluster, const std::vector<AclFilter>& filters);

struct AclChanges {
  AclSet done;
  std::vector<Error> failures;
};
// Both wait briefly until the broker shows the change.
Result<AclChanges> create_acls(Cluster& cluster, const std::vector<StandardAcl>& acls);
Result<AclChanges> delete_acls(Cluster& cluster, const std::vector<AclFilter>& filters);

struct AccessDecision {
  authorizer::Reason reason;
  AclSet acls;  // those that decide
};
// What the broker's authorizer would decide. `access` has one principal, host, operation and resource.
// UNSUPPORTED_VERSION: the broker ignored the check.
Result<AccessDecision> check_access(Cluster& cluster, BrokerId broker, const AclFilter& access);

}  // namespace moldau::client
