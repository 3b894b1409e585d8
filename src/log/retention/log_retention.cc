// Log: taking old segments away. The scan decides in the pool, the lane drops them from the log, the removal renames
// and later removes their files in the pool again.
#include <algorithm>

#include "base/assert.h"
#include "base/simulation_hooks.h"
#include "log/retention/segment_retention.h"

namespace moldau {
namespace {

// Each costs a sync, and a stop or a truncation waits for the removal that is under way.
constexpr size_t kMaxSegmentsInRemoval = 256;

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

// Without any timestamp a segment is as old as its file. So is the local copy of one whose timestamps lie in the future.
// Damage may hide the newest record, so a damaged segment is no older than its file.
OldestSegment::Age segment_age(WallMs max_timestamp, bool damaged, WallMs touched_ms, WallMs now_ms) {
  const WallMs newest = max_timestamp < 0 || damaged ? std::max(max_timestamp, touched_ms) : max_timestamp;
  return {ms_between(newest, now_ms), ms_between(newest > now_ms ? touched_ms : newest, now_ms)};
}

int64_t bytes_beyond(const SegmentSet& segments, Offset bound) {
  int64_t bytes = 0;
  for (size_t i = segments.count(); i-- > 0 && segments.end_of(i) > bound;) bytes += segments[i].size;
  return bytes;
}

OldestSegment as_oldest(const LogParts& log, size_t index, int64_t later_bytes, int64_t uncommitted_bytes,
                        WallMs now_ms) {
  const SegmentSet& segments = log.segments;
  const Segment& segment = segments[index];
  OldestSegment facts{.base = index == 0 ? segments.local_start() : segment.base,
                      .end = segments.end_of(index),
                      .active = index + 1 == segments.count(),
                      .empty = segment.size == 0,
                      .later_bytes = later_bytes,
                      .later_committed_bytes = later_bytes - uncommitted_bytes};
  if (segment.max_timestamp_known)
    facts.age = segment_age(segment.max_timestamp, !log.damage.in_segment(segment.base).empty(),
                            segment.touched_ms, now_ms);
  return facts;
}

DeletionBounds deletion_bounds(const LogParts& log, Offset committed, Uploaded uploaded) {
  DeletionBounds bounds{log.segments.log_start(), committed, log.durable.recovery_point, uploaded};
  if (!log.producers.pending().empty())
    bounds.flushed = std::min(bounds.flushed, log.producers.pending().front().offset - 1);
  // Recovery could not rebuild the epochs of a deleted segment.
  if (log.epochs.unwritten()) bounds.uploaded.end = std::min(uploaded.end, log.durable.recovery_point);
  return bounds;
}

// Only closed segments are uploaded, and no append may come to close this one.
bool is_overdue_for_upload(const LogParts& log, const Uploaded& uploaded, WallMs now_ms) {
  const Segment& active = log.segments.active();
  if (!log.options.uploads() || !uploaded.by_this_replica || active.size == 0) return false;
  // Producers choose the timestamps, and a restart resets created_ms.
  const WallMs first_append =
      std::min(std::max(active.first_timestamp, active.created_ms), active.touched_ms);
  return ms_between(first_append, now_ms) > log.options.segment_ms;
}

}  // namespace

DeletionVerdict RetentionScan::judge(Candidate& candidate) {
  const DeletionVerdict verdict = judge_deletion(options_, bounds_, candidate.facts);
  if (verdict.hold != DeletionHold::kUnknownAge) return verdict;
  SegmentSearch search(files_, candidate.view, SegmentSearch::Waiting::kAllowed);
  const auto max = search.max_timestamp();
  SegmentView& view = candidate.view;  // thousands of segments must not hold a descriptor each
  view.log.reset(), view.offsets.reset(), view.times.reset();
  if (!max && !max.error().corrupt) {
    error_ = max.error().error;
    return verdict;
  }
  const bool damaged = !max || search.index_damaged() || !view.damaged.empty();
  if (!damaged) candidate.max = *max;  // the segment keeps this, so damage must leave it unknown
  candidate.facts.age = segment_age(max ? max->timestamp : -1, damaged, candidate.touched_ms, now_ms_);
  return judge_deletion(options_, bounds_, candidate.facts);
}

void RetentionScan::run() {
  for (Candidate& candidate : candidates_) {
    const SegmentView& view = candidate.view;
    const DeletionVerdict verdict = judge(candidate);
    if (verdict.hold == DeletionHold::kActive) rolls_ = true;
    if (verdict.hold == DeletionHold::kStoreCheck) {
      unchecked_end_ = view.end;
      continue;
    }
    if (verdict.hold != DeletionHold::kNone || unchecked_end_ > Offset(0)) break;
    const std::string which =
        "segment " + std::to_string(view.base.value) + " (" + std::to_string(view.size) + " bytes)";
    reasons_.push_back(which + ": " + describe_cause(verdict.cause, options_, bounds_.log_start));
    if (verdict.expires()) expired_end_ = bounds_.log_start = view.end;
    ++count_;
  }
}

DeletionHold SegmentRetention::oldest_hold(WallMs now_ms, Offset bound, Uploaded uploaded) const {
  const SegmentSet& segments = log_.segments;
  const OldestSegment oldest =
      as_oldest(log_, 0, segments.bytes() - segments.front().size, bytes_beyond(segments, bound), now_ms);
  return judge_deletion(log_.options, deletion_bounds(log_, bound, uploaded), oldest).hold;
}

bool SegmentRetention::retention_due(WallMs now_ms, Offset bound, Uploaded uploaded) const {
  using enum DeletionHold;
  if (log_.files.fenced() || log_.files.closed()) return false;
  if (!dropped_.empty() || is_overdue_for_upload(log_, uploaded, now_ms)) return true;
  const DeletionHold hold = oldest_hold(now_ms, bound, uploaded);
  return hold != kRetention && hold != kPaused && hold != kUncommitted &&
         hold != kUpload;  // a check lifts the others
}

std::unique_ptr<RetentionScan> SegmentRetention::prepare_retention(WallMs now_ms, Offset bound,
                                                                   Unflushed unflushed, Uploaded uploaded) {
  if (log_.files.fenced() || log_.files.closed() || log_.works.cleaning) return nullptr;
  auto scan = std::make_unique<RetentionScan>();
  scan->files_ = &log_.files.disk();
  scan->generation_ = log_.works.generation;
  scan->options_ = log_.options;
  scan->now_ms_ = now_ms;
  scan->bounds_ = deletion_bounds(log_, bound, uploaded);
  scan->bounds_.disk_full = unflushed == Unflushed::kDelete;
  int64_t later_bytes = log_.segments.bytes();
  const int64_t uncommitted_bytes = bytes_beyond(log_.segments, bound);
  retention_postponed_ = false;
  // While dropped segments wait for their removal, no more are looked for.
  for (size_t i = 0; dropped_.empty() && i < log_.segments.count() && log_.segments.end_of(i) <= bound; ++i) {
    const Segment& segment = log_.segments[i];
    RetentionScan::Candidate& candidate = scan->candidates_.emplace_back(log_.segments.view_of(i));
    candidate.view.stem = segment.path(log_.files.directory(), "");
    candidate.touched_ms = segment.touched_ms;
    later_bytes -= segment.size;
    candidate.facts = as_oldest(log_, i, later_bytes, uncommitted_bytes, now_ms);
  }
  scan->rolls_ = !scan->candidates_.empty() && is_overdue_for_upload(log_, uploaded, now_ms);
  ++log_.works.count, ++log_.works.retaining;
  return scan;
}

Status SegmentRetention::retention_failed(const std::string& doing, const io::IoError& error) {
  auto failed = log_.files.storage_error(doing, error, false);
  if (!may_heal(error)) return failed;
  retention_postponed_ = true;
  log_.files.logger().limited(io::Level::kWarn, "log", failed.error().message + "; retention will try again");
  return {};
}

// An active segment that has expired is closed, unless it has grown since the scan.
Status SegmentRetention::roll_expired(const RetentionScan& scan, WallMs now_ms, OpenFiles open_files) {
  if (!scan.rolls_ || scan.candidates_.back().view.base != log_.segments.active().base ||
      scan.candidates_.back().view.end != log_.segments.end() || log_.segments.active().size == 0 ||
      appender_.pending_open())
    return {};
  if (open_files == OpenFiles::kInPool) return appender_.defer_roll(), Status();
  auto rolled = begin_segment(log_, log_.segments.end(), now_ms);
  if (rolled || log_.files.shortage() == Shortage::kNone) return rolled;
  retention_postponed_ = true;
  log_.files.logger().limited(io::Level::kWarn, "log", rolled.error().message + "; retention will try again");
  return {};
}

void SegmentRetention::drop_oldest(size_t count, std::vector<std::string>& reasons) {
  for (size_t i = 0; i < count; ++i) {
    const Segment& segment = log_.segments[i];
    dropped_.push_back({segment.file_names(), std::move(reasons[i])});
    if (log_.producers.forget_snapshot(segment.base))
      dropped_.back().names.push_back(offset_file_name(segment.base, kSnapshotSuffix));
  }
  log_.segments.drop_oldest(count);
  log_.note_extent();
  log_.durable.recovery_point = std::max(log_.durable.recovery_point, log_.segments.front().base);
}

Result<std::unique_ptr<SegmentRemoval>> SegmentRetention::complete_retention(
    std::unique_ptr<RetentionScan> scan, WallMs now_ms, OpenFiles open_files) {
  --log_.works.count, --log_.works.retaining;
  if (scan->error_) TRY(retention_failed("look for old segments", *scan->error_));
  if (scan->generation_ != log_.works.generation) return nullptr;
  for (size_t i = 0; i < scan->candidates_.size() && i < log_.segments.count(); ++i) {
    const auto& max = scan->candidates_[i].max;
    Segment& segment = log_.segments[i];
    if (max && !segment.max_timestamp_known && segment.base == scan->candidates_[i].view.base)
      segment.max_timestamp_known = true, segment.max_timestamp = max->timestamp,
      segment.max_timestamp_offset = max->offset;
  }
  size_t count =
      0;  // those that are as the scan saw them; a segment that has grown since stays for the next time
  while (count < scan->count_ && count < log_.segments.count() &&
         log_.segments[count].base == scan->candidates_[count].view.base &&
         log_.segments.end_of(count) == scan->candidates_[count].view.end)
    ++count;
  TRY(roll_expired(*scan, now_ms, open_files));
  if (count > 0) {
    drop_oldest(count, scan->reasons_);
    const Offset first = log_.segments.front().base;
    log_.raise_log_start(log_.options.may_be_remote() ? std::min(scan->expired_end_, first) : first);
    ASSERT(first <= std::max(log_.segments.log_start(), scan->bounds_.uploaded.end),
           "OnlyUploadedSegmentsGo");
  }
  if (dropped_.empty()) return nullptr;

  auto removal = std::make_unique<SegmentRemoval>(log_);
  const size_t max_segments = internal_limit("segments in a removal", kMaxSegmentsInRemoval);
  for (; !dropped_.empty() && removal->reasons().size() < max_segments; dropped_.pop_front())
    removal->add(std::move(dropped_.front()));
  ++log_.works.count, ++log_.works.retaining;
  return removal;
}

Status SegmentRetention::complete_removal(const SegmentRemoval& removal) {
  --log_.works.count, --log_.works.retaining;
  for (const std::string& line : summarize_deletions(removal.reasons()))
    log_.files.logger().info("log", log_.files.name() + ": deleted " + line);
  dropped_.insert(dropped_.begin(), removal.left().begin(), removal.left().end());
  if (!removal.outcome()) return retention_failed("delete old segments", removal.outcome().error());
  return {};
}

io::IoStatus SegmentRetention::remove_dropped() {
  for (; !dropped_.empty(); dropped_.pop_front()) {
    for (const std::string& name : dropped_.front().names) TRY(log_.files.remove(name));
    TRY(log_.files.sync_names());
  }
  return {};
}

}  // namespace moldau
