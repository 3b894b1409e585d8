// Finds the ACLs that filters may match, without visiting all ACLs if each filter names a resource.
#pragma once
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "metadata/security/acl_filter.h"

namespace moldau {

// Appends the ids of the ACLs that have exactly this resource type and name, with any pattern type.
using AclLookup = std::function<void(int8_t type, std::string_view name, std::vector<Uuid>& ids)>;
using AclVisitor = std::function<void(const Uuid& id, const StandardAcl& acl)>;

// Visits at least the ACLs that match a filter, each once, in the order of their ids. `lookup` is an index of these ACLs.
void for_each_candidate_acl(const SecurityImage& security, std::span<const AclFilter> filters,
                            const AclLookup& lookup, const AclVisitor& visit);

}  // namespace moldau
