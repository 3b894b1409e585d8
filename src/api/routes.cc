#include <algorithm>
#include <array>

#include "api/admin/alter_configs.h"
#include "api/admin/call_registry.h"
#include "api/admin/client_quotas.h"
#include "api/admin/delete_records.h"
#include "api/admin/describe_configs.h"
#include "api/admin/describe_log_dirs.h"
#include "api/admin/describe_mirror.h"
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
#include "api/cluster/telemetry.h"
#include "api/cluster/voting.h"
#include "api/data/fetch.h"
#include "api/data/init_producer_id.h"
#include "api/data/offsets.h"
#include "api/data/produce.h"
#include "api/delivery/share_fetch.h"
#include "api/dispatcher.h"
#include "api/forward.h"
#include "api/groups/consumer_groups.h"
#include "api/groups/find_coordinator.h"
#include "api/groups/group_admin.h"
#include "api/groups/membership.h"
#include "api/groups/offset_commit.h"
#include "api/groups/offset_delete.h"
#include "api/groups/offset_fetch.h"
#include "api/groups/share_groups.h"
#include "api/groups/streams_groups.h"
#include "api/security/acls.h"
#include "api/security/describe_scram.h"
#include "api/security/sasl.h"
#include "api/security/tokens.h"
#include "api/share_state/share_state.h"
#include "api/transactions/transactions.h"

