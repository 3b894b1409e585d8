// GroupEvent: a line for the broker's log about a group. The shard is pure, so it returns these among its effects.
// Text that a client chose is quoted and shortened, which bounds the length of a line.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace moldau {

class ClassicGroup;
struct ClassicMember;
struct GroupClient;
namespace consumer {
class ConsumerGroup;
struct RebalanceCause;
}  // namespace consumer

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
// `member "M" (client "C" at HOST) ACTION`, followed by the reason that the client sent (KIP-800).
std::string member_cause(const ClassicMember& member, std::string_view action,
                         std::optional<std::string_view> client_reason = std::nullopt);
// The same for `count` members, of which only the first is named.
std::string members_cause(const ClassicMember& first, size_t count, std::string_view action,
                          std::optional<std::string_view> client_reason = std::nullopt);
std::string cause_text(const consumer::RebalanceCause& cause);

// ---- events

GroupEvent rebalance_started(const ClassicGroup& group, std::string_view cause);
GroupEvent rebalance_completed(const ClassicGroup& group);  // the group is Stable or Empty
GroupEvent rebalance_started(const consumer::ConsumerGroup& group, const consumer::RebalanceCause& cause);
GroupEvent rebalance_completed(const consumer::ConsumerGroup& group, std::string_view assignor);
GroupEvent group_converted(std::string_view group, std::string_view protocol, size_t members);
GroupEvent members_removed(const ClassicGroup& group, std::string_view cause);
GroupEvent group_deleted(std::string_view group, size_t offsets, const GroupClient& client);
GroupEvent offsets_deleted(std::string_view group, size_t offsets, const GroupClient& client);
GroupEvent offsets_of_deleted_topics_removed(std::string_view group, size_t offsets);
GroupEvent offsets_expired(std::string_view group, size_t offsets, bool group_removed);

}  // namespace moldau
