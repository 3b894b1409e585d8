// PosixLogger: lines on the standard output, as Kafka's are:
//
//   [2026-11-30 06:17:50,123] INFO started in 41 ms (server)
//
// Control characters in a line are escaped: what a client sends can't forge a line or steer a terminal. Any thread may
// call it, and none waits for a reader: lines that don't fit the queue are dropped and counted.
#pragma once
#include <mutex>

#include "io/line_limiter.h"
#include "io/logger.h"
#include "io/posix/output_queue.h"

namespace moldau::io {

class PosixLogger final : public Logger {
 public:
  explicit PosixLogger(Level least);  // the root's level, until levels() are changed
  void write(Level level, std::string_view component, std::string_view line) override;
  OutputQueue& output() { return output_; }

 private:
  void write_limited(Level level, std::string_view component, std::string_view line,
                     const std::source_location& site) override;

  OutputQueue output_;
  std::mutex mutex_;
  LineLimiter limiter_;
  int64_t dropped_ = 0;  // for lack of space in the queue, and not yet reported
};

}  // namespace moldau::io
