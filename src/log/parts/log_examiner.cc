#include "log/parts/log_examiner.h"

#include <fmt/format.h>

#include "io/bad_blocks.h"
#include "log/segment/segment.h"
#include "log/walk/index_build.h"

namespace moldau {
namespace {

// Returns false if the file lacks entries that it should have.
template <class Entry>
io::IoResult<bool> read_index(io::FileSystem& files, const std::string& path, int32_t count,
                              const std::vector<Entry>& tail, std::vector<Entry>& out) {
  constexpr auto kSize = static_cast<int64_t>(Entry::kSize);
  constexpr int64_t kMaxIndexBytes = 1 << 30;
  bool complete = count == 0;
  std::shared_ptr<io::File> file;
  if (!complete) {
    TRY_ASSIGN(file, open_if_present(files, path));
  }
  if (file) {
    TRY_ASSIGN(const int64_t size, file->size());
    std::vector<uint8_t> bytes(
        static_cast<size_t>(count == kUnknownEntries ? std::min(size, kMaxIndexBytes) : count * kSize));
    TRY_ASSIGN(const io::PartialRead found, io::read_past_bad_blocks(*file, 0, bytes, true));
    const size_t read = found.bad_blocks.empty() ? found.bytes : 0;
    for (size_t at = 0; at + Entry::kSize <= read; at += Entry::kSize)
      out.push_back(Entry::load(bytes.data() + at));
    complete = bytes_of_entries(out) == as_text(bytes);
  }
  out.insert(out.end(), tail.begin(), tail.end());
  return complete;
}

}  // namespace

io::IoResult<std::vector<TxnEntry>> read_txn_index(io::FileSystem& files, const SegmentView& view) {
  std::vector<TxnEntry> entries;
  TRY(read_index(files, view.stem + std::string(kTxnIndexSuffix), view.txn_entries, view.txn_tail, entries));
  return entries;
}

SegmentAudit::SegmentAudit(SegmentView view, JudgeRules rules, Kind kind)
    : view_(std::move(view)),
      kind_(kind),
      walk_(std::move(rules), 0, view_.size, {.on_batch = [this](const ScannedBatch& batch) {
              indexes_->add(batch);
              findings_.header_sum.add(batch.frame);
            }}) {}

io::IoResult<int64_t> SegmentAudit::read_indexes(io::FileSystem& files) {
  SegmentIndexes found;
  TRY_ASSIGN(const bool offsets, read_index(files, view_.stem + std::string(kOffsetIndexSuffix),
                                            view_.offset_entries, view_.offset_tail, found.offsets));
  TRY_ASSIGN(const bool times, read_index(files, view_.stem + std::string(kTimeIndexSuffix),
                                          view_.time_entries, view_.time_tail, found.times));
  TRY_ASSIGN(const bool txns, read_index(files, view_.stem + std::string(kTxnIndexSuffix), view_.txn_entries,
                                         view_.txn_tail, found.txns));
  findings_.bad_lookups = !offsets || !times;
  findings_.bad_transactions =
      view_.txn_sum && (!txns || AbortedBounds::of(found.txns).sum() != view_.txn_sum);
  const size_t bytes = (found.offsets.size() * OffsetEntry::kSize) + (found.times.size() * TimeEntry::kSize) +
                       (found.txns.size() * TxnEntry::kSize);
  indexes_.emplace(view_.base, std::move(found));
  return static_cast<int64_t>(bytes);
}

io::IoResult<int64_t> SegmentAudit::run(io::FileSystem& files, int64_t max_bytes) {
  int64_t index_bytes = 0;
  if (!indexes_) {
    TRY_ASSIGN(index_bytes, read_indexes(files));
  }
  TRY_ASSIGN(const auto file, open_if_present(files, view_.stem + std::string(kLogSuffix)));
  findings_.file_missing = !file;
  TRY_ASSIGN(const int64_t bytes, walk_.run(file.get(), max_bytes));
  if (done()) conclude();
  if (done() && file) TRY(reject_older_copy(*file));
  return index_bytes + bytes;
}

// A copy from before a compaction has values whose tombstones no replica keeps any more, so none of its batches counts. It is
// shorter than the segment and whole, or its batches go on beyond it. A file that was put in place of a damaged one counts.
io::IoStatus SegmentAudit::reject_older_copy(const io::File& file) {
  if (kind_ != Kind::kCleaned || !view_.damaged.empty()) return {};
  TRY_ASSIGN(const int64_t size, file.size());
  if (size == 0 || size == view_.size) return {};
  std::vector<DamagedRange>& ranges = findings_.ranges;
  bool is_older = !ranges.empty() && (size < view_.size ? ranges.back().begin_byte == size
                                                        : ranges.back().end_byte == view_.size);
  if (!is_older && size > view_.size) {
    std::array<uint8_t, kBatchHeaderSize> head{};
    TRY_ASSIGN(const io::PartialRead read, io::read_past_bad_blocks(file, view_.size, head));
    const auto frame = parse_batch_frame(Bytes(head).first(read.bytes));
    is_older = frame && walk_.judge().may_follow(*frame);
  }
  if (!is_older) return {};
  ranges = {{view_.base, view_.end, view_.base, 0, view_.size, std::string(kOlderCopy)}};
  findings_.older_copy_size = size;
  return {};
}

void SegmentAudit::conclude() {
  const BatchJudge& judge = walk_.judge();
  std::vector<DamagedRange>& ranges = findings_.ranges;
  ranges = judge.ranges();
  findings_.next = judge.next();
  findings_.history_differs = judge.history_differs();
  const bool closed = kind_ != Kind::kActive;
  if (closed && !view_.stale_indexes && (ranges.empty() || ranges.back().end_byte < view_.size) &&
      indexes_->shows_lost_tail(judge.next(), view_.end, view_.size))
    ranges.push_back({judge.next(), view_.end, view_.base, view_.size, view_.size, "the file is too short"});
  findings_.size = view_.size;
  // Nothing shows which batch has changed, so all are replaced.
  if (ranges.empty() && view_.header_sum.value_or(findings_.header_sum) != findings_.header_sum)
    ranges.push_back({view_.base, view_.end, view_.base, 0, view_.size, std::string(kWrongHeaderSum)});
  if (!ranges.empty()) return;  // the entries of damaged batches match nothing
  findings_.bad_lookups = findings_.bad_lookups || !indexes_->lookups_are_right(closed);
  findings_.bad_transactions = findings_.bad_transactions || !indexes_->transactions_are_right();
}

JudgeRules LogExaminer::rules(const LogParts& log, size_t segment) {
  JudgeRules rules{.base = log.segments[segment].base, .end = log.segments.end_of(segment)};
  if (const auto& sum = log.segments[segment].header_sum; sum && sum->offsets == rules.end - rules.base)
    rules.gapless_end = rules.end;
  rules.known = log.damage.in_segment(rules.base);
  if (log.segments[segment].history_differs) return rules;
  const auto epochs = log.epochs->entries();
  auto entry = std::ranges::upper_bound(epochs, rules.base, {}, &EpochEntry::start);
  if (entry != epochs.begin()) --entry;
  for (; entry != epochs.end() && (entry->start < rules.end || entry == epochs.begin()); ++entry)
    rules.epochs.assign(entry->epoch, entry->start);
  return rules;
}

SegmentView LogExaminer::view(const LogParts& log, size_t segment) {
  SegmentView view = log.segments.view_of(segment);
  view.stem = log.segments[segment].path(log.files.directory(), "");
  view.close_files();
  view.pin.reset();
  return view;
}

std::unique_ptr<SegmentAudit> LogExaminer::audit(const LogParts& log, size_t segment) {
  using enum SegmentAudit::Kind;
  const bool is_cleaned = log.segments[segment].base < log.segments.cleaned_to().value_or(Offset(0));
  const auto closed = is_cleaned ? kCleaned : kClosed;
  return std::make_unique<SegmentAudit>(view(log, segment), rules(log, segment),
                                        segment + 1 < log.segments.count() ? closed : kActive);
}

void LogExaminer::record(size_t segment, const std::vector<DamagedRange>& ranges) {
  const Offset base = log_.segments[segment].base;
  const std::vector<DamagedRange> known = log_.damage.in_segment(base);
  int lines_left = 10;
  for (const DamagedRange& range : ranges) {
    if (std::ranges::find(known, range) != known.end() || lines_left-- <= 0) continue;
    const std::string what =
        range.first == range.end
            ? fmt::format("stray bytes lie before offset {}", range.first.value)
            : fmt::format("offsets {} to {} are damaged", range.first.value, range.end.value - 1);
    log_.files.logger().warn("log",
                             fmt::format("{}: {}: {} (byte {} of {})", log_.files.name(), what, range.reason,
                                         range.begin_byte, offset_file_name(base, kLogSuffix)));
  }
  log_.damage.set_ranges(base, ranges);
}

void LogExaminer::record(size_t segment, const SegmentAudit::Findings& findings) {
  const Offset base = log_.segments[segment].base;
  record(segment, findings.ranges);
  Segment& checked = log_.segments[segment];
  if (findings.history_differs) checked.history_differs = true;
  if (!checked.header_sum && findings.ranges.empty() && findings.size == checked.size) {
    checked.header_sum = findings.header_sum;
    log_.durable.has_new_sums = true;
  }
  const uint64_t before = log_.damage.version();
  if (findings.bad_lookups) log_.damage.set_bad_indexes(base, true);
  if (findings.bad_transactions)
    log_.damage.add_stale_producer_state(
        {base, std::max(log_.segments.end_of(segment), base + 1), Offset(0)});
  if (log_.damage.version() != before)
    log_.files.logger().warn("log", fmt::format("{}: an index of segment {} is damaged, and will be rebuilt",
                                                log_.files.name(), base.value));
}

// Leaving out records changes nothing for other records. Leaving out a marker does, and that needs an open transaction.
void LogExaminer::note_skipped_range(const DamagedRange& range, Offset end) {
  if (range.first < range.end)
    log_.damage.add_stale_producer_state(
        {range.segment, end, log_.producers.state().first_undecided().value_or(kBeyondAnyOffset)});
}

io::IoStatus LogExaminer::check(size_t segment) {
  const auto work = audit(log_, segment);
  TRY(work->run(log_.files.disk()));
  record(segment, work->findings());
  return {};
}

io::IoStatus LogExaminer::walk(size_t segment, BatchJudge::Visitor visitor) {
  TRY_ASSIGN(const auto file, open_if_present(log_.files.disk(), log_.segments[segment].path(
                                                                     log_.files.directory(), kLogSuffix)));
  SegmentWalk pass(rules(log_, segment), 0, log_.segments[segment].size, std::move(visitor));
  TRY(pass.run(file.get()));
  record(segment, pass.judge().ranges());
  return {};
}

}  // namespace moldau
