// SeedHooks: draws one seed's internal limits and counts the rare paths that it reaches. It is installed while it exists.
#pragma once
#include <functional>

#include "base/simulation_hooks.h"
#include "sim/invariants/rare_events.h"

namespace moldau::sim {

class SeedHooks final : public SimulationHooks {
 public:
  // Each limit is tiny with a probability of `tiny_percent`, independently of the others. Those named "tier: ..." always are.
  SeedHooks(uint64_t seed, uint64_t tiny_percent, RareEvents& rare);
  ~SeedHooks() override;
  SeedHooks(const SeedHooks&) = delete;
  SeedHooks& operator=(const SeedHooks&) = delete;

  int64_t limit(std::string_view name, int64_t normal, int64_t least) override;
  void reached(std::string_view path) override { rare_.met(counter_of(path)); }
  void acquired(int32_t partition, int64_t first, int64_t last) override {
    if (on_acquired) on_acquired(partition, first, last);
  }

  std::function<void(int32_t partition, int64_t first, int64_t last)> on_acquired;

  static std::string counter_of(std::string_view path) { return "path: " + std::string(path); }

 private:
  const uint64_t seed_;
  const uint64_t tiny_percent_;
  RareEvents& rare_;
};

}  // namespace moldau::sim
