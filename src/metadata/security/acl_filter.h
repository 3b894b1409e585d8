// AclFilter: selects ACLs for DescribeAcls and DeleteAcls (KIP-140, KIP-290). Also Kafka's names for the numbers in an ACL.
#pragma once
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "metadata/security_image.h"

namespace moldau {

inline constexpr int8_t kAclUnknown = 0;  // of any field; also stands for a number that Kafka 4.4 lacks
inline constexpr int8_t kAclAny = 1;      // of any field, in filters only
inline constexpr int8_t kAclPatternMatch = 2, kAclPatternLiteral = 3, kAclPatternPrefixed = 4;
inline constexpr int8_t kAclResourceCluster = 4;
inline constexpr std::string_view kAclClusterName = "kafka-cluster";

enum class AclField : uint8_t { kResourceType, kPatternType, kOperation, kPermissionType };

std::span<const std::string_view> acl_names(AclField field);  // by number, as in TRANSACTIONAL_ID
std::string_view acl_name(AclField field, int8_t number);
bool is_known(AclField field, int8_t number);

// For a log line: ALLOW "User:alice" from "*" to READ on TOPIC LITERAL "orders"
std::string acl_text(const StandardAcl& acl);

struct AclFilter {
  int8_t resource_type = kAclAny;
  std::optional<std::string_view> resource_name;
  int8_t pattern_type = kAclAny;
  std::optional<std::string_view> principal;
  std::optional<std::string_view> host;
  int8_t operation = kAclAny;
  int8_t permission_type = kAclAny;

  // From a DescribeAcls request, or one filter of a DeleteAcls request.
  template <class Fields>
  static AclFilter of(const Fields& f) {
    return {f.resource_type_filter, f.resource_name_filter, f.pattern_type_filter,
            f.principal_filter,     f.host_filter,          f.operation,
            f.permission_type};
  }

  bool matches(const StandardAcl& acl) const;
  // It matches only ACLs that have exactly its resource name.
  bool needs_equal_name() const { return resource_name && pattern_type != kAclPatternMatch; }
};

}  // namespace moldau
