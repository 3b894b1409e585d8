// LogDirectory: one of log.dirs: its lock, identity, checkpoints, clean-shutdown marker, and the partitions' directories
// in it. All functions block: call them in the pool. Not for concurrent use, except load() and create(),
// which may run for several partitions at once. A directory whose functions return KAFKA_STORAGE_ERROR is broken, unless shortage()
// says otherwise: its owner takes it offline.
//
// Invariants
//   D1  the clean-shutdown marker is durably removed before the first log is loaded or created, and written after everything
//       else (KAFKA-10471). A start that ends before then keeps it
//   D2  one process at a time: the lock is held from open() to the end
#pragma once
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/file_system.h"
#include "io/logger.h"
#include "io/sync_group.h"
#include "log/journal/driver/journal_replay.h"
#include "log/log.h"
#include "log/state/checkpoint_files.h"

namespace moldau {

inline constexpr std::string_view kLockFile = ".lock";  // in each directory; held while a node runs

enum class LogDirectoryKind {
  kLog,     // <topic>-<partition>
  kFuture,  // <topic>-<partition>.<id>-future: being moved here from another directory
  kDelete,  // <topic>-<partition>.<id>-delete: to be removed
  kStray,   // <topic>-<partition>.<id>-stray: not this broker's according to the metadata; kept aside
};

struct PartitionDirectoryName {
  std::string topic;
  PartitionId partition;
  LogDirectoryKind kind = LogDirectoryKind::kLog;
};
// nullopt if it isn't a partition's directory.
std::optional<PartitionDirectoryName> parse_partition_directory_name(std::string_view name);
std::string partition_directory_name(std::string_view topic, PartitionId partition);
// With `.<id as 32 hex digits>-<suffix>`; -delete and -stray names are cut in the topic to 255 bytes, as Kafka does.
std::string partition_directory_name(std::string_view topic, PartitionId partition, LogDirectoryKind kind,
                                     Uuid id);

// Blocking. Removes a partition's directory for whose -delete name a full disk has no space.
io::IoStatus remove_in_place(io::FileSystem& files, const std::string& directory);

// Blocking. Files that cannot be read count as empty.
int64_t bytes_of_log_directory(io::FileSystem& files, const std::string& path);

struct FoundLog {
  std::string name;  // of the directory
  PartitionDirectoryName parsed;
  std::optional<Uuid> topic_id;  // from partition.metadata
  std::string topic_id_problem;  // why there is none although there is a file; empty: no problem
  bool was_kept = false;         // it has come back from a deletion, so no file outside it is about it

  // The log of a deleted topic that may come back: a -delete directory whose name has its topic id.
  bool is_kept() const;
};

struct NewLog {
  std::string topic;
  PartitionId partition;
  Uuid topic_id;
  LogOpen how;
  LogDirectoryKind kind = LogDirectoryKind::kLog;
  Uuid random_id = {};  // for the name of a future directory

  std::string name() const { return partition_directory_name(topic, partition, kind, random_id); }
};

class LogDirectory {
 public:
  struct Options {
    std::string root;
    std::string metadata_topic = "__cluster_metadata";  // its directory belongs to Raft: not listed
    std::vector<std::string> log_dirs = {};             // whose journals may have records of the logs here
    bool some_are_stalled = false;  // then they are only touched for a log that needs their journal
  };
  // Creates the root if need be, locks it, reads meta.properties, the clean-shutdown marker and the
  // checkpoints, lists the partitions and replays the journal. What is in meta.properties isn't judged: the node compares its directories.
  // INVALID_CONFIG: another node has it. KAFKA_STORAGE_ERROR: it can't be used; a node with others may do without.
  static Result<std::unique_ptr<LogDirectory>> open(io::FileSystem& files, io::Logger& logger,
                                                    const Options& options);

  const std::string& root() const { return root_; }
  io::FileSystem& files() const { return files_; }
  const std::optional<MetaProperties>& meta_properties() const { return meta_properties_; }

  bool clean_shutdown() const { return clean_shutdown_; }  // of the last stop
  std::optional<int64_t> clean_shutdown_broker_epoch() const { return clean_broker_epoch_; }  // KIP-966
  // Records that were acknowledged as synced may be missing. It stays so until a clean stop.
  bool journal_damaged() const { return journal_.damaged; }
  const std::vector<FoundLog>& found() const { return found_; }
  const std::vector<std::string>& rejected() const {
    return rejected_;
  }  // a sentence for each odd name, left alone

