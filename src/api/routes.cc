#include <algorithm>
#include <array>

#include "api/admin/alter_configs.h"
#include "api/admin/backup_requests.h"
#include "api/admin/call_registry.h"
#include "api/admin/client_quotas.h"
#include "api/admin/delete_records.h"
#include "api/admin/deleted_topics.h"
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
#include "protocol/messages/add_offsets_to_txn.h"
#include "protocol/messages/add_partitions_to_txn.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_deleted_topic.h"
#include "protocol/messages/alter_mirror.h"
#include "protocol/messages/alter_partition.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/alter_share_group_offsets.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/begin_quorum_epoch.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/call_registry.h"
#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/consumer_group_heartbeat.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/copy_batches.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/delete_records.h"
#include "protocol/messages/delete_share_group_offsets.h"
#include "protocol/messages/delete_share_group_state.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_acls.h"
#include "protocol/messages/describe_client_quotas.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/describe_delegation_token.h"
#include "protocol/messages/describe_deleted_topics.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/describe_mirror.h"
#include "protocol/messages/describe_producers.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/describe_share_group_offsets.h"
#include "protocol/messages/describe_topic_partitions.h"
#include "protocol/messages/describe_transactions.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/end_quorum_epoch.h"
#include "protocol/messages/end_txn.h"
#include "protocol/messages/envelope.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/fetch_snapshot.h"
#include "protocol/messages/find_coordinator.h"
#include "protocol/messages/get_telemetry_subscriptions.h"
#include "protocol/messages/heartbeat.h"
#include "protocol/messages/hold_commits.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/init_producer_id.h"
#include "protocol/messages/initialize_share_group_state.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/list_config_resources.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/messages/list_partition_reassignments.h"
#include "protocol/messages/list_transactions.h"
#include "protocol/messages/metadata.h"
#include "protocol/messages/note_markers.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_delete.h"
#include "protocol/messages/offset_fetch.h"
#include "protocol/messages/offset_for_leader_epoch.h"
#include "protocol/messages/produce.h"
#include "protocol/messages/push_telemetry.h"
#include "protocol/messages/read_share_group_state.h"
#include "protocol/messages/read_share_group_state_summary.h"
#include "protocol/messages/remove_raft_voter.h"
#include "protocol/messages/renew_delegation_token.h"
#include "protocol/messages/report_mirror.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"
#include "protocol/messages/share_acknowledge.h"
#include "protocol/messages/share_fetch.h"
#include "protocol/messages/share_group_describe.h"
#include "protocol/messages/share_group_heartbeat.h"
#include "protocol/messages/streams_group_describe.h"
#include "protocol/messages/streams_group_heartbeat.h"
#include "protocol/messages/streams_group_topology_description_update.h"
#include "protocol/messages/sync_group.h"
#include "protocol/messages/txn_offset_commit.h"
#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"
#include "protocol/messages/update_features.h"
#include "protocol/messages/update_raft_voter.h"
#include "protocol/messages/vote.h"
#include "protocol/messages/write_share_group_state.h"
#include "protocol/messages/write_txn_markers.h"

