// RemovedBatches: keeps the batches that recovery or a truncation takes out of a log, so that an operator can still read them.
// Blocking; used while the log is loaded or detached.
//
// They stay in the log's directory (log/state/removed_names.h). The name doesn't
// begin with an offset and has no known suffix, so neither Kafka nor any release of Moldau reads or deletes it as a log file.
//
// Invariants
//   copy first    a batch leaves its segment only after its copy is durable, unless the disk has no space for the copy
//   prefix stays  batches move from the last one back, so a crash leaves a prefix of the segment
//   no overwrite  a file never replaces an earlier one, also if the clock repeats a time
#pragma once
#include <string>

#include "base/ids.h"
#include "base/time.h"
#include "io/file_system.h"
#include "io/logger.h"
#include "log/removed/batch_salvage.h"
#include "log/state/removed_names.h"

namespace moldau {

inline constexpr int kRemovedBatchesDays = 7;

class RemovedBatches {
 public:
  RemovedBatches(io::FileSystem& files, io::Logger& logger, std::string directory, WallMs now_ms,
                 RemovedBy by = RemovedBy::kRecovery)
      : files_(files), logger_(logger), directory_(std::move(directory)), now_ms_(now_ms), by_(by) {}

  // After a failure, both calls can be repeated.
  // Keeps the batches with valid checksums from byte `from` on. The caller then truncates the segment there.
  io::IoStatus keep_tail(Offset segment, int64_t from);
  // Keeps a whole .log file. The caller then removes it if it still exists, and syncs the directory.
  io::IoStatus keep_segment(Offset segment);
  // The same without reading or syncing the file, which has `size` bytes. It fails on a full disk.
  io::IoStatus rename_segment(Offset segment, int64_t size);

  // Deletes the directory's file `name` if it holds removed batches and has expired. A failure leaves it for the next call.
  void delete_if_expired(const std::string& name);
  // A path that no file has.
  io::IoResult<std::string> kept_path(Offset segment, const std::string& byte) const;

 private:
  std::string segment_path(Offset segment) const;
  io::IoStatus write(const std::string& path, Bytes content);
  io::IoResult<int64_t> move_part(io::File& file, Offset segment, const SalvagedPart& part);
  void log_kept(int64_t bytes, Offset segment);

  io::FileSystem& files_;
  io::Logger& logger_;
  std::string directory_;
  WallMs now_ms_;
  RemovedBy by_;
};

}  // namespace moldau
