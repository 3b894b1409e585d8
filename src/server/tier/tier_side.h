// TierSide: a broker's tiered storage: the store, the catalog of remote segments, reads, uploads and remote retention. They run on
// the tier lane. No call here waits for the store. Owner: the control lane.
#pragma once
#include <memory>

#include "config/properties.h"
#include "io/reserve/reserving_file_system.h"
#include "io/runtime.h"
#include "metadata/cluster_delta.h"
#include "ports/controller.h"
#include "ports/peer.h"
#include "ports/tier_status.h"

namespace moldau {
class Partitions;
}

namespace moldau::server {

class TierSide {
 public:
  struct Parts {  // all outlive it
    io::Runtime& runtime;
    const config::Properties& given;  // valid
    Partitions& partitions;           // still empty
    ports::ControllerPort& controller;
    ports::PeersPort& peers;
    const io::ReservingFileSystem& reserves;
    BrokerId self;
    std::string listener;                  // inter.broker.listener.name
    std::vector<std::string> directories;  // the log directories that are online
  };
  explicit TierSide(Parts parts);
  ~TierSide();

  // Before start(): where this node's metadata log ended before it appended or fetched anything.
  void set_stored_metadata_end(Offset end) { stored_metadata_end_ = end; }
  // Fails only for a wrong configuration.
  Status start(const std::string& cluster_id);
  // The first delta is that from an empty image.
  void apply(std::shared_ptr<const ClusterImage> image, std::shared_ptr<const ClusterDelta> delta);
  void describe(std::function<void(ports::TierStatus)> done);
  // Cancels all transfers.
  void close(io::Task done);

 private:
  struct OnTierLane;
  void set_limits(const ClusterImage& image);

  const Parts p_;
  io::Lane& lane_;
  std::unique_ptr<OnTierLane> tier_;
  Offset stored_metadata_end_{0};
};

}  // namespace moldau::server
