#include "log/log.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"
#include "log/compaction/log_compactor.h"
#include "log/load/log_loader.h"

namespace moldau {

Log::Log(io::FileSystem& files, io::Logger& logger, const LogOpen& how)
    : parts_(LogFiles(files, logger, how.directory), how.options, how.jitter_seed, how.manifest_scope) {}

Result<std::unique_ptr<Log>> Log::open(io::FileSystem& files, io::Logger& logger, const LogOpen& how) {
  std::unique_ptr<Log> log(new Log(files, logger, how));
  TRY(LogLoader(log->parts_, how).load(log->truncator_));
  return log;
}

void Log::attach(FileCache& cache) {
  ASSERT(!parts_.files.cache(), "the log is attached already");
  detach();
  parts_.files.set_cache(&cache);
  parts_.note_extent();
  parts_.segments.attach_files(cache);
}

void Log::detach() {
  parts_.tail.leave();
  parts_.segments.detach_files();
  parts_.files.set_cache(nullptr);
}

void Log::update_options(const LogOptions& options) {
  parts_.options = options;
  if (!parts_.options.may_be_remote())
    (void)advance_log_start(parts_.segments.local_start(), parts_.segments.end(),
                            "the topic has no remote part");
}

std::vector<Log::SegmentInfo> Log::segments() const {
  std::vector<SegmentInfo> out;
  for (size_t i = 0; i < parts_.segments.count(); ++i) {
    const Segment& segment = parts_.segments[i];
    out.push_back({segment.base, segment.size, segment.revision, !segment.growing, segment.swapping,
                   segment.touched_ms});
  }
  return out;
}

int64_t Log::bytes_after(Offset segment_base, int64_t position) const {
  int64_t bytes = -position;
  for (size_t i = parts_.segments.count(); i-- > 0 && parts_.segments[i].base >= segment_base;)
    bytes += parts_.segments[i].size;
  return std::max<int64_t>(bytes, 0);
}

std::optional<EpochEndOffset> Log::end_offset_for_epoch(LeaderEpoch epoch) const {
  const auto found = parts_.epochs->end_offset_for(epoch, parts_.segments.end());
  if (!found) return std::nullopt;
  return EpochEndOffset{found->epoch, found->start};
}

Result<bool> Log::advance_log_start(Offset to, Offset high_watermark, std::string_view reason) {
  if (to > high_watermark)
    return fail(ErrorCode::kOffsetOutOfRange, parts_.files.name() + ": log start can't move to " +
                                                  std::to_string(to.value) + ", beyond the high watermark " +
                                                  std::to_string(high_watermark.value));
  if (!parts_.raise_log_start(to)) return false;
  parts_.files.logger().debug(
      "log", fmt::format("{}: the log start offset rises to {}: {}", parts_.files.name(), to.value, reason));
  return true;
}

Status Log::close(WallMs) {
  TRY_ASSIGN(auto work, flusher_.prepare_close());
  work->run();
  return flusher_.complete_close(std::move(work));
}

void Log::on_renamed(const std::string& directory) {
  parts_.files.set_directory(directory);
  parts_.manifest->set_directory(directory);
  parts_.durable.journal = {.end = parts_.durable.journal.end};  // a copy is synced, and has no mark
  parts_.segments.next_layout();  // cold reads that are under way use the old paths
  parts_.segments.close_files();
}

void Log::prepend_epochs(LeaderEpochs earlier) {
  for (const EpochEntry& entry : parts_.epochs->entries()) earlier.assign(entry.epoch, entry.start);
  earlier.truncate_from_start(log_start());
  parts_.epochs.replace(std::move(earlier));
}

std::unique_ptr<DirtyScan> Log::prepare_dirty_scan(WallMs now_ms) {
  return LogCompactor(parts_).prepare_dirty_scan(now_ms);
}

Result<DirtySection> Log::complete_dirty_scan(std::unique_ptr<DirtyScan> scan, WallMs now_ms,
                                              Offset high_watermark) {
  return LogCompactor(parts_).complete_dirty_scan(std::move(scan), now_ms, high_watermark);
}

std::unique_ptr<LogCleaning> Log::prepare_cleaning(const DirtySection& section, const CleaningOptions& how,
                                                   WallMs now_ms) {
  return LogCompactor(parts_).prepare_cleaning(section, how, now_ms);
}

void Log::advance_cleaning(LogCleaning& cleaning) {
  LogCompactor(parts_).advance_cleaning(cleaning);
}

Status Log::complete_cleaning(LogCleaning& cleaning) {
  return LogCompactor(parts_).complete_cleaning(cleaning);
}

}  // namespace moldau
