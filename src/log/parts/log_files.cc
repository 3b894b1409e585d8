#include "log/parts/log_files.h"

#include "log/segment/segment.h"

namespace moldau {

void LogFiles::fence(const std::string& why) {
  if (fenced_) return;
  fenced_ = true;
  witness_.note_failure();
  fenced_reason_ = why;
  logger_.error("log", name() + ": accepts no more records until the log is reopened: " + why);
}

std::unexpected<Error> LogFiles::storage_error(const std::string& doing, const io::IoError& error,
                                               bool fences) {
  const std::string sentence = name() + ": cannot " + doing + ": " + error.message;
  shortage_ = shortage_of(error);
  if (fences) fence(sentence);
  return fail(ErrorCode::kKafkaStorageError, sentence, shortage_);
}

Status LogFiles::usable() const {
  if (fenced_) return fail(ErrorCode::kKafkaStorageError, fenced_reason_);
  if (closed_) return fail(ErrorCode::kKafkaStorageError, name() + " is closed");
  if (truncation_unfinished()) return fail(ErrorCode::kKafkaStorageError, name() + " is being truncated");
  return {};
}

io::IoStatus LogFiles::remove(std::string_view name) const {
  auto removed = disk_.remove(path(name));
  if (!removed && removed.error().kind == io::IoError::Kind::kNotFound) return {};
  return removed;
}

}  // namespace moldau
