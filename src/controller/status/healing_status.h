// What automatic healing shows in the controller's status and metrics, as of its last pass.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace moldau {

struct HealingStatus {
  bool enabled = false;
  bool paused = false;
  std::vector<std::string> waits_for;  // without topic names, which not every user of the console may see
  std::map<TopicPartition, std::string> moves;  // with their reasons
  int64_t lost_replicas = 0;
  int64_t completed = 0, cancelled = 0;  // moves, in this term

  std::string_view state() const {
    if (!enabled) return "off";
    if (paused) return "paused";
    if (!moves.empty()) return "moving";
    return waits_for.empty() ? "idle" : "waiting";
  }
};

}  // namespace moldau
