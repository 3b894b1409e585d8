// Which edits of a broker's keys fail whatever the value is. DescribeConfigs marks only some of them as read-only, as in Kafka.
// The rules are those of config/dynamic_broker.cc and the controller. A black-box case tries every edit that they allow.
#pragma once
#include <optional>
#include <string_view>

#include "config/keys.h"

namespace moldau::console {

struct EditScope {
  bool is_one_broker = true;  // false: the cluster's defaults
  bool runs_moldau = true;    // Apache Kafka can change more keys while it runs
  bool has_elr = true;
  bool has_default_min_isr = false;  // the cluster needs no stored one
  bool has_quorum_acks = true;
};

// A `read_only_reason` of console/openapi.yaml, or nothing if the key can be set.
std::optional<std::string_view> read_only_reason(const config::Key& key, const EditScope& scope);

// Whether a value that was set can be deleted again.
bool is_removable(std::string_view key, const EditScope& scope);

}  // namespace moldau::console
