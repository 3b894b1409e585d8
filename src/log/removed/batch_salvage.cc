#include "log/removed/batch_salvage.h"

#include <algorithm>

#include "log/walk/segment_walk.h"

namespace moldau {

io::IoResult<std::vector<SalvagedPart>> parts_to_keep(const io::File& file, Offset segment, int64_t from,
                                                      int64_t part_bytes) {
  constexpr int64_t kUncheckedRangeBytes = 1 << 20;
  std::vector<SalvagedPart> parts;
  const auto add = [&](SalvagedRange range) {
    if (parts.empty() || range.end - parts.back().front().begin > part_bytes) parts.emplace_back();
    SalvagedPart& part = parts.back();
    if (!part.empty() && part.back().end == range.begin)
      part.back().end = range.end;
    else
      part.push_back(range);
  };
  TRY_ASSIGN(const int64_t size, file.size());
  if (from >= size) return parts;
  SegmentWalk walk({.base = segment}, from, size);
  walk.visit_unjudged([&](const ScannedBatch& batch) { add({batch.position, batch.end_position()}); });
  TRY(walk.run(&file));
  for (int64_t at = walk.searched_end(); at < size; at += kUncheckedRangeBytes)
    add({at, std::min(at + kUncheckedRangeBytes, size)});
  return parts;
}

}  // namespace moldau
