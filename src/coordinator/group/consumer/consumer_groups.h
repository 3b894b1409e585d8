// ConsumerGroups: what the plans of one shard's consumer groups (KIP-848) share: metadata, deadlines and searches for topics.
//
// Invariants
//   NS1  only replay_record() changes a group
//   NS2  a partition is in the current assignment of at most one member, apart from the middle of a replay
//   NS3  each member of a loaded group has a session deadline
//
// Owner: the ConsumerKind.
#pragma once
#include <string>
#include <variant>

#include "coordinator/group/consumer/cluster_view.h"
#include "coordinator/group/consumer/consumer_records.h"
#include "coordinator/group/consumer/regex_resolver.h"
#include "coordinator/group/membership/member_timers.h"

namespace moldau::consumer {

enum class Timer : uint8_t {
  kSession,
  kRevocation,  // the member has to give up partitions
  kJoin,        // a classic member has to send JoinGroup
  kSync,        // a classic member has to send SyncGroup
  kAssignment,  // of a group: classic members' heartbeats do not compute the target assignment themselves
  kRegex,       // of the shard: the next slice of the RegexResolver
};
using MemberTimers = moldau::MemberTimers<Timer>;
// Cancelled for a member that is being removed. Its session stays, in case the removal cannot be stored.
inline constexpr auto kRebalanceTimers = {Timer::kRevocation, Timer::kJoin, Timer::kSync};

// Members that a request or a deadline removes. The caller plans the removal, because it may turn the group into a classic one.
struct Departure {
  std::string group;
  std::vector<std::string> members;  // sorted, not empty
  std::string action;                // for the log
};

class ConsumerGroups {
 public:
  ConsumerGroups(const GroupMap& groups, Options options) : groups_(groups), cluster_(std::move(options)) {}

  const ConsumerGroup* find(std::string_view group) const { return groups_.find<ConsumerGroup>(group); }
  ClusterView& cluster() { return cluster_; }
  const ClusterView& cluster() const { return cluster_; }
  MemberTimers& timers() { return timers_; }

  // Starts the deadlines of all members: after loading, or when a classic group becomes this one.
  void start_timers(const ConsumerGroup& group, Instant now);
  void extend_session(const ConsumerGroup& group, std::string_view member_id, Instant now);
  void refresh_regex(const ConsumerGroup& group, const std::string& regex, const GroupClient& client,
                     Moment now);

  std::optional<Instant> next_deadline() const { return timers_.next(); }
  // Handles one deadline that has passed.
  using Expiry = std::variant<std::monostate, Departure, GroupDraft>;
  Expiry expire(Moment now);

 private:
  int32_t session_timeout_ms(const ConsumerGroup& group, const Member& member) const;
  Expiry expire_member(const ConsumerGroup& group, const MemberTimers::Key& due, Instant now);
  Expiry resolve_regex(Instant now);

  const GroupMap& groups_;
  ClusterView cluster_;
  MemberTimers timers_;
  RegexResolver regexes_;
};

}  // namespace moldau::consumer
