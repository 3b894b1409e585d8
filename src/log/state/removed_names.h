// The names of the files that RemovedBatches writes. Pure.
//
//   removed-<time in ms>-<segment's base offset>-<byte>.batches             by recovery or a skip
//   removed-<time in ms>-<segment's base offset>-<byte>.truncated.batches   by a truncation
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/time.h"

namespace moldau {

enum class RemovedBy : uint8_t {
  kRecovery,    // or a skip. The leader has these records, if any other replica has the partition
  kTruncation,  // the leader lacks these records, so the file may be their only copy
};

struct RemovedName {
  WallMs removed_ms = 0;
  Offset segment;
  RemovedBy by = RemovedBy::kRecovery;
};

std::string removed_file_name(const RemovedName& name, std::string_view byte);
std::optional<RemovedName> parse_removed_file_name(std::string_view name);

}  // namespace moldau
