#include "security/authorizer/acl.h"

#include <array>

namespace moldau::authorizer {

std::string_view name_of(AclOperation operation) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"All", "Read", "Write", "Create", "Delete", "Alter", "Describe", "ClusterAction", "DescribeConfigs",
       "AlterConfigs", "IdempotentWrite", "CreateTokens", "DescribeTokens", "TwoPhaseCommit"});
  return kNames.at(static_cast<size_t>(operation) - static_cast<size_t>(AclOperation::kAll));
}

std::string_view name_of(ResourceType type) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"});
  return kNames.at(static_cast<size_t>(type) - static_cast<size_t>(ResourceType::kTopic));
}

}  // namespace moldau::authorizer
