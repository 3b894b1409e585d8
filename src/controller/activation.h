// What a controller writes when it becomes active: the bootstrap records of a new cluster, the end of a
// transaction that its predecessor left open.
//
//   Begin("Bootstrap records"), metadata.version, other features, End      in an empty log; before the end the
//   cluster's id if metadata.version has a record for it (KIP-1262), the defaults in force, and the cluster's
//   min.insync.replicas if eligible leader replicas need one
//   the cluster's id                                                      if it is missing from a log that should have it
//   Abort("Controller failover")                                          if a transaction is open; then as
//   above if still empty
#pragma once
#include <string>

#include "controller/state/controller_view.h"
#include "controller/state/plan.h"
#include "metadata/record_buffer.h"
#include "metadata/replay/image_replay.h"
#include "protocol/messages/controller_registration.h"
#include "protocol/messages/unregister_controller.h"

namespace moldau {

struct Activation {
  RecordBuffer records;  // may be none
  std::string what;      // a line for the log
};

// INVALID_RECORD if the bootstrap records don't begin with a metadata.version that this release knows. INCONSISTENT_CLUSTER_ID if
// nobody can say what the cluster's id is: a person has to.
// `new_cluster_id`: of a cluster that begins now, unless its bootstrap records or the node's directories have one.
Result<Activation> plan_activation(const ImageReplay& state, const RecordBuffer& bootstrap,
                                   const ControllerOptions& options, std::string_view new_cluster_id = {});
// Whether it would begin a cluster: nothing was ever written.
bool begins_cluster(const ImageReplay& state);

// UNSUPPORTED_VERSION where the metadata.version has no such record.
Result<Plan<protocol::ControllerRegistrationResponse>> plan_controller_registration(
    const ClusterImage& image, const protocol::ControllerRegistrationRequest& request);
// INVALID_REQUEST for the active controller itself; UNSUPPORTED_VERSION; CONTROLLER_ID_NOT_REGISTERED (KIP-1312).
Result<Plan<protocol::UnregisterControllerResponse>> plan_unregister_controller(const ControllerView& view,
                                                                                BrokerId controller);
// This controller's own registration; no records if it is registered like this already, or can't be.
RecordBuffer plan_own_registration(const ClusterImage& image, const ControllerOptions& options);

}  // namespace moldau
