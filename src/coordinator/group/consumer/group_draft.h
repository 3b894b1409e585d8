// GroupDraft: a consumer group as it will be once a plan's records are replayed. Each setter adds a record and applies it to the
// draft's copy of the group, so later steps of the plan see it. A plan that fails drops its draft, and nothing has changed.
//
// A setter invalidates pointers into group().
#pragma once
#include <string>
#include <vector>

#include "coordinator/common/shard_write.h"
#include "coordinator/group/consumer/consumer_group.h"

namespace moldau::consumer {

// Why the group epoch was increased, for the log.
struct RebalanceCause {
  std::string action;
  std::string member_id;                         // of the member that the action is about
  std::shared_ptr<const MemberMetadata> member;  // null: the action is a whole sentence
};

class GroupDraft {
 public:
  explicit GroupDraft(ConsumerGroup group) : group_(std::move(group)), state_before_(group_.state()) {}

  const ConsumerGroup& group() const { return group_; }
  std::vector<CoordinatorRecord>& records() { return records_; }
  const std::optional<RebalanceCause>& cause() const { return cause_; }  // of the first increase
  bool completes_rebalance() const;

  void set_epoch(int32_t epoch, int64_t metadata_hash);
  void increase_epoch(int64_t metadata_hash, RebalanceCause cause);
  void set_assignment_epoch(int32_t epoch, WallMs assigned_at);
  // Also removes the result of an expression that has no subscriber left.
  void set_metadata(std::string_view member_id, MemberMetadata metadata);
  void set_current(std::string_view member_id, CurrentAssignment current);
  void set_target(std::string_view member_id, Assignment target);
  void set_resolved(std::string_view regex, ResolvedRegex resolved);
  void remove_member(std::string_view member_id);
  // A static member continues under a new id, with its partitions, at epoch 0.
  void replace_member(std::string_view old_id, std::string_view new_id);

 private:
  void remove_member_records(std::string_view member_id);
  void remove_unused_regex(const std::string& regex);

  ConsumerGroup group_;
  std::vector<CoordinatorRecord> records_;
  State state_before_;
  std::optional<RebalanceCause> cause_;
};

}  // namespace moldau::consumer
