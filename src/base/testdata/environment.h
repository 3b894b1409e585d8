// For tests: what the environment says about how much to run, such as MOLDAU_SEED and MOLDAU_SEEDS.
#pragma once
#include <cstdint>
#include <cstdlib>

namespace moldau::test {

inline uint64_t number_in(const char* name, uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text ? std::strtoull(text, nullptr, 10) : otherwise;
}

}  // namespace moldau::test
