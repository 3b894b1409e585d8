// How long a broker may wait for a disk, or leave its followers without a response, before it is degraded.
#pragma once
#include "base/simulation_hooks.h"
#include "base/time.h"

namespace moldau {

inline Duration degraded_deadline() {
  return from_ms(internal_limit<int64_t>("ms until a broker is degraded", 5000, 1000));
}

// It is shorter if requests wait for the disk, and not only a flush in the background.
inline Duration disk_deadline(bool holds_requests) {
  return holds_requests ? degraded_deadline() * 2 / 5 : degraded_deadline();
}

}  // namespace moldau
