// BrokerDisks: connects a broker to its node's DiskMonitor. It lets the partitions see the reserves, has a full directory free what
// it can, and describes the directories in heartbeats. Owner: the control lane.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "ports/images.h"
#include "protocol/messages/broker_heartbeat.h"
#include "replication/driver/assignment.h"
#include "server/disks/disk_monitor.h"

namespace moldau::server {

class BrokerDisks {
 public:
  struct Parts {
    io::Lane& lane;
    DiskMonitor& monitor;
    DataDirectories& directories;
    Partitions& partitions;
    Assignment& assignment;
    const ports::ImagesPort& images;
    BrokerId self;
  };
  // Before any partition is there.
  explicit BrokerDisks(const Parts& parts);

  // True if the directory has become full or has space again, which the controller should know soon.
  bool on_checked(const io::DiskReserve& disk);
  void on_failed(const std::string& directory, const Error& error);
  std::vector<protocol::BrokerHeartbeatRequest::DiskUsage> usage() const;

 private:
  using ReplicaSizes = std::vector<protocol::BrokerHeartbeatRequest::ReplicaSize>;
  struct Survey {
    bool running = false;
    Instant due = Instant::min();
    size_t hosted = 0;         // the broker's replicas, and
    int64_t usable_bytes = 0;  // the free space, when it began
    ReplicaSizes largest;
    int64_t replica_bytes = -1;
    int64_t checked_bytes = 0;  // free at the last check
  };

  std::optional<size_t> root_of(const std::string& directory) const;
  void survey_if_due(size_t root, const io::DiskReserve& disk);
  void on_surveyed(size_t root, const std::vector<ReplicaSizes>& lanes);

  Parts p_;
  std::vector<io::Lane*> lanes_;
  std::vector<Survey> surveys_;  // by root
  io::Lifetime lifetime_;
};

}  // namespace moldau::server
