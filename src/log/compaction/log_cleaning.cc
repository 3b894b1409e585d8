// LogCleaning: the turns in the pool.
#include "log/compaction/log_cleaning.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "log/segment/segment.h"
#include "log/state/segment_names.h"

namespace moldau {
namespace {

constexpr size_t kWriteFrom = 1 << 20;
// A small message more than doubles in format 2, and positions in a segment have 31 bits.
constexpr int64_t kMaxConvertedBytes = std::numeric_limits<int32_t>::max() - (64 << 20);

}  // namespace

void LogCleaning::enter(Stage stage) {
  stage_ = stage;
  if (stage == Stage::kOver && status_ && no_space_) status_ = check(std::unexpected(*no_space_));
  switch (stage) {
    case Stage::kMap:
    case Stage::kWrite:
    case Stage::kCommit:
    case Stage::kSwap: turn_ = Turn::kPool; break;
    case Stage::kInstall:
    case Stage::kInterrupted:
    case Stage::kInstalled: turn_ = Turn::kLane; break;
    case Stage::kBackOff:
    case Stage::kReaders: turn_ = Turn::kWait; break;
    case Stage::kOver: turn_ = Turn::kOver; break;
  }
}

void LogCleaning::fail_with(Error error) {
  status_ = std::unexpected(std::move(error));
  enter(Stage::kOver);
}

Status LogCleaning::check(const io::IoStatus& done) {
  if (done) return {};
  passes_ = may_heal(done.error());
  return std::unexpected(io::IoError(done.error()).to_error());
}

std::unexpected<Error> LogCleaning::search_failed(size_t segment, const Miss& miss) {
  if (miss.corrupt) suspect_ = views_[segment].base;
  if (!miss.error)
    return fail(ErrorCode::kKafkaStorageError, "internal error: a blocking segment search did not finish");
  passes_ = may_heal(*miss.error);
  return std::unexpected(
      io::IoError(*miss.error)
          .to_error(miss.corrupt ? ErrorCode::kCorruptMessage : ErrorCode::kKafkaStorageError));
}

std::string LogCleaning::path(Offset base, std::string_view suffix, std::string_view last) const {
  return directory_ + "/" + offset_file_name(base, suffix) + std::string(last);
}

int64_t LogCleaning::run(int64_t bytes) {
  ASSERT(turn_ == Turn::kPool, "it isn't the pool's turn");
  moved_ = 0;
  if (stopped_ && name_changes_.empty()) {
    if (out_.file) remove_output();
    enter(Stage::kOver);
    return 0;
  }
  Status done;
  switch (stage_) {
    case Stage::kMap: done = audits_.empty() ? map_some(bytes) : audit_some(bytes); break;
    case Stage::kWrite: done = write_some(bytes); break;
    default: done = change_names(); break;
  }
  if (!done) {
    if (out_.file) remove_output();
    fail_with(std::move(done).error());
  }
  return moved_;
}

Result<std::shared_ptr<const io::File>> LogCleaning::open_log(size_t segment) {
  auto file = SegmentSearch(files_, views_[segment], SegmentSearch::Waiting::kAllowed).log_file();
  if (!file) return search_failed(segment, file.error());
  return *file;
}

// Of the transactions that were aborted, those that overlap the range; their markers may lie in later segments.
Result<std::vector<AbortedTransaction>> LogCleaning::aborted_between(size_t segment, Offset from,
                                                                     Offset below) {
  std::vector<AbortedTransaction> found;
  for (size_t i = segment; i < views_.size(); ++i) {
    if (views_[i].txn_entries == 0 && views_[i].txn_tail.empty()) continue;
    SegmentSearch search(files_, views_[i], SegmentSearch::Waiting::kAllowed);
    const auto complete = search.collect_aborted(from, below, found);
    views_[i].txns.reset();
    if (!complete) return search_failed(i, complete.error());
    if (*complete) break;
  }
  return found;
}

void LogCleaning::next_source() {
  cursor_.reset();
  views_[source_++].close_files();
}

Result<std::optional<BatchCursor::Found>> LogCleaning::read_batch() {
  auto found = cursor_->next();
  if (!found && found.error().code == ErrorCode::kCorruptMessage) suspect_ = views_[source_].base;
  return found;
}

// A wrong offset, a lost tail or a wrong transaction index would look right in the cleaned segment.
Status LogCleaning::audit_some(int64_t bytes) {
  while (!audits_.empty()) {
    SegmentAudit& audit = *audits_.front();
    const auto read = audit.run(*files_, bytes - moved_);
    if (!read) return check(std::unexpected(read.error()));
    moved_ += *read;
    if (!audit.done()) return {};
    if (!audit.findings().ranges.empty() || audit.findings().bad_transactions) {
      suspect_ = audit.view().base;
      const auto& ranges = audit.findings().ranges;
      return fail(ErrorCode::kCorruptMessage,
                  ranges.empty() ? path(*suspect_, kTxnIndexSuffix, "") + " is damaged"
                                 : path(*suspect_, kLogSuffix, "") + " is damaged at byte " +
                                       std::to_string(ranges[0].begin_byte) + ": " + ranges[0].reason);
    }
    audits_.pop_front();
    if (moved_ >= bytes && !audits_.empty()) return {};
  }
  return {};
}

// ---- map

Status LogCleaning::map_some(int64_t bytes) {
  bool full = false;
  for (; source_ < round_segments_ && !full; next_source()) {
    SegmentView& view = views_[source_];
    if (!cursor_) {
      int64_t from = 0;
      TRY_ASSIGN(auto file, open_log(source_));
      if (first_dirty_ > view.base) {
        const auto at = SegmentSearch(files_, view, SegmentSearch::Waiting::kAllowed).locate(first_dirty_);
        if (!at) return search_failed(source_, at.error());
        from = *at ? (*at)->position : view.size;
      }
      TRY_ASSIGN(const auto aborted, aborted_between(source_, std::max(first_dirty_, view.base), view.end));
      transactions_.add_aborted(aborted);
      cursor_.emplace(std::move(file), from, view.size);
    }
    while (!full) {
      TRY_ASSIGN(const auto found, read_batch());
      if (!found) break;
      moved_ += found->frame.size;
      TRY(map_batch(*found, full));
      if (moved_ >= bytes && !full) return {};
    }
    if (!full) map_end_ = std::max(map_end_, view.end);
  }
  return finish_map();
}

Status LogCleaning::map_batch(const BatchCursor::Found& found, bool& full) {
  bool has_keys = true;
  if (found.frame.magic == kMagic2) {
    const BatchHeader batch(found.bytes.data());
    const bool aborted = transactions_.on_batch(batch);
    has_keys = !aborted && !batch.is_control();
  }
  if (has_keys) {
    const RecordsOutcome outcome = reader_.for_each_stored(found.bytes, [&](const RecordView& record) {
      if (!record.key || record.offset < first_dirty_) return Visit::kNext;
      if (record.offset > found.frame.last_offset) return Visit::kNext;  // writing reports it
      full = !map_->put(*record.key, record.offset);
      if (full) return Visit::kStop;
      map_end_ = std::max(map_end_, record.offset + 1);
      return Visit::kNext;
    });
    if (!outcome.ok())
      return fail(ErrorCode::kCorruptMessage, directory_ + ": the batch at offset " +
                                                  std::to_string(found.frame.base_offset.value) +
                                                  " can't be read: " + to_error(outcome).message);
  }
  if (!full) map_end_ = std::max(map_end_, found.frame.next_offset());
  return {};
}

// Groups those segments that the map reaches into.
Status LogCleaning::finish_map() {
  std::vector<GroupedSegment> segments;
  for (size_t i = 0; i < round_segments_ && views_[i].base < map_end_; ++i) {
    SegmentView& view = views_[i];
    GroupedSegment& s = segments.emplace_back(view.base, view.end, view.size);
    for (const auto& [suffix, bytes] :
         {std::pair{kOffsetIndexSuffix, &s.offset_index_bytes}, {kTimeIndexSuffix, &s.time_index_bytes}}) {
      auto file = files_->open(path(view.base, suffix, ""), io::OpenMode::kRead);
      auto size = file ? (*file)->size() : io::IoResult<int64_t>(std::unexpected(file.error()));
      if (!size && size.error().kind != io::IoError::Kind::kNotFound)
        return check(std::unexpected(std::move(size).error()));
      *bytes = size.value_or(0);
    }
  }
  size_t first = 0;
  for (const size_t count :
       group_segments(segments, {options_.segment_bytes, options_.segment_index_bytes})) {
    groups_.push_back({first, count});
    first += count;
  }
  summary_ = {.from = first_dirty_, .to = first_dirty_, .keys = map_->size()};
  transactions_ = {};
  cleaner_.emplace(BatchCleaner::Round{map_.get(), map_end_, round_end_, &producers_, now_ms_,
                                       options_.delete_retention_ms, removal_limit_});
  enter(groups_.empty() ? Stage::kOver : Stage::kWrite);
  return {};
}

// ---- write

Status LogCleaning::begin_group() {
  out_ = {};
  const Group& group = groups_[group_];
  remove_output();  // of an attempt that failed
  auto file = files_->open(path(base_of(group), kLogSuffix, kCleanedSuffix), io::OpenMode::kTruncate);
  if (!file) return check(std::unexpected(std::move(file).error()));
  out_.file = std::move(*file);
  source_ = group.first;
  for (size_t i = 0; i < group.count; ++i) out_.unread += views_[group.first + i].size;
  return {};
}

Status LogCleaning::open_source() {
  SegmentView& view = views_[source_];
  TRY_ASSIGN(auto file, open_log(source_));
  TRY_ASSIGN(const auto aborted, aborted_between(source_, view.base, view.end));
  transactions_.add_aborted(aborted);
  cursor_.emplace(std::move(file), 0, view.size);
  source_next_ = view.base;
  return {};
}

// Earlier releases moved the cleaner's checkpoint past messages of formats 0 and 1 without mapping their keys. If a tombstone
// there expired, the value before it would return. So the log is dirty again from the first such message.
bool LogCleaning::is_unmapped_legacy(const BatchFrame& frame) const {
  return frame.magic != kMagic2 && frame.last_offset >= log_start_ && frame.last_offset < first_dirty_;
}

Status LogCleaning::clean_batch(const BatchCursor::Found& found) {
  const int64_t projected = out_.size + static_cast<int64_t>(out_.pending.size()) + out_.unread;
  out_.unread -= found.frame.size;
  const Offset floor = std::exchange(source_next_, found.frame.next_offset());
  if (found.frame.magic == kMagic2) return cleaner_->clean(found.bytes, transactions_, out_.pending);
  return cleaner_->clean_legacy(found.bytes, {floor, projected < kMaxConvertedBytes}, out_.pending);
}

Status LogCleaning::write_some(int64_t bytes) {
  if (!out_.file && !out_.skipped) TRY(begin_group());
  const Group& group = groups_[group_];
  const Offset base = base_of(group);
  for (; source_ < group.first + group.count; next_source()) {
    if (!cursor_) TRY(open_source());
    for (;;) {
      TRY_ASSIGN(const auto found, read_batch());
      if (!found) break;
      moved_ += found->frame.size;
      if (is_unmapped_legacy(found->frame)) {
        dirty_again_from_ = std::max(source_next_, log_start_);
        remove_output();
        enter(Stage::kOver);
        return {};
      }
      const size_t before = out_.pending.size();
      TRY(clean_batch(*found));
      if (out_.pending.size() > before) {
        const auto frame = parse_batch_frame(as_bytes(out_.pending).subspan(before));
        ASSERT(frame, "a cleaned batch is a batch");
        out_.indexes.note(*frame, out_.size + static_cast<int64_t>(before), base,
                          options_.index_interval_bytes);
      }
      if (out_.pending.size() >= kWriteFrom) TRY(flush_output());
      if (moved_ >= bytes) return {};
    }
    const auto aborted = transactions_.take_retained();
    out_.aborted.insert(out_.aborted.end(), aborted.begin(), aborted.end());
  }
  return finish_group();
}

Status LogCleaning::flush_output() {
  if (out_.pending.empty()) return {};
  const auto written = out_.skipped ? io::IoStatus() : out_.file->write_at(out_.size, as_bytes(out_.pending));
  if (!written && written.error().kind == io::IoError::Kind::kNoSpace) {  // C5
    no_space_ = written.error();
    out_.skipped = true;
    remove_output();
    cleaner_->hold_removals();
  } else {
    TRY(check(written));
  }
  out_.size += static_cast<int64_t>(out_.pending.size());
  moved_ += static_cast<int64_t>(out_.pending.size());
  out_.pending.clear();
  return {};
}

Status LogCleaning::write_indexes() {
  const Offset base = base_of(groups_[group_]);
  out_.indexes.note_time(base);
  for (const AbortedTransaction& txn : out_.aborted) out_.indexes.txns.push_back({txn});
  const auto write = [&](std::string_view suffix, const std::string& content) -> io::IoStatus {
    TRY_ASSIGN(const auto file, files_->open(path(base, suffix, kCleanedSuffix), io::OpenMode::kTruncate));
    if (!content.empty()) TRY(file->write_at(0, as_bytes(content)));
    return file->sync();
  };
  TRY(check(write(kOffsetIndexSuffix, bytes_of_entries(out_.indexes.offsets))));
  TRY(check(write(kTimeIndexSuffix, bytes_of_entries(out_.indexes.times))));
  if (!out_.indexes.txns.empty()) TRY(check(write(kTxnIndexSuffix, bytes_of_entries(out_.indexes.txns))));
  return {};
}

// C1: the .cleaned names are durable before the first one changes: a crash that keeps only some of the changes leaves one
// behind, by which the next start knows that the others aren't complete.
Status LogCleaning::finish_group() {
  TRY(flush_output());
  if (out_.skipped) {
    out_ = {};
    if (++group_ == groups_.size()) enter(Stage::kOver);
    return {};
  }
  // As in Kafka the new segment is as old as its last source: that is its age if it has no timestamps.
  const Group& group = groups_[group_];
  TRY(check(files_->set_modified(out_.file->path(), modified_ms_[group.first + group.count - 1])));
  TRY(check(out_.file->sync()));
  TRY(write_indexes());
  TRY(check(files_->sync_dir(directory_)));
  out_.file.reset();
  for (const std::string_view suffix : kSegmentSuffixes) plan_rename(suffix, kCleanedSuffix, kSwapSuffix);
  name_changes_.emplace_back();
  enter(Stage::kCommit);
  return change_names();
}

void LogCleaning::plan_rename(std::string_view suffix, std::string_view from, std::string_view to) {
  if (suffix == kTxnIndexSuffix && out_.indexes.txns.empty()) return;
  const Offset base = base_of(groups_[group_]);
  name_changes_.push_back({path(base, suffix, from), path(base, suffix, to)});
}

// Syncing the directory needs a descriptor, so that step is repeated until there is one (C4). No other error passes from the
// first rename on: the owner takes the directory offline, and the next start finds out what is complete.
Status LogCleaning::change_names() {
  for (; !name_changes_.empty(); name_changes_.pop_front()) {
    const NameChange& change = name_changes_.front();
    auto done = change.edit           ? manifest_->apply(change.edit)
                : change.from.empty() ? files_->sync_dir(directory_)
                                      : files_->rename(change.from, change.to);
    if (done || (change.may_be_missing && done.error().kind == io::IoError::Kind::kNotFound)) continue;
    if (done.error().kind != io::IoError::Kind::kTooMany)
      return std::unexpected(std::move(done).error().to_error());
    interrupted_ = stage_;
    enter(Stage::kInterrupted);
    return {};
  }
  if (stage_ == Stage::kSwap) out_ = {};
  enter(stage_ == Stage::kSwap ? Stage::kInstalled : Stage::kInstall);
  return {};
}

// Best effort: what stays is removed by the next start, or written over.
void LogCleaning::remove_output() {
  out_.file.reset();
  for (const std::string_view suffix : kSegmentSuffixes)
    (void)files_->remove(path(base_of(groups_[group_]), suffix, kCleanedSuffix));
}

// ---- swap

// The old files are durably gone before a new one has its name, or a crash could bring back an old segment beside the one
// that replaces it; and the .log has its name before its indexes do, as long as it is .swap, plain ones count as old.
void LogCleaning::begin_swap() {
  const Group& group = groups_[group_];
  const ListedSegment merged{base_of(group), out_.size, AbortedBounds::of(out_.indexes.txns).sum(),
                             out_.indexes.header_sum};
  const Offset end = views_[group.first + group.count - 1].end;
  name_changes_.push_back({.edit = [=](LogManifest& manifest) { manifest.merge(merged, end); }});
  for (const auto& names : replaced_)
    for (const std::string& name : names)
      name_changes_.push_back(
          {directory_ + "/" + name, directory_ + "/" + name + std::string(kDeletedSuffix), true});
  name_changes_.emplace_back();
  plan_rename(kLogSuffix, kSwapSuffix, "");
  name_changes_.emplace_back();
  for (const std::string_view suffix : {kOffsetIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix})
    plan_rename(suffix, kSwapSuffix, "");
  name_changes_.emplace_back();
  enter(Stage::kSwap);
}

}  // namespace moldau
