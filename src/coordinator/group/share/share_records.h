// The records of share groups in __consumer_offsets, types 10 to 15. A plan writes them through a Draft, in the order that
// Kafka's replay requires. The replay here accepts any order, because compaction may have removed any earlier record.
#pragma once
#include "coordinator/group/common/effects.h"
#include "coordinator/group/common/group_map.h"
#include "coordinator/group/share/share_group.h"
#include "metadata/cluster_image.h"

namespace moldau::share_group {

std::vector<protocol::GroupRecordType> record_types();
Status replay_record(GroupMap& groups, protocol::GroupRecordType type, Bytes key, std::optional<Bytes> value);

// A copy of a group that replays each record as it is planned. Unchanged members, targets and state write no record.
class Draft {
 public:
  explicit Draft(ShareGroup group) : group_(std::move(group)) {}
  // Fails with GROUP_ID_NOT_FOUND.
  static Result<Draft> of_existing(const GroupMap& groups, std::string_view id);
  static Result<Draft> of_existing_or_new(const GroupMap& groups, std::string_view id);

  const ShareGroup& group() const { return group_; }
  bool changed() const { return !records_.empty(); }

  void increase_epoch(int64_t metadata_hash, const std::string& cause);
  void set_epoch(int32_t epoch, int64_t metadata_hash);
  void set_assignment_epoch(int32_t epoch, WallMs assigned_at);
  void set_subscription(std::string_view member, const Subscription& subscription);
  void set_current(std::string_view member, const CurrentAssignment& current);
  void set_target(std::string_view member, const Assignment& target);
  void remove_member(std::string_view member);
  // Leaves out the topics that `image` does not have: the share coordinators delete their state by themselves.
  void set_state(StatePartitions state, const ClusterImage& image);
  void add_event(GroupEvent event) { events_.push_back(std::move(event)); }

  // One atomic batch.
  Effects take_effects();

 private:
  template <class Key, class Value>
  void write(const Key& key, const Value* value);

  ShareGroup group_;
  std::vector<CoordinatorRecord> records_;
  std::vector<GroupEvent> events_;
};

}  // namespace moldau::share_group
