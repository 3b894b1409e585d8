// AclSelection: the options of `moldau acl`, and the ACLs or filters that they stand for. No I/O.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"
#include "metadata/security/acl_filter.h"

namespace moldau::cli {

struct AclSelection {
  using Names = std::vector<std::string>;

  Names topics, groups, transactional_ids, delegation_tokens, user_principals;
  bool cluster = false;
  std::string pattern_type = "literal";
  Names allow_principals, deny_principals, allow_hosts, deny_hosts, operations;
  Names principals;  // only `list` has them
  bool producer = false, consumer = false, idempotent = false;
};

// Errors are INVALID_REQUEST, and name the options. The filters point into the selection.
Result<std::vector<StandardAcl>> acls_to_add(const AclSelection& selection);
// What the same options would add. Without a principal: all ACLs of the resources, or those with the given operations.
Result<std::vector<AclFilter>> filters_to_remove(const AclSelection& selection);
// Without a resource: the ACLs of all resources.
Result<std::vector<AclFilter>> filters_to_list(const AclSelection& selection);

}  // namespace moldau::cli
