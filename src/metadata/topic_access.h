// TopicAccess: which topics the sender of a request may see and touch. Authorisation decides, planners ask,
// by name.
#pragma once
#include <functional>
#include <string_view>

#include "base/result.h"

namespace moldau {

struct TopicAccess {
  using Test = std::function<bool(std::string_view topic)>;  // empty: all of them
  Test create;
  Test describe;
  Test describe_configs;
  Test remove;
  Test alter;
  Test restore;
  // Charges partitions that are about to be created or deleted to the sender's quota. Empty: it has none.
  using Mutate = std::function<Status(int64_t partitions)>;
  Mutate mutate;

  Status charge(size_t partitions) const {
    return mutate ? mutate(static_cast<int64_t>(partitions)) : Status{};
  }

  static bool allows(const Test& test, std::string_view topic) { return !test || test(topic); }
};

}  // namespace moldau
