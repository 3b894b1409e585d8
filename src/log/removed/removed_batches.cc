#include "log/removed/removed_batches.h"

#include <fmt/format.h>

#include <charconv>
#include <ranges>

#include "base/simulation_hooks.h"
#include "log/removed/batch_salvage.h"
#include "log/state/segment_names.h"

namespace moldau {
namespace {

constexpr std::string_view kRemovedPrefix = "removed-";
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

std::string RemovedBatches::kept_path(Offset segment, const std::string& byte) const {
  return fmt::format("{}/{}{}-{:020}-{}{}", directory_, kRemovedPrefix, now_ms_, segment.value, byte,
                     kRemovedBatchesSuffix);
}

io::IoStatus RemovedBatches::write(const std::string& path, Bytes content) {
  TRY_ASSIGN(const auto file, files_.open(path, io::OpenMode::kTruncate));
  TRY(file->write_at(0, content));
  TRY(file->sync());
  return files_.sync_dir(directory_);
}

void RemovedBatches::log_kept(int64_t bytes, const std::string& path) {
  logger_.warn("log", fmt::format("keeping {} bytes that recovery removed from the log in {} for {} days",
                                  bytes, path, kRemovedBatchesDays));
}

io::IoStatus RemovedBatches::keep_tail(Offset segment, int64_t from) {
  TRY_ASSIGN(const auto file, files_.open(segment_path(segment), io::OpenMode::kReadWrite));
  TRY_ASSIGN(const auto parts,
             salvage_batches(*file, segment, from,
                             internal_limit("bytes of a file of removed batches", kPartBytes)));
  int64_t kept = 0;
  for (const SalvagedPart& part : parts | std::views::reverse) {
    const int64_t begin = part.front().begin;
    const std::string path = kept_path(segment, fmt::format("{:010}", begin));
    TRY_ASSIGN(const auto content, read_part(*file, part));
    io::IoStatus written = write(path, content);
    if (!written && !lacks_space(written)) return written;
    TRY(file->truncate(begin));
    if (!written) {
      TRY(file->sync());  // some file systems free the blocks only now
      written = write(path, content);
    }
    if (written) {
      kept += static_cast<int64_t>(content.size());
    } else if (lacks_space(written)) {  // the log must load, because only its retention can free the disk
      logger_.error("log", fmt::format("cannot keep all {} bytes that recovery removed from the log: {}",
                                       content.size(), written.error().message));
    } else {
      return written;
    }
  }
  if (kept > 0) log_kept(kept, kept_path(segment, "*"));
  return {};
}

io::IoStatus RemovedBatches::keep_segment(Offset segment) {
  TRY_ASSIGN(const auto file, files_.open(segment_path(segment), io::OpenMode::kReadWrite));
  TRY_ASSIGN(const int64_t size, file->size());
  if (size == 0) return {};
  TRY(file->sync());
  const std::string path = kept_path(segment, "whole");
  io::IoStatus renamed = files_.rename(segment_path(segment), path);
  if (lacks_space(renamed)) return keep_tail(segment, 0);
  if (renamed) log_kept(size, path);
  return renamed;
}

void RemovedBatches::delete_if_expired(const std::string& name) {
  if (!name.starts_with(kRemovedPrefix) || !name.ends_with(kRemovedBatchesSuffix)) return;
  WallMs removed_ms = 0;
  const auto parsed =
      std::from_chars(name.data() + kRemovedPrefix.size(), name.data() + name.size(), removed_ms);
  if (parsed.ec != std::errc{} || ms_between(removed_ms, now_ms_) < kRemovedBatchesDays * kDayMs) return;
  const std::string path = directory_ + "/" + name;
  if (files_.remove(path))
    logger_.info("log", fmt::format("deleted {}: it is older than {} days", path, kRemovedBatchesDays));
}

}  // namespace moldau
