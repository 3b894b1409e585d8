#include "sim/groups/group_consumer.h"

#include <fmt/format.h>

#include <utility>

#include "sim/groups/classic_membership.h"
#include "sim/groups/consumer_membership.h"

namespace moldau::sim {

GroupConsumer::GroupConsumer(GroupContext& group, GroupConsumerOptions options)
    : group_(group),
      options_(std::move(options)),
      client_(group.machine),
      committer_(group, client_, options_.transactional ? options_.name : "") {}

void GroupConsumer::start() {
  const auto instance_id = options_.is_static ? std::optional(options_.name) : std::nullopt;
  const std::string id = fmt::format("{}-run-{}", options_.name, ++runs_);
  if (options_.make_membership)
    membership_ = options_.make_membership(client_, {id, instance_id});
  else if (group_.machine.prng.chance(options_.classic_percent))
    membership_ = std::make_unique<ClassicMembership>(group_, client_, instance_id, options_.cooperative);
  else
    membership_ = std::make_unique<ConsumerMembership>(group_, client_, id, instance_id);
  step_later();
}

void GroupConsumer::step_later() {
  client_.pause(500, [this] { step(); });
}

void GroupConsumer::step() {
  Prng& prng = group_.machine.prng;
  if (zombie_ && prng.chance(15)) {
    group_.machine.rare.met("group: a zombie sent a commit");
    return committer_.commit(*std::exchange(zombie_, std::nullopt), [this] { step_later(); });
  }
  if (group_.calm || prng.chance(94)) return commit_and_poll();
  switch (prng.below(6)) {
    case 0: return client_.pause(int64_t{2} * group_.session_timeout_ms, [this] { commit_and_poll(); });
    case 1: return restart_later();
    default: return membership_->leave([this] { client_.pause(1, [this] { restart_later(); }); });
  }
}

void GroupConsumer::commit_and_poll() {
  const auto poll = [this] { membership_->poll([this] { step_later(); }); };
  if (membership_->claim().holdings.empty() || group_.machine.prng.chance(30)) return poll();
  MemberClaim claim = membership_->claim();
  if (claim.epoch > 1 && group_.machine.prng.chance(10)) --claim.epoch;  // as if a heartbeat had overtaken it
  committer_.commit(std::move(claim), poll);
}

void GroupConsumer::restart_later() {
  if (!membership_->claim().holdings.empty()) zombie_ = membership_->claim();
  membership_.reset();
  client_.pause(1000, [this] { start(); });
}

std::string find_instability(const GroupContext& group, const std::list<GroupConsumer>& consumers,
                             std::string_view state, const std::set<std::string_view>& member_ids) {
  if (state != "Stable") return fmt::format("the group is {}", state);
  if (member_ids.size() != consumers.size())
    return fmt::format("the group has {} members for {} consumers", member_ids.size(), consumers.size());
  std::set<GroupPartition> subscribed, owned;
  for (const GroupConsumer& consumer : consumers) {
    const Membership* member = consumer.membership();
    if (!member || !member_ids.contains(member->claim().id)) return "a consumer is not a member";
    const MemberClaim& claim = member->claim();
    if (!member->is_reconciled()) return claim.id + " is still rebalancing";
    if (!group.ledger.is_proved(claim.holdings)) return claim.id + " cannot commit";
    subscribed.merge(group.partitions_of(member->subscription()));
    for (const auto& [partition, ownership] : claim.holdings) {
      if (!member->subscription().contains(partition.topic)) return claim.id + " owns an unsubscribed topic";
      if (!owned.insert(partition).second) return claim.id + " shares a partition";
    }
  }
  if (owned == subscribed) return "";
  return fmt::format("{} of {} partitions have an owner", owned.size(), subscribed.size());
}

}  // namespace moldau::sim
