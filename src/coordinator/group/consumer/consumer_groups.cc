#include "coordinator/group/consumer/consumer_groups.h"

#include <fmt/format.h>

#include <utility>

#include "coordinator/group/consumer/rebalance.h"

namespace moldau::consumer {
namespace {

constexpr int32_t kRemovalRetryMs = 1000;
// Other tasks of the lane run between two slices.
constexpr int32_t kRegexPauseMs = 1;

}  // namespace

int32_t ConsumerGroups::session_timeout_ms(const ConsumerGroup& group, const Member& member) const {
  const auto& classic = member.metadata->classic;
  return classic ? classic->session_timeout_ms : cluster_.session_timeout_ms(group.id());
}

void ConsumerGroups::start_timers(const ConsumerGroup& group, Instant now) {
  group.members().for_each([&](const std::string& id, const Member& member) {
    extend_session(group, id, now);
    if (member.current->state == MemberState::kUnrevokedPartitions && !member.metadata->classic)
      timers_.set(Timer::kRevocation, group.id(), id, now + from_ms(member.metadata->rebalance_timeout_ms));
  });
}

void ConsumerGroups::extend_session(const ConsumerGroup& group, std::string_view member_id, Instant now) {
  timers_.set(Timer::kSession, group.id(), member_id,
              now + from_ms(session_timeout_ms(group, *group.member(member_id))));
}

void ConsumerGroups::refresh_regex(const ConsumerGroup& group, const std::string& regex,
                                   const GroupClient& client, Moment now) {
  if (regex.empty()) return;
  regexes_.refresh(group, regex, client.topic_access, cluster_, now.wall_ms);
  if (regexes_.next()) timers_.set_if_absent(Timer::kRegex, {}, {}, now.now);
}

ConsumerGroups::Expiry ConsumerGroups::expire(Moment now) {
  const auto due = timers_.take_due(now.now);
  if (!due) return {};
  if (due->timer == Timer::kRegex) return resolve_regex(now.now);
  const ConsumerGroup* group = find(due->group);
  if (!group) return {};
  if (due->timer != Timer::kAssignment) return expire_member(*group, *due, now.now);
  GroupDraft draft(*group);
  refresh_metadata(draft, cluster_);
  update_target(draft, cluster_, now.wall_ms);
  return draft;
}

ConsumerGroups::Expiry ConsumerGroups::expire_member(const ConsumerGroup& group, const MemberTimers::Key& due,
                                                     Instant now) {
  const Member* member = group.member(due.member);
  if (!member) return {};
  std::string action;
  if (due.timer == Timer::kSession) {
    action = fmt::format("sent no heartbeat within its session timeout of {} ms",
                         session_timeout_ms(group, *member));
  } else {
    const bool applies = due.timer == Timer::kRevocation
                             ? member->current->state == MemberState::kUnrevokedPartitions &&
                                   member->current->epoch != kStaticLeaveEpoch && !member->metadata->classic
                             : member->metadata->classic.has_value();
    if (!applies) return {};
    const std::string_view missed = due.timer == Timer::kRevocation ? "did not revoke its partitions"
                                    : due.timer == Timer::kJoin     ? "did not rejoin"
                                                                    : "sent no SyncGroup";
    action = fmt::format("{} within its rebalance timeout of {} ms", missed,
                         member->metadata->rebalance_timeout_ms);
  }
  timers_.set(Timer::kSession, group.id(), due.member, now + from_ms(kRemovalRetryMs));
  return Departure{group.id(), {due.member}, std::move(action)};
}

ConsumerGroups::Expiry ConsumerGroups::resolve_regex(Instant now) {
  const ConsumerGroup* group = nullptr;
  while (const RegexResolver::Search* next = regexes_.next()) {
    group = find(next->group);
    if (group && group->regex_subscribers(next->regex) > 0) break;
    regexes_.drop_next();
  }
  if (!group || !regexes_.next()) return {};
  std::optional<RegexResolver::Search> done = regexes_.run_next(cluster_.image());
  timers_.set(Timer::kRegex, {}, {}, now + from_ms(kRegexPauseMs));
  if (!done) return {};
  GroupDraft draft(*group);
  store_matches(draft, cluster_, done->regex, std::move(done->result));
  return draft;
}

}  // namespace moldau::consumer
