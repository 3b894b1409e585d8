#include <algorithm>
#include <array>

#include "api/admin/alter_configs.h"
#include "api/admin/client_quotas.h"
#include "api/admin/delete_records.h"
#include "api/admin/describe_configs.h"
#include "api/admin/describe_log_dirs.h"
#include "api/admin/describe_producers.h"
#include "api/admin/list_config_resources.h"
#include "api/admin/reassignments.h"
#include "api/cluster/api_versions.h"
#include "api/cluster/describe_cluster.h"
#include "api/cluster/describe_quorum.h"
#include "api/cluster/describe_topic_partitions.h"
#include "api/cluster/envelope.h"
#include "api/cluster/metadata.h"
#include "api/cluster/metadata_fetch.h"
#include "api/cluster/voting.h"
#include "api/data/fetch.h"
#include "api/data/init_producer_id.h"
#include "api/data/offsets.h"
#include "api/data/produce.h"
#include "api/dispatcher.h"
#include "api/forward.h"
#include "api/groups/consumer_groups.h"
#include "api/groups/find_coordinator.h"
#include "api/groups/group_admin.h"
#include "api/groups/membership.h"
#include "api/groups/offset_commit.h"
#include "api/groups/offset_delete.h"
#include "api/groups/offset_fetch.h"
#include "api/security/acls.h"
#include "api/security/describe_scram.h"
#include "api/security/tokens.h"
#include "api/transactions/transactions.h"

