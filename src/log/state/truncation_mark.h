// The name of the empty file that exists while a segment is being shortened. A power loss at that moment may leave any part of the
// removed bytes, so bad bytes from its offset on are no damage. Kafka and older releases ignore it. Pure.
#pragma once
#include "log/state/segment_names.h"

namespace moldau {

inline constexpr std::string_view kTruncationMarkPrefix = "truncation-";

inline std::string truncation_mark(Offset end) {
  return std::string(kTruncationMarkPrefix) + offset_file_name(end, ".mark");
}

inline std::optional<Offset> offset_of_truncation_mark(std::string_view name) {
  if (!name.starts_with(kTruncationMarkPrefix)) return std::nullopt;
  return offset_of_file_name(name.substr(kTruncationMarkPrefix.size()));
}

}  // namespace moldau
