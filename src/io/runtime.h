// Runtime: everything a node gets from the world. io/posix has the real one, sim the simulated one; every
// driver from a connection down to the log takes its parts from here and can't tell which it is.
#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/blocking_pool.h"
#include "io/clock.h"
#include "io/file_system.h"
#include "io/lane.h"
#include "io/logger.h"
#include "io/random.h"
#include "io/transport.h"

namespace moldau::io {

class StallWatch;

class Runtime {
 public:
  virtual ~Runtime() = default;
  virtual std::span<Lane* const> lanes() = 0;  // at least one; they own the partitions and client connections
  // The lane of the quorum, the controller, the metadata and heartbeats. A runtime may give it a thread of its own.
  virtual Lane& control_lane() { return *lanes().front(); }
  // The lane of the admin port and the console. If it is separate, its index follows all_lanes(), and it gets no copies of
  // the node's state, so that no metadata change waits for it.
  virtual Lane& admin_lane() { return control_lane(); }
  // The lane that talks to tiered storage. If it is separate, it has the last index and no copies of the node's state.
  virtual Lane& tier_lane() { return control_lane(); }
  // lanes(), then the control lane if it is not one of them. Each is at the position of its index().
  std::vector<Lane*> all_lanes() {
    std::vector<Lane*> all(lanes().begin(), lanes().end());
    if (&control_lane() != all.front()) all.push_back(&control_lane());
    return all;
  }
  // Null unless the control lane is separate from lanes().
  virtual StallWatch* stall_watch() { return nullptr; }
  virtual Clock& clock() = 0;
  virtual Random& random() = 0;
  virtual FileSystem& files() = 0;
  virtual Transport& transport() = 0;
  virtual BlockingPool& pool() = 0;
  // Where work for one disk waits. A runtime may keep these apart, so that a stalled disk holds up no other.
  virtual BlockingPool& metadata_pool() { return pool(); }
  virtual BlockingPool& directory_pool(std::string_view /*log_directory*/) { return pool(); }
  // For the syncs of one disk that acknowledgements wait for. The disk serves them together, so it has a thread for each.
  static constexpr int kSyncThreads = 65;
  virtual BlockingPool& sync_pool(std::string_view log_directory) {
    return directory_pool(std::string(log_directory) + "/");
  }
  // For the file calls and checksums of tiered storage, and for a directory that serves as its store.
  virtual BlockingPool& tier_pool() { return pool(); }
  virtual BlockingPool& store_pool() { return pool(); }
  virtual Logger& logger() = 0;
};

}  // namespace moldau::io
