// Which offsets a member of a consumer group may commit and fetch.
#pragma once
#include <optional>
#include <string_view>

#include "base/result.h"
#include "coordinator/group/consumer/consumer_group.h"

namespace moldau::consumer {

// The sender of a commit, for a group of either kind.
struct Committer {
  std::string_view group_id;
  std::string_view member_id;
  std::optional<std::string_view> instance_id;
  int32_t epoch = -1;   // the generation or the member epoch
  int16_t version = 0;  // of OffsetCommit
  bool transactional = false;

  // A producer from before KIP-447 does not say whose offsets it commits.
  bool is_unnamed_producer() const {
    return transactional && epoch == -1 && member_id.empty() && !instance_id;
  }
};

// The partitions that a committer may commit offsets for. Valid until the group changes.
class CommitPermit {
 public:
  CommitPermit() = default;  // all partitions
  // A member that sends an older epoch may commit the partitions that it has owned since then (KIP-1251).
  CommitPermit(const CurrentAssignment& member, int32_t epoch, ErrorCode refusal)
      : member_(&member), epoch_(epoch), refusal_(refusal) {}

  // An error fails the whole request.
  ErrorCode check(const TopicPartition& partition) const {
    if (!member_) return ErrorCode::kNone;
    const OwnedPartition* owned = member_->owned(partition);
    return owned && owned->epoch <= epoch_ ? ErrorCode::kNone : refusal_;
  }

 private:
  const CurrentAssignment* member_ = nullptr;
  int32_t epoch_ = 0;
  ErrorCode refusal_ = ErrorCode::kNone;
};

// Errors: UNKNOWN_MEMBER_ID, UNSUPPORTED_VERSION, and STALE_MEMBER_EPOCH or, for a classic member, ILLEGAL_GENERATION.
Result<CommitPermit> permit_commit(const ConsumerGroup& group, const Committer& committer);

// Administrators send neither a member id nor an epoch.
ErrorCode check_offset_fetch(const ConsumerGroup& group, std::optional<std::string_view> member_id,
                             int32_t epoch);

}  // namespace moldau::consumer
