// AuditFile: appends lines to a file, which it opens anew for each write, so that another program can rotate it.
//
// Invariants
//   FileOrLog  a line that the file does not take, because its disk is full, broken or stalled, goes to the node's log
// Owner: the control lane. Any thread may append.
#pragma once
#include <memory>
#include <mutex>
#include <string>

#include "io/runtime.h"

namespace moldau::audit {

// Whatever the logger's level is, so that no request can turn the audit off.
void write_to_node_log(io::Logger& logger, std::string_view lines);

class AuditFile : public std::enable_shared_from_this<AuditFile> {
 public:
  static constexpr size_t kMaxQueuedBytes = 4 << 20;
  static constexpr Duration kPatience = std::chrono::seconds(5);

  AuditFile(io::Runtime& runtime, std::string path) : runtime_(runtime), path_(std::move(path)) {}

  io::IoStatus open();  // blocking
  void append(std::string_view line);
  void close(io::Task done);

 private:
  void write_queued();
  void divert(std::string_view cause);
  void on_stalled();

  io::Runtime& runtime_;
  const std::string path_;
  std::unique_ptr<io::FileLock> lock_;
  std::string writing_;
  io::Timer patience_;
  io::Task on_closed_;
  std::mutex mutex_;  // guards the rest
  std::string queued_;
  bool busy_ = false, stalled_ = false, closed_ = false;
};

}  // namespace moldau::audit
