// Log: one replica's records, in Apache Kafka's files (docs/internals/storage.md). Its state is in log/parts, and each kind of
// change has a class of its own.
//
// Owner: one lane at a time. Three kinds of calls:
//   on the lane   everything that isn't marked otherwise. May append to the page cache, open a file (OpenFiles), read what
//                 File::cached says is in memory; never syncs and never waits for a cold page.
//   works         values that a prepare_… call makes on the lane. Their run() blocks and belongs into the BlockingPool;
//                 meanwhile the log goes on. The lane hands the work back with the matching complete_… call.
//   blocking      marked so: the owner calls detach(), then the function in the pool, then attach() on the lane again,
//                 and leaves the log alone meanwhile. No work may be outstanding (works_outstanding() == 0); a ColdRead
//                 or a TimestampSearch may be: its result is then discarded.
//
// Invariants
//   L1  log start <= local start <= log end; the log is one run of batches in rising offsets, each with a valid checksum when it was
//       appended, none half-written below log end
//   L2  recovery point <= log end; all segments' records below it have been synced with their indexes, snapshots and
//       epochs. It rises in complete_flush and with what retention removes, and falls when the log is truncated, to
//       the active segment's base
//   L3  after an error that leaves a file's content unknown (a write that can't be undone, any failed sync) the log is
//       fenced: it accepts and acknowledges nothing more (KAFKA-10778), until it is opened anew. A full disk doesn't fence:
//       the torn tail is cut off, the append fails with KAFKA_STORAGE_ERROR, and a later one may succeed
//   L4  indexes, leader epochs and producer state are functions of the batches below log end; what is missing on disk
//       after a crash is rebuilt from them
//   L5  a FileRange that was handed out stays readable while it is held, whatever happens to its segment
//   L6  no reader gets a byte of a damaged range, or moves past one without an error
#pragma once
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "log/load/log_open.h"
#include "log/parts/log_parts.h"
#include "log/read/log_reader.h"
#include "log/read/timestamp_search.h"
#include "log/retention/segment_retention.h"
#include "log/write/log_appender.h"
#include "log/write/log_flusher.h"
#include "log/write/log_syncer.h"
#include "log/write/log_truncator.h"

namespace moldau {

class DirtyScan;
class LogCleaning;
struct CleaningOptions;
struct DirtySection;

struct EpochEndOffset {
  LeaderEpoch epoch;
  Offset end_offset;
};

class Log {
 public:
  // Blocking. Loads the directory, recovers what an unclean stop left, and returns the log detached. Never fails because
  // of what is in the files, only because of I/O errors: damage is cut off, rebuilt or kept in damage(), with a line for the logger.
  static Result<std::unique_ptr<Log>> open(io::FileSystem& files, io::Logger& logger, const LogOpen& how);

  // On the lane: from here on descriptors live in the lane's cache. The cache must outlive the attachment. Segments with
  // unsynced appends stay open while the log is detached.
  void attach(FileCache& cache);
  void detach();
  int works_outstanding() const { return parts_.works.count; }

  const std::string& directory() const { return parts_.files.directory(); }
  // The one of log.dirs that contains it.
  std::string_view root_directory() const {
    return std::string_view(directory()).substr(0, directory().rfind('/'));
  }
  const LogOptions& options() const { return parts_.options; }
  void update_options(const LogOptions& options);  // gives up the remote part unless may_be_remote()

  // Leader: assigns the next offsets to the batches, stamps base offset and leader epoch into them in place, checks the
  // producers' state, and writes all bytes with one call. The batches have been validated by record/.
  // Errors: DUPLICATE never (it is a result); OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE,
  // TRANSACTION_COORDINATOR_FENCED, RECORD_LIST_TOO_LARGE (more than segment_bytes), KAFKA_STORAGE_ERROR.
  Result<AppendResult> append_as_leader(MutableBytes batches, const AppendOptions& how) {
    return appender_.append_as_leader(batches, how);
  }
  // Follower and Raft: takes the offsets and epochs that are in the batches. OFFSET_OUT_OF_RANGE if the first is below log
  // end, INVALID_RECORD if they don't rise. It stops after a mirror's seal, because that changes the producers for the batches behind it.
  Result<AppendResult> append_as_follower(Bytes batches, const AppendOptions& how) {
    return appender_.append_as_follower(batches, how);
  }

