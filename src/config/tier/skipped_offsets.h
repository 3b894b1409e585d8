// SkippedOffsets: the topic key that lets reads pass damaged records in tiered storage (docs/runbooks/damaged-log.md).
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace moldau::config {

inline constexpr std::string_view kRemoteSkippedOffsets = "remote.skipped.offsets";

class SkippedOffsets {
 public:
  struct Range {
    int64_t partition = 0, first = 0, last = 0;
    auto operator<=>(const Range&) const = default;
    std::string text() const;
  };

  // A list of PARTITION:FIRST-LAST, in any order.
  static Result<SkippedOffsets> parse(std::string_view list);
  bool covers(const Range& range) const;

 private:
  std::vector<Range> ranges_;  // sorted; no two overlap or touch
};

}  // namespace moldau::config
