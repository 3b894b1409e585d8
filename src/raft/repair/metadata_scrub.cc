#include "raft/repair/metadata_scrub.h"

#include <algorithm>

#include "log/state/segment_names.h"

namespace moldau {

void MetadataScrub::rewind() {
  last_snapshot_ = {};
  next_ = Offset(0);
  next_committed_ = true;
  end_.reset();
}

void MetadataScrub::step(int64_t max_bytes, Done done) {
  end_ = std::min(end_.value_or(log_.end().offset), log_.end().offset);
  for (const SnapshotInfo& snapshot : log_.snapshots())
    if (snapshot.id > last_snapshot_ && snapshot.id.offset <= *end_)
      return check_snapshot(snapshot, std::move(done));
  next_ = std::max(next_, log_.start());
  if (next_ >= *end_) return check_segment_files(std::move(done));
  log_.read_intact(
      {.from = next_, .max_bytes = max_bytes, .cache = PageCache::kBypass, .inside_batch = !next_committed_},
      lifetime_.guard([this, done = std::move(done)](const Result<RaftLog::Intact>& read) mutable {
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
