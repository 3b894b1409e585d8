// Which built-in defaults a cluster uses. See docs/internals/defaults.md.
#pragma once
#include <cstdint>
#include <string_view>

namespace moldau {

enum class Defaults : uint8_t {
  kKafka,
  kMoldauExceptMinIsr,  // a node's file sets min.insync.replicas, or some partition could not meet the new default
  kMoldau,
};

inline constexpr std::string_view kDefaultsKey = "moldau.defaults";
inline constexpr std::string_view kMinIsr = "min.insync.replicas";

// The replicas that a topic is to have if nobody has chosen its factor.
inline constexpr int16_t kDefaultReplicas = 3;

// A topic's min ISR if nobody has chosen one. It is below every value that can be set.
inline constexpr int32_t kMinIsrByReplicas = 0;

// `replicas` leaves out placeholders and the replicas that a reassignment is adding.
constexpr int32_t min_isr_for(int32_t of_topic, int64_t replicas) {
  if (of_topic != kMinIsrByReplicas) return of_topic;
  return replicas >= kDefaultReplicas ? 2 : 1;
}

}  // namespace moldau