namespace moldau::api {
namespace {

using protocol::ApiKey;

constexpr AccessRule on_config_resources(AclOperation operation) {
  return AccessRule::each({{operation, ResourceType::kTopic},
                           {operation, ResourceType::kGroup},
                           {operation, ResourceType::kCluster}});
}
constexpr AccessRule on_topics_or_cluster(AclOperation operation) {
  return AccessRule::each({{operation, ResourceType::kTopic}}).or_cluster(operation);
}

constexpr AccessRule kBetweenNodes = AccessRule::cluster(AclOperation::kClusterAction);
constexpr AccessRule kDescribesCluster = AccessRule::cluster(AclOperation::kDescribe);
constexpr AccessRule kAltersCluster = AccessRule::cluster(AclOperation::kAlter);
// The response has a topic's configurations only with DescribeConfigs on that topic.
constexpr AccessRule kCreatesTopics = on_topics_or_cluster(AclOperation::kCreate);
constexpr AccessRule kDeletesTopics = on_topics_or_cluster(AclOperation::kDelete);
constexpr AccessRule kDescribesConfigs = on_config_resources(AclOperation::kDescribeConfigs);
constexpr AccessRule kAltersConfigs = on_config_resources(AclOperation::kAlterConfigs);

// The handler, or the controller, checks the owner and the renewers.
constexpr AccessRule kUsesTokens = AccessRule::each({{AclOperation::kCreateTokens, ResourceType::kUser}});

constexpr auto broker_routes() {
  using enum AclOperation;
  using enum ResourceType;
  return std::to_array<Route>({
      {ApiKey::kProduce, handle_produce, AccessRule::each({{kWrite, kTransactionalId}, {kWrite, kTopic}}),
       true},
      // A follower needs ClusterAction and a consumer needs Read. Here, neither replaces the other.
      {ApiKey::kFetch, handle_fetch, AccessRule::each({{kRead, kTopic}}).or_cluster(kClusterAction)},
      {ApiKey::kListOffsets, handle_list_offsets, AccessRule::each({{kDescribe, kTopic}})},
      // Automatic creation also needs the rule of CreateTopics.
      {ApiKey::kMetadata, handle_metadata, AccessRule::each({{kDescribe, kTopic}})},
      {ApiKey::kOffsetCommit, handle_offset_commit, AccessRule::each({{kRead, kGroup}, {kRead, kTopic}})},
      {ApiKey::kOffsetFetch, handle_offset_fetch,
       AccessRule::each({{kDescribe, kGroup}, {kDescribe, kTopic}})},
      // ClusterAction is for the keys of share groups.
      {ApiKey::kFindCoordinator, handle_find_coordinator,
       AccessRule::each({{kDescribe, kGroup}, {kDescribe, kTransactionalId}, {kClusterAction, kCluster}})},
      {ApiKey::kJoinGroup, handle_join_group, AccessRule::each({{kRead, kGroup}})},
      {ApiKey::kHeartbeat, handle_heartbeat, AccessRule::each({{kRead, kGroup}})},
      {ApiKey::kLeaveGroup, handle_leave_group, AccessRule::each({{kRead, kGroup}})},
      {ApiKey::kSyncGroup, handle_sync_group, AccessRule::each({{kRead, kGroup}})},
      {ApiKey::kDescribeGroups, handle_describe_groups, AccessRule::each({{kDescribe, kGroup}})},
      {ApiKey::kListGroups, handle_list_groups,
       AccessRule::each({{kDescribe, kGroup}}).or_cluster(kDescribe)},
      {ApiKey::kApiVersions, handle_broker_api_versions, AccessRule::anyone()},
      {ApiKey::kCreateTopics, handle_timed_controller_command, kCreatesTopics},
      {ApiKey::kDeleteTopics, handle_timed_controller_command, kDeletesTopics},
      {ApiKey::kDeleteRecords, handle_delete_records, AccessRule::each({{kDelete, kTopic}})},
      // IdempotentWrite is for a producer without a transactional id; Write on any topic replaces it.
      {ApiKey::kInitProducerId, handle_init_producer_id,
       AccessRule::each({{kWrite, kTransactionalId}, {kIdempotentWrite, kCluster}})},
      {ApiKey::kOffsetForLeaderEpoch, handle_offset_for_leader_epoch,
       AccessRule::each({{kDescribe, kTopic}}).or_cluster(kClusterAction)},
      // From version 4 on, the sender is a broker and needs ClusterAction.
      {ApiKey::kAddPartitionsToTxn, handle_add_partitions_to_txn,
       AccessRule::each({{kWrite, kTransactionalId}, {kWrite, kTopic}}).or_cluster(kClusterAction)},
      {ApiKey::kAddOffsetsToTxn, handle_add_offsets_to_txn,
       AccessRule::each({{kWrite, kTransactionalId}, {kRead, kGroup}})},
      {ApiKey::kEndTxn, handle_end_txn, AccessRule::each({{kWrite, kTransactionalId}})},
      // Alter is for administrators who abort a hanging transaction.
      {ApiKey::kWriteTxnMarkers, handle_write_txn_markers,
       AccessRule::each({{kAlter, kCluster}}).or_cluster(kClusterAction)},
      {ApiKey::kTxnOffsetCommit, handle_txn_offset_commit,
       AccessRule::each({{kWrite, kTransactionalId}, {kRead, kGroup}, {kRead, kTopic}})},
      {ApiKey::kDescribeAcls, handle_describe_acls, kDescribesCluster},
      {ApiKey::kCreateAcls, handle_create_acls, kAltersCluster},
      {ApiKey::kDeleteAcls, handle_delete_acls, kAltersCluster},
      {ApiKey::kDescribeConfigs, handle_describe_configs, kDescribesConfigs},
      {ApiKey::kAlterConfigs, handle_alter_configs, kAltersConfigs},
      {ApiKey::kAlterReplicaLogDirs, handle_alter_replica_log_dirs, kAltersCluster},
      {ApiKey::kDescribeLogDirs, handle_describe_log_dirs, kDescribesCluster},
      {ApiKey::kCreatePartitions, handle_timed_controller_command, AccessRule::each({{kAlter, kTopic}})},
      {ApiKey::kCreateDelegationToken, handle_create_delegation_token, kUsesTokens},
      {ApiKey::kRenewDelegationToken, handle_renew_delegation_token, kUsesTokens},
      {ApiKey::kExpireDelegationToken, handle_expire_delegation_token, kUsesTokens},
      {ApiKey::kDescribeDelegationToken, handle_describe_delegation_token, kUsesTokens},
      {ApiKey::kDeleteGroups, handle_delete_groups, AccessRule::each({{kDelete, kGroup}})},
      {ApiKey::kElectLeaders, handle_timed_controller_command, kAltersCluster},
      {ApiKey::kIncrementalAlterConfigs, handle_incremental_alter_configs, kAltersConfigs},
      {ApiKey::kAlterPartitionReassignments, handle_timed_controller_command, kAltersCluster},
      {ApiKey::kListPartitionReassignments, handle_list_partition_reassignments, kDescribesCluster},
      {ApiKey::kOffsetDelete, handle_offset_delete, AccessRule::each({{kDelete, kGroup}, {kRead, kTopic}})},
      {ApiKey::kDescribeClientQuotas, handle_describe_client_quotas, AccessRule::cluster(kDescribeConfigs)},
      {ApiKey::kAlterClientQuotas, handle_controller_command, AccessRule::cluster(kAlterConfigs)},
      {ApiKey::kDescribeUserScramCredentials, handle_describe_user_scram_credentials, kDescribesCluster},
      {ApiKey::kAlterUserScramCredentials, handle_controller_command, kAltersCluster},
      {ApiKey::kDescribeQuorum, handle_describe_quorum, kDescribesCluster},
      {ApiKey::kUpdateFeatures, handle_controller_command, kAltersCluster},
      {ApiKey::kDescribeCluster, handle_broker_describe_cluster, AccessRule::anyone()},
      {ApiKey::kDescribeProducers, handle_describe_producers, AccessRule::each({{kRead, kTopic}})},
      {ApiKey::kUnregisterBroker, handle_controller_command, kAltersCluster},
      {ApiKey::kDescribeTransactions, handle_describe_transactions,
       AccessRule::each({{kDescribe, kTransactionalId}, {kDescribe, kTopic}})},
      {ApiKey::kListTransactions, handle_list_transactions,
       AccessRule::each({{kDescribe, kTransactionalId}})},
      {ApiKey::kConsumerGroupHeartbeat, handle_consumer_group_heartbeat,
       AccessRule::each({{kRead, kGroup}, {kDescribe, kTopic}})},
      {ApiKey::kConsumerGroupDescribe, handle_consumer_group_describe,
       AccessRule::each({{kDescribe, kGroup}, {kDescribe, kTopic}})},
      {ApiKey::kListConfigResources, handle_list_config_resources, AccessRule::cluster(kDescribeConfigs)},
      {ApiKey::kDescribeTopicPartitions, handle_describe_topic_partitions,
       AccessRule::each({{kDescribe, kTopic}})},
      {ApiKey::kAddRaftVoter, handle_controller_command, kAltersCluster},
      {ApiKey::kRemoveRaftVoter, handle_controller_command, kAltersCluster},
      {ApiKey::kUnregisterController, handle_controller_command, kAltersCluster},
  });
}

constexpr auto controller_routes() {
  using enum AclOperation;
  using enum ResourceType;
  return std::to_array<Route>({
      {ApiKey::kFetch, handle_metadata_fetch, kBetweenNodes},
      {ApiKey::kApiVersions, handle_controller_api_versions, AccessRule::anyone()},
      {ApiKey::kCreateTopics, handle_timed_controller_command, kCreatesTopics},
      {ApiKey::kDeleteTopics, handle_timed_controller_command, kDeletesTopics},
      {ApiKey::kDescribeAcls, handle_describe_acls, kDescribesCluster},
      {ApiKey::kCreateAcls, handle_create_acls, kAltersCluster},
      {ApiKey::kDeleteAcls, handle_delete_acls, kAltersCluster},
      {ApiKey::kDescribeConfigs, handle_describe_configs, kDescribesConfigs},
      {ApiKey::kAlterConfigs, handle_alter_configs, kAltersConfigs},
      {ApiKey::kCreatePartitions, handle_timed_controller_command, AccessRule::each({{kAlter, kTopic}})},
      {ApiKey::kCreateDelegationToken, handle_create_delegation_token, kUsesTokens},
      {ApiKey::kRenewDelegationToken, handle_renew_delegation_token, kUsesTokens},
      {ApiKey::kExpireDelegationToken, handle_expire_delegation_token, kUsesTokens},
      {ApiKey::kElectLeaders, handle_timed_controller_command, kAltersCluster},
      // A controller's loggers need ClusterAction instead.
      {ApiKey::kIncrementalAlterConfigs, handle_incremental_alter_configs, kAltersConfigs},
      {ApiKey::kAlterPartitionReassignments, handle_timed_controller_command, kAltersCluster},
      {ApiKey::kListPartitionReassignments, handle_list_partition_reassignments, kDescribesCluster},
      {ApiKey::kAlterClientQuotas, handle_controller_command, AccessRule::cluster(kAlterConfigs)},
      {ApiKey::kAlterUserScramCredentials, handle_controller_command, kAltersCluster},
      {ApiKey::kVote, handle_vote, kBetweenNodes},
      {ApiKey::kBeginQuorumEpoch, handle_begin_quorum_epoch, kBetweenNodes},
      {ApiKey::kEndQuorumEpoch, handle_end_quorum_epoch, kBetweenNodes},
      {ApiKey::kDescribeQuorum, handle_describe_quorum, kDescribesCluster},
      {ApiKey::kAlterPartition, handle_controller_command, kBetweenNodes},
      {ApiKey::kUpdateFeatures, handle_controller_command, kAltersCluster},
      {ApiKey::kEnvelope, handle_envelope, kBetweenNodes},
      {ApiKey::kFetchSnapshot, handle_fetch_snapshot, kBetweenNodes},
      {ApiKey::kDescribeCluster, handle_controller_describe_cluster, kAltersCluster},
      {ApiKey::kBrokerRegistration, handle_controller_command, kBetweenNodes},
      {ApiKey::kBrokerHeartbeat, handle_controller_command, kBetweenNodes},
      {ApiKey::kUnregisterBroker, handle_controller_command, kAltersCluster},
      {ApiKey::kAllocateProducerIds, handle_controller_command, kBetweenNodes},
      {ApiKey::kControllerRegistration, handle_controller_command, kBetweenNodes},
      {ApiKey::kAssignReplicasToDirs, handle_controller_command, kBetweenNodes},
      {ApiKey::kAddRaftVoter, handle_controller_command, kAltersCluster},
      {ApiKey::kRemoveRaftVoter, handle_controller_command, kAltersCluster},
      {ApiKey::kUpdateRaftVoter, handle_update_raft_voter, kBetweenNodes},
      {ApiKey::kUnregisterController, handle_controller_command, kAltersCluster},
  });
}

constexpr auto kBroker = broker_routes();
constexpr auto kController = controller_routes();
static_assert(std::ranges::is_sorted(kBroker, {}, &Route::key));
static_assert(std::ranges::is_sorted(kController, {}, &Route::key));

}  // namespace

std::span<const Route> routes(protocol::ListenerKind kind) {
  if (kind == protocol::ListenerKind::kBroker) return kBroker;
  return kController;
}

}  // namespace moldau::api
