// The ways in which the simulator reaches into the product (docs/internals/simulation.md): it shrinks internal limits, so
// that a small cluster splits its work as a large one does, it counts rare paths, and it learns of acquired records. Outside
// the simulator each costs one test of a null pointer.
#pragma once
#include <algorithm>
#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace moldau {

class SimulationHooks {
 public:
  virtual ~SimulationHooks() = default;
  // From `least` to `normal`, and the same for one name throughout a run.
  virtual int64_t limit(std::string_view name, int64_t normal, int64_t least) = 0;
  virtual void reached(std::string_view path) = 0;
  // A share partition has acquired these offsets for a member, which may never get the response.
  virtual void acquired(int32_t /*partition*/, int64_t /*first*/, int64_t /*last*/) {}

  static inline SimulationHooks* installed = nullptr;  // only by the simulator, which has one thread
};

// A batch size or limit without a configuration key. The code must be correct with every value from `least` to `normal`.
template <std::integral T>
T internal_limit(std::string_view name, T normal, int64_t least = 1) {
  if (!SimulationHooks::installed) [[likely]]
    return normal;
  return static_cast<T>(SimulationHooks::installed->limit(name, static_cast<int64_t>(normal), least));
}

// The rare paths of the program, as a list that is complete when main() begins.
struct RarePath {
  explicit RarePath(std::string_view path) noexcept : name(path), next(first) { first = this; }

  std::string_view name;
  const RarePath* next;
  static inline const RarePath* first = nullptr;
};

template <size_t N>
struct RarePathName {
  // NOLINTNEXTLINE(*-avoid-c-arrays,*-explicit-*): a string literal converts to it as a template argument
  constexpr RarePathName(const char (&literal)[N]) { std::copy_n(literal, N, text.begin()); }
  std::array<char, N> text{};
};

template <RarePathName Name>
inline const RarePath kRarePath{{Name.text.data(), Name.text.size() - 1}};

// Marks a path that random seeds must reach: reached<"election by log ends">(). A long run fails if none does.
template <RarePathName Name>
void reached() {
  if (SimulationHooks::installed) [[unlikely]]
    SimulationHooks::installed->reached(kRarePath<Name>.name);
}

}  // namespace moldau
