// Finds the keys of a node's static configuration that are valid and still have no effect. Pure.
//
// A key is reported if its value is not the one in force, for one of two causes:
//   a dynamic value wins          any key
//   only the other role reads it  keys that protect data; brokers and controllers often share a file, so other keys are expected
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "config/resolution.h"

namespace moldau::config {

struct NodeRoles {
  BrokerId id;
  bool is_broker = false;
  bool is_controller = false;
};

// For a key that protects data and that only the active controller reads, if it is set dynamically for `broker` alone.
std::optional<std::string> one_broker_warning(std::string_view broker, std::string_view key,
                                              std::string_view value);

// At most one warning for each key of `values.given`, with the cause and the remedy. A warning shows only numbers, booleans
// and a key's fixed choices, because other text may be secret. The one_broker_warning()s of `values.own` follow.
std::vector<std::string> ignored_key_warnings(const BrokerValues& values, const NodeRoles& node);

// The same, with the dynamic values as plain maps.
std::vector<std::string> ignored_key_warnings(const Properties& given, const Properties& own,
                                              const Properties& shared, const NodeRoles& node);

}  // namespace moldau::config
