// DescriptorShares: how a node divides the file descriptors of its process, so that clients can't take those that logs and
// other nodes need. What no share covers is for the lanes, the metadata log, checkpoints and outgoing connections.
#pragma once
#include <cstddef>
#include <cstdint>

namespace moldau::net {

inline constexpr int64_t kUnlimitedDescriptors = int64_t{1} << 40;
inline constexpr int64_t kMaxRegistryConnections = 4096;

struct SocketShare {                            // for accepted connections
  int64_t descriptors = kUnlimitedDescriptors;  // clients may use these
  int64_t reserve = kUnlimitedDescriptors;      // and other nodes these as well
};

struct DescriptorShares {
  int64_t response_files = kUnlimitedDescriptors;  // segment files that unsent fetch responses keep open
  int64_t admin = kUnlimitedDescriptors;           // connections to the admin port
  int64_t registry = kMaxRegistryConnections;      // to the schema registry
  SocketShare broker, controller;

  struct Node {
    size_t limit = 0;      // of the process; 0: none
    size_t log_files = 0;  // what a broker's logs may keep open
    size_t lanes = 1;
    bool is_broker = true;
    bool is_controller = true;
    bool has_registry = false;  // its listener
  };
  static DescriptorShares of(const Node& node);
};

}  // namespace moldau::net
