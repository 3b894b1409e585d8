// Log: compaction, the lane's side.
#include <algorithm>

#include "base/assert.h"
#include "log/compaction/log_cleaning.h"
#include "log/compaction/log_compactor.h"
#include "log/segment/segment.h"

namespace moldau {

// ---- what there is to clean

namespace {

CleaningRules rules_of(const LogOptions& options) {
  return {options.min_cleanable_dirty_ratio, options.min_compaction_lag_ms, options.max_compaction_lag_ms};
}

}  // namespace

std::unique_ptr<DirtyScan> LogCompactor::prepare_dirty_scan(WallMs now_ms) const {
  if (log_.files.fenced() || log_.files.closed() || !log_.options.cleanup_compact || log_.damage.any())
    return nullptr;
  auto scan = std::make_unique<DirtyScan>();
  scan->files_ = &log_.files.disk();
  scan->layout_ = log_.segments.layout();
  const CleaningRules rules = rules_of(log_.options);
  const size_t dirty = log_.segments.floor(log_.segments.cleaned_to().value_or(log_.segments.local_start()));
  for (size_t i = 0; i < log_.segments.count(); ++i) {
    const Segment& segment = log_.segments[i];
    SegmentFacts& facts = scan->segments_.emplace_back(segment.base, segment.size);
    facts.modified_ms = segment.touched_ms;
    if (segment.max_timestamp_known) facts.max_timestamp = segment.max_timestamp;
    if (segment.first_timestamp_known) facts.first_timestamp = segment.first_timestamp;
    if (i < dirty || i + 1 == log_.segments.count() || segment.size == 0) continue;
    DirtyScan::Unknown unknown{.segment = i,
                               .view = {},
                               .wants_max = rules.needs_max_timestamps() && !facts.max_timestamp,
                               .wants_first = rules.needs_first_timestamps(now_ms) && !facts.first_timestamp};
    if (!unknown.wants_max && !unknown.wants_first) continue;
    unknown.view = log_.segments.view_of(i);
    unknown.view.stem = segment.path(log_.files.directory(), "");
    scan->unknown_.push_back(std::move(unknown));
  }
  return scan;
}

void DirtyScan::run() {
  for (Unknown& unknown : unknown_) {
    SegmentSearch search(files_, unknown.view, SegmentSearch::Waiting::kAllowed);
    SegmentFacts& facts = segments_[unknown.segment];
    const auto failed = [&](const Miss& miss) {
      if (!miss.corrupt) error_ = miss.error.value_or(io::IoError{});
      return error_.has_value();
    };
    if (unknown.wants_max) {
      const auto max = search.max_timestamp();
      if (!max && failed(max.error())) return;
      facts.max_timestamp = max ? max->timestamp : -1;
    }
    if (unknown.wants_first) {
      const auto first = search.frame_at(0);
      if (!first && failed(first.error())) return;
      facts.first_timestamp = first && *first ? (*first)->max_timestamp : -1;
    }
    unknown.view.close_files();
  }
}

Result<DirtySection> LogCompactor::complete_dirty_scan(std::unique_ptr<DirtyScan> scan, WallMs now_ms,
                                                       Offset high_watermark) {
  if (scan->error_ && may_heal(*scan->error_)) return DirtySection{};  // nothing to clean until the next scan
  if (scan->error_) return log_.files.storage_error("find the segments to compact", *scan->error_, false);
  if (scan->layout_ == log_.segments.layout()) {
    for (const DirtyScan::Unknown& unknown : scan->unknown_) {
      const size_t index = log_.segments.floor(unknown.view.base);
      Segment& segment = log_.segments[index];
      if (segment.base != unknown.view.base) continue;  // retention took it
      const SegmentFacts& facts = scan->segments_[unknown.segment];
      if (facts.first_timestamp)
        segment.first_timestamp = *facts.first_timestamp, segment.first_timestamp_known = true;
    }
  }
  const LogFacts facts{scan->segments_, log_.segments.local_start(), log_.segments.end(),
                       log_.last_stable_offset(high_watermark), log_.segments.cleaned_to()};
  const DirtySection section = dirty_section(facts, rules_of(log_.options), now_ms);
  if (section.checkpoint_was_wrong) {
    if (*log_.segments.cleaned_to() > log_.segments.end() || !log_.options.cleanup_delete)
      log_.files.logger().warn("log", log_.files.name() + ": the cleaner checkpoint is at offset " +
                                          std::to_string(log_.segments.cleaned_to()->value) +
                                          ", outside the log; compacting from the log start offset " +
                                          std::to_string(log_.segments.local_start().value));
    log_.segments.set_cleaned_to(section.first_dirty);
  }
  return section;
}

// ---- cleaning

std::unique_ptr<LogCleaning> LogCompactor::prepare_cleaning(const DirtySection& section,
                                                            const CleaningOptions& how, WallMs now_ms) {
  if (log_.files.fenced() || log_.files.closed() || log_.works.cleaning || log_.works.retaining > 0 ||
      log_.damage.any())
    return nullptr;
  Offset durable = log_.durable.recovery_point;
  if (!log_.producers.pending().empty())
    durable = std::min(durable, log_.producers.pending().front().offset - 1);
  if (log_.durable.journal.mark)
    durable = std::min(durable, log_.durable.journal.mark.first_segment);  // MarkedBytesStay
  size_t count = 0;
  while (count + 1 < log_.segments.count() && log_.segments.end_of(count) <= std::min(section.end, durable) &&
         !log_.segments[count].growing)
    ++count;
  if (count == 0 || log_.segments.end_of(count - 1) <= section.first_dirty) return nullptr;

  auto cleaning = std::make_unique<LogCleaning>();
  cleaning->files_ = &log_.files.disk();
  cleaning->directory_ = log_.files.directory();
  cleaning->manifest_ = log_.manifest;
  cleaning->options_ = log_.options;
  cleaning->now_ms_ = now_ms;
  cleaning->log_start_ = log_.segments.local_start();
  cleaning->first_dirty_ =
      std::max(std::min(section.first_dirty, std::max(log_.damage.dirty_from(), log_.segments.local_start())),
               log_.segments.front().base);
  cleaning->round_end_ = log_.segments.end_of(count - 1);
  cleaning->round_segments_ = count;
  for (size_t i = 0; i < log_.segments.count(); ++i) {
    SegmentView& view = cleaning->views_.emplace_back(log_.segments.view_of(i));
    view.stem = log_.segments[i].path(log_.files.directory(), "");
    view.pin.reset();  // or a cleaning would wait for itself
    if (i < count) cleaning->audits_.push_back(LogExaminer::audit(log_, i));
    cleaning->modified_ms_.push_back(log_.segments[i].touched_ms);
  }
  cleaning->producers_ = last_of_producers(log_.producers.state());
  cleaning->source_ = log_.segments.floor(cleaning->first_dirty_);
  cleaning->map_end_ = cleaning->first_dirty_;
  cleaning->map_ =
      std::make_unique<OffsetMap>(how.map, cleaning->round_end_ - cleaning->first_dirty_, how.secret);
  log_.works.cleaning = true;
  ++log_.works.count;
  return cleaning;
}

void LogCompactor::advance_cleaning(LogCleaning& c) {
  using Stage = LogCleaning::Stage;
  if (c.stage_ == Stage::kInterrupted) return c.enter(Stage::kBackOff);
  if (c.stage_ == Stage::kBackOff) return c.enter(c.interrupted_);
  if (c.stage_ == Stage::kInstall) {
    install_cleaned(c);
    c.enter(Stage::kReaders);
  }
  if (c.stage_ == Stage::kReaders && c.old_readers_.use_count() == 1) {
    c.old_readers_.reset();
    return c.begin_swap();
  }
  if (c.stage_ != Stage::kInstalled) return;
  const Segment& cleaned = log_.segments[log_.segments.floor(c.base_of(c.groups_[c.group_]))];
  const_cast<Segment&>(cleaned).swapping = false;
  ++c.group_;
  c.enter(c.group_ == c.groups_.size() || c.stopped_ ? Stage::kOver : Stage::kWrite);
}

// The new segment takes the old ones' place, for those who read from now on.
void LogCompactor::install_cleaned(LogCleaning& c) {
  const LogCleaning::Group& group = c.groups_[c.group_];
  const IndexBuild& indexes = c.out_.indexes;
  const size_t first = log_.segments.floor(c.base_of(group));
  auto fresh = std::make_unique<Segment>(c.base_of(group));
  fresh->size = c.out_.size;
  fresh->offset_entries = static_cast<int32_t>(indexes.offsets.size());
  fresh->time_entries = static_cast<int32_t>(indexes.times.size());
  fresh->txn_entries = static_cast<int32_t>(indexes.txns.size());
  fresh->max_timestamp_known = fresh->first_timestamp_known = true;
  fresh->max_timestamp = indexes.max_timestamp, fresh->max_timestamp_offset = indexes.max_timestamp_offset;
  fresh->first_timestamp = indexes.first_timestamp;
  fresh->swapping = true;
  fresh->header_sum = indexes.header_sum;
  fresh->aborted = AbortedBounds::of(indexes.txns);

  c.replaced_.clear();
  if (!c.removal_) c.removal_ = std::make_unique<SegmentRemoval>(log_);
  for (size_t i = 0; i < group.count; ++i) {
    const Segment& old = log_.segments[first + i];
    ASSERT(old.base == c.views_[group.first + i].base && !old.growing,
           "segments changed while they were cleaned");
    fresh->touched_ms = old.touched_ms;  // the last source's, as in Kafka
    c.summary_.bytes_before += old.size;
    std::vector<std::string>& names = c.replaced_.emplace_back(old.file_names());
    if (i > 0 && log_.producers.forget_snapshot(old.base))  // no segment begins there any more
      names.push_back(offset_file_name(old.base, kSnapshotSuffix));
    c.removal_->add({names, {}});
  }
  c.summary_.bytes_after += fresh->size;
  c.summary_.segments_before += static_cast<int64_t>(group.count);
  ++c.summary_.segments_after;
  c.old_readers_ = log_.segments.merge(first, group.count, std::move(fresh));
  log_.note_extent();
}

Status LogCompactor::complete_cleaning(LogCleaning& c) {
  ASSERT(c.turn_ == LogCleaning::Turn::kOver && log_.works.cleaning,
         "a cleaning is handed back before it is over");
  log_.works.cleaning = false;
  --log_.works.count;
  if (c.suspect_) log_.damage.suspect(*c.suspect_);
  if (!c.status_) {
    const std::string sentence = log_.files.name() + ": cannot be compacted: " + c.status_.error().message;
    if (c.status_.error().code == ErrorCode::kKafkaStorageError && !c.passes_) log_.files.fence(sentence);
    return fail(c.status_.error().code, sentence);
  }
  if (c.stopped_) return {};
  if (c.dirty_again_from_) {
    log_.segments.set_cleaned_to(c.dirty_again_from_);
    return {};
  }
  c.summary_.to = c.map_end_;
  log_.segments.set_cleaned_to(c.map_end_);
  if (log_.damage.dirty_from() != kBeyondAnyOffset)
    log_.damage.set_dirty_from(c.map_end_ < c.round_end_ ? c.map_end_ : kBeyondAnyOffset);
  return {};
}

}  // namespace moldau
