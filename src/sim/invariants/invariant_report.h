// InvariantReport: what was found to be broken, each under its invariant's name.
//
//   I1 one leader an epoch            I2 log matching                 I3 leader completeness
//   I4 candidate completeness         I5 replication quorum           I6 high watermark
//   I7 last stable offset             I8 log offsets and epochs       I9 one metadata image an offset
//   I10 votes are durable             I11 producer state
//   I17 answered or failed            history (check_history)         liveness                        isolation
//   missed record, stale fetch (fetch_checker.h)
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace moldau::sim {

struct Violation {
  std::string invariant;
  std::string text;
};

class InvariantReport {
 public:
  static constexpr size_t kMost = 20;
  void violate(std::string_view invariant, std::string text) {
    if (violations_.size() < kMost) violations_.push_back({std::string(invariant), std::move(text)});
  }
  bool clean() const { return violations_.empty(); }
  const std::vector<Violation>& violations() const { return violations_; }

 private:
  std::vector<Violation> violations_;
};

}  // namespace moldau::sim
