// PairWalk: compares the types of two schemas pair by pair. It ends for recursive types, and bounds time and memory.
#pragma once
#include <concepts>
#include <map>
#include <string>
#include <vector>

#include "formats/codec/findings.h"
#include "formats/codec/traversal.h"

namespace moldau::registry {

template <class Pair>
class PairWalk {
 public:
  explicit PairWalk(Roles roles) : roles_(roles), traversal_(kMaxSchemaBytes, kMaxPairDepth) {}

  // Calls `compare` unless the pair is known. A pair that is met within its own comparison counts as compatible there.
  Findings visit(const Pair& pair, const auto& compare) {
    const auto [known, is_new] = known_.try_emplace(pair);
    Known& entry = known->second;
    if (is_new) {
      const size_t first_inner = visited_.size();
      const Status status = traversal_.descend({}, [&] {
        entry.findings = compare();
        return traversal_.spend(kUnitsPerPair);
      });
      if (!status) return too_complex();
      if (entry.was_met_again && !entry.findings.is_compatible()) forget_compatible_from(first_inner);
      visited_.push_back(pair);
    }
    entry.was_met_again = true;
    return spend(1 + entry.findings.bytes() / 4) ? entry.findings : too_complex();
  }

  // False once a limit is reached. The caller may then return anything, because finish() fails.
  bool spend(size_t units) { return traversal_.spend(units).has_value(); }
  Traversal& traversal() { return traversal_; }

  // For `text`, see Roles::fill_in().
  Findings error(std::string_view text, const auto&... values) {
    return finding(Findings::Severity::kError, text, values...);
  }
  Findings warning(std::string_view text, const auto&... values) {
    return finding(Findings::Severity::kWarning, text, values...);
  }

  Result<Findings> finish(Findings findings) {
    if (!traversal_.check_not_aborted()) return invalid_request(std::string(kTooComplex));
    return findings;
  }

 private:
  static constexpr size_t kMaxPairDepth = 2 * kMaxSchemaDepth;
  static constexpr size_t kUnitsPerPair = 50;
  static constexpr size_t kUnitsPerFinding = 20;
  static constexpr std::string_view kTooComplex = "the schemas are too large or too deeply nested to compare";

  struct Known {
    Findings findings;
    bool was_met_again = false;
  };

  static std::string text_of(std::string_view text) { return std::string(text); }
  static std::string text_of(std::integral auto number) { return std::to_string(number); }
  static Findings too_complex() { return {Findings::Severity::kError, std::string(kTooComplex)}; }

  Findings finding(Findings::Severity severity, std::string_view text, const auto&... values) {
    if (!spend(kUnitsPerFinding)) return too_complex();
    return {severity, roles_.fill_in(text, {text_of(values)...})};
  }

  // These pairs were compared while an outer pair counted as compatible, and that has turned out wrong.
  void forget_compatible_from(size_t first) {
    for (; visited_.size() > first; visited_.pop_back())
      if (const auto known = known_.find(visited_.back()); known->second.findings.is_compatible())
        known_.erase(known);
  }

  Roles roles_;
  Traversal traversal_;
  std::map<Pair, Known> known_;
  std::vector<Pair> visited_;  // in the order in which their comparisons ended
};

}  // namespace moldau::registry
