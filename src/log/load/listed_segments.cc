#include "log/load/listed_segments.h"

#include <algorithm>

#include "log/parts/log_examiner.h"
#include "log/removed/removed_batches.h"
#include "log/segment/segment_scan.h"

namespace moldau {

const ListedSegment* ListedSegments::closed(Offset base) const {
  const ListedSegment* listed = manifest_.find(base);
  return listed && listed != &manifest_.segments.back() && listed->size != kUnknownSize ? listed : nullptr;
}

bool ListedSegments::lacks_listed_tail() const {
  const Segment& last = log_.segments.active();
  return is_current() && std::pair(last.base, last.size) <
                             std::pair(manifest_.segments.back().base, manifest_.segments.back().size);
}

// Without an offset: before the last one that its time index names.
io::IoResult<bool> ListedSegments::ends_before(size_t index, std::optional<Offset> offset) const {
  SegmentView view = LogExaminer::view(log_, index);
  SegmentSearch search(&log_.files.disk(), view, SegmentSearch::Waiting::kAllowed);
  if (!offset) {
    const auto entry = search.last_time_entry();
    if (!entry) return std::unexpected(*entry.error().error);
    if (!*entry) return false;
    offset = view.base + (*entry)->relative_offset;
  }
  const auto at = search.locate(*offset);
  if (!at && !at.error().corrupt) return std::unexpected(*at.error().error);
  return !at || !*at || (*at)->base_offset >= view.end;  // the last: its base offset is damaged
}

io::IoResult<std::vector<Offset>> ListedSegments::indexes_without_segment(Offset durable_end) const {
  const SegmentSet& segments = log_.segments;
  std::vector<Offset> bases;
  for (const std::string& name : names_) {
    const auto base = name.ends_with(kTimeIndexSuffix) ? offset_of_file_name(name) : std::nullopt;
    if (!base || segments.empty() || *base >= std::min(durable_end, segments.active().base) ||
        names_.contains(offset_file_name(*base, kLogSuffix)))
      continue;
    const bool is_first = *base < segments.front().base;
    if ((is_first ? segments.front().base : segments.end_of(segments.floor(*base))) <= plan_.log_start)
      continue;
    TRY_ASSIGN(const io::FileStatus index, log_.files.disk().status(log_.files.path(name)));
    bool lost = index.size > 0;  // on a full disk, retention empties the indexes first
    if (lost && !is_first) {
      TRY_ASSIGN(lost, ends_before(segments.floor(*base), base));
    }
    if (lost) bases.push_back(*base);
  }
  return bases;
}

io::IoStatus ListedSegments::add_empty_file(Offset base) {
  SegmentSet& segments = log_.segments;
  TRY(log_.files.disk().open(log_.files.path(base, kLogSuffix), io::OpenMode::kCreate));
  names_.insert(offset_file_name(base, kLogSuffix));
  --absent_;
  log_.durable.names_pending = true;
  Segment& segment = segments.add(std::make_unique<Segment>(base));
  segment.touched_ms =
      &segment == &segments.active() ? how_.now_ms : segments[segments.floor(base) + 1].touched_ms;
  if (!names_.contains(offset_file_name(base, kTxnIndexSuffix))) segment.txn_entries = 0;
  return {};
}

void ListedSegments::record_lost(size_t index, std::string reason) {
  const Offset base = log_.segments[index].base;
  LogExaminer(log_).record(
      index, std::vector<DamagedRange>{{base, log_.segments.end_of(index), base, 0, 0, std::move(reason)}});
}

io::IoStatus ListedSegments::set_aside_unlisted(RemovedBatches& removed) {
  if (!is_current()) return {};
  std::vector<Offset> unlisted;
  for (const std::string& name : names_) {
    const auto base = name.ends_with(kLogSuffix) ? offset_of_file_name(name) : std::nullopt;
    if (base && *base > manifest_.segments.front().base && *base < manifest_.segments.back().base &&
        !manifest_.find(*base) && name == offset_file_name(*base, kLogSuffix))
      unlisted.push_back(*base);
  }
  for (const Offset base : unlisted) {
    TRY(removed.keep_segment(base));
    TRY(log_.files.disk().remove_all(log_.files.path(base, kLogSuffix)));
    names_.erase(offset_file_name(base, kLogSuffix));
  }
  return unlisted.empty() ? io::IoStatus() : log_.files.sync_names();
}

io::IoStatus ListedSegments::restore_lost(Offset durable_end) {
  const SegmentSet& segments = log_.segments;
  std::vector<Offset> lost = plan_.lost;
  if (plan_.is_imported) {
    TRY_ASSIGN(lost, indexes_without_segment(durable_end));
  }
  for (const Offset base : lost) TRY(add_empty_file(base));
  for (const Offset base : lost) {
    const ListedSegment* listed = manifest_.find(base);
    if (base < segments.active().base && (!listed || listed->size != 0))
      record_lost(segments.floor(base), "the file is missing");
  }
  // What is stored about other segments is from before they were deleted or compacted.
  const std::vector<DamagedRange> ranges(log_.damage.ranges().begin(), log_.damage.ranges().end());
  for (const DamagedRange& range : ranges)
    if (!names_.contains(offset_file_name(range.segment, kLogSuffix)))
      log_.damage.set_ranges(range.segment, {});
  return {};
}

// The range is stored at once, because the empty file hides the gap from the next start.
io::IoStatus ListedSegments::add_unlisted_loss(Offset base) {
  TRY(add_empty_file(base));
  record_lost(log_.segments.floor(base), "the file is missing");
  return log_.manifest_update().write({});
}

void ListedSegments::count_absent(const ManifestMark& mark) {
  const std::string swap_suffix = std::string(kLogSuffix).append(kSwapSuffix);
  std::set<Offset> present;
  for (const std::string& name : names_) {
    const auto base =
        name.ends_with(kLogSuffix) || name.ends_with(swap_suffix) ? offset_of_file_name(name) : std::nullopt;
    if (base && *base >= mark.first_segment && *base <= mark.last_segment) present.insert(*base);
  }
  absent_ = mark.segments - std::ssize(present);
  is_overlaid_ = std::ranges::any_of(
      names_, [&](const std::string& name) { return parse_manifest_mark_name(name).value_or(mark) != mark; });
}

io::IoStatus ListedSegments::restore_absent(const ManifestMark& mark) {
  const SegmentSet& segments = log_.segments;
  // A follower fetches its end again.
  const bool restores_end =
      how_.only_copy && (segments.empty() || segments.active().base < mark.last_segment);
  if (restores_end) TRY(add_empty_file(mark.last_segment));
  if (segments.empty()) return {};
  TRY(restore_head(mark.first_segment));
  if (absent_ > 0 || is_overlaid_) TRY(restore_gaps(mark));
  if (!restores_end || plan_.known_end <= mark.last_segment) return {};
  TRY(add_empty_file(plan_.known_end));
  record_lost(segments.floor(mark.last_segment), "the file is missing");
  return log_.manifest_update().write({});
}

io::IoStatus ListedSegments::presume_lost_head() {
  const Offset end = log_.segments.front().base;
  if (end <= plan_.log_start) return {};
  log_.damage.set_presumed_end(end);
  io::IoStatus restored = restore_head(Offset(0));
  // Only a loaded log's retention can free a full disk.
  return !restored && restored.error().kind == io::IoError::Kind::kNoSpace ? io::IoStatus() : restored;
}

// Each file begins as low as a segment can reach, because the log start offset may lie inside a batch.
io::IoStatus ListedSegments::restore_head(Offset first) {
  constexpr int kMaxFiles = 1000;
  for (int i = 0; i < kMaxFiles && log_.segments.front().base > std::max(first, plan_.log_start); ++i)
    TRY(add_unlisted_loss(std::max(first, log_.segments.front().base - int64_t{INT32_MAX})));
  return {};
}

// Any gap may be the lost segment. The repair confirms those that compaction has left.
io::IoStatus ListedSegments::restore_gaps(const ManifestMark& mark) {
  const SegmentSet& segments = log_.segments;
  for (size_t i = 0; i + 1 < segments.count() && segments[i].base < mark.last_segment; ++i) {
    const Segment& segment = segments[i];
    if (segments.end_of(i) <= std::max(mark.first_segment, plan_.log_start)) continue;
    if (segment.size == 0) {
      record_lost(i, "the file is missing");
      continue;
    }
    TRY_ASSIGN(const auto file,
               log_.files.disk().open(log_.files.path(segment.base, kLogSuffix), io::OpenMode::kRead));
    const auto scanned =
        scan_segment(*file, 0, segment.size, {.base = segment.base}, [](const ScannedBatch&) {});
    if (!scanned || !scanned->problem.empty()) {
      log_.damage.suspect(segment.base);
    } else if (scanned->next < segments.end_of(i)) {
      TRY(add_unlisted_loss(scanned->next));
    }
  }
  return {};
}

io::IoStatus ListedSegments::check_closed(RemovedBatches& removed) {
  for (size_t i = 0; i + 1 < log_.segments.count(); ++i) {
    const Segment& segment = log_.segments[i];
    const ListedSegment* listed = closed(segment.base);
    const bool is_recovered =
        !plan_.trusts_files && log_.segments.end_of(i) > plan_.recovery_point.value_or(Offset(0));
    bool suspect = (listed && listed->size != segment.size) ||
                   (!is_recovered && !log_.damage.in_segment(segment.base).empty());
    if (!suspect && !listed && !is_recovered && segment.size == 0) {
      TRY_ASSIGN(suspect, ends_before(i, std::nullopt));
    }
    if (suspect) TRY(examine(i, removed));
  }
  return {};
}

io::IoStatus ListedSegments::examine(size_t index, RemovedBatches& removed) {
  Segment& segment = log_.segments[index];
  const auto audit = LogExaminer::audit(log_, index);
  TRY(audit->run(log_.files.disk()));
  std::vector<DamagedRange> ranges = audit->findings().ranges;
  const ListedSegment* listed = closed(segment.base);
  const bool ends_in_range = !ranges.empty() && ranges.back().end_byte == segment.size;
  // Batches from before a compaction or a truncation must not return. They lie beyond the listed size, or in a
  // whole file from before a merge, which is shorter. A file that was put in place of a damaged one counts.
  const int64_t batches_end = ends_in_range ? ranges.back().begin_byte : segment.size;
  const bool is_longer = listed && batches_end > listed->size;
  const bool is_unmerged = listed && batches_end == segment.size && segment.size > 0 &&
                           segment.size < listed->size && segment.base < manifest_.state.cleaned_to;
  if ((is_longer || is_unmerged) && audit->view().damaged.empty()) {
    TRY(removed.keep_segment(segment.base));
    TRY(log_.files.disk().open(log_.files.path(segment.base, kLogSuffix), io::OpenMode::kTruncate));
    log_.segments.resize(segment, 0);
    segment.header_sum.reset();
    if (listed->size > 0) record_lost(index, std::string(kOlderCopy));
    return log_.files.sync_names();
  }
  const Offset next = audit->findings().next, end = log_.segments.end_of(index);
  if (listed && segment.size < listed->size && next < end && !ends_in_range)
    ranges.push_back({next, end, segment.base, segment.size, segment.size, "the file is too short"});
  LogExaminer(log_).record(index, ranges);
  return {};
}

io::IoStatus ListedSegments::relist(const ReplayedMark& replayed) {
  const SegmentSet& segments = log_.segments;
  Offset end = std::min(std::max(log_.durable.recovery_point, manifest_.end), segments.end());
  const size_t last = segments.floor(end);
  std::vector<ListedSegment> listed;
  for (size_t i = 0; i <= last; ++i) listed.push_back(segments.listed(i));
  if (end < segments.end() ||
      end < listed.back().base) {  // only the manifest knows at which byte the durable part ends
    const ListedSegment* known = manifest_.find(listed.back().base);
    if (known && end == manifest_.end && known->size <= listed.back().size) {
      listed.back() = *known;
    } else {
      end = listed.back().base;
      listed.back() = {end};
    }
  }
  if (const size_t index = segments.floor(replayed.segment);
      std::min(replayed.end, segments.end()) > end && segments[index].base == replayed.segment) {
    listed.clear();
    for (size_t i = 0; i < index; ++i) listed.push_back(segments.listed(i));
    listed.push_back({replayed.segment, std::min(replayed.size, segments[index].size)});
    end = std::min(replayed.end, segments.end());
  }
  // A start ignores an epoch without records, so removing it is not worth a write.
  std::optional<EpochEntry> idle_epoch;
  if (const auto& epochs = manifest_.state.epochs; plan_.trusts_files && end == manifest_.end &&
                                                   end == segments.end() && !epochs.empty() &&
                                                   epochs.back().start == end)
    idle_epoch = epochs.back();
  return log_.manifest_update().write([&](LogManifest& manifest) {
    if (idle_epoch) manifest.state.epochs.push_back(*idle_epoch);
    manifest.topic_id = how_.topic_id;
    manifest.segments = listed;
    manifest.truncated = manifest.truncated || end < manifest.end;
    manifest.end = end;
  });
}

}  // namespace moldau
