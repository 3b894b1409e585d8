// The keys on which all controllers must agree, so that they can only be set as dynamic defaults of the cluster.
#pragma once
#include "config/auto_heal.h"

namespace moldau {

inline constexpr std::string_view kDemotedBrokers = "leader.demoted.brokers";

inline bool is_cluster_key(std::string_view key) {
  return key.starts_with(kAutoHealPrefix) || key == kDemotedBrokers;
}

}  // namespace moldau
