// PosixLogger: writes the log to standard output. Any thread may call it, and none waits for a reader: lines that don't fit
// the queue are dropped and counted.
#pragma once
#include <mutex>

#include "io/line_limiter.h"
#include "io/logger.h"
#include "io/process/log_line.h"
#include "io/process/output_queue.h"

namespace moldau::io {

class PosixLogger final : public Logger {
 public:
  explicit PosixLogger(Level least,
                       LogStyle style = {});  // `least`: the root's level, until levels() are changed
  void write(Level level, std::string_view component, std::string_view line) override;
  OutputQueue& output() { return output_; }

 private:
  void write_limited(Level level, std::string_view component, std::string_view line,
                     const std::source_location& site) override;

  const LogStyle style_;
  OutputQueue output_;
  std::mutex mutex_;
  LineLimiter limiter_;
  int64_t dropped_ = 0;  // for lack of space in the queue, and not yet reported
};

}  // namespace moldau::io
