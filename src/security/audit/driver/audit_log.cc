#include "security/audit/driver/audit_log.h"

#include <utility>

#include "security/audit/driver/audit_file.h"

namespace moldau::audit {

io::IoStatus AuditLog::use_file(const std::string& path) {
  file_ = std::make_shared<AuditFile>(runtime_, path);
  return file_->open();
}

void AuditLog::write(Event event) {
  shorten_texts(event);
  const std::string line = format_event(event, runtime_.clock().wall_ms(), node_);
  if (file_)
    file_->append(line);
  else
    write_to_node_log(runtime_.logger(), line);
}

void AuditLog::write_or_count(Event event) {
  shorten_texts(event);
  std::unique_lock lock(mutex_);
  const bool absorbed = repeats_.absorb(event), was_counting = std::exchange(counting_, true);
  lock.unlock();
  if (!absorbed) write(std::move(event));
  if (was_counting) return;
  runtime_.control_lane().post([this, weak = weak_from_this()] {
    if (!weak.expired()) interval_ = runtime_.control_lane().after(kInterval, [this] { write_counts(); });
  });
}

void AuditLog::write_counts() {
  std::unique_lock lock(mutex_);
  counting_ = false;
  std::vector<Event> events = repeats_.end_interval();
  lock.unlock();
  for (Event& event : events) write(std::move(event));
}

void AuditLog::close(io::Task done) {
  interval_.cancel();
  write_counts();
  if (file_)
    file_->close(std::move(done));
  else
    done();
}

}  // namespace moldau::audit
