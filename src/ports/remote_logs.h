// RemoteLogs: what replication asks of tiered storage (KIP-405). Calls may be made on any lane. Callbacks run on `from`, once, in a
// later task; after the tier has closed, they may not run.
#pragma once
#include "ports/partitions.h"

namespace moldau::ports {

// The start offset of each leader epoch, in rising order.
using EpochStarts = std::vector<OffsetAndEpoch>;

// The part of a replica's log that only the remote tier has.
struct RemoteRange {
  TopicPartition partition;
  EpochStarts epochs;  // of the whole log; segments of another epoch history are ignored
  Offset log_start;
  Offset local_start;
};

struct RemoteRead {
  RemoteRange range;
  Offset offset;
  Offset upper_bound;  // exclusive
  int64_t max_bytes = 0;
  bool min_one_message = false;
  bool read_committed = false;
  bool stops_at_skipped = false;  // skipped damage is kDamaged too
};

struct RemoteRecords {
  enum class State : int8_t {
    kRead,
    kPending,  // for a download, the metadata, the quota or a retry
    kDamaged,
    kGap,  // an earlier compaction has left no record from the offset to `end`, the local start offset
  };
  State state = State::kPending;
  io::FileRange records = {};  // whole batches; empty if the first exceeds the limits
  Buffer copy = {};            // if `records` has a length but no file
  int64_t first_batch_bytes = 0;
  Offset end{-1};  // after the last batch
  std::vector<AbortedRange> aborted = {};
  bool aborts_may_be_local = false;  // the local transaction indexes may have more
  Duration max_wait{};               // with kPending: remote.fetch.max.wait.ms
};

// A log's state at the end of a remote segment.
struct RestartState {
  Offset next;
  EpochStarts epochs;
  std::string producer_snapshot;  // the content of the file for `next`; verified. Empty: it is lost
};

class RemoteLogs {
 public:
  virtual ~RemoteLogs() = default;

  // The end of the gapless run of finished segments of this epoch history from `from`; `from` if there is none. nullopt: the metadata is
  // not loaded.
  virtual std::optional<Offset> covered_end(const TopicPartition& partition, const EpochStarts& epochs,
                                            Offset from) const = 0;
  // Like covered_end(), but counts only the segments that this broker has seen in its own store. It starts to look for the others.
  virtual Offset confirmed_end(const TopicPartition& partition, const EpochStarts& epochs,
                               Offset local_start) = 0;
  // Looks again for the objects of confirmed segments, just before their local copies are deleted. `done` gets how far the store has
  // them. It may stop early.
  struct Recheck {
    TopicPartition partition;
    Offset start, end;
    bool needs_space = false;  // while the store is down, the earlier confirmation counts
  };
  using RecheckDone = std::move_only_function<void(Offset)>;
  virtual void recheck(io::Lane& from, Recheck request, RecheckDone done) = 0;
  // Whether a finished segment of any epoch history ends at or after `from`. nullopt: the metadata is not loaded.
  virtual std::optional<bool> has_segments(const TopicPartition& partition, Offset from) const = 0;

  // `done` never waits for the store. If its result is kPending, `retry` runs after it, when another read is worthwhile.
  using ReadDone = std::move_only_function<void(RemoteRecords)>;
  virtual void read(io::Lane& from, RemoteRead request, ReadDone done, io::Task retry) = 0;

  // The first record of the range at or after `timestamp`; offset -1 if there is none. With `largest`, the first record with the
  // range's largest timestamp, if that is at least `timestamp`. Without a timeout, the configured one applies (KIP-1075).
  struct Search {
    RemoteRange range;
    WallMs timestamp = 0;
    bool largest = false;
    std::optional<Duration> timeout = std::nullopt;
  };
  using SearchDone = std::move_only_function<void(OffsetAnswer)>;
  virtual void search(io::Lane& from, Search query, SearchDone done) = 0;

  // Verifies the next block of the range for a scrub, and reports damage as a read does. The first step of a scrub discards what is
  // cached or known of the partition's objects.
  struct ScrubStep {
    RemoteRange range;
    Offset offset;
    bool is_first = false;
  };
  struct Scrubbed {
    Offset next;
    int64_t bytes = 0;
    bool damaged = false;
  };
  using ScrubDone = std::move_only_function<void(Result<Scrubbed>)>;
  virtual void scrub(io::Lane& from, ScrubStep step, ScrubDone done) = 0;

  // The first and the newest record in the remote tier, after the metadata has caught up. nullopt: none.
  struct UploadedLog {
    Offset start;
    OffsetAndEpoch last;
  };
  struct Successor {
    TopicPartition partition;
    LeaderEpoch epoch;        // in which it is to lead; an upload from this epoch on is an error
    bool asks_store = false;  // segments that the metadata has lost are registered first
  };
  using UploadedLogDone = std::move_only_function<void(Result<std::optional<UploadedLog>>)>;
  virtual void find_uploaded_log(io::Lane& from, const Successor& successor, UploadedLogDone done) = 0;

  // Whether every broker finds a segment for restart_state().
  virtual bool has_restart_state(const TopicPartition& partition, LeaderEpoch epoch, Offset offset) const = 0;
  // From the segment that has `offset` in `epoch`. Any error may pass, so the caller retries.
  using RestartDone = std::move_only_function<void(Result<RestartState>)>;
  virtual void restart_state(io::Lane& from, const TopicPartition& partition, LeaderEpoch epoch,
                             Offset offset, RestartDone done) = 0;
};

}  // namespace moldau::ports
