#include "security/audit/driver/audit_file.h"

#include <fmt/format.h>

#include <ranges>
#include <utility>

namespace moldau::audit {
namespace {

io::IoStatus append_lines(io::FileSystem& files, const std::string& path, std::string lines) {
  TRY_ASSIGN(const auto file, files.open(path, io::OpenMode::kCreate));
  TRY_ASSIGN(const int64_t size, file->size());
  uint8_t last = '\n';
  if (size > 0) TRY(file->read_at(size - 1, MutableBytes(&last, 1)));
  if (last != '\n') lines.insert(0, "\n");  // a crash has torn that line
  if (io::IoStatus written = file->write_at(size, as_bytes(lines)); !written) {
    (void)file->truncate(size);
    return written;
  }
  return file->sync();
}

}  // namespace

void write_to_node_log(io::Logger& logger, std::string_view lines) {
  for (const auto line : std::views::split(lines, '\n'))
    if (!line.empty()) logger.write(io::Level::kInfo, "audit", std::string_view(line.begin(), line.end()));
}

io::IoStatus AuditFile::open() {
  TRY(runtime_.files().open(path_, io::OpenMode::kCreate));
  TRY_ASSIGN(lock_, runtime_.files().lock(path_ + ".lock"));
  return {};
}

void AuditFile::append(std::string_view line) {
  std::unique_lock lock(mutex_);
  if (closed_ || stalled_ || queued_.size() > kMaxQueuedBytes) {
    lock.unlock();
    return write_to_node_log(runtime_.logger(), line);
  }
  (queued_ += line) += '\n';
  if (std::exchange(busy_, true)) return;
  lock.unlock();
  runtime_.control_lane().post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->write_queued();
  });
}

void AuditFile::write_queued() {
  {
    const std::lock_guard lock(mutex_);
    writing_ = std::exchange(queued_, {});
    busy_ = !writing_.empty();
    stalled_ = false;
  }
  patience_.cancel();
  if (writing_.empty()) {
    if (on_closed_) std::exchange(on_closed_, nullptr)();
    return;
  }
  patience_ = runtime_.control_lane().after(kPatience, [this] { on_stalled(); });
  runtime_.pool().call(
      runtime_.control_lane(),
      [&files = runtime_.files(), path = path_, lines = writing_] {
        return append_lines(files, path, lines);
      },
      [weak = weak_from_this()](const io::IoStatus& written) {
        const auto self = weak.lock();
        if (!self) return;
        if (!written) self->divert(written.error().message);
        self->write_queued();
      });
}

void AuditFile::divert(std::string_view cause) {
  runtime_.logger().limited(io::Level::kError, "server",
                            fmt::format("cannot write the audit log, so its lines go here: {}", cause));
  write_to_node_log(runtime_.logger(), std::exchange(writing_, {}));
}

void AuditFile::on_stalled() {
  {
    const std::lock_guard lock(mutex_);
    stalled_ = true;
    writing_ += std::exchange(queued_, {});
  }
  divert(path_ + " does not respond");
  if (on_closed_) std::exchange(on_closed_, nullptr)();
}

void AuditFile::close(io::Task done) {
  std::unique_lock lock(mutex_);
  closed_ = true;
  const bool waits = busy_ && !stalled_;
  lock.unlock();
  if (waits)
    on_closed_ = std::move(done);
  else
    done();
}

}  // namespace moldau::audit
