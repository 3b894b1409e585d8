#include "sim/history/group_ledger.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace moldau::sim {
namespace {

std::string group_partition_text(GroupPartition partition) {
  return fmt::format("partition {} of topic {}", partition.index, partition.topic);
}

}  // namespace

size_t GroupLedger::on_assigned(const std::string& member, GroupPartition partition) {
  ownerships_.push_back({member, partition, ++now_});
  return ownerships_.size() - 1;
}

void GroupLedger::on_joined(int32_t generation, int32_t stored) {
  if (generation < stored)
    faults_.push_back({"old generation", fmt::format("{} comes after {}", generation, stored)});
}

int64_t GroupLedger::on_commit_sent(const std::string& member, const Holdings& holdings, bool transactional) {
  commits_.push_back({.member = member,
                      .holdings = holdings,
                      .transactional = transactional,
                      .after_leaving = left_.contains(member),
                      .may_be_visible = !transactional,
                      .sent = ++now_});
  return std::ssize(commits_) - 1;
}

void GroupLedger::on_commit_accepted(int64_t number) {
  Commit& accepted = commit(number);
  accepted.accepted = ++now_;
  if (!accepted.transactional) accepted.durable = now_;
  if (accepted.after_leaving)
    faults_.push_back({"fenced commit", fmt::format("{} committed after it had left", accepted.member)});
  for (const auto& [partition, ownership] : accepted.holdings) {
    accepted_[partition].insert(number);
    prove(ownerships_.at(ownership), accepted.sent);
  }
}

void GroupLedger::prove(Ownership& ownership, int64_t until) {
  ownership.until = std::max(ownership.until.value_or(until), until);
  for (const Ownership& other : ownerships_) {
    if (other.partition != ownership.partition || !other.until || other.member == ownership.member) continue;
    if (other.from > until || *other.until < ownership.from) continue;
    faults_.push_back({"two owners", fmt::format("{} and {} both owned {}", other.member, ownership.member,
                                                 group_partition_text(ownership.partition))});
  }
}

void GroupLedger::on_fetched(int64_t after, GroupPartition partition, int64_t offset) {
  check_fetch(commit(after).sent, after, partition, offset);
}

void GroupLedger::on_fetched_since(int64_t sent, GroupPartition partition, int64_t offset) {
  check_fetch(sent, std::nullopt, partition, offset);
}

void GroupLedger::check_fetch(int64_t known_at, std::optional<int64_t> after, GroupPartition partition,
                              int64_t offset) {
  const auto fault = [&](const char* rule, const std::string& why) {
    faults_.push_back({rule, fmt::format("{} is at {}, {}", group_partition_text(partition), offset, why)});
  };
  int64_t written_by = 0;
  if (offset != -1) {
    if (offset < 0 || offset >= std::ssize(commits_) || !commit(offset).holdings.contains(partition))
      return fault("lost offset", "which nobody committed");
    if (!commit(offset).may_be_visible) return fault("fenced commit", "which was refused or aborted");
    written_by = commit(offset).accepted;
  }
  const std::set<int64_t>& numbers = accepted_[partition];
  for (auto later = numbers.upper_bound(offset); later != numbers.end(); ++later) {
    const int64_t known_by = *later == after ? commit(*later).accepted : known_at;
    if (commit(*later).sent > written_by && commit(*later).durable <= known_by)
      return fault("lost offset", fmt::format("although {} was acknowledged", *later));
  }
}

bool GroupLedger::is_proved(const Holdings& holdings) const {
  return std::ranges::all_of(
      holdings, [this](const auto& held) { return ownerships_.at(held.second).until.has_value(); });
}

int64_t GroupLedger::proved_until(const Holdings& holdings) const {
  int64_t until = 0;
  for (const auto& [partition, ownership] : holdings)
    until = std::max(until, ownerships_.at(ownership).until.value_or(0));
  return until;
}

std::vector<GroupPartition> GroupLedger::committed_partitions() const {
  std::vector<GroupPartition> partitions;
  partitions.reserve(accepted_.size());
  for (const auto& [partition, numbers] : accepted_) partitions.push_back(partition);
  return partitions;
}

}  // namespace moldau::sim
