#include "sim/history/history_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>

#include "sim/history/partition_history.h"

namespace moldau::sim {
namespace {

using Kind = HistoryEvent::Kind;

class Checker {
 public:
  explicit Checker(const ClientHistory& history) : history_(history) {}

  std::vector<HistoryFault> run() {
    learn_epochs();
    for (now_ = 0; now_ < history_.size(); ++now_) take(history_[now_]);
    for (auto& [id, partition] : partitions_) partition.finish();
    check_transactions();
    check_answers();
    return faults_.take();
  }

 private:
  struct Operation {
    Kind kind = Kind::kUnknown;
    size_t begun_at = 0;
    bool ended = false;
    size_t batch = 0;  // of a send
    PartitionHistory::Asked asked = {};
    int64_t least_commit = -1;
  };
  struct Transaction {
    std::vector<int64_t> values = {};
    std::set<int32_t> read_from = {};  // transactions
    std::optional<size_t> commit_asked_at = std::nullopt;
    bool committed = false;
    bool aborted = false;
  };
  struct GroupPartition {
    int64_t committed = -1;
    int32_t generation = -1;
    int32_t owner = -1;
  };

  PartitionHistory& partition(int32_t id) {
    return partitions_.try_emplace(id, id, batches_, faults_).first->second;
  }
  void learn_epochs();
  void take(const HistoryEvent& event);
  void end(Operation& operation, const HistoryEvent& begun, const HistoryEvent& event);
  void read_values(const HistoryEvent& begun, const HistoryEvent& event);
  void own(const HistoryEvent& event);
  void check_transactions();
  void check_circles();
  void check_answers();

