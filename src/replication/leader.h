// Leader: the leader's view of one partition: who is in sync, how far each replica got, and so the high watermark; which
// change of the ISR to ask the controller for. Pure. Owner: the partition's lane.
//
// The ISR has three forms. The committed one is what the metadata log says. While a change is under way (one at a time) it
// may be in force already or never come into force, so the maximal ISR counts: the committed one and whoever would join; who
// would leave stays in it (KIP-497).
//
//   state      on                                           next
//   committed  a follower has caught up, or lags            pending: propose
//   pending    the controller's answer: done                committed, with the answer's ISR and partition epoch
//   pending    INELIGIBLE_REPLICA, OPERATION_NOT_ATTEMPTED  committed, as it was: it certainly wasn't done
//   pending    an error of what the leader believes         pending, until the metadata log tells more
//   pending    any other error                              pending: propose the same again
//   any        metadata with a later partition epoch        committed, with the metadata's ISR
//
// Invariants
//   H1  the high watermark never falls while this broker leads, and is at most the log's end
//   H2  it rises to the smallest log end among the maximal ISR and those who are about to join it, and only while the
//       committed ISR has min.insync.replicas (KIP-966), and once the log that the leader began with is durable
//   H3  a follower joins only at or above the high watermark and the start of the leader's epoch, as the incarnation that
//       the metadata knows, neither fenced nor shutting down (KIP-841, KIP-903), and with its log directory online
//   H4  metadata that is older than an answer of the controller, or as old, changes neither ISR nor slack
//   H5  without slack, a response that shrinks the ISR, or grows one that was below the min ISR, stops the high watermark until
//       the metadata has that change. The controller may know a higher min ISR, and then keeps other replicas eligible
//   NoStallForNewReplicas  replicas that a reassignment adds do not raise the min ISR, unless a replica is eligible to lead
//
// With quorum.required.acks, slack.h replaces H2 and H3 unless the leader wants no slack.
#pragma once
#include <optional>
#include <span>
#include <vector>

#include "base/error_code.h"
#include "base/ids.h"
#include "base/time.h"
#include "replication/broker_view.h"
#include "replication/follower_state.h"
#include "replication/slack.h"

namespace moldau {

struct IsrMember {
  BrokerId id;
  BrokerEpoch epoch{-1};  // -1: it has not fetched from this leader; the controller doesn't check then
  bool operator==(const IsrMember&) const = default;
};

struct IsrChange {  // to propose to the controller
  uint64_t number = 0;
  LeaderEpoch leader_epoch;
  PartitionEpoch partition_epoch;
  std::vector<IsrMember> isr;
  std::optional<int8_t> slack = std::nullopt;  // nullopt: a plain proposal, which keeps members and slack
};

struct IsrAnswer {
  ErrorCode error = ErrorCode::kNone;
  LeaderEpoch leader_epoch{};  // this and the rest: without error only
  PartitionEpoch partition_epoch{};
  std::vector<BrokerId> isr = {};
};

class Leader {
 public:
  using Term = LeaderTerm;
  struct Rules {
    int32_t min_insync_replicas = 1;              // or kMinIsrByReplicas
    Duration max_lag = std::chrono::seconds(30);  // replica.lag.time.max.ms
    int32_t quorum_required_acks = 0;             // 0: off
    bool shutting_down = false;                   // this broker is about to hand its partitions over
    bool quorum_acks_opt_in = false;
  };

  // This broker begins to lead, its log ending at `log_end`; `high_watermark` is what it knew as a follower or from its
  // checkpoint. `brokers` outlives the leader. Not `durable`: the log has to be flushed before it counts as having
  // that much; the high watermark stays until on_durable().
  Leader(BrokerId self, const BrokerView& brokers, Rules rules, Term term, Offset high_watermark,
         Offset log_end, Instant now, bool durable = true);
  bool is_durable() const { return durable_; }
  bool on_durable(Offset up_to, Instant now);  // of its own log; true if the high watermark rose

  // The metadata log changed the partition; with a later leader epoch, this broker was elected again. True if the high
  // watermark rose.
  bool change(Term term, Instant now);
  void set_rules(Rules rules) { rules_ = rules; }
  // The own log's end moved. True if the high watermark rose. `now` counts only with followers.
  bool on_append(Offset log_end, Instant now);
  // Followers may fetch these records, but the high watermark stays below them until on_synced().
  void on_unsynced_append(Offset log_end);
  bool on_synced(Offset end, Instant now);  // true if the high watermark rose

  LeaderEpoch epoch() const { return term_.epoch; }
  PartitionEpoch partition_epoch() const { return term_.partition_epoch; }
  Offset epoch_start() const { return epoch_start_; }  // where this leader's own records begin
  Offset log_end() const { return log_end_; }          // as far as it was told
  Offset high_watermark() const { return high_watermark_; }
  std::span<const BrokerId> isr() const { return term_.isr; }  // committed
  std::vector<BrokerId> maximal_isr() const;
  bool has_followers() const { return !followers_.empty(); }
  std::span<const FollowerState> followers() const { return followers_; }
  // How many members of the ISR have every record below `end`.
  size_t in_sync_copies(Offset end) const;
  // Whether the whole maximal ISR has them.
  bool is_on_whole_isr(Offset end) const;
  // Where the log starts on all replicas that are alive.
  Offset low_watermark(Offset own_start) const;

