// The server-side assignors of consumer groups (KIP-848). An assignor gives each partition of a subscribed topic to exactly one
// of the topic's subscribers. The result depends only on the input.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace moldau::assignor {

using Assignment = std::vector<TopicPartition>;  // sorted, each partition once

struct Topic {
  Uuid id;
  int32_t partitions = 0;
};

struct Member {
  std::string_view id;
  std::optional<std::string_view> instance_id;
  size_t subscription = 0;               // an index into Group::subscriptions
  const Assignment* previous = nullptr;  // its last target assignment, if it has one
};

struct Group {
  std::vector<std::vector<Topic>> subscriptions;  // each names a topic once; members may share one
  std::vector<Member> members;
};

// Returns one assignment for each member, in the members' order.
using Assignor = std::vector<Assignment> (*)(const Group& group);

// Evens out the members' partition counts, and moves as few partitions as that needs.
std::vector<Assignment> assign_uniform(const Group& group);
// Splits each topic into consecutive ranges, so that topics with equal partition counts and subscribers are co-partitioned.
std::vector<Assignment> assign_range(const Group& group);

struct NamedAssignor {
  std::string_view name;
  std::string_view java_class;  // group.consumer.assignors accepts this too
  Assignor assign;
};
inline constexpr NamedAssignor kUniform{
    "uniform", "org.apache.kafka.coordinator.group.assignor.UniformAssignor", assign_uniform};
inline constexpr NamedAssignor kRange{"range", "org.apache.kafka.coordinator.group.assignor.RangeAssignor",
                                      assign_range};

// By name or Java class. Null if there is none.
constexpr const NamedAssignor* find_assignor(std::string_view name) {
  for (const NamedAssignor* known : {&kUniform, &kRange})
    if (known->name == name || known->java_class == name) return known;
  return nullptr;
}

}  // namespace moldau::assignor