  // Loads and recovers one; see Log::open. The paths and checkpointed offsets are filled in here.
  Result<std::unique_ptr<Log>> load(const FoundLog& which, LogOpen how);
  // For each: makes a new directory with partition.metadata, durable, and an empty log. TOPIC_ALREADY_EXISTS if it is there. What an
  // error leaves is removed, as far as that works; and `how.shortage` is set. The logs share their syncs.
  std::vector<Result<std::unique_ptr<Log>>> create(std::vector<NewLog> logs);
  Result<std::unique_ptr<Log>> create(std::string_view topic, PartitionId partition, Uuid topic_id,
                                      LogOpen how, LogDirectoryKind kind = LogDirectoryKind::kLog,
                                      Uuid random_id = {});
  // Renames a partition's directory, durably; returns the new name. The caller tells the log by Log::on_renamed.
  // A directory that is to be deleted, and whose new name a full disk has no space for, is removed at once.
  Result<std::string> rename(const std::string& name, LogDirectoryKind to, Uuid random_id);
  // Like rename() to -delete, for a log that is_kept() afterwards. `was_closed`: its files need no recovery.
  Result<std::string> keep(const std::string& name, Uuid topic_id, bool was_closed);
  // Gives a kept log its partition's name again, durably.
  Status move_back(const std::string& kept, const std::string& name);
  Status drop_kept(const std::string& kept);  // what a crash leaves of it is no longer kept
  // Removes what a create() that failed may have left. May run beside other calls, as create() may.
  Status remove_unfinished(const std::string& name, Shortage& shortage);
  Status remove(const std::string& name);  // with everything in it; fine if it isn't there
  std::string path_of(const std::string& name) const { return root_ + "/" + name; }

  // Checkpoints: the whole content each time. Logs that aren't loaded yet must be among them, or their offsets are lost.
  Status write_checkpoint(CheckpointKind kind, const OffsetCheckpoint& offsets);
  const OffsetCheckpoint& checkpoint(
      CheckpointKind kind) const;  // as read when opened; empty if it couldn't be

  // Why the last function but load() and create() has failed.
  Shortage shortage() const { return shortage_; }

  // The last act of a clean stop: after all logs were closed and all checkpoints written.
  Status write_clean_shutdown(int64_t broker_epoch);

 private:
  LogDirectory(io::FileSystem& files, io::Logger& logger, const Options& options);
  io::IoStatus open_root();
  io::IoStatus read_identity();
  io::IoStatus read_clean_marker();
  Status remove_clean_marker(const LogOpen& how);
  io::IoStatus read_checkpoints();
  io::IoStatus list();
  io::IoStatus read_topic_id(FoundLog& found);
  io::IoStatus correct_topic_id(FoundLog& found);
  Status clear_name(const NewLog& log);
  io::IoStatus make_first_files(const NewLog& log, io::SyncGroup& syncs);
  Result<std::unique_ptr<Log>> open_new(NewLog log);
  std::unexpected<Error> not_created(const NewLog& log, const io::IoError& error) const;
  void remove_interrupted_creations();
  Error error_of(const std::string& doing, const io::IoError& error) const;
  Error broken(const std::string& doing, const io::IoError& error);

  io::FileSystem& files_;
  io::Logger& logger_;
  std::string root_;
  std::string metadata_topic_;
  std::vector<std::string> log_dirs_;
  bool some_are_stalled_;
  std::unique_ptr<io::FileLock> lock_;
  std::optional<MetaProperties> meta_properties_;
  bool clean_shutdown_ = false;
  std::mutex marker_mutex_;  // load() and create() run in parallel
  bool has_marker_ = false;
  std::optional<int64_t> clean_broker_epoch_;
  std::map<CheckpointKind, OffsetCheckpoint> checkpoints_;
  std::vector<FoundLog> found_;
  JournalSummary journal_;
  std::vector<std::string> rejected_;
  Shortage shortage_ = Shortage::kNone;
};

}  // namespace moldau