  // OFFSET_OUT_OF_RANGE below log start or beyond log end; OFFSET_MOVED_TO_TIERED_STORAGE if is_remote().
  // CORRUPT_MESSAGE at damage, which is then in damage(); a read that begins before damage ends there.
  // `answered`: the ColdRead that an earlier call returned, run.
  Result<LogRead> read(const ReadRequest& request, const std::shared_ptr<ColdRead>& answered = nullptr) {
    return LogReader(parts_).read(request, answered);
  }
  // The segments' bytes from `position` of `segment_base` up to the log's end: a follower's lag in bytes.
  int64_t bytes_after(Offset segment_base, int64_t position) const;
  struct SegmentInfo {
    Offset base;
    int64_t size;
    uint64_t revision = 0;  // while it stays the same, the segment's file only grows
    bool sealed = false;    // its index files are complete
    bool swapping = false;  // its files don't have their final names yet
    WallMs modified_ms = 0;
  };
  std::vector<SegmentInfo> segments() const;

  Offset log_start() const { return parts_.segments.log_start(); }
  // The first offset that the segments can serve. It exceeds the log start offset only in a tiered log.
  Offset local_start() const { return parts_.segments.local_start(); }
  bool is_remote(Offset offset) const { return parts_.segments.is_remote(offset); }
  Offset log_end() const { return parts_.segments.end(); }
  Offset recovery_point() const { return parts_.durable.recovery_point; }
  // Offsets that neither a flush nor a sync has made durable.
  int64_t unflushed() const { return parts_.unflushed(); }
  // Records below it survive a power loss. Beyond the recovery point if a flush has synced them and then found no space
  // for indexes or epochs, which recovery rebuilds, or after a sync.
  Offset synced_end() const {
    return std::max({parts_.durable.recovery_point, parts_.durable.synced_end, parts_.durable.journal.end});
  }
  // The log start offset that the manifest has. LogOwner::write_manifest() raises it.
  Offset listed_log_start() const { return parts_.manifest->log_start(); }
  // Only while no work of the log runs. After a clean stop, the last one may have no records.
  const std::vector<EpochEntry>& listed_epochs() const { return parts_.manifest->content().state.epochs; }
  Offset active_base() const { return parts_.segments.active().base; }
  int64_t size() const { return parts_.segments.bytes(); }  // bytes of all segments
  int32_t segment_count() const { return static_cast<int32_t>(parts_.segments.count()); }
  Status usable() const {
    return parts_.files.usable();
  }  // fails if the log is fenced, closed or half truncated
  const LogDamage& damage() const { return parts_.damage; }
  LogDamage& damage() { return parts_.damage; }
  bool fenced() const { return parts_.files.fenced(); }
  const std::string& fenced_reason() const { return parts_.files.fenced_reason(); }
  // The cause of the KAFKA_STORAGE_ERROR that a call has just returned.
  Shortage shortage() const { return parts_.files.shortage(); }

  // READ_COMMITTED's bound: the first offset of an open transaction, or of one whose marker is at or above the high
  // watermark; at most the high watermark.
  Offset last_stable_offset(Offset high_watermark) const { return parts_.last_stable_offset(high_watermark); }
  // Forgets transactions whose markers are below the high watermark; call it when that has moved.
  void on_high_watermark(Offset high_watermark) {
    parts_.producers.state().on_high_watermark(high_watermark);
    parts_.files.witness().note_high_watermark(high_watermark);
  }
  const ProducerState& producers() const { return parts_.producers.state(); }
  ProducerState& producers() { return parts_.producers.state(); }

