#include "sim/invariants/partition_ledger.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "sim/invariants/allowances.h"

namespace moldau::sim {

void PartitionLedger::violate(std::string_view invariant, BrokerId broker, const std::string& text) {
  if (broker == victim_) return;
  report_.violate(invariant, fmt::format("{} on broker {}: {}", name_, broker.value, text));
}

bool PartitionLedger::is_unchanged(const ReplicaSight& sight, Partition& partition) {
  const Log& log = partition.log();
  const auto& leader = partition.leader();
  return sight.partition == &partition && sight.leads == leader.has_value() &&
         sight.log_end == log.log_end().value && sight.high_watermark == partition.high_watermark().value &&
         sight.log_start == log.log_start().value && sight.recovery_point == log.recovery_point().value &&
         sight.local_start == log.local_start().value &&
         sight.epoch_entries == static_cast<int64_t>(log.leader_epochs().entries().size()) &&
         (!leader ||
          (sight.epoch == leader->epoch().value && sight.partition_epoch == leader->partition_epoch()));
}

bool PartitionLedger::look(BrokerId broker, const std::shared_ptr<Partition>& seen,
                           const SimFileSystem& disk) {
  Partition& partition = *seen;
  if (!partition.has_log()) {  // it is being cut or repaired
    const auto at = replicas_.find(broker);
    if (at == replicas_.end()) return false;
    ReplicaSight& last = at->second;
    last.detached = true;
    // A leader still commits during a repair, and may crash before its log is back.
    if (broker != victim_ && last.partition == &partition && partition.leads() &&
        last.epoch == partition.leader()->epoch().value &&
        partition.high_watermark().value > committed_end()) {
      const int64_t checked = std::exchange(last.high_watermark, partition.high_watermark().value);
      commit(broker, last, partition);
      last.high_watermark = checked;
    }
    return false;
  }
  ReplicaSight& sight = replicas_[broker];
  // A lagging broker creates its replica after a reassignment has removed it.
  if (registration_ && !registration_->replicas.contains(broker)) sight.may_be_deleted = true;
  Log& log = partition.log();
  if (log.cleaning())
    cleaned_below_ = std::max(cleaned_below_, std::min(log.active_base().value, committed_end()));
  const ShadowBatch* kept = sight.partition == &partition ? nullptr : must_recover(sight, disk);
  sight.detached = log.truncation_unfinished();
  sight.fenced = log.fenced();
  const int64_t synced_before = std::exchange(sight.synced_end, log.synced_end().value);
  if (sight.directory != log.directory()) sight.directory = log.directory();
  if (is_unchanged(sight, partition)) return false;
  sight.outdated = false;
  sight.power_losses = disk.power_losses();
  const ReplicaSight before = {.partition = sight.partition,
                               .leads = sight.leads,
                               .epoch = sight.epoch,
                               .high_watermark = sight.high_watermark,
                               .stable = sight.stable,
                               .log_end = sight.log_end};
  const bool opened = sight.partition != &partition;  // maybe after a crash
  // A raised epoch makes the next batch look stale, unless that one is known to be durable.
  const bool behind_damage =
      sight.shadow.is_damaged(log.log_end().value - 1) && log.log_end().value >= synced_before;
  if (behind_damage) kept = nullptr;
  if (opened && log.log_end().value < sight.log_end &&
      (behind_damage || sight.shadow.is_damaged(log.log_end().value))) {
    allow(rare_, Allowance::kDamagedTail);
    sight.refetches_until = sight.log_end;
  }
  if (log.log_end().value >= sight.refetches_until) sight.refetches_until = 0;
  if (opened || log.log_end().value < sight.log_end || log.local_start().value > sight.log_end)
    forgotten_below_ =
        std::max({forgotten_below_, log.local_start() > log.log_start() ? log.local_start().value : 0,
                  sight.shadow.damaged_end()});
  if (opened) sight.shadow.reopen();
  sight.disk = &disk;
  sight.partition = &partition;
  sight.memory = seen;
  sight.leads = partition.leads();
  sight.epoch = partition.leader() ? partition.leader()->epoch().value : -1;
  sight.partition_epoch = partition.leader() ? partition.leader()->partition_epoch() : PartitionEpoch(-1);
  sight.high_watermark = partition.high_watermark().value;
  sight.stable = log.last_stable_offset(partition.high_watermark()).value;
  sight.recovery_point = log.recovery_point().value;
  sight.epoch_entries = static_cast<int64_t>(log.leader_epochs().entries().size());
  sight.log_start = log.log_start().value;
  sight.local_start = log.local_start().value;
  sight.active_base = log.active_base().value;
  const bool log_changed = before.partition != &partition || sight.log_end != log.log_end().value;
  sight.log_end = log.log_end().value;
  if (broker == victim_) {
    sight.shadow.follow_offsets(log);
    check_leader(broker, before, sight, partition);
    return true;
  }
  const auto change = sight.shadow.follow(log, disk, cleaned_below_);
  if (kept && !has(sight, *kept))
    violate("recovery", broker,
            fmt::format("its disk had the committed offset {}, and after a restart its log ends at {}",
                        kept->last, sight.log_end));
  if (change.damaged && !log.fenced())
    violate("I8", broker, fmt::format("its files don't hold the records up to {}", sight.log_end));
  if (change.truncated) rare_.met("a log was cut");
  take_batches(broker, sight, change);
  check_offsets(broker, before, sight, partition);
  if (log_changed || change.truncated) check_epochs(broker, sight.shadow, log);
  check_leader(broker, before, sight, partition);
  const auto& leader = partition.leader();
  const bool commits_alone = leader && leader->isr().size() == 1 && leader->has_min_isr();
  const auto commit_in = [&](int32_t ended_epoch) {
    const int32_t current = std::exchange(sight.epoch, ended_epoch);
    commit(broker, sight, partition);
    sight.epoch = current;
  };
  // A crash within an event hides what that event has committed. From now on, those records must survive too.
  if (const int32_t epoch = std::exchange(sight.committed_alone_in, commits_alone ? sight.epoch : -1);
      opened && epoch >= 0 && epoch == leaders_.rbegin()->first && sight.high_watermark > committed_end())
    commit_in(epoch);
  // One event can end a leader's sync, which commits, and then its term.
  if (!opened && before.leads && !sight.leads &&
      sight.high_watermark > std::max(before.high_watermark, committed_end()))
    commit_in(before.epoch);
  if (!sight.leads && sight.high_watermark != before.high_watermark)
    check_follower_shows_committed(broker, sight);
  return true;
}

void PartitionLedger::look_at_replaced(const Partition& partition) {
  if (partition.high_watermark().value <= committed_end()) return;
  commit(victim_,
         {.epoch = partition.leader()->epoch().value, .high_watermark = partition.high_watermark().value},
         partition);
}

// I6: what lies below any replica's high watermark is committed.
void PartitionLedger::check_follower_shows_committed(BrokerId broker, const ReplicaSight& sight) {
  const ShadowBatch* last = sight.shadow.find(sight.high_watermark - 1);
  if (!last || sight.may_have_lost) return;
  if (last->epoch < lossy_epoch_ && last->last >= lost_from_) return;
  const auto at =
      std::ranges::lower_bound(committed_, last->last, {}, [](const Committed& c) { return c.batch.last; });
  if (at == committed_.end())
    violate("I6", broker,
            fmt::format("its high watermark {} is beyond what any leader has committed, {}",
                        sight.high_watermark, committed_end()));
  else if (!same_records(at->batch, *last))
    violate("I6", broker,
            fmt::format("offset {} of epoch {} is below its high watermark, and isn't what is committed",
                        last->last, last->epoch));
}

// I2: equal offset and epoch, equal record and equal one in front of it; so by induction all before it.
void PartitionLedger::take_batches(BrokerId broker, ReplicaSight& sight,
                                   const ReplicaShadow::Change& change) {
  const auto& batches = sight.shadow.batches();
  for (size_t i = change.first_new; i < batches.size(); ++i) {
    const ShadowBatch& batch = batches[i];
    std::optional<std::pair<int64_t, int32_t>> before;
    if (i > 0 && batch.base <= cleaned_below_ && batches[i - 1].last + 1 < batch.base) {
      if (change.first_new > 0) rare_.met("a replica copied a compacted log");
    } else if (i > 0) {
      before = {batches[i - 1].base, batches[i - 1].epoch};
    }
    const auto [at, is_new] = known_.try_emplace({batch.base, batch.epoch}, Known{batch, before});
    if (i > 0 && batches[i - 1].epoch > batch.epoch)
      violate("I2", broker,
              fmt::format("the epoch falls from {} to {} at offset {}", batches[i - 1].epoch, batch.epoch,
                          batch.base));
    if (is_new) continue;
    Known& known = at->second;
    if (!same_records(known.batch, batch))
      violate(
          "I2", broker,
          fmt::format("offset {} of epoch {} isn't what another replica has there", batch.base, batch.epoch));
    if (known.before && before && known.before != before)
      violate(
          "I2", broker,
          fmt::format("offset {} of epoch {} follows offset {} of epoch {}, elsewhere {} of {}", batch.base,
                      batch.epoch, before->first, before->second, known.before->first, known.before->second));
    if (!known.before) known.before = before;
  }
}

void PartitionLedger::check_offsets(BrokerId broker, const ReplicaSight& before, const ReplicaSight& now,
                                    const Partition& partition) {
  if (now.high_watermark > now.log_end)
    violate("I6", broker,
            fmt::format("the high watermark {} is beyond the log's end {}", now.high_watermark, now.log_end));
  if (now.stable > now.high_watermark)
    violate("I7", broker,
            fmt::format("the last stable offset {} is beyond the high watermark {}", now.stable,
                        now.high_watermark));
  const bool same_term =
      before.partition == now.partition && before.leads && now.leads && before.epoch == now.epoch;
  if (same_term && now.high_watermark < before.high_watermark)
    violate("I6", broker,
            fmt::format("the high watermark falls from {} to {} in epoch {}", before.high_watermark,
                        now.high_watermark, now.epoch));
  if (same_term && now.stable < before.stable)
    violate("I7", broker,
            fmt::format("the last stable offset falls from {} to {} in epoch {}", before.stable, now.stable,
                        now.epoch));
  if (same_term && now.log_end < before.log_end)
    violate("I6", broker, fmt::format("a leader's log is cut from {} to {}", before.log_end, now.log_end));
  // A log whose cut failed is closed for good, and tells what it was to become.
  const bool cut_failed = now.fenced && now.recovery_point > now.log_end;
  if (now.log_start > now.log_end || (now.recovery_point > now.log_end && !cut_failed))
    violate(
        "I8", broker,
        fmt::format("start {}, recovery point {}, end {}", now.log_start, now.recovery_point, now.log_end));
  if (now.leads && now.log_start > now.high_watermark)
    violate(
        "I8", broker,
        fmt::format("the log starts at {}, beyond the high watermark {}", now.log_start, now.high_watermark));
  const bool rose = now.leads && now.high_watermark > std::max(before.high_watermark, committed_end());
  if (rose && (same_term || !has_lost_records()) && !partition.leader()->has_min_isr())
    violate("I6", broker,
            fmt::format("the high watermark rose to {} with {} in-sync replicas", now.high_watermark,
                        partition.leader()->isr().size()));
}

// I8: the epochs' beginnings are those of the records; a leader's own may have none yet.
void PartitionLedger::check_epochs(BrokerId broker, const ReplicaShadow& shadow, Log& log) {
  const Offset from(std::max({shadow.start(), cleaned_below_, shadow.damaged_end()}));
  if (from.value >= shadow.end()) return;
  std::vector<EpochEntry> expected;
  for (const ReplicaShadow::Epoch& e : shadow.epochs())
    expected.push_back({LeaderEpoch(e.epoch), Offset(e.first)});
  std::vector<EpochEntry> actual;
  for (const EpochEntry& entry : log.leader_epochs().entries())
    if (entry.start.value < shadow.end()) actual.push_back(entry);
  // Epochs whose records were deleted or compacted may still be known.
  for (std::vector<EpochEntry>* entries : {&expected, &actual}) {
    while (entries->size() > 1 && (*entries)[1].start <= from) entries->erase(entries->begin());
    if (!entries->empty()) entries->front().start = std::max(entries->front().start, from);
  }
  if (actual == expected) return;
  const auto text = [](const std::vector<EpochEntry>& entries) {
    std::string out;
    for (const EpochEntry& e : entries) out += fmt::format(" {}@{}", e.epoch.value, e.start.value);
    return out;
  };
  violate("I8", broker, fmt::format("its epochs are{}, its records'{}", text(actual), text(expected)));
}

// I11: the last batch of each producer that the log remembers.
void PartitionLedger::check_producers(BrokerId broker, const ReplicaShadow& shadow, const Log& log) {
  struct Last {
    int16_t epoch = -1;
    int32_t sequence = -1;
    int64_t offset = -1;
  };
  std::map<int64_t, Last> expected;
  for (const ShadowBatch& batch : shadow.batches()) {
    if (batch.is_seal()) expected.clear();
    if (batch.producer < 0) continue;
    if (batch.control) {  // a marker with a new epoch starts the sequences again
      const auto last = expected.find(batch.producer);
      if (last != expected.end() && last->second.epoch != batch.producer_epoch) expected.erase(last);
      continue;
    }
    expected[batch.producer] = {batch.producer_epoch, batch.last_sequence, batch.last};
  }
  for (const auto& [id, last] : expected) {
    const ProducerEntry* entry = log.producers().find(ProducerId(id));
    if (!entry) continue;                          // expired
    if (shadow.is_damaged(last.offset)) continue;  // Allowance::kForgottenBatch
    if (last.offset < cleaned_below_ && entry->epoch.value > last.epoch) continue;  // its marker is gone
    const ProducerBatch* batch = entry->last_batch();
    if (entry->epoch.value != last.epoch || !batch || batch->last_sequence != last.sequence ||
        batch->last_offset.value != last.offset)
      violate("I11", broker,
              fmt::format("producer {}'s last batch ends with sequence {} at {}, the log remembers {} at {}",
                          id, last.sequence, last.offset, batch ? batch->last_sequence : -1,
                          batch ? batch->last_offset.value : -1));
  }
}

// ---- leaders

void PartitionLedger::check_leader(BrokerId broker, const ReplicaSight& before, ReplicaSight& now,
                                   const Partition& partition) {
  if (!now.leads) return;
  const bool begins = before.partition != now.partition || !before.leads || before.epoch != now.epoch;
  if (begins) {
    const auto [at, is_new] = leaders_.emplace(now.epoch, broker);
    if (at->second != broker)
      violate("I1", broker,
              fmt::format("it leads in epoch {}, as broker {} did", now.epoch, at->second.value));
    if (is_new && leaders_.size() > 1) rare_.met("a partition's leader changed");
    check_completeness(broker, now);
    check_producers(broker, now.shadow, const_cast<Partition&>(partition).log());
  }
  check_maximal_isr(broker, partition);
  if (now.high_watermark > (now.epoch < lossy_epoch_ ? committed_end_of(now) : committed_end()))
    commit(broker, now, partition);
}

// Below the victim's high watermark, only what another replica has counts as committed.
const ReplicaSight* PartitionLedger::intact_copy_of(const ReplicaSight& victim, const Log& log) const {
  const int64_t last = victim.high_watermark - 1;
  for (const auto& [id, sight] : replicas_)
    if (const ShadowBatch* batch = sight.shadow.find(last);
        batch && log.leader_epochs().epoch_for_offset(Offset(last)) == LeaderEpoch(batch->epoch))
      return &sight;
  return nullptr;
}

void PartitionLedger::commit(BrokerId broker, const ReplicaSight& leader, const Partition& partition) {
  if (leader.epoch < lossy_epoch_) {  // it does not know yet that an unclean election has replaced it
    lost_from_ = std::min(lost_from_, committed_end_of(leader));
    return;
  }
  const ReplicaSight* holder = broker == victim_ ? intact_copy_of(leader, partition.log()) : &leader;
  if (!holder) return;
  const auto& batches = holder->shadow.batches();
  auto at = std::ranges::lower_bound(batches, committed_end(), {}, &ShadowBatch::last);
  for (; at != batches.end() && at->last < leader.high_watermark; ++at)
    committed_.push_back({*at, std::max(leader.epoch, committed_.empty() ? -1 : committed_.back().in_epoch)});
  // Whoever leads in a later epoch already must have it as well.
  for (const auto& [other, sight] : replicas_)
    if (sight.leads && sight.epoch > leader.epoch && other != broker) check_completeness(other, sight);
  check_candidates();
}

const PartitionLedger::Committed* PartitionLedger::must_have(int32_t epoch) const {
  for (auto at = committed_.rbegin(); at != committed_.rend(); ++at)
    if (at->in_epoch <= epoch) return &*at;
  return nullptr;
}

bool PartitionLedger::has(const ReplicaSight& sight, const ShadowBatch& batch) const {
  if (const auto epoch = sight.shadow.tiered_epoch(batch.last)) return epoch == batch.epoch;
  if (batch.last < sight.shadow.start()) return true;  // deleted, or retention took it
  const ShadowBatch* own = sight.shadow.find(batch.last);
  return own ? same_records(*own, batch) : batch.last < std::min(cleaned_below_, sight.shadow.end());
}

bool PartitionLedger::same_records(const ShadowBatch& a, const ShadowBatch& b) const {
  return a.base == b.base && a.last == b.last && a.epoch == b.epoch &&
         (a.crc == b.crc || a.last < cleaned_below_ || is_emptied_by_repair(a, std::min(a.size, b.size)));
}

const ShadowBatch* PartitionLedger::committed_at(int64_t offset) const {
  const auto at =
      std::ranges::lower_bound(committed_, offset, {}, [](const Committed& c) { return c.batch.last; });
  return at != committed_.end() && at->batch.base <= offset ? &at->batch : nullptr;
}

bool PartitionLedger::is_committed(const ShadowBatch& batch) const {
  const ShadowBatch* committed = committed_at(batch.last);
  return committed && same_records(*committed, batch);
}

void PartitionLedger::check_completeness(BrokerId broker, const ReplicaSight& leader) {
  const Committed* last = must_have(leader.epoch);
  if (last && !has(leader, last->batch))
    violate("I3", broker,
            fmt::format("it leads in epoch {} without the committed offset {} of epoch {}; its log "
                        "ends at {}",
                        leader.epoch, last->batch.last, last->batch.epoch, leader.log_end));
}

// I4: whoever may be elected has all that is committed.
void PartitionLedger::check_candidates() {
  if (!registration_) return;
  const Committed* last = must_have(registration_->leader_epoch.value);
  if (!last) return;
  if (registration_->slack > 0) return check_members(last->batch);
  for (const ReplicaList* list : {&registration_->isr, &registration_->elr}) {
    for (size_t i = 0; i < list->size(); ++i) {
      const BrokerId id = (*list)[i];
      if (may_lack(id, last->batch)) continue;
      const auto at = replicas_.find(id);
      violate(
          "I4", id,
          fmt::format("it may be elected without the committed offset {} of epoch {}; its log ends at {}",
                      last->batch.last, last->batch.epoch, at == replicas_.end() ? -1 : at->second.log_end));
    }
  }
}

// Q1 and Q2 (replication/slack.h) take the place of I4 while the partition has slack.
void PartitionLedger::check_members(const ShadowBatch& last_committed) {
  int lacking = 0;
  for (const int32_t replica : registration_->replicas.raw()) {
    const BrokerId id(replica);
    if (!registration_->is_member(id) || may_lack(id, last_committed)) continue;
    const auto at = replicas_.find(id);
    if (registration_->is_clean_member(id) && ++lacking > registration_->slack)
      violate("Q2", id,
              fmt::format("{} clean members lack the committed offset {}, with slack {}", lacking,
                          last_committed.last, registration_->slack));
    if (at == replicas_.end() || at->second.shadow.batches().empty()) continue;
    const ShadowBatch& own = at->second.shadow.batches().back();
    if (!is_committed(own))
      violate("Q1", id,
              fmt::format("it is a member, and its offset {} of epoch {} differs from the committed log",
                          own.last, own.epoch));
  }
  if (lacking > 0) rare_.met("a member lacks a committed record");
}

// I5: the high watermark waits for all whom the controller may elect.
void PartitionLedger::check_maximal_isr(BrokerId broker, const Partition& partition) {
  const Leader& leader = *partition.leader();
  if (!registration_ || registration_->leader_epoch != leader.epoch() ||
      leader.partition_epoch() > registration_->partition_epoch)
    return;
  const std::vector<BrokerId> maximal = leader.maximal_isr();
  for (const int32_t id : registration_->isr.raw())
    if (std::ranges::find(maximal, BrokerId(id)) == maximal.end())
      violate("I5", broker,
              fmt::format("its maximal ISR lacks {}, which is in the ISR of partition epoch {}", id,
                          registration_->partition_epoch.value));
}

// ---- the metadata

void PartitionLedger::registered(const PartitionRegistration& registration) {
  if (registration_ == registration) return;
  if (registration_) {
    if (registration_->replicas.contains(BrokerId(-1)) && !registration.replicas.contains(BrokerId(-1)))
      rare_.met("a vacancy was filled");
    if (registration.isr.size() < registration_->isr.size()) rare_.met("an ISR shrank");
    if (registration.isr.size() > registration_->isr.size()) rare_.met("an ISR grew");
    if (registration.isr.size() == 1 && registration.replicas.size() > 1) rare_.met("a last replica in sync");
    if (!registration.has_leader()) rare_.met("a partition without a leader");
    if (registration_->awaits_log_ends() && registration.has_leader())
      rare_.met(registration.slack > 0 ? "an election from log ends" : "an unclean election from log ends");
    if (registration_->hand_over && registration.slack == 0) rare_.met("a hand-over ended");
    if (registration_->awaits_log_ends() && registration.has_leader() && registration.slack > 1)
      rare_.met("an election with slack above 1");
    if (registration.slack > 0 && registration.last_known_elr.size() > registration_->last_known_elr.size())
      rare_.met("a member stopped uncleanly");
    if (registration.slack > 0 && registration.is_reassigning() && !registration_->is_reassigning())
      rare_.met("a reassignment began with slack");
    if (registration_->elr.contains(registration.leader)) rare_.met("an election from the ELR");
    if (!registration.elr.empty()) rare_.met("an eligible leader replica");
    if (registration.is_reassigning() && !registration_->is_reassigning()) rare_.met("a reassignment began");
    if (!registration.is_reassigning() && registration_->is_reassigning()) rare_.met("a reassignment ended");
  }
  for (auto& [broker, sight] : replicas_) {
    // One image can hold both the removal of a replica and its return, which its broker may get one by one.
    const bool has_returned = registration.adding_replicas.contains(broker) && registration_ &&
                              !registration_->adding_replicas.contains(broker);
    if (!registration.replicas.contains(broker) || has_returned) sight.may_be_deleted = true;
    if (registration.isr.contains(broker) && !sight.outdated) sight.may_be_deleted = false;
  }
  registration_ = registration;
  check_candidates();
}

void PartitionLedger::lost_power(BrokerId broker) {
  if (const auto at = replicas_.find(broker); at != replicas_.end())
    at->second.may_have_lost = at->second.outdated = true;
}

void PartitionLedger::registered_again(BrokerId broker) {
  if (const auto at = replicas_.find(broker); at != replicas_.end()) at->second.may_have_lost = false;
}

bool PartitionLedger::same_logs(const std::vector<BrokerId>& brokers) const {
  const ReplicaSight* first = nullptr;
  for (const BrokerId id : brokers) {
    if (id == victim_) continue;
    const auto at = replicas_.find(id);
    if (at == replicas_.end()) return false;
    const ReplicaSight& sight = at->second;
    for (const ShadowBatch& batch : sight.shadow.batches())
      if (batch.last < cleaned_below_ && !is_committed(batch)) return false;
    if (!first) {
      first = &sight;
      continue;
    }
    if (sight.shadow.end() != first->shadow.end()) return false;
    const int64_t from = std::max(sight.shadow.start(), first->shadow.start());
    for (const ShadowBatch& batch : sight.shadow.batches()) {
      if (batch.last < from) continue;
      if (!has(*first, batch)) return false;
    }
  }
  return true;
}

}  // namespace moldau::sim
