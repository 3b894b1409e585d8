// PartitionLedger: all that the replicas of one partition have ever shown, together: I1 to I8 and I11 of docs/internals/simulation.md.
#pragma once
#include <deque>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "metadata/partition_registration.h"
#include "replication/partition/partition.h"
#include "sim/invariants/invariant_report.h"
#include "sim/invariants/replica_shadow.h"

namespace moldau::sim {

class RareEvents;

// One replica as it was seen last; it outlives its process.
struct ReplicaSight {
  const Partition* partition = nullptr;  // to know a new one by; not followed
  std::weak_ptr<Partition> memory;       // its; so that no other one gets the address
  ReplicaShadow shadow;
  const SimFileSystem* disk = nullptr;
  std::string directory;
  bool leads = false;
  int32_t epoch = -1;
  int64_t high_watermark = -1;
  int64_t stable = -1;
  int64_t recovery_point = -1;
  int64_t synced_end = -1;
  int64_t epoch_entries = 0;
  int64_t log_start = -1;
  int64_t local_start = -1;
  int64_t active_base = -1;
  int64_t log_end = -1;
  PartitionEpoch partition_epoch{-1};
  size_t maximal = 0;
  int32_t committed_alone_in = -1;  // the epoch, if it was last seen as a leader that needed no follower
  bool fenced = false;              // the log is closed for good, after a call that failed
  bool may_have_lost = false;       // it lost power with what it had not synced
  bool outdated = false;            // it lost power or its disk, and has not opened the log since
  bool detached = false;            // its log is being truncated
  bool may_be_deleted = false;      // it lost its disk or its assignment, and has not joined the ISR since
  int64_t power_losses = 0;         // of its disk so far
  int64_t refetches_until = 0;      // recovery has cut off its damaged tail, which ended there
};

class PartitionLedger {
 public:
  struct Committed {
    ShadowBatch batch;
    int32_t in_epoch = 0;  // the leader's that said so
  };

  // The ledger does not read the files of `victim`, and holds it to no invariant.
  PartitionLedger(std::string name, InvariantReport& report, RareEvents& rare, BrokerId victim)
      : name_(std::move(name)), report_(report), rare_(rare), victim_(victim) {}

  // After an event of that broker. True if the replica has changed.
  bool look(BrokerId broker, const std::shared_ptr<Partition>& seen, const SimFileSystem& disk);
  // After an event of a replaced process of the victim that still leads, and so may commit records.
  void look_at_replaced(const Partition& partition);
  // The newest that the metadata log says.
  void registered(const PartitionRegistration& registration);
  void lost_power(BrokerId broker);
  void lost_disk(BrokerId broker);
  void damaged(BrokerId broker, int64_t first, int64_t last) {
    replicas_.at(broker).shadow.note_damage(first, last);
    strikes_.push_back({broker, first, last});
  }
  struct Strike {
    BrokerId broker;
    int64_t first = 0, last = 0;
  };
  const std::vector<Strike>& strikes() const { return strikes_; }
  void repaired(BrokerId broker) { replicas_.at(broker).shadow.note_repair(); }
  // Before registered(). If this is an unclean election, checks the invariant "best log". With `may_lose`, the records that the
  // new leader lacks then stop being committed.
  void check_election(const PartitionRegistration& next, const std::function<bool(BrokerId)>& could_report,
                      bool may_lose);
  // The metadata knows the broker's next incarnation: from here on its replica is as good as the ISR says.
  void registered_again(BrokerId broker);
  void removed(BrokerId broker) { replicas_.erase(broker); }

