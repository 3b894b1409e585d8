// LostLeaders: the brokers whose connection to a replica fetcher of this broker has just broken. They have probably crashed,
// and the controller is about to fence them. Pure. Metadata responses use it in two ways (docs/internals/controller.md):
//
// * A response that would name such a leader waits for the fencing. Clients ask the moment their own connection breaks, and
//   librdkafka then not for another second.
// * After the fencing, the broker stays in the list of brokers for a moment. If one response both moves a partition and omits
//   its old leader, librdkafka usually forgets the new leader.
//
// Only the first loss of each broker epoch counts, so a flapping link causes one wait.
#pragma once
#include <map>
#include <vector>

#include "base/time.h"
#include "metadata/cluster_image.h"

namespace moldau::api {

class LostLeaders {
 public:
  // Both count from the loss.
  static constexpr Duration kAwaited = std::chrono::milliseconds(400);  // enough to elect a controller first
  static constexpr Duration kListed = std::chrono::milliseconds(1500);  // includes librdkafka's next refresh

  void on_lost(BrokerId leader, const ClusterImage& image, Instant now);
  // Those whose fencing is worth waiting for.
  std::vector<BrokerId> awaited(const ClusterImage& image, Instant now) const;
  // Those that are fenced, but still listed.
  std::vector<BrokerId> listed(const ClusterImage& image, Instant now) const;

 private:
  struct Loss {
    BrokerEpoch epoch;
    Instant at;
  };
  std::vector<BrokerId> lost_after(Instant since, const ClusterImage& image, bool fenced) const;

  std::map<BrokerId, Loss> losses_;
};

}  // namespace moldau::api
