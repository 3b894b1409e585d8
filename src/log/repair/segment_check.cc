#include "log/repair/segment_check.h"

#include "log/parts/log_examiner.h"
#include "log/removed/removed_batches.h"
#include "log/segment/segment.h"

namespace moldau {

struct SegmentCheck::State {
  io::FileSystem* files = nullptr;
  std::unique_ptr<SegmentAudit> audit;
  uint64_t revision = 0;
  std::optional<io::IoError> error;
  bool done = false;
  bool outdated = false;
};

SegmentCheck::SegmentCheck(std::unique_ptr<State> state) : state_(std::move(state)) {}
SegmentCheck::~SegmentCheck() = default;

std::unique_ptr<SegmentCheck> SegmentCheck::prepare(const Log& log, Offset offset) {
  const size_t index = log.parts().segments.floor(offset);
  auto state = std::make_unique<State>();
  state->files = &log.parts().files.disk();
  state->audit = LogExaminer::audit(log.parts(), index);
  state->audit->bypass_cache(true);
  state->revision = log.parts().segments[index].revision;
  return std::unique_ptr<SegmentCheck>(new SegmentCheck(std::move(state)));
}

void SegmentCheck::use_page_cache() {
  state_->audit->bypass_cache(false);
}

int64_t SegmentCheck::run(int64_t max_bytes) {
  if (state_->error || state_->audit->done()) return 0;
  const auto read = state_->audit->run(*state_->files, max_bytes);
  if (!read) state_->error = read.error();
  return read.value_or(0);
}

bool SegmentCheck::is_current(const Log& log) const {
  if (!log.usable()) return false;
  const SegmentView& view = state_->audit->view();
  const Segment& segment = log.parts().segments[log.parts().segments.floor(base())];
  return !view.swapping && segment.revision == state_->revision &&
         segment.path(log.directory(), "") == view.stem && log.damage().in_segment(base()) == view.damaged;
}

Status SegmentCheck::advance(Log& log, WallMs now_ms) {
  if (done()) return {};
  state_->outdated = !is_current(log);
  state_->done = state_->outdated || state_->error || state_->audit->done();
  if (!done() || outdated()) return {};
  if (const auto& error = state_->error) {
    // No repair helps here. A fenced log at least gives way to another replica.
    const bool stops_readers = log.damage().suspects().contains(base()) && !may_heal(*error);
    if (error->kind == io::IoError::Kind::kNotFound) log.damage().suspect(base());
    return log.parts().files.storage_error("check a segment", *error, stops_readers);
  }
  record(log, now_ms);
  return {};
}

void SegmentCheck::record(Log& log, WallMs now_ms) {
  const size_t index = log.parts().segments.floor(base());
  Segment& segment = log.parts().segments[index];
  SegmentAudit::Findings findings = state_->audit->findings();
  // An open descriptor may have taken more appends since.
  if (findings.file_missing && segment.size > 0)
    findings.ranges = {
        {base(), log.parts().segments.end_of(index), base(), 0, segment.size, "the file is missing"}};
  // A start would take an older copy for a file that was put back to mend the range.
  const bool is_set_aside =
      findings.older_copy_size &&
      RemovedBatches(log.parts().files.disk(), log.parts().files.logger(), log.directory(), now_ms)
          .rename_segment(base(), *findings.older_copy_size);
  if (findings.file_missing || is_set_aside) {  // an empty file keeps the segment's place
    segment.files.reset();
    segment.revision = log.parts().segments.next_layout();
    log.parts().durable.names_pending = true;
    (void)log.parts().files.disk().open(segment.path(log.directory(), kLogSuffix), io::OpenMode::kCreate);
  }
  LogExaminer(log.parts()).record(index, findings);
  log.damage().clear_suspects(index == 0 ? Offset(0) : base(), std::max(end(), base() + 1));
  if (findings.ranges.empty()) return;
  if (segment.size > size()) log.damage().suspect(base());
  // The next segment's name preserves the log end offset. Without space for it, the repair rolls.
  if (&segment == &log.parts().segments.active() && !log.pending_open()) (void)log.roll(now_ms);
}

bool SegmentCheck::found_damage() const {
  const SegmentAudit::Findings& findings = state_->audit->findings();
  return !outdated() && (!findings.ranges.empty() || findings.bad_lookups || findings.bad_transactions);
}

bool SegmentCheck::done() const {
  return state_->done;
}
bool SegmentCheck::outdated() const {
  return state_->outdated;
}
Offset SegmentCheck::base() const {
  return state_->audit->view().base;
}
Offset SegmentCheck::end() const {
  return state_->audit->view().end;
}
int64_t SegmentCheck::size() const {
  return state_->audit->view().size;
}
int64_t SegmentCheck::position() const {
  return state_->audit->position();
}

}  // namespace moldau