  int32_t min_insync_replicas() const;  // of this partition
  // Whether a produce with acks=-1 may be appended: min.insync.replicas counts, but never more replicas than there are.
  bool has_min_isr() const;
  // Whether what has become committed was so with enough replicas; otherwise NOT_ENOUGH_REPLICAS_AFTER_APPEND.
  bool has_min_maximal_isr() const;

  // ---- followers
  struct Fetch {
    BrokerId replica;
    BrokerEpoch broker_epoch{-1};  // -1: it doesn't say
    Offset offset;                 // its log end
    Offset log_start{-1};
    Offset synced{-1};  // it acknowledges only the records below it; -1: all
  };
  bool knows(BrokerId replica) const { return find(replica) != nullptr; }
  struct FetchEffect {
    ErrorCode error = ErrorCode::kNone;  // NOT_LEADER_OR_FOLLOWER: of an incarnation that is over
    bool high_watermark_rose = false;
    std::optional<IsrChange> change = std::nullopt;
  };
  // A follower fetched, at a place that doesn't diverge, when the log ended at `leader_end`. It is a replica.
  FetchEffect on_fetch(const Fetch& fetch, Offset leader_end, Instant now);
  // This follower's fetch at `when` did not read the partition, because it had not changed.
  void on_rest(BrokerId replica, Instant when);
  // Another replica could have been elected, and no follower has fetched after `since`.
  bool is_deserted(Instant since) const;
  // Now and then (half of max_lag): who hasn't kept up leaves. A recovering leader that nobody has joined reports that it has
  // recovered, late enough for a coordinator to have seen the mark.
  std::optional<IsrChange> shrink(Instant now);

  // ---- quorum acknowledgements
  int8_t slack() const { return term_.slack; }
  const Term& term() const { return term_; }
  const IsrChange* pending() const { return pending_ ? &pending_->change : nullptr; }
  bool awaits_metadata() const { return awaited_.has_value(); }  // H5
  bool uses_quorum() const { return rules_.quorum_required_acks > 0 || term_.slack > 0; }
  // quorum.acks.opt.in: only producers that request a number of copies are acknowledged before the whole ISR has the batch.
  bool is_opt_in() const { return rules_.quorum_acks_opt_in && uses_quorum(); }
  // Call after every other input, and at next_review(): the proposal of members and slack that is due.
  std::optional<IsrChange> review(Instant now);
  // When time alone may allow a proposal, or let the high watermark rise.
  std::optional<Instant> next_review(Instant now) const;
  // A proposal is wanted or in flight, so followers must keep fetching this partition.
  bool is_reconfiguring(Instant now) const;

  struct AnswerEffect {
    std::optional<IsrChange> again = std::nullopt;  // propose it once more
    bool high_watermark_rose = false;
    bool changed = false;  // the ISR is what was proposed
  };
  AnswerEffect on_answer(uint64_t number, const IsrAnswer& answer, Instant now);

  // ---- reading from a follower (KIP-392)
  // Who in the client's rack should serve a fetch at `offset`: of the ISR, has it, furthest ahead; nullopt: this leader.
  std::optional<BrokerId> preferred_replica(const std::string& rack, Offset offset) const;

 private:
  struct Pending {
    IsrChange change;
    std::optional<BrokerId> joins;  // or else some leave
  };

  FollowerState* find(BrokerId id);
  const FollowerState* find(BrokerId id) const { return const_cast<Leader*>(this)->find(id); }
  bool in_isr(BrokerId id) const;
  LeaderProgressView progress() const { return {self_, log_end_, term_, followers_}; }
  SlackProposer::Input slack_input(Instant now) const;
  bool wants_no_slack(Instant now) const;
  bool joins_by_plain_proposal(Instant now) const;
  Offset end_of_all_that_count(Instant now) const;
  Offset committable(Instant now) const;
  void on_isr_changed();
  bool may_join(const FollowerState& follower) const;
  bool counts(const FollowerState& follower, Instant now) const;
  size_t needed() const;
  bool lacks_only_new_replicas() const;
  void set_replicas();
  const IsrChange& propose(std::vector<BrokerId> isr, std::optional<BrokerId> joins,
                           std::optional<int8_t> slack = std::nullopt);
  bool raise_high_watermark(Instant now);

  BrokerId self_;
  const BrokerView& brokers_;
  Rules rules_;
  Term term_;
  std::vector<FollowerState> followers_;  // in the order of the replicas, without this broker
  std::optional<Pending> pending_;
  std::optional<PartitionEpoch> awaited_;  // H5
  SlackProposer proposer_;
  uint64_t last_number_ = 0;
  Instant elected_at_;
  Offset epoch_start_;
  Offset log_end_;
  Offset high_watermark_;
  std::optional<Offset> unsynced_from_;
  bool durable_;
};

}  // namespace moldau
