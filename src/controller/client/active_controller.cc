#include "controller/client/active_controller.h"

#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_partition.h"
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

namespace moldau {

ActiveController::ActiveController(io::Runtime& runtime, BrokerId self, ports::ControllerPort* own,
                                   std::optional<io::Endpoint> here, RemoteController& remote)
    : runtime_(runtime),
      self_(self),
      own_(own),
      own_endpoint_(std::move(here)),
      remote_(remote),
      here_(runtime.all_lanes().size()) {}

void ActiveController::on_leader_change(const LeaderAndEpoch& leader) {
  const bool here = own_ && leader.leader == self_;
  // What was passed on while nobody led reaches this node's own controller over the network, too.
  remote_.set_controller(here ? own_endpoint_ : leader.endpoint);
  for (io::Lane* lane : runtime_.all_lanes())
    lane->run([this, lane, here] { here_[static_cast<size_t>(lane->index())].value = here; });
}

void ActiveController::create_topics(ports::Caller caller, ports::Kept<protocol::CreateTopicsRequest> request,
                                     ports::Answer<protocol::CreateTopicsResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).create_topics(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::delete_topics(ports::Caller caller, ports::Kept<protocol::DeleteTopicsRequest> request,
                                     ports::Answer<protocol::DeleteTopicsResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).delete_topics(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::create_partitions(ports::Caller caller,
                                         ports::Kept<protocol::CreatePartitionsRequest> request,
                                         ports::Answer<protocol::CreatePartitionsResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).create_partitions(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::incremental_alter_configs(
    ports::Caller caller, ports::Kept<protocol::IncrementalAlterConfigsRequest> request,
    ports::Answer<protocol::IncrementalAlterConfigsResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).incremental_alter_configs(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::alter_configs(ports::Caller caller, ports::Kept<protocol::AlterConfigsRequest> request,
                                     ports::Answer<protocol::AlterConfigsResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).alter_configs(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::elect_leaders(ports::Caller caller, ports::Kept<protocol::ElectLeadersRequest> request,
                                     ports::Answer<protocol::ElectLeadersResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).elect_leaders(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::alter_partition_reassignments(
    ports::Caller caller, ports::Kept<protocol::AlterPartitionReassignmentsRequest> request,
    ports::Answer<protocol::AlterPartitionReassignmentsResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).alter_partition_reassignments(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::alter_client_quotas(ports::Caller caller,
                                           ports::Kept<protocol::AlterClientQuotasRequest> request,
                                           ports::Answer<protocol::AlterClientQuotasResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).alter_client_quotas(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::unregister_broker(ports::Caller caller,
                                         ports::Kept<protocol::UnregisterBrokerRequest> request,
                                         ports::Answer<protocol::UnregisterBrokerResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).unregister_broker(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::unregister_controller(ports::Caller caller,
                                             ports::Kept<protocol::UnregisterControllerRequest> request,
                                             ports::Answer<protocol::UnregisterControllerResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).unregister_controller(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::update_features(ports::Caller caller,
                                       ports::Kept<protocol::UpdateFeaturesRequest> request,
                                       ports::Answer<protocol::UpdateFeaturesResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).update_features(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::add_raft_voter(ports::Caller caller,
                                      ports::Kept<protocol::AddRaftVoterRequest> request,
                                      ports::Answer<protocol::AddRaftVoterResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).add_raft_voter(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::remove_raft_voter(ports::Caller caller,
                                         ports::Kept<protocol::RemoveRaftVoterRequest> request,
                                         ports::Answer<protocol::RemoveRaftVoterResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).remove_raft_voter(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::allocate_producer_ids(ports::Caller caller,
                                             ports::Kept<protocol::AllocateProducerIdsRequest> request,
                                             ports::Answer<protocol::AllocateProducerIdsResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).allocate_producer_ids(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::register_broker(ports::Caller caller,
                                       ports::Kept<protocol::BrokerRegistrationRequest> request,
                                       ports::Answer<protocol::BrokerRegistrationResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).register_broker(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::heartbeat(ports::Caller caller, ports::Kept<protocol::BrokerHeartbeatRequest> request,
                                 ports::Answer<protocol::BrokerHeartbeatResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).heartbeat(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::alter_partition(ports::Caller caller,
                                       ports::Kept<protocol::AlterPartitionRequest> request,
                                       ports::Answer<protocol::AlterPartitionResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).alter_partition(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::assign_replicas_to_dirs(ports::Caller caller,
                                               ports::Kept<protocol::AssignReplicasToDirsRequest> request,
                                               ports::Answer<protocol::AssignReplicasToDirsResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).assign_replicas_to_dirs(std::move(caller), std::move(request), std::move(answer));
}

void ActiveController::register_controller(ports::Caller caller,
                                           ports::Kept<protocol::ControllerRegistrationRequest> request,
                                           ports::Answer<protocol::ControllerRegistrationResponse> answer) {
  io::Lane& lane = *caller.lane;
  for_lane(lane).register_controller(std::move(caller), std::move(request), std::move(answer));
}

}  // namespace moldau
