// FlushedEnd: the file that says how far this node has flushed the metadata log, and so may have acknowledged it. Invalid bytes below
// that point are damage; above it they are a torn tail. Apache Kafka and older releases ignore the file. If they have run since, it
// is too low, or names a tail that a later leader has replaced. Neither is unsafe.
//
// The file also says how far the log is committed (raft/committed_end.h). Release 0.3 reads and writes only the first part.
//
//   flushed     offset int64, epoch int32, CRC-32C of both
//   committed   offset int64, epoch int32, disputed int8, CRC-32C of the three
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "base/ids.h"
#include "io/file_system.h"

namespace moldau {

inline constexpr std::string_view kFlushedEndFile = "flushed-end";

// Blocking. nullopt: there is no file. One that is not intact counts as offset 0.
io::IoResult<std::optional<OffsetAndEpoch>> read_flushed_end(io::FileSystem& files,
                                                             const std::string& directory);
// Blocking and durable. An open FlushedEnd must be opened again.
io::IoStatus replace_flushed_end(io::FileSystem& files, const std::string& directory,
                                 const OffsetAndEpoch& end);

class FlushedEnd {
 public:
  // Blocking. On a disk that is too full for the file, the value stays in memory.
  static io::IoResult<FlushedEnd> open(io::FileSystem& files, const std::string& directory);

  const OffsetAndEpoch& get() const { return end_; }
  // Writes to the page cache. sync() reports a failure.
  void set(const OffsetAndEpoch& end);
  // As the file had them when it was opened. A part that is missing or not intact counts as offset 0.
  const OffsetAndEpoch& committed_at_open() const { return committed_at_open_; }
  bool disputed_at_open() const { return disputed_at_open_; }
  // Writes to the page cache. A failure leaves an outdated value, so it is no error.
  void write_committed(const OffsetAndEpoch& end, bool disputed);
  // Blocking: call it on a copy.
  Status sync() const;

 private:
  std::shared_ptr<io::File> file_;
  OffsetAndEpoch end_;
  io::IoStatus written_;
  OffsetAndEpoch committed_at_open_;
  bool disputed_at_open_ = false;
};

}  // namespace moldau
