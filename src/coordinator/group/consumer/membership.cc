#include "coordinator/group/consumer/membership.h"

#include <fmt/format.h>

#include <utility>

#include "coordinator/group/consumer/rebalance.h"

namespace moldau::consumer {

// The messages do not repeat ids: with them, a message could exceed the length of a protocol string.
Result<const Member*> find_member(const ConsumerGroup& group, std::string_view member_id,
                                  InstanceId instance_id) {
  if (instance_id) {
    const std::string* holder = group.static_member(*instance_id);
    if (!holder) return fail(ErrorCode::kUnknownMemberId, "The group has no member with this instance id.");
    if (*holder != member_id)
      return fail(ErrorCode::kFencedInstanceId, "Another member has joined with this instance id.");
  }
  if (const Member* member = group.member(member_id)) return member;
  return fail(ErrorCode::kUnknownMemberId, "The group has no member with this id.");
}

Status check_capacity(const ConsumerGroup& group, const Options& options, std::string_view member_id,
                      InstanceId instance_id) {
  if (std::cmp_less(group.size(), options.max_size) || group.member(member_id) ||
      (instance_id && group.static_member(*instance_id)))
    return {};
  return fail(
      ErrorCode::kGroupMaxSizeReached,
      fmt::format("The consumer group has reached its maximum capacity of {} members.", options.max_size));
}

void replace_static_member(GroupDraft& draft, MemberTimers& timers, std::string_view member_id,
                           InstanceId instance_id) {
  const std::string* holder = instance_id ? draft.group().static_member(*instance_id) : nullptr;
  if (!holder) return;
  const std::string old_id = *holder;
  timers.cancel(kRebalanceTimers, draft.group().id(), old_id);
  draft.replace_member(old_id, member_id);
}

Result<bool> update_member(GroupDraft& draft, ClusterView& cluster, std::string_view member_id,
                           MemberMetadata metadata) {
  const ConsumerGroup& group = draft.group();
  const bool is_new = !group.member(member_id);
  const auto before = is_new ? Member().metadata : group.member(member_id)->metadata;
  const bool topics_changed = metadata.topics != before->topics;
  const bool regex_changed = metadata.regex != before->regex;
  if (regex_changed && !metadata.regex.empty() && group.regex_subscribers(metadata.regex) == 0)
    TRY(check_regex(metadata.regex));
  // An expression without a result increases the epoch when it gets one.
  const bool regex_is_known = metadata.regex.empty() || group.resolved(metadata.regex);
  const assignor::NamedAssignor* assignor_before = &cluster.assignor_of(group);
  if (is_new || metadata != *before) draft.set_metadata(member_id, std::move(metadata));

  const bool subscription_counts = topics_changed || (regex_changed && regex_is_known);
  if (subscription_counts || assignor_before != &cluster.assignor_of(group)) {
    const std::string_view action = is_new                ? "joined"
                                    : subscription_counts ? "changed its subscription"
                                                          : "changed the assignor";
    draft.increase_epoch(cluster.metadata_hash(group),
                         {std::string(action), std::string(member_id), group.member(member_id)->metadata});
  } else {
    refresh_metadata(draft, cluster);
  }
  return topics_changed || regex_changed;
}

}  // namespace moldau::consumer
