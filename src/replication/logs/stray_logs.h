// StrayLogs: lists the -stray directories with their sizes. While there are any, it looks again from time to time, because only the
// operator removes them. Owner: the control lane.
#pragma once
#include <map>

#include "io/lifetime.h"
#include "ports/damage.h"
#include "replication/logs/data_directories.h"

namespace moldau {

class StrayLogs final : public ports::UnknownLogsPort {
 public:
  StrayLogs(io::Lane& lane, const DataDirectories& directories);

  void add(const DataDirectories::Place& place, std::string reason);
  std::vector<ports::UnknownLog> unknown_logs() const override;

 private:
  void forget_removed(size_t root);

  struct Root {
    std::map<std::string, ports::UnknownLog> logs;  // by path
    io::Timer timer;                                // set until its check has ended
  };
  io::Lane& lane_;
  const DataDirectories& directories_;
  std::vector<Root> roots_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
