// LogFiles: a log's directory, and whether it may still be written. It keeps L3 of log/log.h.
#pragma once
#include <string>

#include "base/result.h"
#include "io/file_system.h"
#include "io/logger.h"
#include "log/segment/file_cache.h"
#include "log/state/segment_names.h"
#include "log/state/witness_slot.h"

namespace moldau {

class LogFiles {
 public:
  LogFiles(io::FileSystem& disk, io::Logger& logger, std::string directory)
      : disk_(disk), logger_(logger), directory_(std::move(directory)) {}

  io::FileSystem& disk() const { return disk_; }
  io::Logger& logger() const { return logger_; }
  const std::string& directory() const { return directory_; }
  void set_directory(const std::string& directory) { directory_ = directory; }
  std::string name() const { return directory_.substr(directory_.rfind('/') + 1); }
  std::string path(std::string_view name) const { return directory_ + "/" + std::string(name); }
  std::string path(Offset base, std::string_view suffix) const {
    return path(offset_file_name(base, suffix));
  }
  io::IoStatus remove(std::string_view name) const;  // succeeds if the file is missing
  io::IoStatus sync_names() const { return disk_.sync_dir(directory_); }
  void warn(const std::string& line) const { logger_.warn("log", name() + ": " + line); }

  FileCache* cache() const { return cache_; }  // null: the log is detached
  void set_cache(FileCache* cache) { cache_ = cache; }
  WitnessSlot& witness() { return witness_; }

  Status usable() const;  // fails if the log is fenced, closed or half truncated
  std::unexpected<Error> storage_error(const std::string& doing, const io::IoError& error, bool fences);
  Shortage shortage() const { return fenced_ ? Shortage::kNone : shortage_; }
  void fence(const std::string& why);
  bool fenced() const { return fenced_; }
  const std::string& fenced_reason() const { return fenced_reason_; }
  bool closed() const { return closed_; }
  void set_closed() { closed_ = true; }
  bool truncation_unfinished() const { return truncating_ && !fenced_; }
  void set_truncating(bool truncating) { truncating_ = truncating; }

 private:
  io::FileSystem& disk_;
  io::Logger& logger_;
  std::string directory_;
  FileCache* cache_ = nullptr;
  WitnessSlot witness_;
  Shortage shortage_ = Shortage::kNone;
  bool closed_ = false;
  bool truncating_ = false;
  bool fenced_ = false;
  std::string fenced_reason_;
};

}  // namespace moldau
