// For tests: a controller that can be asked for ISRs, and for nothing else.
#pragma once
#include "base/assert.h"
#include "ports/controller.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/assign_replicas_to_dirs.h"
#include "protocol/messages/broker_heartbeat.h"
#include "protocol/messages/broker_registration.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/remove_raft_voter.h"
#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"
#include "protocol/messages/update_features.h"

namespace moldau::test {

class OnlyAlterPartition : public ports::ControllerPort {
 private:
  template <class Request>
  using Kept = ports::Kept<Request>;
  template <class Response>
  using Answer = ports::Answer<Response>;
  static void never() { ASSERT(false, "nobody asks that"); }

 public:
  void create_topics(ports::Caller, Kept<protocol::CreateTopicsRequest>,
                     Answer<protocol::CreateTopicsResponse>) override {
    never();
  }
  void delete_topics(ports::Caller, Kept<protocol::DeleteTopicsRequest>,
                     Answer<protocol::DeleteTopicsResponse>) override {
    never();
  }
  void create_partitions(ports::Caller, Kept<protocol::CreatePartitionsRequest>,
                         Answer<protocol::CreatePartitionsResponse>) override {
    never();
  }
  void incremental_alter_configs(ports::Caller, Kept<protocol::IncrementalAlterConfigsRequest>,
                                 Answer<protocol::IncrementalAlterConfigsResponse>) override {
    never();
  }
  void alter_configs(ports::Caller, Kept<protocol::AlterConfigsRequest>,
                     Answer<protocol::AlterConfigsResponse>) override {
    never();
  }
  void elect_leaders(ports::Caller, Kept<protocol::ElectLeadersRequest>,
                     Answer<protocol::ElectLeadersResponse>) override {
    never();
  }
  void alter_partition_reassignments(ports::Caller, Kept<protocol::AlterPartitionReassignmentsRequest>,
                                     Answer<protocol::AlterPartitionReassignmentsResponse>) override {
    never();
  }
  void alter_client_quotas(ports::Caller, Kept<protocol::AlterClientQuotasRequest>,
                           Answer<protocol::AlterClientQuotasResponse>) override {
    never();
  }
  void allocate_producer_ids(ports::Caller, Kept<protocol::AllocateProducerIdsRequest>,
                             Answer<protocol::AllocateProducerIdsResponse>) override {
    never();
  }
  void register_broker(ports::Caller, Kept<protocol::BrokerRegistrationRequest>,
                       Answer<protocol::BrokerRegistrationResponse>) override {
    never();
  }
  void unregister_broker(ports::Caller, Kept<protocol::UnregisterBrokerRequest>,
                         Answer<protocol::UnregisterBrokerResponse>) override {
    never();
  }
  void heartbeat(ports::Caller, Kept<protocol::BrokerHeartbeatRequest>,
                 Answer<protocol::BrokerHeartbeatResponse>) override {
    never();
  }
  void assign_replicas_to_dirs(ports::Caller, Kept<protocol::AssignReplicasToDirsRequest>,
                               Answer<protocol::AssignReplicasToDirsResponse>) override {
    never();
  }
  void register_controller(ports::Caller, Kept<protocol::ControllerRegistrationRequest>,
                           Answer<protocol::ControllerRegistrationResponse>) override {
    never();
  }
  void unregister_controller(ports::Caller, Kept<protocol::UnregisterControllerRequest>,
                             Answer<protocol::UnregisterControllerResponse>) override {
    never();
  }
  void update_features(ports::Caller, Kept<protocol::UpdateFeaturesRequest>,
                       Answer<protocol::UpdateFeaturesResponse>) override {
    never();
  }
  void add_raft_voter(ports::Caller, Kept<protocol::AddRaftVoterRequest>,
                      Answer<protocol::AddRaftVoterResponse>) override {
    never();
  }
  void remove_raft_voter(ports::Caller, Kept<protocol::RemoveRaftVoterRequest>,
                         Answer<protocol::RemoveRaftVoterResponse>) override {
    never();
  }
};

}  // namespace moldau::test
