// ClassicRebalancer: takes the classic groups of one shard from a change of members to a new generation, and has their deadlines.
// Owner: the ClassicKind.
#pragma once
#include "coordinator/group/classic/classic_group.h"
#include "coordinator/group/common/group_map.h"
#include "coordinator/group/membership/member_timers.h"

namespace moldau {

class ClassicRebalancer {
 public:
  explicit ClassicRebalancer(int32_t initial_delay_ms) : initial_delay_ms_(initial_delay_ms) {}

  // `cause` is for the log, if a rebalance starts.
  void rebalance_or_complete(ClassicGroup& group, std::string_view cause, Moment now, Effects& out);
  void prepare_rebalance(ClassicGroup& group, std::string_view cause, Moment now, Effects& out);
  void maybe_complete_join(ClassicGroup& group, Moment now, Effects& out);
  void synced(ClassicGroup& group, const std::string& member_id);
  void answer_syncs(ClassicGroup& group, ErrorCode error, Moment now, Effects& out);
  void answer_and_remove(ClassicGroup& group, const std::string& member_id, Effects& out);

  void expect_heartbeat(const ClassicGroup& group, std::string_view member, int32_t within_ms, Moment now) {
    timers_.set(Timer::kHeartbeat, group.id(), member, now.now + from_ms(within_ms));
  }
  void forget_heartbeat(const ClassicGroup& group, std::string_view member) {
    timers_.cancel(Timer::kHeartbeat, group.id(), member);
  }
  void cancel_rebalance(const ClassicGroup& group) {
    timers_.cancel({Timer::kJoin, Timer::kInitialJoin, Timer::kSync}, group.id(), {});
  }
  std::optional<Instant> next_deadline() const { return timers_.next(); }
  Effects expire(GroupMap& groups, Moment now);

 private:
  enum class Timer : uint8_t { kHeartbeat, kJoin, kInitialJoin, kSync };

  void expect(Timer timer, const ClassicGroup& group, int32_t within_ms, Moment now) {
    timers_.set(timer, group.id(), {}, now.now + from_ms(within_ms));
  }
  void complete_join(ClassicGroup& group, Moment now, Effects& out);
  void remove_absent(ClassicGroup& group, Effects& out);
  void extend_initial_rebalance(ClassicGroup& group, Moment now, Effects& out);
  void remove_unsynced(ClassicGroup& group, Moment now, Effects& out);
  void expire_member(ClassicGroup& group, const std::string& member_id, Moment now, Effects& out);

  const int32_t initial_delay_ms_;
  MemberTimers<Timer> timers_;
};

}  // namespace moldau
