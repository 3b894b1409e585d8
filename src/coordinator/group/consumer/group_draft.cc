#include "coordinator/group/consumer/group_draft.h"

#include <limits>
#include <utility>

#include "coordinator/group/consumer/consumer_records.h"

namespace moldau::consumer {

bool GroupDraft::completes_rebalance() const {
  const State state = group_.state();
  return (state == State::kStable || state == State::kEmpty) && (cause_ || state != state_before_);
}

void GroupDraft::set_epoch(int32_t epoch, int64_t metadata_hash) {
  records_.push_back(epoch_record(group_.id(), epoch, metadata_hash));
  group_.set_epoch(epoch, metadata_hash);
  if (!group_.has_partition_metadata_record()) return;
  records_.push_back(partition_metadata_tombstone(group_.id()));
  group_.set_partition_metadata_record(false);
}

void GroupDraft::increase_epoch(int64_t metadata_hash, RebalanceCause cause) {
  if (group_.epoch() ==
      std::numeric_limits<int32_t>::max()) {  // a negative epoch would tell members to leave
    set_epoch(ConsumerGroup::kFirstEpoch, metadata_hash);
    set_assignment_epoch(0, 0);
  } else {
    set_epoch(group_.epoch() + 1, metadata_hash);
  }
  if (!cause_) cause_ = std::move(cause);
}

void GroupDraft::set_assignment_epoch(int32_t epoch, WallMs assigned_at) {
  records_.push_back(assignment_epoch_record(group_.id(), epoch, assigned_at));
  group_.set_assignment_epoch(epoch, assigned_at);
}

void GroupDraft::set_metadata(std::string_view member_id, MemberMetadata metadata) {
  const Member* before = group_.member(member_id);
  const std::string regex = before ? before->metadata->regex : "";
  records_.push_back(metadata_record(group_.id(), member_id, &metadata));
  group_.set_metadata(member_id, std::make_shared<const MemberMetadata>(std::move(metadata)));
  remove_unused_regex(regex);
}

void GroupDraft::set_current(std::string_view member_id, CurrentAssignment current) {
  records_.push_back(current_record(group_.id(), member_id, &current));
  group_.set_current(member_id, std::make_shared<const CurrentAssignment>(std::move(current)));
}

void GroupDraft::set_target(std::string_view member_id, Assignment target) {
  records_.push_back(target_record(group_.id(), member_id, &target));
  group_.set_target(member_id, std::make_shared<const Assignment>(std::move(target)));
}

void GroupDraft::set_resolved(std::string_view regex, ResolvedRegex resolved) {
  records_.push_back(regex_record(group_.id(), regex, &resolved));
  group_.set_resolved(regex, std::make_shared<const ResolvedRegex>(std::move(resolved)));
}

void GroupDraft::remove_member(std::string_view member_id) {
  const std::string regex = group_.member(member_id)->metadata->regex;
  remove_member_records(member_id);
  remove_unused_regex(regex);
}

void GroupDraft::replace_member(std::string_view old_id, std::string_view new_id) {
  const Member old = *group_.member(old_id);
  Assignment target = group_.target(old_id);
  remove_member_records(old_id);
  CurrentAssignment current = *old.current;
  current.epoch = current.previous_epoch = kJoinEpoch;
  set_metadata(new_id, *old.metadata);
  set_target(new_id, std::move(target));
  set_current(new_id, std::move(current));
}

// Kafka fails to load these tombstones in any other order.
void GroupDraft::remove_member_records(std::string_view member_id) {
  records_.push_back(current_record(group_.id(), member_id, nullptr));
  records_.push_back(target_record(group_.id(), member_id, nullptr));
  records_.push_back(metadata_record(group_.id(), member_id, nullptr));
  group_.set_target(member_id, nullptr);
  group_.set_metadata(member_id, nullptr);
}

void GroupDraft::remove_unused_regex(const std::string& regex) {
  if (!group_.resolved(regex) || group_.regex_subscribers(regex) > 0) return;
  records_.push_back(regex_record(group_.id(), regex, nullptr));
  group_.set_resolved(regex, nullptr);
}

}  // namespace moldau::consumer
