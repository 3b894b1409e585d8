// CommitHold: lets commits wait for a moment, so that a backup can read the ends of all partitions while none is half done.
// The backup checks that itself (docs/internals/backup.md), so a hold may fail. Owner: one lane.
#pragma once
#include <optional>
#include <utility>
#include <vector>

#include "io/lane.h"

namespace moldau {

class CommitHold {
 public:
  static constexpr Duration kLongest = std::chrono::milliseconds(250);
  static constexpr Duration kLeastInterval = std::chrono::seconds(1);  // between two beginnings

  explicit CommitHold(io::Lane& lane) : lane_(lane) {}

  void begin() {
    const Instant now = lane_.clock().now();
    if (began_ && now - *began_ < kLeastInterval) return;
    began_ = now;
    holds_ = true;
    timer_ = lane_.after(kLongest, [this] { end(); });
  }
  void end() {
    holds_ = false;
    timer_.cancel();
    for (io::Task& commit : std::exchange(waiting_, {})) commit();
  }
  bool holds() const { return holds_; }
  void add(io::Task commit) { waiting_.push_back(std::move(commit)); }  // while it holds

 private:
  io::Lane& lane_;
  std::optional<Instant> began_;
  bool holds_ = false;
  std::vector<io::Task> waiting_;
  io::Timer timer_;
};

}  // namespace moldau
