// LogDirReader: what lies in log.dirs: which partitions, how large, how much space is left; and requests to move them.
// Owner: the control lane; describe() and alter() may be called anywhere.
#pragma once
#include <optional>

#include "io/file_system.h"
#include "ports/log_dirs.h"
#include "replication/driver/assignment.h"

namespace moldau {

class LogDirReader final : public ports::LogDirsPort {
 public:
  struct Dir {
    std::string path;            // absolute
    std::optional<size_t> root;  // its index among the directories; nullopt: it couldn't be opened
  };
  struct Parts {
    io::Lane& lane;
    const DataDirectories& directories;
    Partitions& partitions;
    Assignment& assignment;
    std::vector<Dir> dirs;  // in the order of log.dirs
  };
  explicit LogDirReader(Parts parts) : p_(std::move(parts)) {}

  void describe(io::Lane& from, ports::PlannedTrims trims,
                std::function<void(std::vector<ports::LogDir>)> done) override;
  void alter(io::Lane& from, std::vector<ports::ReplicaLogDir> replicas,
             std::function<void(std::vector<ErrorCode>)> done) override;

 private:
  struct Reading;
  void gather(const std::shared_ptr<Reading>& reading);
  void move(const ports::ReplicaLogDir& replica, ReplicaMoves::Done done);
  void measure(const std::shared_ptr<Reading>& reading);
  size_t position_of(size_t root) const;  // in dirs

  Parts p_;
};

}  // namespace moldau