namespace moldau::api {
namespace {

constexpr AccessRule kInHandler = AccessRule::in_handler();
constexpr AccessRule kBetweenNodes = AccessRule::cluster(AclOperation::kClusterAction);
constexpr AccessRule kDescribesCluster = AccessRule::cluster(AclOperation::kDescribe);
constexpr AccessRule kAltersCluster = AccessRule::cluster(AclOperation::kAlter);
// The planner checks each topic, with the RequestContext::topic_access that submit_to_controller() sets.
constexpr AccessRule kInPlanner = AccessRule::in_handler();

constexpr auto broker_routes() {
  using enum AclOperation;
  return std::to_array<Route>({
      {protocol::ProduceRequest::kApiKey, handle_produce, kInHandler, true},
      {protocol::FetchRequest::kApiKey, handle_fetch, kInHandler},
      {protocol::ListOffsetsRequest::kApiKey, handle_list_offsets, kInHandler},
      {protocol::MetadataRequest::kApiKey, handle_metadata, kInHandler},
      {protocol::OffsetCommitRequest::kApiKey, handle_offset_commit, kInHandler},
      {protocol::OffsetFetchRequest::kApiKey, handle_offset_fetch, kInHandler},
      {protocol::FindCoordinatorRequest::kApiKey, handle_find_coordinator, kInHandler},
      {protocol::JoinGroupRequest::kApiKey, handle_join_group, kInHandler},
      {protocol::HeartbeatRequest::kApiKey, handle_heartbeat, kInHandler},
      {protocol::LeaveGroupRequest::kApiKey, handle_leave_group, kInHandler},
      {protocol::SyncGroupRequest::kApiKey, handle_sync_group, kInHandler},
      {protocol::DescribeGroupsRequest::kApiKey, handle_describe_groups, kInHandler},
      {protocol::ListGroupsRequest::kApiKey, handle_list_groups, kInHandler},
      {protocol::SaslHandshakeRequest::kApiKey, handle_sasl_handshake, AccessRule::anyone()},
      {protocol::ApiVersionsRequest::kApiKey, handle_broker_api_versions, AccessRule::anyone()},
      {protocol::CreateTopicsRequest::kApiKey, handle_timed_controller_command, kInPlanner},
      {protocol::DeleteTopicsRequest::kApiKey, handle_timed_controller_command, kInPlanner},
      {protocol::DeleteRecordsRequest::kApiKey, handle_delete_records, kInHandler},
      {protocol::InitProducerIdRequest::kApiKey, handle_init_producer_id, kInHandler},
      {protocol::OffsetForLeaderEpochRequest::kApiKey, handle_offset_for_leader_epoch, kInHandler},
      {protocol::AddPartitionsToTxnRequest::kApiKey, handle_add_partitions_to_txn, kInHandler},
      {protocol::AddOffsetsToTxnRequest::kApiKey, handle_add_offsets_to_txn, kInHandler},
      {protocol::EndTxnRequest::kApiKey, handle_end_txn, kInHandler},
      {protocol::WriteTxnMarkersRequest::kApiKey, handle_write_txn_markers, kInHandler},
      {protocol::TxnOffsetCommitRequest::kApiKey, handle_txn_offset_commit, kInHandler},
      {protocol::DescribeAclsRequest::kApiKey, handle_describe_acls, kDescribesCluster},
      {protocol::CreateAclsRequest::kApiKey, handle_create_acls, kAltersCluster},
      {protocol::DeleteAclsRequest::kApiKey, handle_delete_acls, kAltersCluster},
      {protocol::DescribeConfigsRequest::kApiKey, handle_describe_configs, kInHandler},
      {protocol::AlterConfigsRequest::kApiKey, handle_alter_configs, kInHandler},
      {protocol::AlterReplicaLogDirsRequest::kApiKey, handle_alter_replica_log_dirs, kAltersCluster},
      {protocol::DescribeLogDirsRequest::kApiKey, handle_describe_log_dirs, kDescribesCluster},
      {protocol::SaslAuthenticateRequest::kApiKey, handle_sasl_authenticate, AccessRule::anyone()},
      {protocol::CreatePartitionsRequest::kApiKey, handle_timed_controller_command, kInPlanner},
      {protocol::CreateDelegationTokenRequest::kApiKey, handle_create_delegation_token, kInHandler},
      {protocol::RenewDelegationTokenRequest::kApiKey, handle_renew_delegation_token, kInHandler},
      {protocol::ExpireDelegationTokenRequest::kApiKey, handle_expire_delegation_token, kInHandler},
      {protocol::DescribeDelegationTokenRequest::kApiKey, handle_describe_delegation_token, kInHandler},
      {protocol::DeleteGroupsRequest::kApiKey, handle_delete_groups, kInHandler},
      {protocol::ElectLeadersRequest::kApiKey, handle_timed_controller_command, kAltersCluster},
      {protocol::IncrementalAlterConfigsRequest::kApiKey, handle_incremental_alter_configs, kInHandler},
      {protocol::AlterPartitionReassignmentsRequest::kApiKey, handle_timed_controller_command,
       kAltersCluster},
      {protocol::ListPartitionReassignmentsRequest::kApiKey, handle_list_partition_reassignments,
       kDescribesCluster},
      {protocol::OffsetDeleteRequest::kApiKey, handle_offset_delete, kInHandler},
      {protocol::DescribeClientQuotasRequest::kApiKey, handle_describe_client_quotas,
       AccessRule::cluster(kDescribeConfigs)},
      {protocol::AlterClientQuotasRequest::kApiKey, handle_controller_command,
       AccessRule::cluster(kAlterConfigs)},
      {protocol::DescribeUserScramCredentialsRequest::kApiKey, handle_describe_user_scram_credentials,
       kDescribesCluster},
      {protocol::AlterUserScramCredentialsRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::DescribeQuorumRequest::kApiKey, handle_describe_quorum, kDescribesCluster},
      {protocol::UpdateFeaturesRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::DescribeClusterRequest::kApiKey, handle_broker_describe_cluster, kInHandler},
      {protocol::DescribeProducersRequest::kApiKey, handle_describe_producers, kInHandler},
      {protocol::UnregisterBrokerRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::DescribeTransactionsRequest::kApiKey, handle_describe_transactions, kInHandler},
      {protocol::ListTransactionsRequest::kApiKey, handle_list_transactions, kInHandler},
      {protocol::ConsumerGroupHeartbeatRequest::kApiKey, handle_consumer_group_heartbeat, kInHandler},
      {protocol::ConsumerGroupDescribeRequest::kApiKey, handle_consumer_group_describe, kInHandler},
      {protocol::GetTelemetrySubscriptionsRequest::kApiKey, handle_get_telemetry_subscriptions, kInHandler},
      {protocol::PushTelemetryRequest::kApiKey, handle_push_telemetry, kInHandler},
      {protocol::ListConfigResourcesRequest::kApiKey, handle_list_config_resources,
       AccessRule::cluster(kDescribeConfigs)},
      {protocol::DescribeTopicPartitionsRequest::kApiKey, handle_describe_topic_partitions, kInHandler},
      {protocol::ShareGroupHeartbeatRequest::kApiKey, handle_share_group_heartbeat, kInHandler},
      {protocol::ShareGroupDescribeRequest::kApiKey, handle_share_group_describe, kInHandler},
      {protocol::ShareFetchRequest::kApiKey, handle_share_fetch, kInHandler},
      {protocol::ShareAcknowledgeRequest::kApiKey, handle_share_acknowledge, kInHandler},
      {protocol::AddRaftVoterRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::RemoveRaftVoterRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::InitializeShareGroupStateRequest::kApiKey, handle_initialize_share_group_state,
       kBetweenNodes},
      {protocol::ReadShareGroupStateRequest::kApiKey, handle_read_share_group_state, kBetweenNodes},
      {protocol::WriteShareGroupStateRequest::kApiKey, handle_write_share_group_state, kBetweenNodes, true},
      {protocol::DeleteShareGroupStateRequest::kApiKey, handle_delete_share_group_state, kBetweenNodes},
      {protocol::ReadShareGroupStateSummaryRequest::kApiKey, handle_read_share_group_state_summary,
       kBetweenNodes},
      {protocol::StreamsGroupHeartbeatRequest::kApiKey, handle_streams_group_heartbeat, kInHandler},
      {protocol::StreamsGroupDescribeRequest::kApiKey, handle_streams_group_describe, kInHandler},
      {protocol::DescribeShareGroupOffsetsRequest::kApiKey, handle_describe_share_group_offsets, kInHandler},
      {protocol::AlterShareGroupOffsetsRequest::kApiKey, handle_alter_share_group_offsets, kInHandler},
      {protocol::DeleteShareGroupOffsetsRequest::kApiKey, handle_delete_share_group_offsets, kInHandler},
      {protocol::StreamsGroupTopologyDescriptionUpdateRequest::kApiKey, handle_streams_description_update,
       kInHandler},
      {protocol::UnregisterControllerRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::AlterMirrorRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::DescribeMirrorRequest::kApiKey, handle_describe_mirror, kInHandler},
      {protocol::CallRegistryRequest::kApiKey, handle_call_registry, kInHandler, true},
      {protocol::AlterDeletedTopicRequest::kApiKey, handle_controller_command, kInPlanner},
      {protocol::DescribeDeletedTopicsRequest::kApiKey, handle_describe_deleted_topics, kInHandler},
      {protocol::HoldCommitsRequest::kApiKey, handle_hold_commits, kInHandler},
      {protocol::CopyBatchesRequest::kApiKey, handle_copy_batches, kAltersCluster},
  });
}

constexpr auto controller_routes() {
  using enum AclOperation;
  return std::to_array<Route>({
      {protocol::FetchRequest::kApiKey, handle_metadata_fetch, kBetweenNodes},
      {protocol::SaslHandshakeRequest::kApiKey, handle_sasl_handshake, AccessRule::anyone()},
      {protocol::ApiVersionsRequest::kApiKey, handle_controller_api_versions, AccessRule::anyone()},
      {protocol::CreateTopicsRequest::kApiKey, handle_timed_controller_command, kInPlanner},
      {protocol::DeleteTopicsRequest::kApiKey, handle_timed_controller_command, kInPlanner},
      {protocol::DescribeAclsRequest::kApiKey, handle_describe_acls, kDescribesCluster},
      {protocol::CreateAclsRequest::kApiKey, handle_create_acls, kAltersCluster},
      {protocol::DeleteAclsRequest::kApiKey, handle_delete_acls, kAltersCluster},
      {protocol::DescribeConfigsRequest::kApiKey, handle_describe_configs, kInHandler},
      {protocol::AlterConfigsRequest::kApiKey, handle_alter_configs, kInHandler},
      {protocol::SaslAuthenticateRequest::kApiKey, handle_sasl_authenticate, AccessRule::anyone()},
      {protocol::CreatePartitionsRequest::kApiKey, handle_timed_controller_command, kInPlanner},
      {protocol::CreateDelegationTokenRequest::kApiKey, handle_create_delegation_token, kInHandler},
      {protocol::RenewDelegationTokenRequest::kApiKey, handle_renew_delegation_token, kInHandler},
      {protocol::ExpireDelegationTokenRequest::kApiKey, handle_expire_delegation_token, kInHandler},
      {protocol::DescribeDelegationTokenRequest::kApiKey, handle_describe_delegation_token, kInHandler},
      {protocol::ElectLeadersRequest::kApiKey, handle_timed_controller_command, kAltersCluster},
      {protocol::IncrementalAlterConfigsRequest::kApiKey, handle_incremental_alter_configs, kInHandler},
      {protocol::AlterPartitionReassignmentsRequest::kApiKey, handle_timed_controller_command,
       kAltersCluster},
      {protocol::ListPartitionReassignmentsRequest::kApiKey, handle_list_partition_reassignments,
       kDescribesCluster},
      {protocol::AlterClientQuotasRequest::kApiKey, handle_controller_command,
       AccessRule::cluster(kAlterConfigs)},
      {protocol::DescribeUserScramCredentialsRequest::kApiKey, handle_describe_user_scram_credentials,
       kDescribesCluster},
      {protocol::AlterUserScramCredentialsRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::VoteRequest::kApiKey, handle_vote, kBetweenNodes},
      {protocol::BeginQuorumEpochRequest::kApiKey, handle_begin_quorum_epoch, kBetweenNodes},
      {protocol::EndQuorumEpochRequest::kApiKey, handle_end_quorum_epoch, kBetweenNodes},
      {protocol::DescribeQuorumRequest::kApiKey, handle_describe_quorum, kDescribesCluster},
      {protocol::AlterPartitionRequest::kApiKey, handle_controller_command, kBetweenNodes},
      {protocol::UpdateFeaturesRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::EnvelopeRequest::kApiKey, handle_envelope, kBetweenNodes},
      {protocol::FetchSnapshotRequest::kApiKey, handle_fetch_snapshot, kBetweenNodes},
      {protocol::DescribeClusterRequest::kApiKey, handle_controller_describe_cluster, kInHandler},
      {protocol::BrokerRegistrationRequest::kApiKey, handle_controller_command, kBetweenNodes},
      {protocol::BrokerHeartbeatRequest::kApiKey, handle_controller_command, kBetweenNodes},
      {protocol::UnregisterBrokerRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::AllocateProducerIdsRequest::kApiKey, handle_controller_command, kBetweenNodes},
      {protocol::ControllerRegistrationRequest::kApiKey, handle_controller_command, kBetweenNodes},
      {protocol::AssignReplicasToDirsRequest::kApiKey, handle_controller_command, kBetweenNodes},
      {protocol::AddRaftVoterRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::RemoveRaftVoterRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::UpdateRaftVoterRequest::kApiKey, handle_update_raft_voter, kBetweenNodes},
      {protocol::UnregisterControllerRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::AlterMirrorRequest::kApiKey, handle_controller_command, kAltersCluster},
      {protocol::ReportMirrorRequest::kApiKey, handle_controller_command, kBetweenNodes},
      {protocol::AlterDeletedTopicRequest::kApiKey, handle_controller_command, kInPlanner},
      {protocol::NoteMarkersRequest::kApiKey, handle_controller_command, kBetweenNodes},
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
