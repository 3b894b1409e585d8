// How long a broker may wait for a disk, or leave its followers without a response, before it is degraded.
#pragma once
#include "base/simulation_hooks.h"
#include "base/time.h"

namespace moldau {

inline Duration degraded_deadline() {
  return from_ms(internal_limit<int64_t>("ms until a broker is degraded", 5000, 1000));
}

}  // namespace moldau
