// GroupTiming: the broker's intervals for one kind of group, which a group's own configuration overrides.
#pragma once
#include <string_view>

#include "metadata/cluster_image.h"

namespace moldau::membership {

// A broker's default, and the bounds of a group's own value.
struct BoundedMs {
  int32_t value;
  int32_t min;
  int32_t max;
};

struct GroupTiming {
  BrokerId broker;  // whose dynamic configuration applies
  BoundedMs session_timeout{45000, 45000, 60000};
  BoundedMs heartbeat_interval{5000, 5000, 15000};
  BoundedMs assignment_interval{1000, 0, 15000};

  // `kind` is the prefix of the group's keys: consumer, share or streams.
  int32_t session_timeout_ms(const ClusterImage& image, std::string_view kind, std::string_view group) const;
  int32_t heartbeat_interval_ms(const ClusterImage& image, std::string_view kind,
                                std::string_view group) const;
  int32_t assignment_interval_ms(const ClusterImage& image, std::string_view kind,
                                 std::string_view group) const;
};

}  // namespace moldau::membership
