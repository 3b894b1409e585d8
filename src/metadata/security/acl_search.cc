#include "metadata/security/acl_search.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

namespace moldau {
namespace {

// MATCH looks up every prefix of its name, which costs the square of the length.
constexpr size_t kMaxMatchedNameBytes = 255;

using AclResources = std::set<std::pair<int8_t, std::string_view>>;

// None if a filter has no name, or if one pass over all ACLs is cheaper.
std::optional<AclResources> resources_to_look_up(std::span<const AclFilter> filters, size_t acl_count) {
  AclResources resources;
  size_t lookups = 0;
  for (const AclFilter& filter : filters) {
    if (!filter.resource_name) return std::nullopt;
    const std::string_view name = *filter.resource_name;
    std::vector<std::string_view> names{name};
    if (filter.pattern_type == kAclPatternMatch) {
      if (name.size() > kMaxMatchedNameBytes) return std::nullopt;
      names.emplace_back("*");
      for (size_t size = 0; size < name.size(); ++size) names.push_back(name.substr(0, size));
    }
    for (int8_t type = kAclAny + 1; is_known(AclField::kResourceType, type); ++type) {
      if (filter.resource_type != kAclAny && filter.resource_type != type) continue;
      lookups += names.size();
      if (lookups > acl_count) return std::nullopt;
      for (const std::string_view candidate : names) resources.emplace(type, candidate);
    }
  }
  return resources;
}

}  // namespace

void for_each_candidate_acl(const SecurityImage& security, std::span<const AclFilter> filters,
                            const AclLookup& lookup, const AclVisitor& visit) {
  const auto resources = resources_to_look_up(filters, security.acls.size());
  if (!resources) return security.acls.for_each(visit);
  std::vector<Uuid> ids;
  for (const auto& [type, name] : *resources) lookup(type, name, ids);
  std::ranges::sort(ids);
  for (const Uuid& id : ids) visit(id, *security.acls.find(id));
}

}  // namespace moldau
