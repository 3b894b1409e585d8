// PartitionsPort: what request handlers ask of the replicas that this broker hosts. Values in, values out; a
// call may be made on any lane, `done` runs there, once.
#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "io/file_system.h"
#include "io/lane.h"
#include "ports/response_files.h"

namespace moldau::ports {

// Who leads a partition, as its replica here knows: perhaps sooner than the image that requests see (KIP-951).
struct KnownLeader {
  BrokerId id = kNoBroker;  // -1: nobody does
  LeaderEpoch epoch = kNoLeaderEpoch;
};

// ---- produce

struct AppendPart {
  TopicPartition partition;
  size_t position = 0;  // of the batches in the frame
  size_t size = 0;
};

inline constexpr int16_t kWholeIsr = -1;

struct AppendRequest {
  Buffer frame;  // the batches are stamped in it, in place, and written from it
  std::vector<AppendPart> parts;
  int16_t acks = -1;   // 0, 1, -1
  int16_t copies = 0;  // with acks=-1: in-sync replicas that must have it too, or kWholeIsr; 0: no number
  int32_t timeout_ms = 0;
  int16_t produce_version = 0;  // what the client could know: codecs, error codes
  std::optional<std::string> transactional_id = std::nullopt;
};

struct RecordProblem {
  int32_t batch_index = 0;
  std::string message;
};

struct AppendOutcome {
  ErrorCode error = ErrorCode::kNone;
  std::string message;                  // empty: none
  std::vector<RecordProblem> problems;  // of single records
  Offset base_offset{-1};
  WallMs log_append_time = -1;  // -1 with CreateTime
  Offset log_start{-1};
  std::optional<KnownLeader>
      leader;  // with NOT_LEADER_OR_FOLLOWER, if it is known better than the image has it
};
using AppendDone = std::move_only_function<void(std::vector<AppendOutcome>)>;  // one for each part, in order

// ---- fetch

struct FetchPart {
  TopicPartition partition;
  Offset offset;
  int32_t max_bytes = 0;
  LeaderEpoch current_leader_epoch = kNoLeaderEpoch;  // what the client believes; -1: doesn't say
  LeaderEpoch last_fetched_epoch =
      kNoLeaderEpoch;          // of the record before `offset`; -1: doesn't say (KIP-595, KIP-320)
  Offset log_start{-1};        // of a follower's log
  Offset cleaned_offset{-1};   // a follower has compacted its log below it; -1: not reported
  Offset defended_offset{-1};  // a follower has refused to truncate below it; -1: it has not
  Offset synced_offset{-1};    // a follower acknowledges only the records below it; -1: all below `offset`
  bool operator==(const FetchPart&) const = default;
};

struct FetchingReplica {
  BrokerId id;
  BrokerEpoch epoch{-1};  // -1: it doesn't say
  bool operator==(const FetchingReplica&) const = default;
};

// How often a fetch that waits checks whether its client has closed the connection.
inline constexpr Duration kClientCheckInterval = std::chrono::seconds(1);

// A fetch of another replica that repairs damage (docs/internals/trusted-logs.md).
enum class RepairFetch : int8_t {
  kNone = 0,
  kRead = 1,    // from any replica, up to its log end
  kCheck = 2,   // returns no records, and makes the replica check the segment at the offset
  kUpload = 3,  // returns no records, and ends the copy lag of tiered storage up to the offset
};

struct FetchRequest {
  std::vector<FetchPart> parts;  // filled by the subscription
  int32_t max_bytes = 0;         // over all parts; one batch is returned even if it is larger
  int32_t min_bytes = 0;         // wait for as many ...
  Duration max_wait{};           // ... but no longer than this
  bool read_committed = false;
  std::optional<FetchingReplica> replica =
      std::nullopt;          // a follower: reads to the log's end; leaders count it
  bool any_replica = false;  // a consumer that may be served by a follower, too (KIP-392)
  std::string rack = {};     // where the consumer is, if its leader should send it to a follower near it
  // Once it is true, the fetch waits no longer. May be null.
  std::shared_ptr<const std::atomic<bool>> client_gone = nullptr;
  // While it has no room, records are copied into memory (FetchOutcome::copy). Null: no limit.
  std::shared_ptr<ResponseFiles> files = nullptr;
  RepairFetch repair = RepairFetch::kNone;
};

struct AbortedRange {  // a transaction that was aborted and overlaps what is returned
  ProducerId producer_id;
  Offset first_offset;
};

struct FetchOutcome {
  ErrorCode error = ErrorCode::kNone;
  Offset high_watermark{-1};
  Offset last_stable_offset{-1};
  Offset log_start{-1};
  std::optional<std::pair<LeaderEpoch, Offset>>
      diverging;  // the largest epoch in common, and where it ends here
  std::vector<AbortedRange> aborted;
  io::FileRange records;
  int64_t first_batch_bytes = 0;  // of the first batch, also if it did not fit
  Offset readable_end{-1};        // up to where it was looked: what comes behind that is news
  std::optional<BrokerId> preferred_replica = std::nullopt;  // ask there instead
  std::optional<KnownLeader> leader = std::nullopt;          // as in AppendOutcome
  bool more = false;  // records follow that the range has no place for: waiting wouldn't make it longer
  // A fetch at readable_end would get no records and otherwise the same, until the partition reports a change.
  bool settled = false;
  Buffer copy = {};          // if `records` has a length but no file: the records are the first bytes of this
  Offset removal_bound{-1};  // the lowest cleaned offset of all replicas, for a follower that reports its own
  Offset intact_from{-1};    // for a repair fetch at a damaged or deleted offset: where records may follow
  // Set if the records exist, but the remote tier has not delivered them yet. A fetch that has nothing else waits at least so long.
  std::optional<Duration> remote_wait = std::nullopt;
};
using FetchDone = std::move_only_function<void(std::vector<FetchOutcome>)>;

struct FetchCursor {
  FetchPart part;
  uint64_t turn = 0;  // unique in its subscription; the lowest is served first
};

struct Fetched {
  FetchCursor* cursor;
  FetchOutcome outcome;
};

// The partitions that one client fetches again and again. The cost of a fetch follows those that have changed.
// Owner: the lane that subscribed. The caller keeps the cursors in place until it removes them. During a fetch it changes nothing.
class FetchSubscription {
 public:
  virtual ~FetchSubscription() = default;
  // Adds a cursor, or reports that its part has changed. A partition has one cursor at most.
  virtual void put(FetchCursor& cursor) = 0;
  virtual void remove(const FetchCursor& cursor) = 0;
  // `done` gets the partitions that were read, by turn. For the others, the last outcome holds without its records.
  using Done = std::move_only_function<void(std::vector<Fetched>)>;
  virtual void fetch(FetchRequest request, Done done) = 0;
};

// ---- offsets

// ListOffsets' special timestamps.
inline constexpr WallMs kLatest = -1;
inline constexpr WallMs kEarliest = -2;
inline constexpr WallMs kMaxTimestampOffset = -3;
inline constexpr WallMs kEarliestLocal = -4;
inline constexpr WallMs kLatestTiered = -5;
inline constexpr WallMs kEarliestPendingUpload = -6;

struct OffsetQuery {
  TopicPartition partition;
  WallMs timestamp = kLatest;  // or a record timestamp: the first record at or after it
  LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
  bool read_committed = false;
  bool from_replica = false;  // latest is the log's end then
  bool any_replica = false;   // with from_replica: a follower responds too (the debugging replica id)
  int32_t timeout_ms = 0;     // of a search in the remote tier; not positive: the configured one
};
struct OffsetAnswer {
  ErrorCode error = ErrorCode::kNone;
  WallMs timestamp = -1;
  Offset offset{-1};
  LeaderEpoch epoch = kNoLeaderEpoch;
};
using OffsetsDone = std::move_only_function<void(std::vector<OffsetAnswer>)>;

struct EpochQuery {
  TopicPartition partition;
  LeaderEpoch current_leader_epoch = kNoLeaderEpoch;
  LeaderEpoch epoch;
};
struct EpochAnswer {
  ErrorCode error = ErrorCode::kNone;
  LeaderEpoch epoch = kNoLeaderEpoch;
  Offset end_offset{-1};
};
using EpochsDone = std::move_only_function<void(std::vector<EpochAnswer>)>;

// ---- deleting records from the start

struct DeleteQuery {
  TopicPartition partition;
  Offset offset;  // the first that stays; -1: none that is below the high watermark
  int32_t timeout_ms = 0;
};
struct DeleteAnswer {
  // POLICY_VIOLATION if the topic is only compacted; OFFSET_OUT_OF_RANGE beyond the high watermark; REQUEST_TIMED_OUT: here
  // they are deleted, not yet on all replicas.
  ErrorCode error = ErrorCode::kNone;
  Offset low_watermark{-1};  // where the log starts on all replicas
};
using DeleteDone = std::move_only_function<void(std::vector<DeleteAnswer>)>;

// ---- producers

struct ActiveProducer {
  ProducerId id;
  ProducerEpoch epoch;
  int32_t last_sequence = -1;
  WallMs last_timestamp = -1;
  int32_t coordinator_epoch = -1;
  Offset transaction_start{-1};  // -1: none is open
};
struct ProducersAnswer {
  ErrorCode error = ErrorCode::kNone;
  std::vector<ActiveProducer> producers;  // by id
};
using ProducersDone = std::move_only_function<void(std::vector<ProducersAnswer>)>;

class PartitionsPort {
 public:
  virtual ~PartitionsPort() = default;
  virtual void append(io::Lane& from, AppendRequest request, AppendDone done) = 0;
  virtual std::unique_ptr<FetchSubscription> subscribe(io::Lane& from) = 0;
  virtual void list_offsets(io::Lane& from, std::vector<OffsetQuery> queries, OffsetsDone done) = 0;
  virtual void end_offsets_for_epochs(io::Lane& from, std::vector<EpochQuery> queries, EpochsDone done) = 0;
  virtual void delete_records(io::Lane& from, std::vector<DeleteQuery> queries, DeleteDone done) = 0;
  virtual void describe_producers(io::Lane& from, std::vector<TopicPartition> partitions,
                                  ProducersDone done) = 0;
};

}  // namespace moldau::ports
