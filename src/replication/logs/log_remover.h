// LogRemover: renames the directories of partitions that are gone, and removes them after a delay. It knows which log
// directories are full, because those do not wait. Owner: the control lane.
#pragma once
#include <functional>
#include <optional>
#include <vector>

#include "io/random.h"
#include "metadata/cluster_image.h"
#include "replication/logs/kept_logs.h"
#include "replication/partition/partitions.h"

namespace moldau {

class LogRemover {
 public:
  using Place = DataDirectories::Place;
  // For logs that a start finds and the metadata doesn't assign to this broker. The functions may be empty.
  struct Unassigned {
    std::function<bool(const ClusterImage&, const TopicPartition&)> was_removed;
    std::function<void(const Place&, const std::string& why)> on_stray;
    int64_t delete_delay_ms = 0;
  };
  struct Parts {
    io::Lane& lane;
    io::Logger& logger;
    io::Random& random;
    DataDirectories& directories;
    Partitions& partitions;
    std::function<void(size_t root, const Error&)> fail_root;
    Unassigned unassigned;
  };
  // Begins to remove the -delete directories that an earlier run has left.
  explicit LogRemover(Parts parts);

  // Closes `log`, if there is one. `renamed` runs when the name is free, or the log directory has failed.
  void rename_and_remove(const Place& place, int64_t delay_ms, std::unique_ptr<Log> log, io::Task renamed);
  void remove(const Place& deleted, int64_t delay_ms);
  // The same as rename_and_remove() for a topic that can be undeleted.
  void rename_and_keep(const TopicPartition& id, const Place& place, std::unique_ptr<Log> log,
                       io::Task renamed);
  KeptLogs& kept() { return kept_; }
  const KeptLogs& kept() const { return kept_; }
  // Removes the log if `image` proves that it was deleted or moved. Otherwise renames it to -stray. One attempt only:
  // `done` says whether the name is free.
  using Renamed = std::move_only_function<void(bool)>;
  void dispose(const ClusterImage& image, size_t root, const FoundLog& log, std::string_view why,
               Renamed done);
  bool was_removed(const ClusterImage& image, const FoundLog& log) const;
  void rename_to_stray(const Place& place, std::string_view why, std::unique_ptr<Log> log, Renamed done);

  // A write has found no space. Frees what it can.
  void on_full(size_t root);
  void on_space(size_t root) { full_[root].reset(); }
  // Removes now what waits for file.delete.delay.ms: readers keep the files that they have open.
  void hurry();
  // Makes a last attempt at what a shortage has stopped.
  void stop();

 private:
  struct Full {  // the first and the latest write that found no space
    Instant since{}, last{};
  };
  bool is_full(size_t root) const;
  void not_renamed(size_t root, const Error& error);

  Parts p_;
  std::vector<std::optional<Full>> full_;  // by root
  KeptLogs kept_{{p_.lane, p_.logger, p_.directories, p_.fail_root, p_.unassigned.on_stray}};
  DelayedRemovals removals_{p_.lane};
  DelayedRemovals retries_{p_.lane};
  bool stopped_ = false;
};

}  // namespace moldau
