// StartProbe: finds the log directories whose disks do not respond, so that a start does not wait for them. It changes no file.
// Owner: the control lane.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "io/lifetime.h"
#include "io/runtime.h"

namespace moldau::server {

// How long a start or a stop waits for a disk on which no sync ends.
inline constexpr Duration kStalledDiskPatience = std::chrono::seconds(10);

// Apart from the directory's own pool, where a probe behind long flushes would look like a hung disk.
inline io::BlockingPool& probe_pool(io::Runtime& runtime, const std::string& directory) {
  return runtime.directory_pool(directory + "/.");
}

class StartProbe {
 public:
  explicit StartProbe(io::Runtime& runtime) : runtime_(runtime) {}

  // `done` runs when all have responded, or kStalledDiskPatience after the latest response. It always waits for `needed`, and
  // runs at once for a single directory.
  void run(const std::vector<std::string>& directories, const std::string& needed, io::Task done);
  const std::set<std::string>& unanswered() const { return unanswered_; }

 private:
  void finish();

  io::Runtime& runtime_;
  std::set<std::string> unanswered_;
  io::Task done_;
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::server
