// AuditLog: where a node says who has changed what, who has logged in, and who was denied.
// Owner: the control lane. Any thread may write.
#pragma once
#include <memory>
#include <mutex>

#include "io/runtime.h"
#include "security/audit/repeats.h"

namespace moldau::audit {

class AuditFile;

class AuditLog : public std::enable_shared_from_this<AuditLog> {
 public:
  static constexpr Duration kInterval = std::chrono::seconds(10);

  AuditLog(io::Runtime& runtime, int32_t node) : runtime_(runtime), node_(node) {}

  // Blocking; before the first event. Without it, the lines go to the node's log.
  io::IoStatus use_file(const std::string& path);
  void write(Event event);
  // For an event that a client can repeat at will.
  void write_or_count(Event event);
  void close(io::Task done);

 private:
  void write_counts();

  io::Runtime& runtime_;
  const int32_t node_;
  std::shared_ptr<AuditFile> file_;
  io::Timer interval_;
  std::mutex mutex_;  // guards the rest
  Repeats repeats_;
  bool counting_ = false;
};

}  // namespace moldau::audit
