// ShareGroup: a share group (KIP-932) as its records describe it. A copy is cheap, because the large parts are shared.
// Its progress is not here: the share coordinators store that for each partition.
#pragma once
#include "base/persistent_map.h"
#include "coordinator/group/common/group.h"
#include "coordinator/group/membership/member_fields.h"

namespace moldau::share_group {

using membership::Assignment;

inline constexpr int32_t kJoinEpoch = 0;
inline constexpr int32_t kLeaveEpoch = -1;
inline constexpr int32_t kFirstEpoch = 1;

struct Subscription {
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  membership::TopicNames topics;
  bool operator==(const Subscription&) const = default;
};

struct CurrentAssignment {
  int32_t epoch = 0;
  int32_t previous_epoch = -1;
  Assignment partitions;
  bool operator==(const CurrentAssignment&) const = default;
};

struct Member {
  std::shared_ptr<const Subscription> subscription = std::make_shared<Subscription>();
  std::shared_ptr<const CurrentAssignment> current = std::make_shared<CurrentAssignment>();
};

// The partitions for which the share coordinators have state, or may have it.
struct StatePartitions {
  Assignment initializing;
  Assignment initialized;
  std::vector<Uuid> deleting;  // sorted, each topic once
  bool empty() const { return initializing.empty() && initialized.empty() && deleting.empty(); }
  bool is_settled() const { return initializing.empty() && deleting.empty(); }
  bool operator==(const StatePartitions&) const = default;
};

inline bool has_topic(const Assignment& partitions, const Uuid& topic) {
  return std::ranges::binary_search(partitions, topic, {}, &TopicPartition::topic_id);
}

class ShareGroup final : public Group {
 public:
  explicit ShareGroup(std::string_view id) : id_(id) {}

  const std::string& id() const override { return id_; }
  Listing listing() const override { return {"share", is_empty() ? "Empty" : "Stable", "share"}; }
  size_t size() const override { return members.size(); }
  bool expires() const override { return false; }
  bool has_remote_state() const override { return !state->empty(); }
  void add_tombstones(std::vector<CoordinatorRecord>& records) const override;
  Result<CommitPermit> permit_commit(const Committer& /*committer*/) const override {
    return fail(ErrorCode::kGroupIdNotFound);
  }
  ErrorCode check_offset_delete() const override { return ErrorCode::kGroupIdNotFound; }
  bool is_subscribed_to(std::string_view topic) const override { return subscribers.contains(topic); }
  std::optional<WallMs> unchanged_since(WallMs /*now*/) const override { return std::nullopt; }

  // ---- stored: only the replay of records changes these
  int32_t epoch = kFirstEpoch;
  int64_t metadata_hash = 0;
  int32_t assignment_epoch = kFirstEpoch;
  WallMs assigned_at = 0;
  PersistentMap<std::string, Member> members;
  PersistentMap<std::string, int32_t> subscribers;  // by topic name
  PersistentMap<std::string, std::shared_ptr<const Assignment>> targets;
  std::shared_ptr<const StatePartitions> state = std::make_shared<StatePartitions>();
  bool has_state_record = false;

  // ---- in memory only
  uint64_t checked_topics = 0;   // the version of the cluster's topics that needed no change of the group
  int32_t used_state_epoch = 0;  // the highest that a share coordinator may have received
  int32_t retry_ms = 0;          // the last pause after a failed change of state
  // Subscribed topics that were deleted with their state, until a topic of that name is initialized. The values are unused.
  PersistentMap<std::string, bool> deleted_topics;

 private:
  std::string id_;
};

}  // namespace moldau::share_group
