// GroupLedger: what the members of one group were assigned, have committed and have fetched, and the rules for it.
//
//   two owners       two members owned a partition at the same time
//   fenced commit    a commit was accepted from a member that had left, or a refused or aborted commit was fetched
//   lost offset      a fetch returned an offset that an acknowledged commit had replaced
//   old generation   JoinGroup returned a generation below one whose assignment was stored
//
// A member may be fenced without knowing it, and a deposed coordinator still accepts heartbeats. So only a commit, which is a
// write, proves ownership: the member owned the partition from when it received the assignment until it sent that commit.
//
// Commits are numbered from 0, and the number is the committed offset. The order of the calls is the time. Pure.
#pragma once
#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/history/ledger_fault.h"

namespace moldau::sim {

struct GroupPartition {
  int32_t topic = 0;
  int32_t index = 0;
  auto operator<=>(const GroupPartition&) const = default;
};

class GroupLedger {
 public:
  using Fault = LedgerFault;
  // A member's partitions, each with the result of on_assigned(). It drops one before it tells the coordinator.
  using Holdings = std::map<GroupPartition, size_t>;

  size_t on_assigned(const std::string& member, GroupPartition partition);
  // The member's removal is stored, and no request can add it again.
  void on_left(const std::string& member) { left_.insert(member); }

  void on_synced(int32_t generation) { stored_generation_ = std::max(stored_generation_, generation); }
  int32_t stored_generation() const { return stored_generation_; }
  // `stored` was the stored_generation() when the request was sent, to a coordinator that was not deposed.
  void on_joined(int32_t generation, int32_t stored);

  // Returns the commit's number. A commit without a response may take effect at any later time.
  int64_t on_commit_sent(const std::string& member, const Holdings& holdings, bool transactional);
  void on_commit_accepted(int64_t number);
  void on_commit_refused(int64_t number) { commit(number).may_be_visible = false; }
  void on_transaction_commit_requested(int64_t number) { commit(number).may_be_visible = true; }
  void on_transaction_committed(int64_t number) { commit(number).durable = ++now_; }

  // The response came from the broker that had accepted the commit `after`, so it knows all that was durable before that.
  void on_fetched(int64_t after, GroupPartition partition, int64_t offset);
  // The request was sent at the time `sent`, to a coordinator that was not deposed.
  void on_fetched_since(int64_t sent, GroupPartition partition, int64_t offset);
  int64_t now() const { return now_; }

  // Whether an accepted commit has proved the ownership of each of these.
  bool is_proved(const Holdings& holdings) const;
  // When the last accepted commit for any of these was sent, or 0.
  int64_t proved_until(const Holdings& holdings) const;
  std::vector<GroupPartition> committed_partitions() const;
  const std::vector<Fault>& faults() const { return faults_; }

 private:
  static constexpr int64_t kNever = INT64_MAX;
  struct Ownership {
    std::string member;
    GroupPartition partition;
    int64_t from = 0;
    std::optional<int64_t> until = {};
  };
  struct Commit {
    std::string member;
    Holdings holdings;
    bool transactional = false;
    bool after_leaving = false;
    bool may_be_visible = false;
    int64_t sent = 0;
    int64_t accepted = kNever;
    int64_t durable = kNever;
  };

  Commit& commit(int64_t number) { return commits_.at(static_cast<size_t>(number)); }
  void prove(Ownership& ownership, int64_t until);
  // The broker knew the commits that were durable at `known_at`, and had accepted `after`.
  void check_fetch(int64_t known_at, std::optional<int64_t> after, GroupPartition partition, int64_t offset);

  int64_t now_ = 0;
  int32_t stored_generation_ = 0;
  std::vector<Ownership> ownerships_;
  std::vector<Commit> commits_;
  std::map<GroupPartition, std::set<int64_t>> accepted_;  // numbers of commits
  std::set<std::string> left_;
  std::vector<Fault> faults_;
};

}  // namespace moldau::sim
