// GroupEvent: a line for the broker's log about a group. The shard is pure, so it returns these among its effects.
// Text that a client chose is quoted and shortened, which bounds the length of a line.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "coordinator/group/common/group.h"

namespace moldau {

struct GroupEvent {
  // Each kind has its own rate limit, so that a storm of rebalances hides no deletion.
  enum class Kind : uint8_t { kRebalanceStarted, kRebalanceCompleted, kMembersRemoved, kDeleted, kExpired };
  struct Rebalance {
    int32_t epoch;  // the generation or group epoch that it leads to
    std::string cause;
  };
  Kind kind;
  std::string text;
  // For RebalanceHistory: the id of a group that starts a rebalance or may be removed.
  std::optional<std::string> group = std::nullopt;
  std::optional<Rebalance> rebalance = std::nullopt;
};

// ---- causes of a rebalance

// `action`, followed by the reason that the client sent (KIP-800), if any.
std::string with_client_reason(std::string action, std::optional<std::string_view> client_reason);
// `member "M" (client "C" at HOST) ACTION`. Only the first of `count` members is named.
std::string member_action(std::string_view id, std::string_view client_id, std::string_view host,
                          std::string_view action, size_t count = 1);

// ---- events

GroupEvent classic_rebalance_started(const Group& group, int32_t generation, std::string_view cause);
GroupEvent classic_rebalance_completed(const Group& group, int32_t generation, std::string_view protocol,
                                       std::string_view leader);
GroupEvent rebalance_started(const Group& group, int32_t epoch, const std::string& cause);
GroupEvent rebalance_completed(const Group& group, int32_t epoch, std::string_view assignor);
GroupEvent group_converted(std::string_view group, std::string_view protocol, size_t members);
GroupEvent members_removed(const Group& group, int32_t generation, std::string_view cause);
GroupEvent group_deleted(std::string_view group, size_t offsets, const GroupClient& client);
GroupEvent offsets_deleted(std::string_view group, size_t offsets, const GroupClient& client);
GroupEvent offsets_of_deleted_topics_removed(std::string_view group, size_t offsets);
GroupEvent offsets_expired(std::string_view group, size_t offsets, bool group_removed);

}  // namespace moldau
