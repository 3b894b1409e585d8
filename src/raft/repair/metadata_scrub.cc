#include "raft/repair/metadata_scrub.h"

#include <algorithm>

#include "log/state/segment_names.h"
#include "record/batch_walk.h"

namespace moldau {

void MetadataScrub::rewind() {
  last_snapshot_ = {};
  next_ = Offset(0);
  next_committed_ = true;
  end_.reset();
  before_start_.reset();
}

void MetadataScrub::step(int64_t max_bytes, Done done) {
  end_ = std::min(end_.value_or(log_.end().offset), log_.end().offset);
  for (const SnapshotInfo& snapshot : log_.snapshots())
    if (snapshot.id > last_snapshot_ && snapshot.id.offset <= *end_)
      return check_snapshot(snapshot, std::move(done));
  const Offset first = log_.log().segments().front().base;
  if (!before_start_) before_start_ = BeforeStart{first, {first, LeaderEpoch(0)}};
  if (before_start_->segment == first && before_start_->end.offset < std::min(log_.start(), *end_))
    return check_before_start(max_bytes, std::move(done));
  next_ = std::max(next_, log_.start());
  if (next_ >= *end_) return check_segment_files(std::move(done));
  log_.read_intact(
      {.from = next_, .max_bytes = max_bytes, .cache = PageCache::kBypass, .inside_batch = !next_committed_},
      lifetime_.guard([this, done = std::move(done)](const Result<RaftLog::Intact>& read) mutable {
        if (!read && next_ < log_.start()) return done(Step{});  // retention has overtaken the read
        if (!read) return done(std::unexpected(read.error()));
        next_ = read->next;
        next_committed_ = next_ <= log_.committed();
        done(Step{read->range.length, false});
      }));
}

void MetadataScrub::check_snapshot(const SnapshotInfo& snapshot, Done done) {
  last_snapshot_ = snapshot.id;
  log_.check_snapshot(snapshot.id, PageCache::kBypass,
                      [size = snapshot.size, done = std::move(done)](const Status& checked) mutable {
                        if (!checked && checked.error().code != ErrorCode::kSnapshotNotFound)
                          return done(std::unexpected(checked.error()));
                        done(Step{size, false});
                      });
}

// The log doesn't return these records any more, but Apache Kafka and older releases would truncate it at damage there.
void MetadataScrub::check_before_start(int64_t max_bytes, Done done) {
  const BeforeStart at = *before_start_;
  const int64_t left = log_.log().segments().front().size - at.position;
  if (left <= 0) {  // retention has yet to remove this segment
    before_start_->end.offset = *end_;
    return done(Step{});
  }
  const int64_t length =
      std::min(left, std::max({max_bytes, at.needed, static_cast<int64_t>(kBatchHeaderSize)}));
  log_.owner().call(
      [&files = core_.runtime.files(),
       path = log_.directory() + "/" + offset_file_name(at.segment, kLogSuffix), at,
       length]() -> io::IoResult<Buffer> {
        TRY_ASSIGN(const auto file, files.open(path, io::OpenMode::kRead));
        return read_file_part(*file, at.position, length, PageCache::kBypass);
      },
      lifetime_.guard([this, at, left, length, done = std::move(done)](io::IoResult<Buffer> bytes) mutable {
        if (log_.log().segments().front().base != at.segment) return done(Step{});
        if (!bytes && bytes.error().kind == io::IoError::Kind::kTooMany)
          return done(std::unexpected(std::move(bytes).error().to_error()));
        if (bytes &&
            advance_before_start(*bytes, length == left || static_cast<int64_t>(bytes->size()) < length))
          return done(Step{length, false});
        log_.report_damage(before_start_->end.offset,
                           bytes ? "no intact batch at byte " + std::to_string(before_start_->position)
                                 : bytes.error().message);
        done(Step{length, true});
      }));
}

// False: the next batch is damaged.
bool MetadataScrub::advance_before_start(Bytes batches, bool at_file_end) {
  BeforeStart& at = *before_start_;
  for (BatchWalk walk(batches); at.end.offset < log_.start();) {
    const NextBatch next = walk.next();
    at.needed = static_cast<int64_t>(next.size);
    if (next.what == BatchFound::kEnd) return !batches.empty();
    if (next.what == BatchFound::kTruncated) return !at_file_end && at.needed <= kMaxIntactBatch;
    if (next.what != BatchFound::kBatch) return false;
    const BatchHeader batch = next.header();
    if (batch.base_offset() != at.end.offset || batch.leader_epoch() > log_.end().epoch ||
        !may_follow_epoch(at.end.epoch, batch.leader_epoch(), batch.is_control() || at.position == 0))
      return false;
    at.end = {batch.next_offset(), batch.leader_epoch()};
    at.position += at.needed;
  }
  return true;
}

// Reading doesn't notice that an open file was removed.
void MetadataScrub::check_segment_files(Done done) {
  log_.owner().call(
      [&files = core_.runtime.files(), directory = log_.directory(), segments = log_.log().segments()] {
        Offset last_missing(-1);
        for (const Log::SegmentInfo& segment : segments)
          if (!files.exists(directory + "/" + offset_file_name(segment.base, kLogSuffix)).value_or(true))
            last_missing = segment.base;
        return last_missing;
      },
      lifetime_.guard([this, done = std::move(done)](Offset missing) mutable {
        // Retention may have removed the oldest ones meanwhile.
        if (missing >= log_.log().segments().front().base) log_.report_damage(missing, "the file is missing");
        done(Step{0, true});
      }));
}

}  // namespace moldau
