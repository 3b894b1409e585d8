// A member of a consumer group. Its two parts are the values of two records, and are never changed in place.
#pragma once
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/group/assignor/assignor.h"
#include "coordinator/group/classic/classic_group.h"
#include "coordinator/group/membership/member_fields.h"

namespace moldau::consumer {

using assignor::Assignment;
using membership::by_topic;
using membership::flattened;
using membership::sort_unique;
using membership::topic_names;
using membership::TopicNames;

inline constexpr int32_t kJoinEpoch = 0;
inline constexpr int32_t kLeaveEpoch = -1;
inline constexpr int32_t kStaticLeaveEpoch = -2;  // the member keeps its partitions until its session ends

// What a member that uses JoinGroup and SyncGroup has in addition.
struct ClassicMetadata {
  int32_t session_timeout_ms = 0;
  std::vector<ClassicProtocol> protocols;  // not empty, each name once, in the member's order of preference
  bool operator==(const ClassicMetadata&) const = default;
};

struct MemberMetadata {
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  TopicNames topics;
  std::string regex;  // empty: none
  int32_t rebalance_timeout_ms = -1;
  std::optional<std::string> assignor;
  std::optional<ClassicMetadata> classic;
  bool operator==(const MemberMetadata&) const = default;
};

// The numbers are those of the record.
enum class MemberState : int8_t {
  kStable = 0,
  kUnrevokedPartitions = 1,   // it has to give up partitions before it gets the next epoch
  kUnreleasedPartitions = 2,  // it waits for partitions that other members still own
  kUnknown = 127,             // written by a later release
};

struct OwnedPartition {
  TopicPartition id;
  int32_t epoch = 0;  // the member epoch at which it was assigned (KIP-1251)
  auto operator<=>(const OwnedPartition&) const = default;
};
using OwnedPartitions = std::vector<OwnedPartition>;  // sorted, each partition once

inline const OwnedPartition* find_partition(const OwnedPartitions& partitions, const TopicPartition& id) {
  const auto at = std::ranges::lower_bound(partitions, id, {}, &OwnedPartition::id);
  return at != partitions.end() && at->id == id ? &*at : nullptr;
}

inline Assignment without_epochs(const OwnedPartitions& partitions) {
  Assignment out;
  out.reserve(partitions.size());
  for (const OwnedPartition& partition : partitions) out.push_back(partition.id);
  return out;
}

struct CurrentAssignment {
  int32_t epoch = 0;
  int32_t previous_epoch = -1;
  MemberState state = MemberState::kStable;
  OwnedPartitions assigned;
  OwnedPartitions revoking;  // the member owns these until it reports that it has given them up
  bool operator==(const CurrentAssignment&) const = default;

  // Null if the member does not own it.
  const OwnedPartition* owned(const TopicPartition& id) const {
    const OwnedPartition* found = find_partition(assigned, id);
    return found ? found : find_partition(revoking, id);
  }
  Assignment all_owned() const {
    Assignment out = without_epochs(assigned);
    for (const OwnedPartition& partition : revoking) out.push_back(partition.id);
    sort_unique(out);
    return out;
  }
};

struct Member {
  std::shared_ptr<const MemberMetadata> metadata = std::make_shared<MemberMetadata>();
  std::shared_ptr<const CurrentAssignment> current = std::make_shared<CurrentAssignment>();
};

}  // namespace moldau::consumer
