#include "coordinator/group/group_events.h"

#include <fmt/format.h>

#include <limits>

#include "coordinator/group/group_shard.h"

namespace moldau {
namespace {

constexpr size_t kMaxQuotedBytes = 255;  // Java clients shorten their reasons to this length

// The logger escapes control characters.
std::string in_quotes(std::string_view text) {
  // A UTF-8 character has up to three continuation bytes, and is not split.
  size_t end = kMaxQuotedBytes;
  while (end < text.size() && end > kMaxQuotedBytes - 3 && (text[end] & 0xc0) == 0x80) --end;
  std::string out = "\"";
  for (const char c : text.substr(0, end)) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + (text.size() > kMaxQuotedBytes ? "\"..." : "\"");
}

std::string counted(size_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string client_text(std::string_view id, std::string_view host) {
  if (host.starts_with('/')) host.remove_prefix(1);
  return fmt::format("client {} at {}", in_quotes(id), host.substr(0, kMaxQuotedBytes));
}

}  // namespace

std::string with_client_reason(std::string action, std::optional<std::string_view> client_reason) {
  if (client_reason && !client_reason->empty()) action += "; client reason: " + in_quotes(*client_reason);
  return action;
}

std::string member_cause(const ClassicMember& member, std::string_view action,
                         std::optional<std::string_view> client_reason) {
  return members_cause(member, 1, action, client_reason);
}

std::string members_cause(const ClassicMember& first, size_t count, std::string_view action,
                          std::optional<std::string_view> client_reason) {
  std::string out =
      fmt::format("member {} ({})", in_quotes(first.id), client_text(first.client_id, first.client_host));
  if (count > 1) out += " and " + counted(count - 1, "other member");
  (out += ' ') += action;
  return with_client_reason(std::move(out), client_reason);
}

GroupEvent rebalance_started(const ClassicGroup& group, std::string_view cause) {
  const int32_t next = group.generation() == std::numeric_limits<int32_t>::max() ? 1 : group.generation() + 1;
  return {GroupEvent::Kind::kRebalanceStarted,
          fmt::format("group {} started a rebalance at generation {}: {}", in_quotes(group.id()),
                      group.generation(), cause),
          group.id(), GroupEvent::Rebalance{next, std::string(cause)}};
}

GroupEvent rebalance_completed(const ClassicGroup& group) {
  std::string text = fmt::format("group {} completed a rebalance: generation {} has {}",
                                 in_quotes(group.id()), group.generation(), counted(group.size(), "member"));
  if (group.size() > 0)
    text += fmt::format(", protocol {}, leader {}", in_quotes(group.protocol_name().value_or("")),
                        in_quotes(group.leader().value_or("")));
  return {GroupEvent::Kind::kRebalanceCompleted, std::move(text)};
}

std::string cause_text(const consumer::RebalanceCause& cause) {
  if (!cause.member) return cause.action;
  return fmt::format("member {} ({}) {}", in_quotes(cause.member_id),
                     client_text(cause.member->client_id, cause.member->client_host), cause.action);
}

GroupEvent rebalance_started(const consumer::ConsumerGroup& group, const consumer::RebalanceCause& cause) {
  const std::string text = cause_text(cause);
  return {
      GroupEvent::Kind::kRebalanceStarted,
      fmt::format("group {} started a rebalance to epoch {}: {}", in_quotes(group.id()), group.epoch(), text),
      group.id(), GroupEvent::Rebalance{group.epoch(), text}};
}

GroupEvent rebalance_completed(const consumer::ConsumerGroup& group, std::string_view assignor) {
  std::string text = fmt::format("group {} completed a rebalance: epoch {} has {}", in_quotes(group.id()),
                                 group.epoch(), counted(group.size(), "member"));
  if (group.size() > 0) text += ", assignor " + in_quotes(assignor);
  return {GroupEvent::Kind::kRebalanceCompleted, std::move(text)};
}

GroupEvent group_converted(std::string_view group, std::string_view protocol, size_t members) {
  return {GroupEvent::Kind::kRebalanceStarted,
          fmt::format("group {} was converted to a {} group with {}", in_quotes(group), protocol,
                      counted(members, "member"))};
}

GroupEvent members_removed(const ClassicGroup& group, std::string_view cause) {
  return {GroupEvent::Kind::kMembersRemoved,
          fmt::format("group {} removed members during the rebalance at generation {}: {}",
                      in_quotes(group.id()), group.generation(), cause)};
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
