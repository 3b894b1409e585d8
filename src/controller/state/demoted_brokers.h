// The brokers that `moldau broker demote` keeps from leading. Pure.
#pragma once
#include <algorithm>

#include "config/cluster_keys.h"
#include "config/value.h"
#include "metadata/cluster_image.h"

namespace moldau {

inline bool is_demoted(const ClusterImage& image, BrokerId broker) {
  const std::string* list = image.config(ConfigType::kBroker, "", kDemotedBrokers);
  return list && std::ranges::any_of(config::split_list(*list), [&](std::string_view id) {
           return config::parse_integer(id) == broker.value;
         });
}

}  // namespace moldau
