// The auto.heal.* keys, as the cluster's dynamic defaults have them.
#pragma once
#include <algorithm>
#include <set>
#include <string>

#include "base/time.h"
#include "metadata/cluster_image.h"

namespace moldau::healing {

struct Settings {
  explicit Settings(const ClusterImage& image);

  // How long a change of brokers or disks is given to show its effects. It exceeds log.segment.delete.delay.ms.
  Duration settle_time() const { return std::min<Duration>(delay, std::chrono::minutes(2)); }

  bool enabled;
  bool balances;
  int64_t balance_min_bytes;
  Duration delay;
  int64_t disk_percent;
  size_t max_down_brokers;
  size_t max_moves;
  size_t max_growth_moves;
  int64_t throttle_rate;
  std::set<int64_t> excluded_brokers;
  std::set<std::string> excluded_topics;
};

bool is_enabled(const ClusterImage& image);

}  // namespace moldau::healing
