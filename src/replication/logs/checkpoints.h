// Checkpoints: what the checkpoint files of the data directories hold, and when they are written: recovery points, high
// watermarks, log starts and how far logs are compacted, by topic name and partition. Owner: the control lane; `done` runs there.
//
// Invariants
//   C1  a log that isn't loaded yet keeps its offsets
//   C2  a new log never finds offsets of an earlier one of its name: forget() is durable before it is made.
//   C3  a full disk is no fault: what couldn't be written is written the next time
//   C4  `done` waits for a write under way, also where the call itself has changed nothing
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "replication/logs/data_directories.h"

namespace moldau {

class Checkpoints {
 public:
  using Content = std::map<CheckpointKind, OffsetCheckpoint>;  // of one directory
  using Key = OffsetCheckpoint::key_type;
  static constexpr CheckpointKind kKinds[] = {CheckpointKind::kRecoveryPoint, CheckpointKind::kHighWatermark,
                                              CheckpointKind::kLogStart, CheckpointKind::kCleaner};

  // `on_storage_failure`: that directory can't be used any more.
  Checkpoints(DataDirectories& directories, io::Logger& logger,
              std::function<void(size_t root, const Error&)> on_storage_failure);

  // As written last, or read at the start.
  const OffsetCheckpoint& of(size_t root, CheckpointKind kind) const { return files_[root].at(kind).content; }
  std::optional<Offset> find(size_t root, CheckpointKind kind, const Key& key) const {
    const auto at = of(root, kind).find(key);
    return at == of(root, kind).end() ? std::nullopt : std::optional(at->second);
  }
  // Writes those of the given kinds whose content differs.
  enum class Written { kYes, kDiskFull, kNo };
  void write(size_t root, Content now, std::move_only_function<void(Written)> done);
  // Takes entries out of the files of a directory; an error is the first write's, and the caller's to judge.
  void forget(size_t root, const std::vector<Key>& which, DataDirectories::Done done);

 private:
  struct File {
    OffsetCheckpoint content;
    bool failed = false;  // the last write did: the file may hold something else
    std::shared_ptr<std::vector<DataDirectories::Done>> waiting;  // for the latest write; null: it is over
  };
  // `done` when the file holds its content, or with the reason why not.
  void store(size_t root, CheckpointKind kind, bool changed, DataDirectories::Done done);
  // Reports a failure. `is_retry`: the write before it failed too.
  Written outcome_of(size_t root, const Status& written, bool is_retry);

  DataDirectories& directories_;
  io::Logger& logger_;
  std::function<void(size_t root, const Error&)> on_storage_failure_;
  std::vector<std::map<CheckpointKind, File>> files_;
};

}  // namespace moldau
