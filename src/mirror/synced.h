// Synced: when a mirrored partition last had every record of its source. Later tombstones stay there for the limit that applied then,
// so raising delete.retention.ms afterwards brings none back.
#pragma once
#include "base/ids.h"
#include "base/time.h"

namespace moldau::mirror {

struct Synced {
  static constexpr int64_t kNotCompacted = INT64_MAX;

  WallMs at_ms = 0;
  int64_t delete_retention_ms = kNotCompacted;  // the lowest since
  Offset end{0};  // of the source then. The time says nothing about a log that ends before it
};

}  // namespace moldau::mirror
