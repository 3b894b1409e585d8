#include "coordinator/group/consumer/commit_permit.h"

#include "base/planted_bug.h"

namespace moldau::consumer {
namespace {

constexpr int16_t kFirstCommitWithMemberEpoch = 9;

ErrorCode wrong_epoch(const Member& member) {
  return member.metadata->classic ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
}

}  // namespace

Result<CommitPermit> permit_commit(const ConsumerGroup& group, const Committer& committer) {
  if (committer.epoch < 0 && group.size() == 0) return CommitPermit();
  if (committer.is_unnamed_producer()) return CommitPermit();
  const Member* member = group.member(committer.member_id);
  if (!member && is_planted(PlantedBug::kRemovedMemberCommits)) return CommitPermit();
  if (!member) return fail(ErrorCode::kUnknownMemberId);
  if (!committer.transactional && !member->metadata->classic &&
      committer.version < kFirstCommitWithMemberEpoch)
    return fail(ErrorCode::kUnsupportedVersion);
  if (committer.epoch == member->current->epoch) return CommitPermit();
  if (committer.epoch > member->current->epoch) return fail(wrong_epoch(*member));
  return CommitPermit(*member->current, committer.epoch, wrong_epoch(*member));
}

ErrorCode check_offset_fetch(const ConsumerGroup& group, std::optional<std::string_view> member_id,
                             int32_t epoch) {
  if (!member_id && epoch < 0) return ErrorCode::kNone;
  const Member* member = member_id ? group.member(*member_id) : nullptr;
  if (!member) return ErrorCode::kUnknownMemberId;
  return epoch == member->current->epoch ? ErrorCode::kNone : wrong_epoch(*member);
}

}  // namespace moldau::consumer
