// Operation, Cause: which of the controller's operations wrote a record, and whose doing it was. Named as in Kafka's own
// description of its controller where that has a name.
#pragma once
#include <string_view>

#include "base/ids.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_deleted_topic.h"
#include "protocol/messages/alter_mirror.h"
#include "protocol/messages/alter_partition.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/note_markers.h"
#include "protocol/messages/renew_delegation_token.h"
#include "protocol/messages/report_mirror.h"
#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"
#include "protocol/messages/update_features.h"

namespace moldau {

enum class Operation : uint8_t {
  kControllerFailover,
  kTopicCreation,
  kPartitionCreation,
  kTopicDeletion,
  kReassignment,
  kPreferredElection,
  kUncleanElection,
  kIsrChange,
  kBrokerRegistration,
  kBrokerStartup,
  kBrokerFailure,
  kFencing,
  kControlledShutdown,
  kDirectoryFailure,
  kDirectoryAssignment,
  kUnregistration,
  kPlaceholderFilling,
  kConfiguration,
  kQuotas,
  kFeatures,
  kProducerIds,
  kControllerRegistration,
  kLogEndElection,
  kHealing,
  kSecurity,     // ACLs, SCRAM credentials and delegation tokens
  kBrokerCrash,  // a broker failure that was detected before the session expired
  kDemotion,
  kDegradation,
  kFullDisk,
  kDamagedLog,
  kThrottle,
  kGrowth,  // of a default replication factor
  kSlack,
};

constexpr std::string_view name_of(Operation operation) {
  constexpr std::string_view kNames[] = {"onControllerFailover",
                                         "onNewTopicCreation",
                                         "onNewPartitionCreation",
                                         "topic deletion",
                                         "onPartitionReassignment",
                                         "preferred election",
                                         "unclean election",
                                         "ISR change",
                                         "broker registration",
                                         "onBrokerStartup",
                                         "onBrokerFailure",
                                         "fencing on the broker's wish",
                                         "controlled shutdown",
                                         "log directory failure",
                                         "assignment to directories",
                                         "broker unregistration",
                                         "filling of placeholders",
                                         "configuration",
                                         "client quotas",
                                         "feature levels",
                                         "producer ids",
                                         "controller registration",
                                         "election from log ends",
                                         "healing",
                                         "ACLs and credentials",
                                         "onBrokerFailure",
                                         "demotion",
                                         "degradation",
                                         "full disk",
                                         "damaged log",
                                         "throttle of a reassignment",
                                         "growth of the replication factor",
                                         "change of the quorum's slack"};
  return kNames[static_cast<int>(operation)];
}

struct Cause {
  Operation operation = Operation::kControllerFailover;
  BrokerId node =
      kNoBroker;  // whose coming, going or wish it is; none: an administrator's, or the controller's own
  auto operator<=>(const Cause&) const = default;
};

// Of what is asked of the controller.
inline Cause cause_of(const protocol::CreateTopicsRequest&) {
  return {Operation::kTopicCreation};
}
inline Cause cause_of(const protocol::DeleteTopicsRequest&) {
  return {Operation::kTopicDeletion};
}
inline Cause cause_of(const protocol::AlterDeletedTopicRequest& r) {
  return {r.action == "undelete" ? Operation::kTopicCreation : Operation::kTopicDeletion};
}
inline Cause cause_of(const protocol::NoteMarkersRequest&) {
  return {Operation::kTopicDeletion};
}
inline Cause cause_of(const protocol::CreatePartitionsRequest&) {
  return {Operation::kPartitionCreation};
}
inline Cause cause_of(const protocol::IncrementalAlterConfigsRequest&) {
  return {Operation::kConfiguration};
}
inline Cause cause_of(const protocol::AlterConfigsRequest&) {
  return {Operation::kConfiguration};
}
inline Cause cause_of(const protocol::AlterMirrorRequest&) {
  return {Operation::kConfiguration};
}
inline Cause cause_of(const protocol::ReportMirrorRequest& r) {
  return {r.topics.empty() ? Operation::kConfiguration : Operation::kTopicCreation};
}
inline Cause cause_of(const protocol::ElectLeadersRequest& r) {
  return {r.election_type == 0 ? Operation::kPreferredElection : Operation::kUncleanElection};
}
inline Cause cause_of(const protocol::AlterPartitionReassignmentsRequest&) {
  return {Operation::kReassignment};
}
inline Cause cause_of(const protocol::AlterClientQuotasRequest&) {
  return {Operation::kQuotas};
}
inline Cause cause_of(const protocol::CreateAclsRequest&) {
  return {Operation::kSecurity};
}
inline Cause cause_of(const protocol::DeleteAclsRequest&) {
  return {Operation::kSecurity};
}
inline Cause cause_of(const protocol::AlterUserScramCredentialsRequest&) {
  return {Operation::kSecurity};
}
inline Cause cause_of(const protocol::CreateDelegationTokenRequest&) {
  return {Operation::kSecurity};
}
inline Cause cause_of(const protocol::RenewDelegationTokenRequest&) {
  return {Operation::kSecurity};
}
inline Cause cause_of(const protocol::ExpireDelegationTokenRequest&) {
  return {Operation::kSecurity};
}
inline Cause cause_of(const protocol::UpdateFeaturesRequest&) {
  return {Operation::kFeatures};
}
inline Cause cause_of(const protocol::AllocateProducerIdsRequest& r) {
  return {Operation::kProducerIds, BrokerId(r.broker_id)};
}
inline Cause cause_of(const protocol::BrokerRegistrationRequest& r) {
  return {Operation::kBrokerRegistration, BrokerId(r.broker_id)};
}
inline Cause cause_of(const protocol::UnregisterBrokerRequest& r) {
  return {Operation::kUnregistration, BrokerId(r.broker_id)};
}
inline Cause cause_of(const protocol::BrokerHeartbeatRequest& r) {
  const Operation operation = r.want_shut_down              ? Operation::kControlledShutdown
                              : r.want_fence                ? Operation::kFencing
                              : !r.offline_log_dirs.empty() ? Operation::kDirectoryFailure
                                                            : Operation::kBrokerStartup;
  return {operation, BrokerId(r.broker_id)};
}
inline Cause cause_of(const protocol::AlterPartitionRequest& r) {
  return {Operation::kIsrChange, BrokerId(r.broker_id)};
}
inline Cause cause_of(const protocol::AssignReplicasToDirsRequest& r) {
  return {Operation::kDirectoryAssignment, BrokerId(r.broker_id)};
}
inline Cause cause_of(const protocol::ControllerRegistrationRequest& r) {
  return {Operation::kControllerRegistration, BrokerId(r.controller_id)};
}
inline Cause cause_of(const protocol::UnregisterControllerRequest& r) {
  return {Operation::kControllerRegistration, BrokerId(r.controller_id)};
}

}  // namespace moldau
