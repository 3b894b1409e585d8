// OffsetRetention: since when a group has not consumed a topic. The retention of its offsets starts no earlier (KIP-211).
//
// No record says when a topic lost its last subscriber, but that was no later than the group's last rebalance. The first check that
// finds the topic unsubscribed remembers that time, so that later rebalances do not postpone the expiry.
//
// Owner: the GroupShard.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "coordinator/common/shard_write.h"
#include "coordinator/group/classic_group.h"
#include "coordinator/group/consumer/consumer_group.h"

namespace moldau {

// The time since which the group's subscriptions have not changed.
WallMs unchanged_since(const ClassicGroup& group);
WallMs unchanged_since(const consumer::ConsumerGroup& group, WallMs now);
// For an empty group that has no such time: a record that stores `now` as the time of its empty assignment.
std::optional<CoordinatorRecord> empty_since_record(const consumer::ConsumerGroup& group, WallMs now);

class OffsetRetention {
 public:
  // For a topic that a group with members does not subscribe to.
  WallMs unsubscribed_since(const std::string& group, const std::string& topic, WallMs last_change);
  // Forgets the topics that this check of all groups did not look up.
  void end_check() { previous_ = std::exchange(current_, {}); }

 private:
  std::map<std::pair<std::string, std::string>, WallMs> previous_, current_;
};

}  // namespace moldau
