// LineLimiter: decides which of a call site's log lines are written. Pure; the caller locks.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <source_location>
#include <string_view>
#include <utility>

#include "base/time.h"

namespace moldau::io {

class LineLimiter {
 public:
  static constexpr int kMaxLines = 20;  // per call site and interval
  static constexpr Duration kInterval = std::chrono::seconds(10);

  // nullopt: drop the line. Otherwise the number of this site's lines that were dropped since its last written one.
  std::optional<int64_t> admit(const std::source_location& site, Instant now) {
    Site& state = sites_[{site.file_name(), site.line()}];
    if (state.written == 0 || now - state.interval_start >= kInterval) {
      state.interval_start = now;
      state.written = 0;
    }
    if (state.written == kMaxLines) {
      ++state.dropped;
      return std::nullopt;
    }
    ++state.written;
    return std::exchange(state.dropped, 0);
  }

 private:
  struct Site {
    Instant interval_start;
    int written = 0;
    int64_t dropped = 0;
  };
  std::map<std::pair<std::string_view, uint32_t>, Site> sites_;
};

}  // namespace moldau::io
