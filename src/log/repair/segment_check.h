// SegmentCheck: compares one segment's files with each other and with what the log knows, a slice at a time.
//
//   prepare() on the lane, then until done(): run() in the pool, advance() on the lane
//
// It holds no descriptor between slices and never delays the log, so it may be paused or dropped at any time. If the segment is
// truncated, compacted, repaired or deleted meanwhile, the check ends as outdated() and records nothing.
#pragma once
#include <memory>

#include "log/log.h"

namespace moldau {

class SegmentCheck {
 public:
  // For the segment that holds `offset`, or the first one. The active segment is checked up to its present size.
  static std::unique_ptr<SegmentCheck> prepare(const Log& log, Offset offset);
  ~SegmentCheck();

  // Blocking. Reads about `max_bytes`, at least one batch, and returns how many it has read.
  int64_t run(int64_t max_bytes);
  // By default it reads around the page cache. This makes it see what readers see.
  void use_page_cache();
  // After the last slice, records the findings in Log::damage(). An error, such as a lack of descriptors, ends the check.
  // It may roll the active segment, so nobody may have exclusive access to the log.
  Status advance(Log& log, WallMs now_ms);

  bool done() const;
  bool outdated() const;
  bool found_damage() const;  // in batches or indexes
  Offset base() const;
  Offset end() const;  // exclusive: where the next check begins
  int64_t size() const;
  int64_t position() const;

 private:
  struct State;
  explicit SegmentCheck(std::unique_ptr<State> state);
  bool is_current(const Log& log) const;
  void record(Log& log, WallMs now_ms);

  std::unique_ptr<State> state_;
};

}  // namespace moldau
