#include "log/write/log_syncer.h"

#include <algorithm>

#include "base/assert.h"
#include "base/planted_bug.h"
#include "io/overlapped_calls.h"

namespace moldau {

// After a roll there are two segments and a name. Their syncs overlap, so that a write waits for only one.
void SyncWork::run_step(size_t /*step*/, io::SyncGroup& syncs) {
  // A log whose mark cannot be created does without the journal.
  if (new_mark_ && !files_->open(directory_ + "/" + journal_mark_name(new_mark_), io::OpenMode::kCreate))
    new_mark_ = {};
  const size_t count = this->syncs();
  const size_t threads = syncs.is_shared() ? 1 : files_->usable_threads(io::SyncGroup::kThreads);
  NamesSync names;
  outcome_ = io::call_overlapped(count, threads, [&](size_t index) {
    if (index < segments_.size()) return segments_[index].run(syncs);
    names = sync_names_of(directory_, syncs);
    return names.outcome;
  });
  has_failed_sync_ = names.has_failed_sync || std::ranges::any_of(segments_, &SegmentSync::has_failed_sync);
}

void SyncWork::on_sync_failed(const io::IoError& error) {
  has_failed_sync_ = true;
  outcome_ = std::unexpected(error);
}

bool LogSyncer::needs_flush() const {
  return log_.damage.any() || log_.durable.recovery_point < log_.durable.gap_before;
}

size_t LogSyncer::first_unsynced() const {
  return log_.segments.floor(std::max(log_.durable.recovery_point, log_.durable.synced_end));
}

std::unique_ptr<SyncWork> LogSyncer::prepare_sync(JournalToken new_mark) {
  const DurableEnds& durable = log_.durable;
  auto work = std::make_unique<SyncWork>();
  work->files_ = &log_.files.disk();
  work->directory_ = log_.files.directory();
  work->end_ = log_.segments.end();
  work->suffices_ = !needs_flush();
  if (work->end_ > std::max(durable.recovery_point, durable.synced_end))
    for (size_t i = first_unsynced(); i < log_.segments.count(); ++i) work->segments_.emplace_back(log_, i);
  if (work->suffices_) work->new_mark_ = {new_mark, log_.segments.active().base};
  work->segment_names_ = durable.segment_names;
  work->syncs_names_ = work->new_mark_ || durable.synced_segment_names < durable.segment_names;
  ++log_.works.count;
  return work;
}

Status LogSyncer::complete_sync(std::unique_ptr<SyncWork> work) {
  --log_.works.count;
  if (!work->outcome_)
    return log_.files.storage_error("sync", work->outcome_.error(),
                                    work->has_failed_sync_ || !may_heal(work->outcome_.error()));
  if (log_.files.fenced()) return log_.files.usable();
  DurableEnds& durable = log_.durable;
  for (const SegmentSync& segment : work->segments_) segment.complete(log_);
  durable.synced_segment_names = std::max(durable.synced_segment_names, work->segment_names_);
  durable.journal.release(work->end_);
  if (!work->suffices_) return {};
  durable.synced_end = std::max(durable.synced_end, work->end_);
  durable.journal.end = std::max(durable.journal.end, work->end_);
  if (work->new_mark_) durable.journal.mark = work->new_mark_;
  return {};
}

// ---- the journal

JournalTails LogSyncer::tails() const {
  const JournalLink& link = log_.durable.journal;
  JournalTails tails;
  for (size_t i = std::max(first_unsynced(), log_.segments.floor(link.next_segment));
       i < log_.segments.count(); ++i) {
    const Segment& segment = log_.segments[i];
    const int64_t from =
        std::max(segment.unsynced_from, segment.base == link.next_segment ? link.next_position : 0);
    if (from >= segment.size) continue;
    tails.push_back({{link.mark.token, segment.base, from},
                     segment.size - from,
                     log_.segments.end_of(i),
                     segment.files ? segment.files->log.open_file() : nullptr});
  }
  return tails;
}

void LogSyncer::on_submitted(const JournalTail& tail) {
  log_.durable.journal.next_segment = tail.place.segment;
  log_.durable.journal.next_position = tail.place.position + tail.length;
}

Status LogSyncer::on_committed(Offset end, const JournalPin& pin) {
  TRY(log_.files.usable());
  ASSERT(end <= log_.segments.end(), "MarkedBytesStay");
  DurableEnds& durable = log_.durable;
  durable.journal.hold(pin, end);
  durable.journal.release(
      std::max(durable.recovery_point, durable.synced_end));  // a sync may have overtaken it
  return {};
}

// Not a whole flush, because a truncation must work on a full disk.
Status LogSyncer::leave_journal() {
  JournalLink& link = log_.durable.journal;
  const auto checked = [this](const io::IoStatus& done) -> Status {
    if (done) return {};
    return log_.files.storage_error("truncate", done.error(),
                                    done.error().kind != io::IoError::Kind::kTooMany);
  };
  TRY(checked(remove_replayed_marks(log_)));
  if (link.mark && !is_planted(PlantedBug::kReplaysTruncatedRecords)) {
    std::unique_ptr<SyncWork> work = prepare_sync();
    work->run_alone(log_.files.disk());
    TRY(complete_sync(std::move(work)));  // SyncBeforeUnmark
    TRY(checked(log_.files.remove(journal_mark_name(link.mark))));
    TRY(checked(log_.files.sync_names()));
  }
  link = {.end = link.end};
  return {};
}

io::IoStatus remove_replayed_marks(LogParts& log) {
  if (log.durable.replayed_marks.empty()) return {};
  for (const std::string& name : log.durable.replayed_marks) TRY(log.files.remove(name));
  TRY(log.files.sync_names());
  log.durable.replayed_marks.clear();
  return {};
}

}  // namespace moldau
