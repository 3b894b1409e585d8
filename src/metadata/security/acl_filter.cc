#include "metadata/security/acl_filter.h"

#include <fmt/format.h>

#include <utility>

#include "base/quote.h"

namespace moldau {
namespace {

constexpr std::string_view kResourceTypes[] = {
    "UNKNOWN", "ANY", "TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"};
constexpr std::string_view kPatternTypes[] = {"UNKNOWN", "ANY", "MATCH", "LITERAL", "PREFIXED"};
constexpr std::string_view kOperations[] = {"UNKNOWN",
                                            "ANY",
                                            "ALL",
                                            "READ",
                                            "WRITE",
                                            "CREATE",
                                            "DELETE",
                                            "ALTER",
                                            "DESCRIBE",
                                            "CLUSTER_ACTION",
                                            "DESCRIBE_CONFIGS",
                                            "ALTER_CONFIGS",
                                            "IDEMPOTENT_WRITE",
                                            "CREATE_TOKENS",
                                            "DESCRIBE_TOKENS",
                                            "TWO_PHASE_COMMIT"};
constexpr std::string_view kPermissionTypes[] = {"UNKNOWN", "ANY", "DENY", "ALLOW"};

bool matches_pattern(const AclFilter& filter, const StandardAcl& acl) {
  if (filter.pattern_type != kAclPatternMatch)
    return (filter.pattern_type == kAclAny || filter.pattern_type == acl.pattern_type) &&
           (!filter.resource_name || *filter.resource_name == acl.resource_name);
  if (!filter.resource_name) return true;
  if (acl.pattern_type == kAclPatternPrefixed) return filter.resource_name->starts_with(acl.resource_name);
  return acl.resource_name == *filter.resource_name || acl.resource_name == "*";
}

}  // namespace

std::span<const std::string_view> acl_names(AclField field) {
  switch (field) {
    case AclField::kResourceType: return kResourceTypes;
    case AclField::kPatternType: return kPatternTypes;
    case AclField::kOperation: return kOperations;
    case AclField::kPermissionType: break;
  }
  return kPermissionTypes;
}

bool is_known(AclField field, int8_t number) {
  return number > kAclUnknown && std::cmp_less(number, acl_names(field).size());
}

std::string_view acl_name(AclField field, int8_t number) {
  return acl_names(field)[is_known(field, number) ? static_cast<uint8_t>(number) : 0];
}

std::string acl_text(const StandardAcl& acl) {
  return fmt::format("{} {} from {} to {} on {} {} {}",
                     acl_name(AclField::kPermissionType, acl.permission_type), quote(acl.principal),
                     quote(acl.host), acl_name(AclField::kOperation, acl.operation),
                     acl_name(AclField::kResourceType, acl.resource_type),
                     acl_name(AclField::kPatternType, acl.pattern_type), quote(acl.resource_name));
}

bool AclFilter::matches(const StandardAcl& acl) const {
  const auto selects = [](int8_t wanted, int8_t actual) { return wanted == kAclAny || wanted == actual; };
  return selects(resource_type, acl.resource_type) && selects(operation, acl.operation) &&
         selects(permission_type, acl.permission_type) && (!principal || *principal == acl.principal) &&
         (!host || *host == acl.host) && matches_pattern(*this, acl);
}

}  // namespace moldau
