// PartitionCopy: applies what the source says to one partition, for one leader epoch of this broker. Owner: the partition's lane.
#pragma once
#include "mirror/progress.h"
#include "mirror/source_view.h"
#include "replication/partition/partition_lane.h"

namespace moldau::mirror {

struct PushOutcome {
  ErrorCode error = ErrorCode::kNone;
  std::string problem{};
  bool is_busy = false;
  LocalLog log{};  // without an error
};

class PartitionCopy {
 public:
  PartitionCopy(PartitionLane& lane, PartitionLog::Identity identity, LeaderEpoch epoch,
                std::shared_ptr<const TopicMark> mark);

  const PartitionLog::Identity& identity() const { return identity_; }
  const TopicMark& mark() const { return *mark_; }
  bool is_for(LeaderEpoch epoch) const { return epoch == progress_.leader_epoch; }
  void set_mark(std::shared_ptr<const TopicMark> mark);
  bool wants_records() const;
  bool is_finished() const;

  // The source's leader, if the view shows the same cluster and topic as ever.
  std::optional<SourceLeader> locate(const SourceView& view, std::string_view cluster_id);
  // The local configuration may be older. False: the cleaner here would remove records that the source keeps.
  bool on_source_compaction(int64_t delete_retention_ms);
  void interrupt(std::string problem);
  std::optional<Offset> fetch_offset();  // nullopt: ask again later
  void on_out_of_range(Offset asked, Offset source_start);
  // False: nothing of it was used, so wait before the next fetch.
  bool on_fetched(Offset asked, const SourceLog& source, Buffer records);
  void on_damaged(const std::string& cause);
  void on_contact(Instant at);
  // The source's quota holds the next fetch back. Meanwhile only ListOffsets shows the source's end.
  void on_throttled(Instant until) { progress_.throttled_until = until; }
  void on_listed_end(Offset end) { listed_end_ = end; }
  // In a restore, these take the place of all fetches. `records` may be empty, and count only if the log has reached `after`.
  void on_pushed(const SourceLog& source, Offset after, Buffer records,
                 std::function<void(PushOutcome)> done);
  // Follows the source's log start offset, or finds the stop offset.
  Progress tick();

 private:
  PartitionMirror* led();  // null: not now
  const io::Clock& clock() const { return lane_.lane().clock(); }
  void fail_with(const std::string& cause);
  bool holds(const Status& verdict);
  void compare_and_append(PartitionMirror& log, SourceBatches batches);
  void append(PartitionMirror& log, const SourceBatches& batches);
  void measure(const LocalLog& local);

  PartitionLane& lane_;
  const PartitionLog::Identity identity_;
  std::shared_ptr<const TopicMark> mark_;
  Continuity continuity_;
  Progress progress_;
  std::weak_ptr<char> pending_;  // the callback of a comparison or append holds it
  int64_t interruptions_ = 0;
  Offset confirmed_end_{0}, listed_end_{0};
  std::optional<SourceLog> pushed_;
  int damaged_fetches_ = 0;
  bool has_failed_append_ = false;
  std::optional<Instant> missing_since_;
  std::optional<std::pair<Instant, int64_t>> earlier_lag_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::mirror
