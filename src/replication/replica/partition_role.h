// PartitionRole: whether a replica leads or follows, and its high watermark. It drives the pure Leader: it sends the ISR proposals, and
// completes the requests that wait for followers. Owner: the partition's lane.
#pragma once
#include "replication/partition_defence.h"
#include "replication/replica/coordinated_compaction.h"
#include "replication/replica/partition_watches.h"
#include "replication/waits/ack_waits.h"
#include "replication/waits/delete_waits.h"

namespace moldau {

class PartitionRole {
 public:
  explicit PartitionRole(PartitionLog& owner) : owner_(owner) {}

  LeaderEpoch epoch() const { return epoch_; }
  Offset high_watermark() const { return leader_ ? leader_->high_watermark() : high_watermark_; }
  const std::optional<Leader>& leader() const { return leader_; }
  size_t waiting_acks() const { return ack_waits_.size(); }
  ErrorCode check_epoch(LeaderEpoch current_leader_epoch) const;
  ErrorCode check_leader(LeaderEpoch current_leader_epoch) const;
  ports::KnownLeader known_leader() const { return {leader_id_, epoch_}; }
  PartitionWatches& watches() { return watches_; }
  CoordinatedCompaction& compaction() { return compaction_; }
  const CoordinatedCompaction& compaction() const { return compaction_; }
  PartitionDefence& defence() { return defence_; }
  bool accepts_records() const { return leader_ && !defence_.is_accused(epoch_); }
  // The role may be outdated, so clients are sent away. Followers may still fetch. A new leader epoch ends it.
  bool is_cut_off() const { return is_cut_off_; }
  void set_cut_off(bool cut_off);
  // Whether it is a leader whose followers have stopped fetching.
  bool is_deserted();
  // Neither the controller nor a follower has lately confirmed this leader, so its state may be outdated.
  // A follower's fetch counts only if it came after `asked_at`.
  bool may_be_replaced(Instant asked_at = Instant::min());

  // ---- only for Partition, which changes its other parts in the same step
  bool leads_in(LeaderEpoch epoch) const { return leader_ && epoch == epoch_; }
  void lead(Leader::Term term, Offset known_high_watermark);
  void follow(LeaderEpoch epoch, BrokerId leader, Offset known_high_watermark);
  void stop_leading();
  void abandon_waits();
  void on_synced();

  // ---- as the leader
  void show(Offset end);  // what is below counts towards the high watermark
  // Lets the followers fetch the whole log before it is synced, so that their syncs overlap with this broker's.
  void show_to_followers();
  void show_when_durable();  // the whole log; it syncs first if flush.messages demands that
  AckWaits& ack_waits() { return ack_waits_; }
  void on_follower_fetch(const ports::FetchRequest& request, const ports::FetchPart& part,
                         ports::FetchOutcome& outcome);
  void on_diverging_fetch(const ports::FetchRequest& request, const ports::FetchPart& part);
  // Proposes to let go of followers that lag; now and then.
  void shrink_isr();
  // After the host's shutting_down has changed.
  void update_rules();
  void on_isr_answer(uint64_t number, const IsrAnswer& answer);
  // Empty if the callback from `later` will get the result: the live followers delete the records too, with their next fetches.
  std::optional<ports::DeleteAnswer> delete_records(const ports::DeleteQuery& query,
                                                    const std::function<DeleteWaits::Done()>& later);
  bool awaits_deletions() const { return !follower_deletions_.empty(); }

  // ---- as a follower
  bool follows(LeaderEpoch epoch) const { return !leader_ && !owner_.unavailable() && epoch == epoch_; }
  void follow_high_watermark(Offset leaders);
  void reset_high_watermark(Offset known);  // to the nearest offset within the log; notifies no watch

 private:
  Duration max_silence() const;  // of a follower
  bool is_deserted_since(Instant since);
  void review_without_input();
  Log& log() const { return owner_.log(); }
  void grown();
  void propose(const std::optional<IsrChange>& change) const;
  Leader::Rules leader_rules() const;
  void review_members();
  Offset low_watermark() const;

  PartitionLog& owner_;
  PartitionHost& host_ = owner_.host();
  CoordinatedCompaction compaction_{host_};
  PartitionDefence defence_;
  LeaderEpoch epoch_ = kNoLeaderEpoch;
  BrokerId leader_id_ = kNoBroker;
  LinkReturn link_return_;
  bool is_cut_off_ = false;
  std::optional<Leader> leader_;
  Offset high_watermark_{0};  // while not leading
  io::Timer review_timer_;
  Instant review_at_;
  AckWaits ack_waits_{host_.lane};
  DeleteWaits follower_deletions_{host_.lane, [this] { return low_watermark(); }};
  PartitionWatches watches_{owner_, leader_};
};

}  // namespace moldau
