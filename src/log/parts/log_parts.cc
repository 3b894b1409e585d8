#include "log/parts/log_parts.h"

#include "base/assert.h"

namespace moldau {

LogExtent LogParts::extent() const {
  auto entries = epochs->entries();
  while (!entries.empty() && entries.back().start >= segments.end())
    entries = entries.first(entries.size() - 1);
  // An interrupted truncation may have left no segment.
  const uint32_t sum = segments.empty() ? 0 : segments.active().header_sum.value_or(HeaderSum()).checksum;
  return {segments.end(), entries.empty() ? kNoLeaderEpoch : entries.back().epoch, segments.bytes(), sum};
}

void LogParts::check_invariants() const {
  ASSERT(!segments.empty() && segments.active().growing, "the last segment takes appends");
  ASSERT(segments.local_start() <= segments.end() && segments.active().base <= segments.end(), "L1");
  ASSERT(durable.recovery_point <= segments.end(), "L2");
  ASSERT(epochs->empty() || epochs->latest()->start <= segments.end(),
         "L4: no epoch begins beyond the log's end");
  int64_t bytes = 0;
  for (size_t i = 0; i < segments.count(); ++i) bytes += segments[i].size;
  ASSERT(bytes == segments.bytes(), "the log's size is that of its segments");
  for (const DamagedRange& range : damage.ranges())
    ASSERT(segments[segments.floor(range.segment)].base == range.segment,
           "a damaged range lies in a segment");
}

}  // namespace moldau
