// RecentWrites: from which position on a growing file was written within the last minute. Pure.
#pragma once
#include <cstdint>
#include <utility>

namespace moldau::io {

// For how long bytes in the page cache count as the ones that this process has seen.
inline constexpr int64_t kMaxTrustedAgeS = 60;

class RecentWrites {
 public:
  void note(int64_t position, int64_t now_s) {
    if (newer_.position == kNone || now_s - newer_.at_s >= kMaxTrustedAgeS / 2)
      older_ = std::exchange(newer_, {position, now_s});
  }
  // True for all writes of the last 30 s.
  bool covers(int64_t position, int64_t now_s) const {
    const auto since = [&](const Mark& mark) {
      return position >= mark.position && now_s - mark.at_s < kMaxTrustedAgeS;
    };
    return since(older_) || since(newer_);
  }

 private:
  static constexpr int64_t kNone = INT64_MAX;
  struct Mark {
    int64_t position = kNone;
    int64_t at_s = 0;
  };

  Mark older_, newer_;
};

}  // namespace moldau::io