  // Another replica, which stays assigned, certainly has all committed records.
  bool has_copy_besides(BrokerId broker) const;
  // An election by log ends would prefer a replica that has a later epoch and lacks committed records.
  bool has_diverged_log() const;
  bool has_lost_records() const { return lost_from_ != kNoLoss; }
  int64_t cleaned_below() const { return cleaned_below_; }
  int64_t lost_from() const { return lost_from_; }
  // Whether a replica has rebuilt its producer state without that committed batch, which was remote or damaged.
  bool may_have_forgotten(int64_t producer, int32_t last_sequence) const;
  bool ends_in_abort(const ShadowBatch& batch) const;  // or its transaction is still open
  // NoResurrection: the repair of a log that was ever compacted leaves only the header of an aborted batch.
  bool is_emptied_by_repair(const ShadowBatch& batch, int64_t size) const;
  int32_t lossy_epoch() const { return lossy_epoch_; }
  const std::deque<Committed>& committed() const { return committed_; }
  const ShadowBatch* committed_at(int64_t offset) const;  // null: none
  const std::string& name() const { return name_; }
  int64_t committed_end() const { return committed_.empty() ? 0 : committed_.back().batch.last + 1; }
  const std::map<BrokerId, ReplicaSight>& replicas() const { return replicas_; }
  const std::optional<PartitionRegistration>& registration() const { return registration_; }
  // In the end: the replica is equal to the leader's, byte by byte.
  bool same_logs(const std::vector<BrokerId>& brokers) const;

 private:
  static constexpr int64_t kNoLoss = INT64_MAX;

  struct Known {  // a batch that some replica has had
    ShadowBatch batch;
    std::optional<std::pair<int64_t, int32_t>> before;  // base and epoch of the one in front of it
  };

  static bool is_unchanged(const ReplicaSight& sight, Partition& partition);
  void take_batches(BrokerId broker, ReplicaSight& sight, const ReplicaShadow::Change& change);
  void check_offsets(BrokerId broker, const ReplicaSight& before, const ReplicaSight& now,
                     const Partition& partition);
  void check_epochs(BrokerId broker, const ReplicaShadow& shadow, Log& log);
  void check_producers(BrokerId broker, const ReplicaShadow& shadow, const Log& log);
  void check_leader(BrokerId broker, const ReplicaSight& before, ReplicaSight& now,
                    const Partition& partition);
  void commit(BrokerId broker, const ReplicaSight& leader, const Partition& partition);
  // The last that a leader of this epoch must have; null: nothing.
  const Committed* must_have(int32_t epoch) const;
  bool same_records(const ShadowBatch& a, const ShadowBatch& b) const;
  bool is_committed(const ShadowBatch& batch) const;
  // The last committed batch below `end` that the replica has; null: none.
  const ShadowBatch* last_committed_of(const ReplicaSight& sight, int64_t end) const;
  int64_t committed_end_of(const ReplicaSight& sight) const;
  // The last batch that the replica must still have when it opens its log again; null: none.
  const ShadowBatch* must_recover(const ReplicaSight& sight, const SimFileSystem& disk) const;
  bool may_lack(BrokerId broker, const ShadowBatch& batch) const;  // or has it
  const ReplicaSight* intact_copy_of(const ReplicaSight& victim, const Log& log) const;
  bool has(const ReplicaSight& sight, const ShadowBatch& batch) const;
  void check_completeness(BrokerId broker, const ReplicaSight& leader);
  void check_candidates();
  void check_members(const ShadowBatch& last_committed);
  void check_follower_shows_committed(BrokerId broker, const ReplicaSight& sight);
  void check_maximal_isr(BrokerId broker, const Partition& partition);
  void violate(std::string_view invariant, BrokerId broker, const std::string& text);

  const std::string name_;
  InvariantReport& report_;
  RareEvents& rare_;
  const BrokerId victim_;
  std::map<BrokerId, ReplicaSight> replicas_;
  std::vector<Strike> strikes_;          // calls of damaged()
  std::map<int32_t, BrokerId> leaders_;  // by epoch
  std::map<std::pair<int64_t, int32_t>, Known> known_;
  std::deque<Committed> committed_;
  std::optional<PartitionRegistration> registration_;
  int64_t cleaned_below_ = 0;    // compaction may have removed or rewritten batches below this offset
  int64_t forgotten_below_ = 0;  // see may_have_forgotten()
  int32_t lossy_epoch_ = -1;     // of the last election that was allowed to lose records
  int64_t lost_from_ = kNoLoss;  // the lowest offset that such an election has lost
};

}  // namespace moldau::sim
