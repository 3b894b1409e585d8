// ShareCoordinatorPort: this broker's share coordinator. ShareStatePort reaches the coordinators of all brokers.
//
// A call may be made on any lane. `done` runs there, once, possibly inside the call.
#pragma once
#include <functional>

#include "base/result.h"
#include "base/share/share_state_request.h"
#include "io/lane.h"
#include "metadata/cluster_image.h"

namespace moldau::ports {

class ShareCoordinatorPort {
 public:
  using Done = std::move_only_function<void(std::vector<Result<ShareState>>)>;

  virtual ~ShareCoordinatorPort() = default;

  // `key` is a share_coordinator_key(). `state_topic` has at least one partition.
  virtual PartitionId partition_for(const io::Lane& from, const TopicImage& state_topic,
                                    std::string_view key) const = 0;
  // `done` gets one result for each part, in order, once that result is committed. Only reads return a state.
  virtual void execute(io::Lane& from, ShareStateRequest request, Done done) = 0;
};

}  // namespace moldau::ports
