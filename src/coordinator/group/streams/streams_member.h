// What the records of a streams group say about one member.
#pragma once
#include <memory>
#include <optional>

#include "coordinator/group/streams/tasks.h"

namespace moldau::streams {

inline constexpr int32_t kJoinEpoch = 0;
inline constexpr int32_t kLeaveEpoch = -1;
inline constexpr int32_t kStaticLeaveEpoch = -2;  // the member keeps its tasks until its session ends

using TextMap = std::map<std::string, std::string, std::less<>>;

// application.server, for interactive queries.
struct UserEndpoint {
  std::string host;
  uint16_t port = 0;
  bool operator==(const UserEndpoint&) const = default;
};

struct MemberMetadata {
  std::optional<std::string> instance_id, rack_id;
  std::string client_id, client_host;
  int32_t rebalance_timeout_ms = -1;
  int32_t topology_epoch = -1;
  std::string process_id;  // the members of a process are its threads, which share a state directory
  std::optional<UserEndpoint> endpoint;
  TextMap tags;
  bool operator==(const MemberMetadata&) const = default;
};

// The numbers are stored.
enum class MemberState : int8_t {
  kStable = 1,
  kUnrevokedTasks = 2,   // it has to give up tasks
  kUnreleasedTasks = 3,  // it waits for tasks that other members have to give up
  kUnknown = 127,        // of a later release
};

struct CurrentAssignment {
  int32_t epoch = kJoinEpoch;
  int32_t previous_epoch = kJoinEpoch;
  MemberState state = MemberState::kStable;
  // An active task that is being revoked may already be assigned as a standby task.
  Tasks assigned, revoking;

  bool has_reached(int32_t assignment_epoch) const {
    return state == MemberState::kStable && epoch == assignment_epoch;
  }
  bool operator==(const CurrentAssignment&) const = default;
};

// No pointer is null.
struct Member {
  std::shared_ptr<const std::string> id;
  std::shared_ptr<const MemberMetadata> metadata;
  std::shared_ptr<const CurrentAssignment> current;
};

}  // namespace moldau::streams
