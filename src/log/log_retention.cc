// Log: taking old segments away. The scan decides in the pool, the lane drops them from the log, the removal renames
// and later removes their files in the pool again.
#include <algorithm>

#include "base/assert.h"
#include "base/simulation_hooks.h"
#include "log/damage/checked_rows.h"
#include "log/log.h"
#include "log/log_examiner.h"
#include "log/segment.h"
#include "log/state/producer_snapshot.h"

namespace moldau {
namespace {

// Each costs a sync, and a stop or a truncation waits for the removal that is under way.
constexpr size_t kMaxSegmentsInRemoval = 256;

// Lets the next start tell deleted segments from lost ones. Without space for that, the list goes.
io::IoStatus note_deleted_below(io::FileSystem& files, const std::string& directory, Offset start) {
  const std::string list = directory + "/" + std::string(kSegmentListFile);
  const auto noted = files.replace(directory + "/" + std::string(kSegmentListStartFile),
                                   as_bytes(format_checked_rows({{start.value, 0, 0, 0}})));
  return !noted && noted.error().kind == io::IoError::Kind::kNoSpace ? files.remove_all(list) : noted;
}

bool is_gone(const io::IoStatus& status) {
  return !status && status.error().kind == io::IoError::Kind::kNotFound;
}

// `reasons`: "segment N (B bytes): cause". Consecutive segments with the same cause share a line.
std::vector<std::string> summarize_deletions(const std::vector<std::string>& reasons) {
  const auto cause = [&](size_t i) { return reasons[i].substr(reasons[i].find(':')); };
  const auto segment = [&](size_t i) { return reasons[i].substr(0, reasons[i].find(" (")); };
  std::vector<std::string> lines;
  for (size_t first = 0, end = 0; first < reasons.size(); first = end) {
    while (end < reasons.size() && cause(end) == cause(first)) ++end;
    lines.push_back(end - first == 1 ? reasons[first]
                                     : std::to_string(end - first) + " segments, from " + segment(first) +
                                           " to " + segment(end - 1) + cause(first));
  }
  return lines;
}

// The options with the retention limits that apply to the local segments.
LogOptions with_local_limits(LogOptions options) {
  constexpr int64_t kSameAsTotal = -2;
  if (!options.uploads()) return options;
  if (options.local_retention_ms != kSameAsTotal) options.retention_ms = options.local_retention_ms;
  if (options.local_retention_bytes != kSameAsTotal) options.retention_bytes = options.local_retention_bytes;
  options.cleanup_delete = true;  // an empty cleanup.policy keeps the records only in the remote tier
  return options;
}

// Without any timestamp a segment is as old as its file. So is the local copy of one whose timestamps lie in the future.
bool is_too_old(const LogOptions& limits, WallMs max_timestamp, WallMs touched_ms, WallMs now_ms) {
  const bool by_file = max_timestamp < 0 || (limits.uploads() && max_timestamp > now_ms);
  return ms_between(by_file ? touched_ms : max_timestamp, now_ms) > limits.retention_ms;
}

}  // namespace

bool RetentionScan::expired(Candidate& candidate) {
  if (options_.retention_ms < 0) return false;
  if (!candidate.max) {
    SegmentSearch search(files_, candidate.view, SegmentSearch::Waiting::kAllowed);
    const auto max = search.max_timestamp();
    SegmentView& view = candidate.view;  // thousands of segments must not hold a descriptor each
    view.log.reset(), view.offsets.reset(), view.times.reset();
    if (!max && !max.error().corrupt) {
      error_ = max.error().error;
      return false;
    }
    candidate.max = max.value_or(SegmentSearch::MaxTimestamp{});
  }
  return is_too_old(options_, candidate.max->timestamp, candidate.touched_ms, now_ms_);
}

std::string RetentionScan::exceeded_limit(Candidate& candidate, int64_t bytes_over) {
  if (!options_.cleanup_delete) return {};
  const std::string key = options_.uploads() ? "local.retention." : "retention.";
  if (options_.retention_bytes >= 0 && bytes_over >= candidate.view.size)
    return "the log is larger than " + key + "bytes=" + std::to_string(options_.retention_bytes);
  return expired(candidate) ? "older than " + key + "ms=" + std::to_string(options_.retention_ms) : "";
}

void RetentionScan::run() {
  int64_t over = options_.retention_bytes < 0 ? 0 : log_size_ - options_.retention_bytes;
  for (Candidate& candidate : candidates_) {
    const SegmentView& view = candidate.view;
    // Nothing at or above the bound goes, so that log start never passes the high watermark; nor does an empty active segment.
    if (view.end > bound_ || (candidate.is_last && view.size == 0)) break;
    const std::string which =
        "segment " + std::to_string(view.base.value) + " (" + std::to_string(view.size) + " bytes)";
    const bool deleted = (!candidate.is_last || disk_full_) && view.end <= log_start_;
    const bool uploaded = view.end <= uploaded_.end;
    std::string reason =
        deleted ? "log start is " + std::to_string(log_start_.value) : exceeded_limit(candidate, over);
    const bool expires = !reason.empty() && !options_.uploads();
    if (reason.empty() && uploaded && view.base < uploaded_.evict_below)
      reason = "it is in tiered storage, and is evicted early";
    if (reason.empty()) break;
    reasons_.push_back(which + ": " + reason);
    active_expired_ = candidate.is_last;
    // What isn't durable stays: a crash that brings it back would bring back a hole, or the segment behind it would have
    // lost the producers' snapshot that it begins with.
    if (candidate.is_last || view.end > recovery_point_) break;
    if (!deleted && !expires && !uploaded) break;
    if (expires) expired_end_ = view.end;
    over -= view.size;
    ++count_;
  }
}

bool Log::retention_due(WallMs now_ms, Offset bound, Uploaded uploaded) const {
  if (fenced_ || closed_) return false;
  if (!dropped_.empty()) return true;
  const Segment& oldest = *segments_.front();
  const bool is_last = segments_.size() == 1;
  if (end_of(0) > bound || (is_last && oldest.size == 0)) return false;
  if (!is_last && end_of(0) <= log_start_) return true;
  const bool is_uploaded = end_of(0) <= uploaded.end;
  if (is_uploaded && oldest.base < uploaded.evict_below) return true;
  const LogOptions limits = with_local_limits(options_);
  if (!limits.cleanup_delete || (limits.uploads() && !is_last && !is_uploaded)) return false;
  if (limits.retention_bytes >= 0 && size_ - limits.retention_bytes >= oldest.size) return true;
  if (limits.retention_ms < 0) return false;
  return !oldest.max_timestamp_known || is_too_old(limits, oldest.max_timestamp, oldest.touched_ms, now_ms);
}

std::unique_ptr<RetentionScan> Log::prepare_retention(WallMs now_ms, Offset bound, Unflushed unflushed,
                                                      Uploaded uploaded) {
  if (fenced_ || closed_ || cleaning_) return nullptr;
  auto scan = std::make_unique<RetentionScan>();
  scan->files_ = &files_;
  scan->generation_ = generation_;
  scan->recovery_point_ = recovery_point_;
  if (!pending_snapshots_.empty())
    scan->recovery_point_ = std::min(recovery_point_, pending_snapshots_.front().offset - 1);
  scan->disk_full_ = unflushed == Unflushed::kDelete;
  if (scan->disk_full_) scan->recovery_point_ = log_end_;
  scan->options_ = with_local_limits(options_);
  scan->now_ms_ = now_ms;
  scan->log_start_ = log_start_;
  scan->bound_ = bound;
  // Recovery could not rebuild the epochs of a deleted segment.
  if (epochs_version_ != epochs_written_) uploaded.end = std::min(uploaded.end, recovery_point_);
  scan->uploaded_ = uploaded;
  scan->log_size_ = size_;
  retention_postponed_ = false;
  // While dropped segments wait for their removal, no more are looked for.
  for (size_t i = 0; dropped_.empty() && i < segments_.size() && end_of(i) <= bound; ++i) {
    const Segment& segment = *segments_[i];
    RetentionScan::Candidate& candidate = scan->candidates_.emplace_back(view_of(i));
    candidate.view.stem = segment.path(directory_, "");
    candidate.touched_ms = segment.touched_ms;
    candidate.is_last = i + 1 == segments_.size();
    if (segment.max_timestamp_known) candidate.max = {segment.max_timestamp, segment.max_timestamp_offset};
  }
  ++works_outstanding_, ++retaining_;
  return scan;
}

Status Log::retention_failed(const std::string& doing, const io::IoError& error) {
  auto failed = storage_error(doing, error, false);
  if (!may_heal(error)) return failed;
  retention_postponed_ = true;
  logger_.limited(io::Level::kWarn, "log", failed.error().message + "; retention will try again");
  return {};
}

// An active segment that has expired is closed, unless it has grown since the scan.
Status Log::roll_expired(const RetentionScan& scan, WallMs now_ms, OpenFiles open_files) {
  if (!scan.active_expired_ || scan.candidates_.back().view.base != active().base ||
      scan.candidates_.back().view.end != log_end_ || active().size == 0 || pending_open_)
    return {};
  if (open_files == OpenFiles::kInPool) return defer_roll(), Status();
  auto rolled = begin_segment(log_end_, now_ms);
  if (rolled || shortage() == Shortage::kNone) return rolled;
  retention_postponed_ = true;
  logger_.limited(io::Level::kWarn, "log", rolled.error().message + "; retention will try again");
  return {};
}

void Log::drop_oldest(size_t count, std::vector<std::string>& reasons) {
  for (size_t i = 0; i < count; ++i) {
    const Segment& segment = *segments_[i];
    size_ -= segment.size;
    witness_.note(extent_of(*this));
    dropped_.push_back({segment.file_names(), std::move(reasons[i])});
    if (std::ranges::binary_search(snapshots_, segment.base))
      dropped_.back().names.push_back(offset_file_name(segment.base, kSnapshotSuffix));
  }
  const auto is_dropped = [&](Offset offset) {
    const size_t index = segment_floor(offset);
    return index < count && segments_[index]->base == offset;
  };
  std::erase_if(snapshots_, is_dropped);
  std::erase_if(pending_snapshots_,
                [&](const PendingSnapshot& pending) { return is_dropped(pending.offset); });
  segments_.erase(segments_.begin(), segments_.begin() + static_cast<ptrdiff_t>(count));
  damage_.forget(Offset(0), segments_.front()->base);
  recovery_point_ = std::max(recovery_point_, segments_.front()->base);
}

Result<std::unique_ptr<SegmentRemoval>> Log::complete_retention(std::unique_ptr<RetentionScan> scan,
                                                                WallMs now_ms, OpenFiles open_files) {
  --works_outstanding_, --retaining_;
  if (scan->error_) TRY(retention_failed("look for old segments", *scan->error_));
  if (scan->generation_ != generation_) return nullptr;
  for (size_t i = 0; i < scan->candidates_.size() && i < segments_.size(); ++i) {
    const auto& max = scan->candidates_[i].max;
    Segment& segment = *segments_[i];
    if (max && !segment.max_timestamp_known && segment.base == scan->candidates_[i].view.base)
      segment.max_timestamp_known = true, segment.max_timestamp = max->timestamp,
      segment.max_timestamp_offset = max->offset;
  }
  size_t count =
      0;  // those that are as the scan saw them; a segment that has grown since stays for the next time
  while (count < scan->count_ && count < segments_.size() &&
         segments_[count]->base == scan->candidates_[count].view.base &&
         end_of(count) == scan->candidates_[count].view.end)
    ++count;
  TRY(roll_expired(*scan, now_ms, open_files));
  if (count > 0) {
    drop_oldest(count, scan->reasons_);
    local_start_ = segments_.front()->base;
    TRY(advance_log_start(options_.tiered ? std::min(scan->expired_end_, local_start_) : local_start_,
                          log_end_));
    ASSERT(local_start_ <= std::max(log_start_, scan->uploaded_.end), "OnlyUploadedSegmentsGo");
  }
  if (dropped_.empty()) return nullptr;

  auto removal = std::make_unique<SegmentRemoval>();
  removal->files_ = &files_;
  removal->directory_ = directory_;
  removal->snapshot_offset_ = segments_.front()->base;
  for (const PendingSnapshot& pending : pending_snapshots_)
    if (pending.offset == removal->snapshot_offset_) removal->snapshot_ = pending.content;
  const size_t max_segments = internal_limit("segments in a removal", kMaxSegmentsInRemoval);
  for (; !dropped_.empty() && removal->segments_.size() < max_segments; dropped_.pop_front()) {
    removal->segments_.push_back(std::move(dropped_.front().names));
    removal->reasons_.push_back(std::move(dropped_.front().reason));
  }
  ++works_outstanding_, ++retaining_;
  return removal;
}

io::IoStatus SegmentRemoval::set_aside(const std::string& name) {
  const std::string path = directory_ + "/" + name;
  // A snapshot that waits needs the space now.
  auto done =
      snapshot_.empty() ? files_->rename(path, path + std::string(kDeletedSuffix)) : files_->remove(path);
  // A longer name may need space that a full disk doesn't have.
  if (!done && done.error().kind == io::IoError::Kind::kNoSpace) done = files_->remove(path);
  return is_gone(done) ? io::IoStatus{} : done;  // never written, or the whole log is being deleted
}

// Succeeds without writing if the disk is still too full.
io::IoStatus SegmentRemoval::write_snapshot() {
  const std::string path = directory_ + "/" + offset_file_name(snapshot_offset_, kSnapshotSuffix);
  // Not .tmp, which a flush may be writing. After a crash, the next start removes this name.
  const std::string temporary = path + ".new" + std::string(kDeletedSuffix);
  const auto written = [&]() -> io::IoStatus {
    TRY_ASSIGN(const auto file, files_->open(temporary, io::OpenMode::kTruncate));
    TRY(file->write_at(0, as_bytes(snapshot_)));
    TRY(file->sync());
    return files_->rename(temporary, path);
  }();
  if (written) {
    snapshot_.clear();
    return sync();
  }
  (void)files_->remove(temporary);
  return is_gone(written) || written.error().kind == io::IoError::Kind::kNoSpace ? io::IoStatus{} : written;
}

// Empties the segments' offset and time indexes, which only speed up lookups. Also syncs their records, because recovery
// takes a snapshot as proof of that.
io::IoStatus SegmentRemoval::free_space_for_snapshot() {
  for (const auto& names : segments_)
    for (const std::string& name : names) {
      const bool is_index = name.ends_with(kOffsetIndexSuffix) || name.ends_with(kTimeIndexSuffix);
      if (!is_index && !name.ends_with(kLogSuffix)) continue;
      const auto done = [&]() -> io::IoStatus {
        TRY_ASSIGN(const auto file, files_->open(directory_ + "/" + name, io::OpenMode::kReadWrite));
        if (is_index) TRY(file->truncate(0));
        return file->sync();
      }();
      if (!done && !is_gone(done) && done.error().kind != io::IoError::Kind::kNoSpace) return done;
    }
  return {};
}

// NoProducerForgotten: a segment goes only when a snapshot after it is on the disk, or there is no producer to remember.
io::IoStatus SegmentRemoval::check_producers_survive(size_t segment) const {
  if (snapshot_.empty() || snapshot_ == format_producer_snapshot(ProducerState())) return {};
  for (size_t later = segment + 1; later < segments_.size(); ++later) {
    const std::string& name = segments_[later].back();
    if (name.ends_with(kSnapshotSuffix) && files_->exists(directory_ + "/" + name).value_or(false)) return {};
  }
  return std::unexpected(io::IoError{
      io::IoError::Kind::kNoSpace,
      "the disk has no space for a producer snapshot of " + std::to_string(snapshot_.size()) + " bytes"});
}

void SegmentRemoval::rename() {
  // A snapshot that waits needs the space more than the list does.
  outcome_ = snapshot_.empty() ? note_deleted_below(*files_, directory_, snapshot_offset_)
                               : files_->remove_all(directory_ + "/" + std::string(kSegmentListFile));
  // The segment that the log goes on with may be new: its name has to be there before the old ones go.
  if (outcome_ || is_gone(outcome_)) outcome_ = sync();
  if (outcome_ && !snapshot_.empty()) outcome_ = free_space_for_snapshot();
  if (outcome_ && !snapshot_.empty()) outcome_ = write_snapshot();
  size_t done = 0;
  while (outcome_ && done < segments_.size()) {
    outcome_ = check_producers_survive(done);
    for (const std::string& name : segments_[done])
      if (outcome_) outcome_ = set_aside(name);
    if (outcome_) outcome_ = sync();
    if (outcome_) ++done;
    if (outcome_ && !snapshot_.empty()) outcome_ = write_snapshot();
  }
  for (size_t i = done; i < segments_.size(); ++i)
    left_.push_back({std::move(segments_[i]), std::move(reasons_[i])});
  segments_.resize(done);
  reasons_.resize(done);
}

io::IoStatus SegmentRemoval::sync() {
  auto synced = files_->sync_dir(directory_);
  return is_gone(synced) ? io::IoStatus{} : synced;
}

void SegmentRemoval::remove() {
  for (const auto& names : segments_)
    for (const std::string& name : names) {
      outcome_ = files_->remove(directory_ + "/" + name + std::string(kDeletedSuffix));
      if (is_gone(outcome_)) outcome_ = {};
      if (!outcome_) return;
    }
}

Status Log::complete_removal(const SegmentRemoval& removal) {
  --works_outstanding_, --retaining_;
  for (const std::string& line : summarize_deletions(removal.reasons_))
    logger_.info("log", name() + ": deleted " + line);
  dropped_.insert(dropped_.begin(), removal.left_.begin(), removal.left_.end());
  if (!removal.outcome_) return retention_failed("delete old segments", removal.outcome_.error());
  return {};
}

}  // namespace moldau
