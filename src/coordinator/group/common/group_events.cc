#include "coordinator/group/common/group_events.h"

#include <fmt/format.h>

#include <limits>

namespace moldau {
namespace {

constexpr size_t kMaxClientTextBytes = 255;  // Java clients shorten their reasons to this length

// The logger escapes control characters.
std::string in_quotes(std::string_view text) {
  // A UTF-8 character has up to three continuation bytes, and is not split.
  size_t end = kMaxClientTextBytes;
  while (end < text.size() && end > kMaxClientTextBytes - 3 && (text[end] & 0xc0) == 0x80) --end;
  std::string out = "\"";
  for (const char c : text.substr(0, end)) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + (text.size() > kMaxClientTextBytes ? "\"..." : "\"");
}

std::string counted(size_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string client_text(std::string_view id, std::string_view host) {
  if (host.starts_with('/')) host.remove_prefix(1);
  return fmt::format("client {} at {}", in_quotes(id), host.substr(0, kMaxClientTextBytes));
}

}  // namespace

std::string with_client_reason(std::string action, std::optional<std::string_view> client_reason) {
  if (client_reason && !client_reason->empty()) action += "; client reason: " + in_quotes(*client_reason);
  return action;
}

std::string member_action(std::string_view id, std::string_view client_id, std::string_view host,
                          std::string_view action, size_t count) {
  std::string out = fmt::format("member {} ({})", in_quotes(id), client_text(client_id, host));
  if (count > 1) out += " and " + counted(count - 1, "other member");
  return (out += ' ') += action;
}

GroupEvent classic_rebalance_started(const Group& group, int32_t generation, std::string_view cause) {
  const int32_t next = generation == std::numeric_limits<int32_t>::max() ? 1 : generation + 1;
  return {GroupEvent::Kind::kRebalanceStarted,
          fmt::format("group {} started a rebalance at generation {}: {}", in_quotes(group.id()), generation,
                      cause),
          group.id(), GroupEvent::Rebalance{next, std::string(cause)}};
}

GroupEvent classic_rebalance_completed(const Group& group, int32_t generation, std::string_view protocol,
                                       std::string_view leader) {
  std::string text = fmt::format("group {} completed a rebalance: generation {} has {}",
                                 in_quotes(group.id()), generation, counted(group.size(), "member"));
  if (group.size() > 0)
    text += fmt::format(", protocol {}, leader {}", in_quotes(protocol), in_quotes(leader));
  return {GroupEvent::Kind::kRebalanceCompleted, std::move(text)};
}

GroupEvent rebalance_started(const Group& group, int32_t epoch, const std::string& cause) {
  return {GroupEvent::Kind::kRebalanceStarted,
          fmt::format("group {} started a rebalance to epoch {}: {}", in_quotes(group.id()), epoch, cause),
          group.id(), GroupEvent::Rebalance{epoch, cause}};
}

GroupEvent rebalance_completed(const Group& group, int32_t epoch, std::string_view assignor) {
  std::string text = fmt::format("group {} completed a rebalance: epoch {} has {}", in_quotes(group.id()),
                                 epoch, counted(group.size(), "member"));
  if (group.size() > 0) text += ", assignor " + in_quotes(assignor);
  return {GroupEvent::Kind::kRebalanceCompleted, std::move(text)};
}

GroupEvent group_converted(std::string_view group, std::string_view protocol, size_t members) {
  return {GroupEvent::Kind::kRebalanceStarted,
          fmt::format("group {} was converted to a {} group with {}", in_quotes(group), protocol,
                      counted(members, "member"))};
}

GroupEvent members_removed(const Group& group, int32_t generation, std::string_view cause) {
  return {GroupEvent::Kind::kMembersRemoved,
          fmt::format("group {} removed members during the rebalance at generation {}: {}",
                      in_quotes(group.id()), generation, cause)};
}

GroupEvent group_deleted(std::string_view group, size_t offsets, const GroupClient& client) {
  return {GroupEvent::Kind::kDeleted,
          fmt::format("group {} was deleted with {} by {}", in_quotes(group), counted(offsets, "offset"),
                      client_text(client.id, client.host)),
          std::string(group)};
}

GroupEvent offsets_deleted(std::string_view group, size_t offsets, const GroupClient& client) {
  return {GroupEvent::Kind::kDeleted,
          fmt::format("group {} had {} deleted by {}", in_quotes(group), counted(offsets, "offset"),
                      client_text(client.id, client.host))};
}

GroupEvent offsets_of_deleted_topics_removed(std::string_view group, size_t offsets) {
  return {GroupEvent::Kind::kExpired, fmt::format("group {} had {} removed: the topic was deleted",
                                                  in_quotes(group), counted(offsets, "offset"))};
}

GroupEvent offsets_expired(std::string_view group, size_t offsets, bool group_removed) {
  if (offsets == 0)
    return {GroupEvent::Kind::kExpired,
            fmt::format("group {} was deleted: it has no members and no offsets", in_quotes(group)),
            std::string(group)};
  return {GroupEvent::Kind::kExpired,
          fmt::format("group {} {} {}: the retention time has passed (offsets.retention.minutes)",
                      in_quotes(group), group_removed ? "was deleted with" : "lost",
                      counted(offsets, "expired offset")),
          std::string(group)};
}

}  // namespace moldau
