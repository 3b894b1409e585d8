// The configuration of a share group that concerns delivery.
#pragma once
#include <string>

#include "config/properties.h"
#include "metadata/cluster_image.h"
#include "share/window.h"

namespace moldau::delivery {

struct Settings {
  Rules rules;
  bool read_committed = false;
  bool copy_records = false;  // into dead letters
  std::string dead_letter_topic;
  std::string offset_reset;
  bool operator==(const Settings&) const = default;

  // The ListOffsets timestamp at which a new share partition starts.
  WallMs initial_timestamp(WallMs now) const;
};

// Combines the broker's keys, which cannot change at run time, with those of a group. Any lane may use it.
class SettingsSource {
 public:
  SettingsSource(const config::Properties& given, BrokerId self);  // `given` outlives it
  Duration lock_duration(const ClusterImage& image, std::string_view group) const;
  Settings resolve(const ClusterImage& image, std::string_view group) const;

 private:
  struct Bounded {
    int32_t fallback = 0, min = 0, max = INT32_MAX;
    int32_t value(const std::string* own) const;
  };
  const config::Properties& given_;
  BrokerId self_;
  Bounded lock_duration_ms_, delivery_limit_, max_locks_;
};

}  // namespace moldau::delivery
