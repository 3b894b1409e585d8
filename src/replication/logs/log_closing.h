// LogClosing: the end of a broker's logs. Takes them from their lanes, closes them, and writes each directory's checkpoints and
// clean-shutdown marker. The directories do not wait for each other. Owner: the control lane.
#pragma once
#include <memory>
#include <vector>

#include "replication/logs/loading_lines.h"
#include "replication/partition/partitions.h"

namespace moldau {

class LogClosing {
 public:
  struct Parts {
    io::Lane& lane;
    io::Logger& logger;
    DataDirectories& directories;
    Partitions& partitions;
    int64_t broker_epoch;
    DataDirectories::Done done;
  };
  explicit LogClosing(Parts parts) : p_(std::move(parts)), roots_(p_.directories.roots()) {}

  // Before start(): what the files must go on saying about logs that are not open.
  void keep_unloaded(const FoundLogs& found, const Checkpoints& checkpoints);
  void keep_high_watermarks(size_t root, OffsetCheckpoint offsets) { roots_[root].kept = std::move(offsets); }
  // `targets`: of moves. A log that is being swapped may end in either directory.
  void start(const ReplicaTable& replicas, const std::map<TopicPartition, size_t>& targets);

 private:
  struct Root {
    DataDirectories::Closing closing;
    OffsetCheckpoint kept;
    size_t awaited = 1;  // logs that may still come, and one for start()
  };
  void add(const LogName& name, Offset high_watermark, std::unique_ptr<Log> log);
  void on_retired(size_t root);

  Parts p_;
  std::vector<Root> roots_;
  size_t open_roots_ = roots_.size();
  Status status_;
  LoadingLines lines_{p_.lane, p_.logger, "closed"};
};

}  // namespace moldau