  const LeaderEpochs& leader_epochs() const { return *parts_.epochs; }
  // The end of the largest epoch that isn't later than `epoch` (KIP-101, KIP-279); nullopt: unknown here.
  std::optional<EpochEndOffset> end_offset_for_epoch(LeaderEpoch epoch) const;
  // A leader's first act: its epoch starts at log end.
  void assign_epoch(LeaderEpoch epoch, Offset start) { parts_.epochs.assign(epoch, start); }

  void prepend_epochs(LeaderEpochs earlier);  // those that precede the log's first one

  // DeleteRecords, or a follower that hears of its leader's log start. OFFSET_OUT_OF_RANGE beyond the high watermark.
  // The segments below go with the next retention.
  Result<bool> advance_log_start(Offset to, Offset high_watermark, std::string_view reason);
  // Begins a new segment at log end unless the active one is empty.
  Status roll(WallMs now_ms) { return appender_.roll(now_ms); }

  // ---- works

  // The files that the active segment needs, or its successor; null: none. While there is one, every append returns needs_open, because
  // a new segment's name is the log end offset. The owner runs it, then calls complete_open(), which rolls if it was for that.
  const std::shared_ptr<SegmentOpen>& pending_open() const { return appender_.pending_open(); }
  Status complete_open(WallMs now_ms) { return appender_.complete_open(now_ms); }

  // Everything below `up_to` (log end: all) becomes durable: segments, indexes, snapshots, epochs, names. One at a time.
  // nullptr: it already is, or a flush is outstanding, or the log is fenced: ask fenced(). complete_flush fails if the work did; if what
  // failed was a sync, the log is fenced (L3), otherwise (a full disk, say) a later flush may succeed.
  std::unique_ptr<FlushWork> prepare_flush(Offset up_to) { return flusher_.prepare_flush(up_to); }
  bool flushing() const { return parts_.works.flushing; }
  // Closed segments wait for a flush up to active_base(): after every roll. Until then they can't be deleted.
  bool flush_due() const { return flusher_.flush_due(); }
  Status complete_flush(std::unique_ptr<FlushWork> work) { return flusher_.complete_flush(std::move(work)); }

  DeletionHold oldest_hold(WallMs now_ms, Offset bound, Uploaded uploaded) const {
    return retention_.oldest_hold(now_ms, bound, uploaded);
  }
  // False: prepare_retention would find nothing. From what is in memory; true may turn out to be wrong.
  bool retention_due(WallMs now_ms, Offset bound, Uploaded uploaded = {}) const {
    return retention_.retention_due(now_ms, bound, uploaded);
  }
  // Neither this nor compaction begins while the other is under way.
  // Finds the segments that retention.ms, retention.bytes and log start no longer keep; never one that reaches beyond `bound`
  // (at most the high watermark) or isn't flushed. complete_retention takes them out of the log and returns the
  // removal to run, or null. An active segment that is too old is rolled: a later scan takes it. nullptr if fenced.
  // A shortage of disk space or descriptors is no error here: retention_postponed() tells that the owner should try again.
  using Unflushed = moldau::Unflushed;
  // log/retention/deletion_rule.h decides about each segment.
  std::unique_ptr<RetentionScan> prepare_retention(WallMs now_ms, Offset bound,
                                                   Unflushed unflushed = Unflushed::kKeep,
                                                   Uploaded uploaded = {}) {
    return retention_.prepare_retention(now_ms, bound, unflushed, uploaded);
  }
  Result<std::unique_ptr<SegmentRemoval>> complete_retention(std::unique_ptr<RetentionScan> scan,
                                                             WallMs now_ms,
                                                             OpenFiles open_files = OpenFiles::kOnLane) {
    return retention_.complete_retention(std::move(scan), now_ms, open_files);
  }
  // After SegmentRemoval::rename has run. Its remove() may run any time later, or never: names end in .deleted.
  // Segments that it hasn't come to are part of the next removal.
  Status complete_removal(const SegmentRemoval& removal) { return retention_.complete_removal(removal); }
  bool retention_postponed() const { return retention_.postponed(); }
  bool has_dropped_segments() const { return retention_.has_dropped_segments(); }  // that wait for a removal

