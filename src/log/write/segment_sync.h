// SegmentSync: makes one segment's records durable, as a part of a flush or of a SyncWork.
#pragma once
#include <memory>
#include <string>

#include "io/sync_group.h"
#include "log/parts/log_parts.h"

namespace moldau {

class SegmentSync {
 public:
  SegmentSync(LogParts& log, size_t index);
  io::IoStatus run(io::SyncGroup& syncs);  // blocking
  void complete(LogParts& log) const;
  bool has_failed_sync() const { return has_failed_sync_; }  // the file's content is unknown

 private:
  io::IoStatus rewrite(io::File& file) const;

  io::FileSystem* files_;
  Offset base_;
  std::string path_;
  std::shared_ptr<io::File> file_;  // null: opened by run()
  std::shared_ptr<SyncLatch> latch_;
  int64_t size_;
  int64_t rewrite_from_, rewrite_to_;  // S4 of segment.h
  bool damaged_;  // known or suspected, so the checksums say nothing about the write-back
  bool synced_ = false;
  bool has_failed_sync_ = false;
};

// Blocking. A directory that was renamed to be deleted needs no sync.
struct NamesSync {
  io::IoStatus outcome;
  bool has_failed_sync = false;
};
NamesSync sync_names_of(const std::string& directory, io::SyncGroup& syncs);

}  // namespace moldau
