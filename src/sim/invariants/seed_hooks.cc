#include "sim/invariants/seed_hooks.h"

#include "base/assert.h"
#include "sim/prng.h"

namespace moldau::sim {

SeedHooks::SeedHooks(uint64_t seed, uint64_t tiny_percent, RareEvents& rare)
    : seed_(seed), tiny_percent_(tiny_percent), rare_(rare) {
  ASSERT(!installed, "one cluster is simulated at a time");
  installed = this;
}

SeedHooks::~SeedHooks() {
  installed = nullptr;
}

int64_t SeedHooks::limit(std::string_view name, int64_t normal, int64_t least) {
  Prng prng(seed_, name);
  if (!prng.chance(name.starts_with("tier: ") ? 100 : tiny_percent_)) return normal;
  return std::min(normal, prng.chance(50) ? least : prng.between(least, 4 * least + 1));
}

}  // namespace moldau::sim