  const ClientHistory& history_;
  size_t now_ = 0;
  HistoryFaults faults_;
  PartitionHistory::Batches batches_;
  std::map<int32_t, PartitionHistory> partitions_;
  std::map<int32_t, Operation> operations_;
  std::map<int32_t, Transaction> transactions_;
  std::map<int32_t, GroupPartition> group_;
  std::optional<size_t> healed_at_;
};

// A record's epoch is known from whoever reads it, even later; and who sent a value too.
void Checker::learn_epochs() {
  for (const HistoryEvent& event : history_)
    for (const SeenRecord& record : event.records)
      if (event.kind == Kind::kPolled) batches_.epoch_of[record.value] = record.epoch;
  for (size_t i = 0; i < history_.size(); ++i) {
    const HistoryEvent& event = history_[i];
    if (event.kind != Kind::kSend) continue;
    SentBatch& batch = batches_.all.emplace_back(
        SentBatch{event.client, event.partition, event.transaction, event.acks, event.exactly_once, i});
    for (const SeenRecord& record : event.records) {
      batches_.by_value[record.value] = {batches_.all.size() - 1, batch.values.size()};
      batch.values.push_back(record.value);
      if (event.transaction) transactions_[event.transaction].values.push_back(record.value);
    }
    operations_[event.operation].batch = batches_.all.size() - 1;
  }
}

void Checker::take(const HistoryEvent& event) {
  switch (event.kind) {
    case Kind::kSeek: return partition(event.partition).seek(event.client, event.offset);
    case Kind::kOwn: return own(event);
    case Kind::kForbidden:
      return faults_.add("forbidden-error", fmt::format("client {} got {}", event.client, event.text));
    case Kind::kHealed: healed_at_ = now_; return;
    case Kind::kEnd: return partition(event.partition).ended(event.offset);
    default: break;
  }
  Operation& operation = operations_[event.operation];
  switch (event.kind) {
    case Kind::kSend: partition(event.partition).sent(batches_.all[operation.batch]); break;
    case Kind::kPoll:
    case Kind::kList:
      operation.asked = partition(event.partition).ask(event.client, event.offset, event.epoch);
      break;
    case Kind::kAskCommit: operation.least_commit = group_[event.partition].committed; break;
    case Kind::kEndTransaction:
      if (event.commits) transactions_[event.transaction].commit_asked_at = now_;
      break;
    case Kind::kCommit: break;
    default: operation.ended = true; return end(operation, history_[operation.begun_at], event);
  }
  operation.kind = event.kind;
  operation.begun_at = now_;
}

void Checker::end(Operation& operation, const HistoryEvent& begun, const HistoryEvent& event) {
  switch (event.kind) {
    case Kind::kAcked: {
      SentBatch& batch = batches_.all[operation.batch];
      batch.attempts = event.attempts;
      return partition(batch.partition).acked(batch, event.offset);
    }
    case Kind::kDelivered: batches_.all[operation.batch].outcome = SentBatch::Outcome::kDelivered; return;
    case Kind::kRefused: batches_.all[operation.batch].outcome = SentBatch::Outcome::kRefused; return;
    case Kind::kPolled:
      partition(begun.partition).polled(operation.asked, event, now_);
      return read_values(begun, event);
    case Kind::kListed: return partition(begun.partition).listed(operation.asked, event.offset);
    case Kind::kCommitted: {
      int64_t& committed = group_[begun.partition].committed;
      committed = std::max(committed, begun.offset);
      return;
    }
    case Kind::kToldCommit:
      if (event.offset < operation.least_commit)
        faults_.add("lost-commit",
                    fmt::format("partition {}: the offset {} was told, {} had been acknowledged",
                                begun.partition, event.offset, operation.least_commit));
      return;
    case Kind::kTransactionEnded:
      (begun.commits ? transactions_[begun.transaction].committed
                     : transactions_[begun.transaction].aborted) = true;
      return;
    default:
      if (operation.kind == Kind::kSend) {
        batches_.all[operation.batch].outcome = SentBatch::Outcome::kUnknown;
        batches_.all[operation.batch].attempts = event.attempts;
      }
  }
}

void Checker::read_values(const HistoryEvent& begun, const HistoryEvent& event) {
  for (const SeenRecord& record : event.records) {
    const auto place = batches_.by_value.find(record.value);
    if (place == batches_.by_value.end()) continue;
    const int32_t id = batches_.all[place->second.batch].transaction;
    if (id == 0) continue;
    if (begun.transaction && begun.transaction != id) transactions_[begun.transaction].read_from.insert(id);
    if (!begun.committed_only) continue;
    const Transaction& of = transactions_[id];
    if (!of.commit_asked_at && !of.aborted)
      faults_.add(
          "precommitted-read",
          fmt::format("value {} was read before transaction {} was to be committed", record.value, id));
    if (of.aborted && !of.committed)
      faults_.add("aborted-read",
                  fmt::format("value {} of the aborted transaction {} was read", record.value, id));
  }
}

void Checker::own(const HistoryEvent& event) {
  GroupPartition& p = group_[event.partition];
  if (event.epoch < p.generation)
    faults_.add("older-generation", fmt::format("partition {} was assigned in generation {} after {}",
                                                event.partition, event.epoch, p.generation));
  if (event.epoch == p.generation && p.owner != event.client)
    faults_.add("two-owners", fmt::format("partition {} belongs to {} and {} in generation {}",
                                          event.partition, p.owner, event.client, event.epoch));
  if (event.epoch >= p.generation) p.generation = event.epoch, p.owner = event.client;
}

// ---- in the end

void Checker::check_transactions() {
  for (const auto& [id, transaction] : transactions_) {
    size_t seen = 0;
    bool all_read = !transaction.values.empty();
    for (const int64_t value : transaction.values) {
      const PartitionHistory& in = partition(batches_.all[batches_.by_value.at(value).batch].partition);
      seen += in.was_seen(value);
      all_read = all_read && in.is_complete();
    }
    if (all_read && seen != 0 && seen != transaction.values.size())
      faults_.add("torn-transaction", fmt::format("transaction {}: {} of {} values were read", id, seen,
                                                  transaction.values.size()));
  }
  check_circles();
}

void Checker::check_circles() {
  std::set<int32_t> done;
  for (const auto& [start, unused] : transactions_) {
    if (done.contains(start)) continue;
    std::vector<std::pair<int32_t, bool>> stack{{start, false}};
    std::set<int32_t> path;
    while (!stack.empty()) {
      const auto [id, leaving] = stack.back();
      stack.pop_back();
      if (leaving) {
        path.erase(id), done.insert(id);
        continue;
      }
      if (path.contains(id))
        return faults_.add("circular-information", fmt::format("transaction {} depends on itself", id));
      if (done.contains(id)) continue;
      path.insert(id);
      stack.emplace_back(id, true);
      for (const int32_t from : transactions_[id].read_from) stack.emplace_back(from, false);
    }
  }
}

void Checker::check_answers() {
  if (!healed_at_) return;
  for (const auto& [id, operation] : operations_)
    if (!operation.ended && operation.begun_at > *healed_at_)
      faults_.add("unanswered", fmt::format("operation {} of client {} has no end", id,
                                            history_[operation.begun_at].client));
}

}  // namespace

std::vector<HistoryFault> check_history(const ClientHistory& history) {
  return Checker(history).run();
}

}  // namespace moldau::sim
