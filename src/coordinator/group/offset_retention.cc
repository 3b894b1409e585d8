#include "coordinator/group/offset_retention.h"

#include <limits>

#include "coordinator/group/consumer/consumer_records.h"

namespace moldau {
namespace {

bool has_assignment_time(const consumer::ConsumerGroup& group) {
  return group.assignment_epoch() >= group.epoch() && group.assigned_at() != 0;
}

}  // namespace

WallMs unchanged_since(const ClassicGroup& group) {
  return group.state_since().value_or(std::numeric_limits<WallMs>::min());
}

WallMs unchanged_since(const consumer::ConsumerGroup& group, WallMs now) {
  bool settled = has_assignment_time(group);
  group.members().for_each([&](const std::string& /*id*/, const consumer::Member& member) {
    if (!member.metadata->regex.empty() && !group.resolved(member.metadata->regex)) settled = false;
  });
  return settled ? group.assigned_at() : now;
}

std::optional<CoordinatorRecord> empty_since_record(const consumer::ConsumerGroup& group, WallMs now) {
  if (group.size() > 0 || has_assignment_time(group)) return std::nullopt;
  return consumer::assignment_epoch_record(group.id(), group.epoch(), now);
}

WallMs OffsetRetention::unsubscribed_since(const std::string& group, const std::string& topic,
                                           WallMs last_change) {
  std::pair key(group, topic);
  const auto known = previous_.extract(key);
  return current_[std::move(key)] = known ? known.mapped() : last_change;
}

}  // namespace moldau
