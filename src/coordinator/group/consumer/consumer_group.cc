#include "coordinator/group/consumer/consumer_group.h"

#include <utility>

#include "base/planted_bug.h"
#include "coordinator/group/consumer/consumer_records.h"

namespace moldau::consumer {
namespace {

constexpr int16_t kFirstCommitWithMemberEpoch = 9;

ErrorCode wrong_epoch(const Member& member) {
  return member.metadata->classic ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
}

// Counts the values of `after` that `before` lacks, and the reverse. Both are sorted.
template <class Key>
void count_difference(Counts<Key>& counts, const std::vector<Key>& before, const std::vector<Key>& after) {
  for (const Key& key : before)
    if (!std::ranges::binary_search(after, key)) counts.add(key, -1);
  for (const Key& key : after)
    if (!std::ranges::binary_search(before, key)) counts.add(key, 1);
}

}  // namespace

std::string_view name_of(State state) {
  switch (state) {
    case State::kEmpty: return "Empty";
    case State::kAssigning: return "Assigning";
    case State::kReconciling: return "Reconciling";
    case State::kStable: return "Stable";
  }
  return "Unknown";
}

State ConsumerGroup::state() const {
  if (members_.empty()) return State::kEmpty;
  if (epoch_ > assignment_epoch_) return State::kAssigning;
  return std::cmp_equal(stable_members_.of(assignment_epoch_), size()) ? State::kStable : State::kReconciling;
}

const Assignment& ConsumerGroup::target(std::string_view member_id) const {
  static const Assignment kNone;
  const auto* found = targets_.find(member_id);
  return found ? **found : kNone;
}

const ResolvedRegex* ConsumerGroup::resolved(std::string_view regex) const {
  const auto* found = resolved_.find(regex);
  return found ? found->get() : nullptr;
}

bool ConsumerGroup::subscribes(const MemberMetadata& member, std::string_view topic) const {
  if (std::ranges::binary_search(member.topics, topic, std::less<>())) return true;
  const ResolvedRegex* matches = resolved(member.regex);
  return matches && std::ranges::binary_search(matches->topics, topic, std::less<>());
}

bool ConsumerGroup::all_classic_members_support(std::string_view protocol) const {
  return std::cmp_equal(classic_protocols_.of(protocol), classic_members_);
}

std::string ConsumerGroup::preferred_assignor() const {
  std::string preferred;
  int32_t most = 0;
  assignors_.all().for_each([&](const std::string& name, int32_t count) {
    if (count < most) return;
    preferred = name;
    most = count;
  });
  return preferred;
}

void ConsumerGroup::add_tombstones(std::vector<CoordinatorRecord>& records) const {
  consumer::add_tombstones(*this, records);
}

Result<CommitPermit> ConsumerGroup::permit_commit(const Committer& committer) const {
  if (committer.epoch < 0 && size() == 0) return CommitPermit();
  // A producer from before KIP-447 does not say whose offsets it commits.
  if (committer.transactional && committer.epoch == -1 && committer.member_id.empty() &&
      !committer.instance_id)
    return CommitPermit();
  const Member* member = members_.find(committer.member_id);
  if (!member && is_planted(PlantedBug::kRemovedMemberCommits)) return CommitPermit();
  if (!member) return fail(ErrorCode::kUnknownMemberId);
  if (!committer.transactional && !member->metadata->classic &&
      committer.version < kFirstCommitWithMemberEpoch)
    return fail(ErrorCode::kUnsupportedVersion);
  if (committer.epoch == member->current->epoch) return CommitPermit();
  if (committer.epoch > member->current->epoch) return fail(wrong_epoch(*member));
  // A member that sends an older epoch may commit the partitions that it has owned since then (KIP-1251).
  return [member, epoch = committer.epoch](std::string_view /*topic*/, const TopicPartition& partition) {
    const OwnedPartition* owned = member->current->owned(partition);
    return owned && owned->epoch <= epoch ? ErrorCode::kNone : wrong_epoch(*member);
  };
}

// Administrators send neither a member id nor an epoch.
ErrorCode ConsumerGroup::check_offset_fetch(std::optional<std::string_view> member_id, int32_t epoch) const {
  if (!member_id && epoch < 0) return ErrorCode::kNone;
  const Member* member = member_id ? members_.find(*member_id) : nullptr;
  if (!member) return ErrorCode::kUnknownMemberId;
  return epoch == member->current->epoch ? ErrorCode::kNone : wrong_epoch(*member);
}

std::optional<WallMs> ConsumerGroup::unchanged_since(WallMs now) const {
  bool settled = has_assignment_time();
  members().for_each([&](const std::string& /*id*/, const Member& member) {
    if (!member.metadata->regex.empty() && !resolved(member.metadata->regex)) settled = false;
  });
  return settled ? assigned_at() : now;
}

// An empty group stores `now` as the time of its empty assignment.
std::optional<CoordinatorRecord> ConsumerGroup::unchanged_since_record(WallMs now) const {
  if (size() > 0 || has_assignment_time()) return std::nullopt;
  return assignment_epoch_record(id(), epoch(), now);
}

void ConsumerGroup::set_epoch(int32_t epoch, int64_t metadata_hash) {
  epoch_ = epoch;
  metadata_hash_ = metadata_hash;
}

void ConsumerGroup::set_assignment_epoch(int32_t epoch, WallMs assigned_at) {
  assignment_epoch_ = epoch;
  assigned_at_ = assigned_at;
}

Member ConsumerGroup::existing_or_new(const std::string& member_id) {
  if (const Member* existing = member(member_id)) return *existing;
  Member added;
  stable_members_.add(added.current->epoch, 1);
  return added;
}

void ConsumerGroup::set_metadata(std::string_view member_id, std::shared_ptr<const MemberMetadata> metadata) {
  if (!metadata && !member(member_id)) return;
  const std::string id(member_id);
  Member changed = existing_or_new(id);
  index_metadata(id, *changed.metadata, -1);
  if (!metadata) {
    count_difference(topics_, changed.metadata->topics, {});
    index_current(*changed.current, {.state = MemberState::kUnknown});
    members_.erase(id);
    return;
  }
  index_metadata(id, *metadata, 1);
  count_difference(topics_, changed.metadata->topics, metadata->topics);
  changed.metadata = std::move(metadata);
  members_.set(id, std::move(changed));
}

void ConsumerGroup::set_current(std::string_view member_id,
                                std::shared_ptr<const CurrentAssignment> current) {
  if (!current && !member(member_id)) return;
  if (!current) current = std::make_shared<CurrentAssignment>(CurrentAssignment{.epoch = kLeaveEpoch});
  const std::string id(member_id);
  Member changed = existing_or_new(id);
  index_current(*changed.current, *current);
  changed.current = std::move(current);
  members_.set(id, std::move(changed));
}

void ConsumerGroup::set_target(std::string_view member_id, std::shared_ptr<const Assignment> target) {
  if (target)
    targets_.set(std::string(member_id), std::move(target));
  else
    targets_.erase(member_id);
}

void ConsumerGroup::set_resolved(std::string_view regex, std::shared_ptr<const ResolvedRegex> resolved) {
  const TopicNames none;
  const ResolvedRegex* before = this->resolved(regex);
  count_difference(topics_, before ? before->topics : none, resolved ? resolved->topics : none);
  if (resolved)
    resolved_.set(std::string(regex), std::move(resolved));
  else
    resolved_.erase(regex);
}

void ConsumerGroup::index_metadata(const std::string& member_id, const MemberMetadata& metadata, int32_t by) {
  if (metadata.instance_id) {
    const std::string* holder = static_member(*metadata.instance_id);
    if (by > 0)
      instances_.set(*metadata.instance_id, member_id);
    else if (holder && *holder == member_id)
      instances_.erase(*metadata.instance_id);
  }
  if (!metadata.regex.empty()) regexes_.add(metadata.regex, by);
  if (metadata.assignor) assignors_.add(*metadata.assignor, by);
  if (!metadata.classic) return;
  classic_members_ += static_cast<size_t>(by);
  for (const auto& protocol : metadata.classic->protocols) classic_protocols_.add(protocol.name, by);
}

void ConsumerGroup::index_current(const CurrentAssignment& before, const CurrentAssignment& after) {
  if (before.state == MemberState::kStable) stable_members_.add(before.epoch, -1);
  if (after.state == MemberState::kStable) stable_members_.add(after.epoch, 1);
  count_difference(owners_, without_epochs(before.assigned), without_epochs(after.assigned));
  count_difference(owners_, without_epochs(before.revoking), without_epochs(after.revoking));
}

}  // namespace moldau::consumer
