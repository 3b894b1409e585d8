// ConsumerGroup: what the records of one consumer group (KIP-848) say, with indexes over its members. It is a value whose copies
// share their parts, so a plan can change a copy at the cost of the change (group_draft.h).
//
// The setters accept any order, because compaction removes records from the middle of the log.
//
// Invariants
//   NG1  each index counts exactly the members, and the resolved expressions, that the group has
#pragma once
#include <string>
#include <string_view>

#include "base/persistent_map.h"
#include "base/time.h"
#include "coordinator/group/common/group.h"
#include "coordinator/group/consumer/consumer_member.h"

namespace moldau::consumer {

// Positive counts by key.
template <class Key>
class Counts {
 public:
  void add(const Key& key, int32_t by) {
    const int32_t count = of(key) + by;
    if (count > 0)
      counts_.set(key, count);
    else
      counts_.erase(key);
  }
  template <class K>
  int32_t of(const K& key) const {
    const int32_t* count = counts_.find(key);
    return count ? *count : 0;
  }
  const PersistentMap<Key, int32_t>& all() const { return counts_; }

 private:
  PersistentMap<Key, int32_t> counts_;
};

enum class State : uint8_t { kEmpty, kAssigning, kReconciling, kStable };
std::string_view name_of(State state);  // as Kafka shows it

struct ResolvedRegex {
  TopicNames topics;
  int64_t version = 0;  // the offset of the metadata image that was searched
  WallMs timestamp = 0;
};

class ConsumerGroup final : public Group {
 public:
  template <class Value>
  using Shared = PersistentMap<std::string, std::shared_ptr<const Value>>;
  static constexpr int32_t kFirstEpoch = 1;

  explicit ConsumerGroup(std::string id) : id_(std::move(id)) {}

  const std::string& id() const override { return id_; }
  Listing listing() const override { return {"consumer", name_of(state()), "consumer"}; }
  void add_tombstones(std::vector<CoordinatorRecord>& records) const override;
  Result<CommitPermit> permit_commit(const Committer& committer) const override;
  ErrorCode check_offset_fetch(std::optional<std::string_view> member_id, int32_t epoch) const override;
  bool is_subscribed_to(std::string_view topic) const override { return topics_.of(topic) > 0; }
  std::vector<std::string> list_subscriptions() const override {
    std::vector<std::string> names;
    topics_.all().for_each([&](const std::string& name, int32_t /*members*/) { names.push_back(name); });
    return names;
  }
  std::optional<WallMs> unchanged_since(WallMs now) const override;
  std::optional<CoordinatorRecord> unchanged_since_record(WallMs now) const override;

  State state() const;
  int32_t epoch() const { return epoch_; }
  int64_t metadata_hash() const { return metadata_hash_; }
  int32_t assignment_epoch() const { return assignment_epoch_; }
  WallMs assigned_at() const { return assigned_at_; }  // 0: unknown
  bool has_partition_metadata_record() const { return has_partition_metadata_record_; }

  const PersistentMap<std::string, Member>& members() const { return members_; }
  size_t size() const override { return members_.size(); }
  const Member* member(std::string_view id) const { return members_.find(id); }
  // The id of the static member; null if there is none.
  const std::string* static_member(std::string_view instance_id) const {
    return instances_.find(instance_id);
  }
  const Shared<Assignment>& targets() const { return targets_; }
  const Assignment& target(std::string_view member_id) const;
  const Shared<ResolvedRegex>& resolved_regexes() const { return resolved_; }
  const ResolvedRegex* resolved(std::string_view regex) const;

  // ---- indexes
  bool is_owned(const TopicPartition& partition) const { return owners_.of(partition) > 0; }
  const PersistentMap<std::string, int32_t>& subscribed_topics() const { return topics_.all(); }
  bool subscribes(const MemberMetadata& member, std::string_view topic) const;
  int32_t regex_subscribers(std::string_view regex) const { return regexes_.of(regex); }
  size_t classic_members() const { return classic_members_; }
  bool all_classic_members_support(std::string_view protocol) const;
  // The assignor that most members ask for; empty if none asks for one.
  std::string preferred_assignor() const;

  // ---- one for each record. Null is a tombstone.
  void set_epoch(int32_t epoch, int64_t metadata_hash);
  void set_assignment_epoch(int32_t epoch, WallMs assigned_at);
  void set_partition_metadata_record(bool exists) { has_partition_metadata_record_ = exists; }
  void set_metadata(std::string_view member_id, std::shared_ptr<const MemberMetadata> metadata);
  void set_current(std::string_view member_id, std::shared_ptr<const CurrentAssignment> current);
  void set_target(std::string_view member_id, std::shared_ptr<const Assignment> target);
  void set_resolved(std::string_view regex, std::shared_ptr<const ResolvedRegex> resolved);

 private:
  bool has_assignment_time() const { return assignment_epoch_ >= epoch_ && assigned_at_ != 0; }
  Member existing_or_new(const std::string& member_id);
  void index_metadata(const std::string& member_id, const MemberMetadata& metadata, int32_t by);
  void index_current(const CurrentAssignment& before, const CurrentAssignment& after);

  std::string id_;
  int32_t epoch_ = kFirstEpoch;
  int64_t metadata_hash_ = 0;
  int32_t assignment_epoch_ = kFirstEpoch;
  WallMs assigned_at_ = 0;
  bool has_partition_metadata_record_ = false;  // Kafka 4.0 wrote it in place of the hash
  PersistentMap<std::string, Member> members_;
  Shared<Assignment> targets_;
  Shared<ResolvedRegex> resolved_;

  PersistentMap<std::string, std::string> instances_;
  Counts<TopicPartition> owners_;   // more than one only in the middle of a compacted log
  Counts<int32_t> stable_members_;  // by member epoch
  Counts<std::string> topics_;
  Counts<std::string> regexes_;
  Counts<std::string> assignors_;
  Counts<std::string> classic_protocols_;
  size_t classic_members_ = 0;
};

}  // namespace moldau::consumer
