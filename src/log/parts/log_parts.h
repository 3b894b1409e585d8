// LogParts: the state of one log. The classes that append, read, flush, delete, compact, truncate, repair and load work on it.
// Owner: the log's, see log/log.h.
#pragma once
#include "log/journal/journal_link.h"
#include "log/parts/epoch_store.h"
#include "log/parts/manifest_file.h"
#include "log/parts/producer_store.h"
#include "log/parts/segment_set.h"
#include "log/state/recent_batches.h"
#include "log/state/tail_cache.h"

namespace moldau {

struct DurableEnds {
  Offset recovery_point{0};
  Offset synced_end{0};  // of the records alone
  JournalLink journal;
  // The names of the marks that replays have left. They show the durable end until a flush lists it, and a truncation makes them wrong.
  std::vector<std::string> replayed_marks;
  // A gap may lie before the segment with this base. Until a flush has listed that segment, recovery takes the gap for lost records.
  Offset gap_before{0};
  bool may_end_in_gap = false;  // since a truncation
  // These count the creations of segment files, and those of them whose names are durable.
  uint64_t segment_names = 0, synced_segment_names = 0;
  uint64_t damage_version = 0;  // that the manifest has
  bool names_pending = false;   // files were created since the directory was synced
  bool has_new_sums = false;    // a check has summed a segment that is listed without a sum
};

struct RunningWorks {
  int count = 0;
  int retaining = 0;
  bool flushing = false;
  bool cleaning = false;
  uint64_t generation = 0;  // changes with every truncation: results of earlier works are void
};

struct LogParts {
  LogParts(LogFiles directory, const LogOptions& settings, uint64_t jitter_seed, ManifestScope scope)
      : files(std::move(directory)),
        options(settings),
        segments(files, damage, jitter_seed),
        manifest(std::make_shared<ManifestFile>(files.disk(), files.directory(), scope)) {}
  LogParts(const LogParts&) = delete;
  LogParts& operator=(const LogParts&) = delete;

  LogExtent extent() const;
  void check_invariants() const;  // L1, L2 and L4 of log/log.h, after a load, a truncation or a repair
  void note_extent() { files.witness().note(extent()); }  // after each change of the log end or the size
  ManifestUpdate manifest_update() const {
    return {manifest, manifest->set_state({segments.log_start(),
                                           segments.local_start(),
                                           segments.cleaned_to(),
                                           {epochs->entries().begin(), epochs->entries().end()},
                                           damage.rows()})};
  }
  int64_t unflushed() const { return segments.end() - std::max(durable.recovery_point, durable.journal.end); }
  bool is_detached_and_idle() const { return !files.cache() && works.count == 0; }
  Offset last_stable_offset(Offset high_watermark) const {
    const auto unstable = producers.state().first_unstable(high_watermark);
    return unstable ? std::min(std::max(*unstable, segments.log_start()), high_watermark) : high_watermark;
  }
  bool raise_log_start(Offset to) {
    if (to <= segments.log_start()) return false;
    segments.set_log_start(to);
    epochs.truncate_from_start(to);
    producers.state().on_log_start_advanced(to);
    return true;
  }

  LogFiles files;
  LogOptions options;
  LogDamage damage;
  SegmentSet segments;
  EpochStore epochs;
  ProducerStore producers{files};
  std::shared_ptr<ManifestFile> manifest;
  DurableEnds durable;
  RunningWorks works;
  RecentBatches recent;  // of the active segment
  CachedTail tail;       // of the active segment; empty while the log is detached
};

// Blocking. Sets the producer state as of `up_to`, from the latest intact snapshot and the batches behind it.
io::IoStatus reload_producers(LogParts& log, Offset up_to, WallMs now_ms);

}  // namespace moldau