namespace moldau::api {
namespace {

using protocol::ApiKey;

constexpr AccessRule kInHandler = AccessRule::in_handler();
constexpr AccessRule kBetweenNodes = AccessRule::cluster(AclOperation::kClusterAction);
constexpr AccessRule kDescribesCluster = AccessRule::cluster(AclOperation::kDescribe);
constexpr AccessRule kAltersCluster = AccessRule::cluster(AclOperation::kAlter);
// The planner checks each topic, with the RequestContext::topic_access that submit_to_controller() sets.
constexpr AccessRule kInPlanner = AccessRule::in_handler();

constexpr auto broker_routes() {
  using enum AclOperation;
  return std::to_array<Route>({
      {ApiKey::kProduce, handle_produce, kInHandler, true},
      {ApiKey::kFetch, handle_fetch, kInHandler},
      {ApiKey::kListOffsets, handle_list_offsets, kInHandler},
      {ApiKey::kMetadata, handle_metadata, kInHandler},
      {ApiKey::kOffsetCommit, handle_offset_commit, kInHandler},
      {ApiKey::kOffsetFetch, handle_offset_fetch, kInHandler},
      {ApiKey::kFindCoordinator, handle_find_coordinator, kInHandler},
      {ApiKey::kJoinGroup, handle_join_group, kInHandler},
      {ApiKey::kHeartbeat, handle_heartbeat, kInHandler},
      {ApiKey::kLeaveGroup, handle_leave_group, kInHandler},
      {ApiKey::kSyncGroup, handle_sync_group, kInHandler},
      {ApiKey::kDescribeGroups, handle_describe_groups, kInHandler},
      {ApiKey::kListGroups, handle_list_groups, kInHandler},
      {ApiKey::kSaslHandshake, handle_sasl_handshake, AccessRule::anyone()},
      {ApiKey::kApiVersions, handle_broker_api_versions, AccessRule::anyone()},
      {ApiKey::kCreateTopics, handle_timed_controller_command, kInPlanner},
      {ApiKey::kDeleteTopics, handle_timed_controller_command, kInPlanner},
      {ApiKey::kDeleteRecords, handle_delete_records, kInHandler},
      {ApiKey::kInitProducerId, handle_init_producer_id, kInHandler},
      {ApiKey::kOffsetForLeaderEpoch, handle_offset_for_leader_epoch, kInHandler},
      {ApiKey::kAddPartitionsToTxn, handle_add_partitions_to_txn, kInHandler},
      {ApiKey::kAddOffsetsToTxn, handle_add_offsets_to_txn, kInHandler},
      {ApiKey::kEndTxn, handle_end_txn, kInHandler},
      {ApiKey::kWriteTxnMarkers, handle_write_txn_markers, kInHandler},
      {ApiKey::kTxnOffsetCommit, handle_txn_offset_commit, kInHandler},
      {ApiKey::kDescribeAcls, handle_describe_acls, kDescribesCluster},
      {ApiKey::kCreateAcls, handle_create_acls, kAltersCluster},
      {ApiKey::kDeleteAcls, handle_delete_acls, kAltersCluster},
      {ApiKey::kDescribeConfigs, handle_describe_configs, kInHandler},
      {ApiKey::kAlterConfigs, handle_alter_configs, kInHandler},
      {ApiKey::kAlterReplicaLogDirs, handle_alter_replica_log_dirs, kAltersCluster},
      {ApiKey::kDescribeLogDirs, handle_describe_log_dirs, kDescribesCluster},
      {ApiKey::kSaslAuthenticate, handle_sasl_authenticate, AccessRule::anyone()},
      {ApiKey::kCreatePartitions, handle_timed_controller_command, kInPlanner},
      {ApiKey::kCreateDelegationToken, handle_create_delegation_token, kInHandler},
      {ApiKey::kRenewDelegationToken, handle_renew_delegation_token, kInHandler},
      {ApiKey::kExpireDelegationToken, handle_expire_delegation_token, kInHandler},
      {ApiKey::kDescribeDelegationToken, handle_describe_delegation_token, kInHandler},
      {ApiKey::kDeleteGroups, handle_delete_groups, kInHandler},
      {ApiKey::kElectLeaders, handle_timed_controller_command, kAltersCluster},
      {ApiKey::kIncrementalAlterConfigs, handle_incremental_alter_configs, kInHandler},
      {ApiKey::kAlterPartitionReassignments, handle_timed_controller_command, kAltersCluster},
      {ApiKey::kListPartitionReassignments, handle_list_partition_reassignments, kDescribesCluster},
      {ApiKey::kOffsetDelete, handle_offset_delete, kInHandler},
      {ApiKey::kDescribeClientQuotas, handle_describe_client_quotas, AccessRule::cluster(kDescribeConfigs)},
      {ApiKey::kAlterClientQuotas, handle_controller_command, AccessRule::cluster(kAlterConfigs)},
      {ApiKey::kDescribeUserScramCredentials, handle_describe_user_scram_credentials, kDescribesCluster},
      {ApiKey::kAlterUserScramCredentials, handle_controller_command, kAltersCluster},
      {ApiKey::kDescribeQuorum, handle_describe_quorum, kDescribesCluster},
      {ApiKey::kUpdateFeatures, handle_controller_command, kAltersCluster},
      {ApiKey::kDescribeCluster, handle_broker_describe_cluster, kInHandler},
      {ApiKey::kDescribeProducers, handle_describe_producers, kInHandler},
      {ApiKey::kUnregisterBroker, handle_controller_command, kAltersCluster},
      {ApiKey::kDescribeTransactions, handle_describe_transactions, kInHandler},
      {ApiKey::kListTransactions, handle_list_transactions, kInHandler},
      {ApiKey::kConsumerGroupHeartbeat, handle_consumer_group_heartbeat, kInHandler},
      {ApiKey::kConsumerGroupDescribe, handle_consumer_group_describe, kInHandler},
      {ApiKey::kGetTelemetrySubscriptions, handle_get_telemetry_subscriptions, kInHandler},
      {ApiKey::kPushTelemetry, handle_push_telemetry, kInHandler},
      {ApiKey::kListConfigResources, handle_list_config_resources, AccessRule::cluster(kDescribeConfigs)},
      {ApiKey::kDescribeTopicPartitions, handle_describe_topic_partitions, kInHandler},
      {ApiKey::kShareGroupHeartbeat, handle_share_group_heartbeat, kInHandler},
      {ApiKey::kShareGroupDescribe, handle_share_group_describe, kInHandler},
      {ApiKey::kShareFetch, handle_share_fetch, kInHandler},
      {ApiKey::kShareAcknowledge, handle_share_acknowledge, kInHandler},
      {ApiKey::kAddRaftVoter, handle_controller_command, kAltersCluster},
      {ApiKey::kRemoveRaftVoter, handle_controller_command, kAltersCluster},
      {ApiKey::kInitializeShareGroupState, handle_initialize_share_group_state, kBetweenNodes},
      {ApiKey::kReadShareGroupState, handle_read_share_group_state, kBetweenNodes},
      {ApiKey::kWriteShareGroupState, handle_write_share_group_state, kBetweenNodes, true},
      {ApiKey::kDeleteShareGroupState, handle_delete_share_group_state, kBetweenNodes},
      {ApiKey::kReadShareGroupStateSummary, handle_read_share_group_state_summary, kBetweenNodes},
      {ApiKey::kStreamsGroupHeartbeat, handle_streams_group_heartbeat, kInHandler},
      {ApiKey::kStreamsGroupDescribe, handle_streams_group_describe, kInHandler},
      {ApiKey::kDescribeShareGroupOffsets, handle_describe_share_group_offsets, kInHandler},
      {ApiKey::kAlterShareGroupOffsets, handle_alter_share_group_offsets, kInHandler},
      {ApiKey::kDeleteShareGroupOffsets, handle_delete_share_group_offsets, kInHandler},
      {ApiKey::kStreamsGroupTopologyDescriptionUpdate, handle_streams_description_update, kInHandler},
      {ApiKey::kUnregisterController, handle_controller_command, kAltersCluster},
      {ApiKey::kAlterMirror, handle_controller_command, kAltersCluster},
      {ApiKey::kDescribeMirror, handle_describe_mirror, kInHandler},
      {ApiKey::kCallRegistry, handle_call_registry, kInHandler, true},
  });
}

constexpr auto controller_routes() {
  using enum AclOperation;
  return std::to_array<Route>({
      {ApiKey::kFetch, handle_metadata_fetch, kBetweenNodes},
      {ApiKey::kSaslHandshake, handle_sasl_handshake, AccessRule::anyone()},
      {ApiKey::kApiVersions, handle_controller_api_versions, AccessRule::anyone()},
      {ApiKey::kCreateTopics, handle_timed_controller_command, kInPlanner},
      {ApiKey::kDeleteTopics, handle_timed_controller_command, kInPlanner},
      {ApiKey::kDescribeAcls, handle_describe_acls, kDescribesCluster},
      {ApiKey::kCreateAcls, handle_create_acls, kAltersCluster},
      {ApiKey::kDeleteAcls, handle_delete_acls, kAltersCluster},
      {ApiKey::kDescribeConfigs, handle_describe_configs, kInHandler},
      {ApiKey::kAlterConfigs, handle_alter_configs, kInHandler},
      {ApiKey::kSaslAuthenticate, handle_sasl_authenticate, AccessRule::anyone()},
      {ApiKey::kCreatePartitions, handle_timed_controller_command, kInPlanner},
      {ApiKey::kCreateDelegationToken, handle_create_delegation_token, kInHandler},
      {ApiKey::kRenewDelegationToken, handle_renew_delegation_token, kInHandler},
      {ApiKey::kExpireDelegationToken, handle_expire_delegation_token, kInHandler},
      {ApiKey::kDescribeDelegationToken, handle_describe_delegation_token, kInHandler},
      {ApiKey::kElectLeaders, handle_timed_controller_command, kAltersCluster},
      {ApiKey::kIncrementalAlterConfigs, handle_incremental_alter_configs, kInHandler},
      {ApiKey::kAlterPartitionReassignments, handle_timed_controller_command, kAltersCluster},
      {ApiKey::kListPartitionReassignments, handle_list_partition_reassignments, kDescribesCluster},
      {ApiKey::kAlterClientQuotas, handle_controller_command, AccessRule::cluster(kAlterConfigs)},
      {ApiKey::kDescribeUserScramCredentials, handle_describe_user_scram_credentials, kDescribesCluster},
      {ApiKey::kAlterUserScramCredentials, handle_controller_command, kAltersCluster},
      {ApiKey::kVote, handle_vote, kBetweenNodes},
      {ApiKey::kBeginQuorumEpoch, handle_begin_quorum_epoch, kBetweenNodes},
      {ApiKey::kEndQuorumEpoch, handle_end_quorum_epoch, kBetweenNodes},
      {ApiKey::kDescribeQuorum, handle_describe_quorum, kDescribesCluster},
      {ApiKey::kAlterPartition, handle_controller_command, kBetweenNodes},
      {ApiKey::kUpdateFeatures, handle_controller_command, kAltersCluster},
      {ApiKey::kEnvelope, handle_envelope, kBetweenNodes},
      {ApiKey::kFetchSnapshot, handle_fetch_snapshot, kBetweenNodes},
      {ApiKey::kDescribeCluster, handle_controller_describe_cluster, kInHandler},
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
      {ApiKey::kAlterMirror, handle_controller_command, kAltersCluster},
      {ApiKey::kReportMirror, handle_controller_command, kBetweenNodes},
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