  // Compaction. dirty_section says what there is to clean; the scan brings the timestamps that the answer depends on. With
  // needs_disk() false its run() isn't needed. nullptr: the log isn't compacted, or takes no records.
  std::unique_ptr<DirtyScan> prepare_dirty_scan(WallMs now_ms);
  Result<DirtySection> complete_dirty_scan(std::unique_ptr<DirtyScan> scan, WallMs now_ms,
                                           Offset high_watermark);
  // Begins to clean what complete_dirty_scan told; see log_cleaning.h for the turns. nullptr: nothing of it can be cleaned
  // now (it isn't flushed, or retention is under way). Ends with complete_cleaning, whatever happens.
  std::unique_ptr<LogCleaning> prepare_cleaning(const DirtySection& section, const CleaningOptions& how,
                                                WallMs now_ms);
  bool cleaning() const { return parts_.works.cleaning; }
  void advance_cleaning(LogCleaning& cleaning);
  // Its status; a storage error fences the log, unless it passes.
  Status complete_cleaning(LogCleaning& cleaning);
  // Everything below has been compacted; the owner keeps it in cleaner-offset-checkpoint. nullopt: nothing ever was.
  std::optional<Offset> cleaned_to() const { return parts_.segments.cleaned_to(); }

  // First record whose timestamp is at or after `timestamp`, at or after local start; kMaxTimestamp: the record with the
  // largest. Always a work, never awaited by complete_…; earliest and latest need none.
  std::unique_ptr<TimestampSearch> prepare_timestamp_search(WallMs timestamp) const {
    return TimestampSearch::prepare(parts_, timestamp);
  }

  // ---- blocking, detached

  // Cuts every batch that reaches to `to` or above; log end is `to` then, or lower if `to` was inside a batch. If `to` is
  // below the first segment: as truncate_fully_and_start_at(to). The cut is durable, but the owner must checkpoint the
  // recovery point before it appends again, and keep the high watermark at or below log end.
  Status truncate_to(Offset to, WallMs now_ms, TruncatedBatches batches = TruncatedBatches::kDelete) {
    return truncator_.truncate_to(to, now_ms, batches);
  }
  // Throws all records away; the log is empty at `start`, or at log start `log_start` with its end at `start`.
  Status truncate_fully_and_start_at(Offset start, WallMs now_ms,
                                     std::optional<Offset> log_start = std::nullopt,
                                     TruncatedBatches batches = TruncatedBatches::kDelete) {
    return truncator_.truncate_fully_and_start_at(start, now_ms, log_start, batches);
  }
  // The same, with the state of records that only the remote tier has.
  Status restart(RestartState state, WallMs now_ms, TruncatedBatches batches = TruncatedBatches::kDelete) {
    return truncator_.restart(std::move(state), now_ms, batches);
  }
  // A shortage has interrupted one of these three. The log is unusable until the same call has been repeated and succeeded.
  bool truncation_unfinished() const { return parts_.files.truncation_unfinished(); }
  // Flushes everything, writes the snapshot and the last index entries. Only reading is allowed afterwards.
  Status close(WallMs);
  // The directory has got this name, or was copied there; the log uses it from now on. Also on the lane, while no work is
  // outstanding.
  void on_renamed(const std::string& directory);

  // ---- for src/log

  LogParts& parts() { return parts_; }
  const LogParts& parts() const { return parts_; }
  LogFlusher& flusher() { return flusher_; }
  LogSyncer syncer() { return LogSyncer(parts_); }

 private:
  Log(io::FileSystem& files, io::Logger& logger, const LogOpen& how);

  LogParts parts_;
  LogAppender appender_{parts_};
  LogFlusher flusher_{parts_};
  SegmentRetention retention_{parts_, appender_};
  LogTruncator truncator_{parts_, [this] { return retention_.remove_dropped(); }};
};

inline LogExtent extent_of(const Log& log) {
  return log.parts().extent();
}

}  // namespace moldau
