// The terms of Kafka's ACLs, with the numbers of its protocol.
#pragma once
#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace moldau::authorizer {

enum class AclOperation : int8_t {
  kAll = 2,  // only in an ACL
  kRead = 3,
  kWrite = 4,
  kCreate = 5,
  kDelete = 6,
  kAlter = 7,
  kDescribe = 8,
  kClusterAction = 9,
  kDescribeConfigs = 10,
  kAlterConfigs = 11,
  kIdempotentWrite = 12,
  kCreateTokens = 13,
  kDescribeTokens = 14,
  kTwoPhaseCommit = 15,
};

enum class ResourceType : int8_t {
  kTopic = 2,
  kGroup = 3,
  kCluster = 4,
  kTransactionalId = 5,
  kDelegationToken = 6,
  kUser = 7,
};

inline constexpr std::string_view kClusterResource =
    "kafka-cluster";  // the name of the only cluster resource

// A set of operations: one bit for each, at its number. Responses carry it in this form (KIP-430).
using Operations = int32_t;

constexpr Operations bit(AclOperation operation) {
  return 1 << static_cast<int>(operation);
}
constexpr Operations bits(std::initializer_list<AclOperation> operations) {
  Operations all = 0;
  for (const AclOperation operation : operations) all |= bit(operation);
  return all;
}

inline constexpr Operations kAllOperations =
    (bit(AclOperation::kTwoPhaseCommit) << 1) - bit(AclOperation::kRead);
// The operations that a response can list for a resource.
inline constexpr Operations kTopicOperations =
    bits({AclOperation::kRead, AclOperation::kWrite, AclOperation::kCreate, AclOperation::kDelete,
          AclOperation::kAlter, AclOperation::kDescribe, AclOperation::kDescribeConfigs,
          AclOperation::kAlterConfigs});
inline constexpr Operations kGroupOperations =
    bits({AclOperation::kRead, AclOperation::kDelete, AclOperation::kDescribe, AclOperation::kDescribeConfigs,
          AclOperation::kAlterConfigs});
inline constexpr Operations kClusterOperations =
    bits({AclOperation::kCreate, AclOperation::kAlter, AclOperation::kDescribe, AclOperation::kClusterAction,
          AclOperation::kDescribeConfigs, AclOperation::kAlterConfigs, AclOperation::kIdempotentWrite});

// As kafka-acls writes them: DescribeConfigs, TransactionalId.
std::string_view name_of(AclOperation operation);
std::string_view name_of(ResourceType type);

}  // namespace moldau::authorizer
