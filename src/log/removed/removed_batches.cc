#include "log/removed/removed_batches.h"

#include <fmt/format.h>

#include <ranges>

#include "base/simulation_hooks.h"
#include "log/state/segment_names.h"
#include "log/walk/segment_walk.h"

namespace moldau {
namespace {

constexpr int64_t kDayMs = int64_t{24} * 3600 * 1000;
constexpr int64_t kPartBytes = 16 << 20;

bool lacks_space(const io::IoStatus& status) {
  return !status && status.error().kind == io::IoError::Kind::kNoSpace;
}

io::IoResult<std::vector<uint8_t>> read_part(const io::File& file, const SalvagedPart& part) {
  std::vector<uint8_t> content;
  for (const SalvagedRange& range : part) {
    const size_t at = content.size();
    content.resize(at + static_cast<size_t>(range.end - range.begin));
    TRY(file.read_at(range.begin, MutableBytes(content).subspan(at)));
  }
  return content;
}

}  // namespace

std::string RemovedBatches::segment_path(Offset segment) const {
  return directory_ + "/" + offset_file_name(segment, kLogSuffix);
}

io::IoResult<std::string> RemovedBatches::kept_path(Offset segment, const std::string& byte) const {
  for (RemovedName name{now_ms_, segment, by_};; ++name.removed_ms) {
    std::string path = directory_ + "/" + removed_file_name(name, byte);
    TRY_ASSIGN(const bool taken, files_.exists(path));
    if (!taken) return path;
  }
}

io::IoStatus RemovedBatches::write(const std::string& path, Bytes content) {
  TRY_ASSIGN(const auto file, files_.open(path, io::OpenMode::kTruncate));
  TRY(file->write_at(0, content));
  TRY(file->sync());
  return files_.sync_dir(directory_);
}

void RemovedBatches::log_kept(int64_t bytes, Offset segment) {
  logger_.warn(
      "log", fmt::format("keeping {} bytes of segment {} that {} removed from the log in {}/removed-*{} for "
                         "{} days; `moldau storage removed` reads them",
                         bytes, segment.value, by_ == RemovedBy::kRecovery ? "recovery" : "a truncation",
                         directory_, kRemovedBatchesSuffix, kRemovedBatchesDays));
}

// Returns the number of bytes that were kept.
io::IoResult<int64_t> RemovedBatches::move_part(io::File& file, Offset segment, const SalvagedPart& part) {
  const int64_t begin = part.front().begin;
  TRY_ASSIGN(const std::string path, kept_path(segment, fmt::format("{:010}", begin)));
  TRY_ASSIGN(const auto content, read_part(file, part));
  io::IoStatus written = write(path, content);
  if (!written && !lacks_space(written)) {
    (void)files_.remove(path);  // the segment still has the batches
    return std::unexpected(written.error());
  }
  TRY(file.truncate(begin));
  if (!written) {
    TRY(file.sync());  // some file systems free the blocks only now
    written = write(path, content);
  }
  if (written) return std::ssize(content);
  logger_.error("log", fmt::format("cannot keep all {} bytes that were removed from the log: {}",
                                   content.size(), written.error().message));
  if (lacks_space(written)) return 0;  // the log must go on, because only its retention can free the disk
  return std::unexpected(written.error());
}

io::IoStatus RemovedBatches::keep_tail(Offset segment, int64_t from) {
  TRY_ASSIGN(const auto file, open_if_present(files_, segment_path(segment), io::OpenMode::kReadWrite));
  if (!file) return {};
  TRY_ASSIGN(
      const auto parts,
      parts_to_keep(*file, segment, from, internal_limit("bytes of a file of removed batches", kPartBytes)));
  int64_t kept = 0;
  for (const SalvagedPart& part : parts | std::views::reverse) {
    TRY_ASSIGN(const int64_t bytes, move_part(*file, segment, part));
    kept += bytes;
  }
  if (kept > 0) log_kept(kept, segment);
  return {};
}

io::IoStatus RemovedBatches::keep_segment(Offset segment) {
  TRY_ASSIGN(const auto file, open_if_present(files_, segment_path(segment), io::OpenMode::kReadWrite));
  if (!file) return {};
  TRY_ASSIGN(const int64_t size, file->size());
  if (size == 0) return {};
  TRY(file->sync());
  io::IoStatus renamed = rename_segment(segment, size);
  return lacks_space(renamed) ? keep_tail(segment, 0) : renamed;
}

io::IoStatus RemovedBatches::rename_segment(Offset segment, int64_t size) {
  TRY_ASSIGN(const std::string path, kept_path(segment, "whole"));
  TRY(files_.rename(segment_path(segment), path));
  log_kept(size, segment);
  return {};
}

void RemovedBatches::delete_if_expired(const std::string& name) {
  const auto parsed = parse_removed_file_name(name);
  if (!parsed || ms_between(parsed->removed_ms, now_ms_) < kRemovedBatchesDays * kDayMs) return;
  const std::string path = directory_ + "/" + name;
  if (files_.remove(path))
    logger_.info("log", fmt::format("deleted {}: it is older than {} days", path, kRemovedBatchesDays));
}

}  // namespace moldau
