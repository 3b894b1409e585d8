// ControllerPort: the operations of the active controller, for request handlers and for the broker beside it.
//
// Ownership. A protocol message's strings are views. Kept carries a message together with what they point to:
// the frame that it was decoded from, an arena for what was made. Whoever has the Kept may move it to any
// lane. A response's Kept owns everything that it points to: see self_contained.h.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "io/lane.h"
#include "io/transport.h"
#include "metadata/topic_access.h"
#include "ports/kept.h"

// Declared only: a file includes the messages that it uses.
namespace moldau::protocol {
struct AddRaftVoterRequest;
struct AddRaftVoterResponse;
struct AllocateProducerIdsRequest;
struct AllocateProducerIdsResponse;
struct AlterClientQuotasRequest;
struct AlterClientQuotasResponse;
struct AlterConfigsRequest;
struct AlterConfigsResponse;
struct AlterPartitionRequest;
struct AlterPartitionResponse;
struct AlterPartitionReassignmentsRequest;
struct AlterPartitionReassignmentsResponse;
struct AssignReplicasToDirsRequest;
struct AssignReplicasToDirsResponse;
struct BrokerHeartbeatRequest;
struct BrokerHeartbeatResponse;
struct BrokerRegistrationRequest;
struct BrokerRegistrationResponse;
struct ControllerRegistrationRequest;
struct ControllerRegistrationResponse;
struct CreatePartitionsRequest;
struct CreatePartitionsResponse;
struct CreateTopicsRequest;
struct CreateTopicsResponse;
struct DeleteTopicsRequest;
struct DeleteTopicsResponse;
struct ElectLeadersRequest;
struct ElectLeadersResponse;
struct IncrementalAlterConfigsRequest;
struct IncrementalAlterConfigsResponse;
struct RemoveRaftVoterRequest;
struct RemoveRaftVoterResponse;
struct UnregisterBrokerRequest;
struct UnregisterBrokerResponse;
struct UnregisterControllerRequest;
struct UnregisterControllerResponse;
struct UpdateFeaturesRequest;
struct UpdateFeaturesResponse;
}  // namespace moldau::protocol

namespace moldau::ports {

// Whose request an operation is part of, for a controller on another node (KIP-590).
struct Client {
  std::string id;  // of its request's header, as the next
  int32_t correlation_id = 0;
  io::Endpoint address;
};

struct Caller {
  io::Lane* lane = nullptr;  // where the answer runs
  int16_t version = 0;       // of the request
  TopicAccess access;
  std::optional<Client> client;  // none: this node asks for itself
};

// Runs once, on the caller's lane. The error is one for the whole request: NOT_CONTROLLER if this node isn't
// the active one or ceased to be before the records were committed (they may or may not be, then).
template <class Response>
using Answer = std::move_only_function<void(Result<Kept<Response>>)>;

// Each may be called on any lane. An answer comes when the operation's records are committed and the active controller's
// lanes have the image that contains them: where the controller is in this process, whoever hears "created" finds the topic
// on any connection of this node. Where it isn't, this node may hear of the change a little later, as in Kafka.
class ControllerPort {
 public:
  virtual ~ControllerPort() = default;
  virtual void create_topics(Caller, Kept<protocol::CreateTopicsRequest>,
                             Answer<protocol::CreateTopicsResponse>) = 0;
  virtual void delete_topics(Caller, Kept<protocol::DeleteTopicsRequest>,
                             Answer<protocol::DeleteTopicsResponse>) = 0;
  virtual void create_partitions(Caller, Kept<protocol::CreatePartitionsRequest>,
                                 Answer<protocol::CreatePartitionsResponse>) = 0;
  virtual void incremental_alter_configs(Caller, Kept<protocol::IncrementalAlterConfigsRequest>,
                                         Answer<protocol::IncrementalAlterConfigsResponse>) = 0;
  virtual void alter_configs(Caller, Kept<protocol::AlterConfigsRequest>,
                             Answer<protocol::AlterConfigsResponse>) = 0;
  virtual void elect_leaders(Caller, Kept<protocol::ElectLeadersRequest>,
                             Answer<protocol::ElectLeadersResponse>) = 0;
  virtual void alter_partition_reassignments(Caller, Kept<protocol::AlterPartitionReassignmentsRequest>,
                                             Answer<protocol::AlterPartitionReassignmentsResponse>) = 0;
  virtual void alter_client_quotas(Caller, Kept<protocol::AlterClientQuotasRequest>,
                                   Answer<protocol::AlterClientQuotasResponse>) = 0;
  virtual void allocate_producer_ids(Caller, Kept<protocol::AllocateProducerIdsRequest>,
                                     Answer<protocol::AllocateProducerIdsResponse>) = 0;
  virtual void register_broker(Caller, Kept<protocol::BrokerRegistrationRequest>,
                               Answer<protocol::BrokerRegistrationResponse>) = 0;
  virtual void unregister_broker(Caller, Kept<protocol::UnregisterBrokerRequest>,
                                 Answer<protocol::UnregisterBrokerResponse>) = 0;
  virtual void heartbeat(Caller, Kept<protocol::BrokerHeartbeatRequest>,
                         Answer<protocol::BrokerHeartbeatResponse>) = 0;
  virtual void alter_partition(Caller, Kept<protocol::AlterPartitionRequest>,
                               Answer<protocol::AlterPartitionResponse>) = 0;
  virtual void assign_replicas_to_dirs(Caller, Kept<protocol::AssignReplicasToDirsRequest>,
                                       Answer<protocol::AssignReplicasToDirsResponse>) = 0;
  virtual void register_controller(Caller, Kept<protocol::ControllerRegistrationRequest>,
                                   Answer<protocol::ControllerRegistrationResponse>) = 0;
  virtual void unregister_controller(Caller, Kept<protocol::UnregisterControllerRequest>,
                                     Answer<protocol::UnregisterControllerResponse>) = 0;
  virtual void update_features(Caller, Kept<protocol::UpdateFeaturesRequest>,
                               Answer<protocol::UpdateFeaturesResponse>) = 0;
  // The voters of the quorum (KIP-853): errors are those of its leader, NOT_LEADER_OR_FOLLOWER for one.
  virtual void add_raft_voter(Caller, Kept<protocol::AddRaftVoterRequest>,
                              Answer<protocol::AddRaftVoterResponse>) = 0;
  virtual void remove_raft_voter(Caller, Kept<protocol::RemoveRaftVoterRequest>,
                                 Answer<protocol::RemoveRaftVoterResponse>) = 0;
};

}  // namespace moldau::ports
