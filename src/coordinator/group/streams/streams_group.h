// StreamsGroup: the state of one streams group (KIP-1071). A copy is cheap, and shares the GroupMemory.
//
// Invariants
//   SG1  only apply_record() calls the setters
//   SG2  a task is active, or being revoked as active, on at most one member
//   SG3  a member gets no task of which another member of its process has a copy
// SG2 may be broken in the middle of a compacted log, so the setters do not rely on it.
//
// Owner: the shard's GroupMap.
#pragma once
#include <array>

#include "coordinator/group/common/group.h"
#include "coordinator/group/streams/streams_member.h"
#include "coordinator/group/streams/topic_layout.h"

namespace moldau::streams {

inline constexpr int32_t kFirstGroupEpoch = 1;

enum class State : uint8_t { kEmpty, kNotReady, kAssigning, kReconciling, kStable };
inline constexpr std::array<std::string_view, 5> kStateNames = {"Empty", "NotReady", "Assigning",
                                                                "Reconciling", "Stable"};

// The group epoch, and the inputs of the assignment as they were at that epoch.
struct GroupMetadata {
  int32_t epoch = kFirstGroupEpoch;
  int64_t topics_hash = 0;
  int32_t validated_topology_epoch = -1;  // -1: the topics do not fit the topology
  TextMap assignment_configs;
  // Kafka's plugin for topology descriptions needs these. They are only passed on.
  int32_t stored_description_epoch = -1, failed_description_epoch = -1;
  bool operator==(const GroupMetadata&) const = default;
};

struct CachedLayout {
  std::shared_ptr<const Topology> topology;
  uint64_t topics_version = 0;
  int64_t topics_hash = 0;
  Result<TopicLayout> layout;
};

// What no record has. The next coordinator starts without it.
struct GroupMemory {
  struct Reported {
    TaskOffsets offsets, end_offsets;
  };
  CachedLayout cached;
  std::optional<std::string> shutdown_requester;
  Instant initial_delay_ends{};
  std::map<std::string, Reported, std::less<>> reported;  // by member
};

class StreamsGroup final : public Group {
 public:
  explicit StreamsGroup(std::string id) : id_(std::move(id)) {}

  const std::string& id() const override { return id_; }
  Listing listing() const override {
    return {"streams", kStateNames[static_cast<size_t>(state())], "streams"};
  }
  size_t size() const override { return members_.size(); }
  void add_tombstones(std::vector<CoordinatorRecord>& records) const override;
  Result<CommitPermit> permit_commit(const Committer& committer) const override;
  ErrorCode check_offset_fetch(std::optional<std::string_view> member_id, int32_t epoch) const override;
  bool is_subscribed_to(std::string_view topic) const override {
    return size() > 0 && topology_ && topology_->reader_of(topic);
  }
  std::vector<std::string> list_subscriptions() const override {
    std::vector<std::string> names;
    if (!topology_) return names;
    topology_->required_topics().for_each([&](const std::string& name, int32_t /*count*/) {
      if (is_subscribed_to(name)) names.push_back(name);
    });
    return names;
  }
  std::optional<WallMs> unchanged_since(WallMs now) const override {
    return has_assignment_time() ? assigned_at_ : now;
  }
  std::optional<CoordinatorRecord> unchanged_since_record(WallMs now) const override;

  State state() const;  // visits each member
  const GroupMetadata& metadata() const { return metadata_; }
  const std::shared_ptr<const Topology>& topology() const {
    return topology_;
  }  // null if its record is missing
  int32_t assignment_epoch() const { return assignment_epoch_; }
  WallMs assigned_at() const { return assigned_at_; }  // 0: unknown
  const PersistentMap<std::string, Member>& members() const { return members_; }
  const Member* member(std::string_view id) const { return members_.find(id); }
  const Member* static_member(std::string_view instance_id) const;
  const Tasks& target(std::string_view member_id) const;
  // Whether another member's copy forbids this one (SG2, SG3).
  bool is_taken(const TaskId& task, Role role, const Member& by) const;
  // Changes when the endpoints or their partitions do. Clients only send it back, so it is a hash: unlike a counter, it means the
  // same to the next coordinator. 0 without endpoints.
  int32_t endpoints_epoch() const;
  GroupMemory& memory() const { return *memory_; }

  void set_metadata(GroupMetadata metadata) { metadata_ = std::move(metadata); }
  void set_topology(std::shared_ptr<const Topology> topology) { topology_ = std::move(topology); }
  void set_assignment_epoch(int32_t epoch, WallMs assigned_at);
  // Null is a tombstone.
  void set_member(std::string_view id, std::shared_ptr<const MemberMetadata> metadata);
  void set_current(std::string_view id, std::shared_ptr<const CurrentAssignment> current);
  void set_target(std::string_view id, std::shared_ptr<const Tasks> target);

 private:
  struct Holder {
    std::shared_ptr<const std::string> member;
    Role role;
  };

  bool has_assignment_time() const { return assignment_epoch_ >= metadata_.epoch && assigned_at_ != 0; }
  // Removes the member, also from the indexes. Returns a new one if there is none.
  Member take_member(std::string_view id);
  void put_member(const Member& member);

  std::string id_;
  GroupMetadata metadata_;
  std::shared_ptr<const Topology> topology_;
  int32_t assignment_epoch_ = kFirstGroupEpoch;
  WallMs assigned_at_ = 0;
  PersistentMap<std::string, Member> members_;
  PersistentMap<std::string, std::shared_ptr<const Tasks>> targets_;
  PersistentMap<std::string, std::string> by_instance_;
  PersistentMap<TaskId, std::vector<Holder>> holders_;  // of assigned tasks and of those being revoked
  uint64_t endpoints_hash_ = 0;                         // the sum over the members
  std::shared_ptr<GroupMemory> memory_ = std::make_shared<GroupMemory>();
};

}  // namespace moldau::streams
