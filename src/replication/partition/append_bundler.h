// AppendBundler: gathers the small produce requests that one lane handles in a row, usually those of one read from a socket. Each
// owning lane gets its share in one task, and consecutive batches for one partition go to the log in one write.
// Owner: the lane that the requests come from.
//
// Invariant: appends reach a partition in the order of the calls to append(), whether they are bundled or not.
#pragma once
#include <memory>
#include <span>
#include <vector>

#include "ports/partitions.h"
#include "replication/replica/partition_appender.h"

namespace moldau {

class Partitions;

class AppendBundler : public std::enable_shared_from_this<AppendBundler> {
 public:
  static constexpr size_t kMaxBatchBytes = 32 << 10;  // larger ones gain too little to be copied

  AppendBundler(io::Lane& lane, Partitions& partitions) : lane_(lane), partitions_(partitions) {}

  void append(ports::AppendRequest request, ports::AppendDone done);

 private:
  static constexpr size_t kMaxKeptEntries = 256;

  struct Waiting {
    ports::AppendRequest request;
    ports::AppendDone done;
  };
  struct Share {  // of one lane, during send_bundles()
    size_t size = 0;
    std::vector<BundledAppend> bundle;
  };

  void send_soon();
  void send_waiting();
  void send_bundles(std::span<Waiting> appends);

  io::Lane& lane_;
  Partitions& partitions_;
  std::vector<Waiting> waiting_;
  std::vector<Waiting> sending_;  // during send_waiting(); a member for its capacity
  std::vector<Share> shares_;
  std::vector<size_t> used_lanes_;  // those with a share
  bool busy_ = false;               // send_waiting() is posted or running
};

}  // namespace moldau
