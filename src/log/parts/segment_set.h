// SegmentSet: a log's segments and the offsets that bound them. A roll, retention, compaction, a truncation and a repair each
// change it through one edit, which also keeps the total size and the known damage right.
#pragma once
#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "log/damage/log_damage.h"
#include "log/manifest/log_manifest.h"
#include "log/parts/log_files.h"
#include "log/parts/log_options.h"
#include "log/segment/segment.h"

namespace moldau {

class RemovedBatches;

class SegmentSet {
 public:
  SegmentSet(const LogFiles& files, LogDamage& damage, uint64_t jitter_seed)
      : files_(files), damage_(damage), jitter_state_(jitter_seed) {}

  // By base offset; the last one is active. The set is empty only while the log is loaded or restarted.
  size_t count() const { return segments_.size(); }
  bool empty() const { return segments_.empty(); }
  Segment& operator[](size_t index) const { return *segments_[index]; }
  Segment& front() const { return *segments_.front(); }
  Segment& active() const { return *segments_.back(); }
  size_t floor(Offset offset) const;  // the segment that holds it, or the first one
  Offset end_of(size_t index) const { return index + 1 < count() ? segments_[index + 1]->base : end_; }
  ListedSegment listed(size_t index) const {
    return {segments_[index]->base, segments_[index]->size, segments_[index]->aborted.sum(),
            segments_[index]->header_sum};
  }
  int64_t bytes() const { return bytes_; }

  // ---- offsets

  Offset log_start() const { return log_start_; }
  Offset local_start() const { return std::max(log_start_, local_start_); }
  bool is_remote(Offset offset) const { return offset >= log_start_ && offset < local_start_; }
  Offset end() const { return end_; }
  const std::optional<Offset>& cleaned_to() const { return cleaned_to_; }
  void set_log_start(Offset offset);
  void set_local_start(Offset offset) { local_start_ = offset; }
  void set_end(Offset offset) { end_ = offset; }
  void set_cleaned_to(std::optional<Offset> offset) { cleaned_to_ = offset; }
  void limit_offsets_to_end();

  // ---- edits

  Segment& add(std::unique_ptr<Segment> segment);
  Segment& add_empty(Offset base, const LogOptions& options,
                     WallMs now_ms);  // the caller has created its file
  void resize(Segment& segment, int64_t size) { bytes_ += size - std::exchange(segment.size, size); }
  void drop_oldest(size_t dropped);
  // Returns the pin that the views of the old segments hold.
  std::shared_ptr<const void> merge(size_t first, size_t merged, std::unique_ptr<Segment> into);
  // Blocking: also removes their files, from the last one back and each durably, so that a crash leaves no hole.
  io::IoStatus remove_from(size_t first, RemovedBatches* kept = nullptr);

  // Changes when segments are cut or replaced: positions in them are void.
  uint64_t layout() const { return layout_; }
  uint64_t next_layout() { return ++layout_; }
  int64_t draw_jitter(const LogOptions& options);

  // ---- open files

  SegmentView view_of(size_t index) const;
  io::IoResult<std::shared_ptr<io::File>> open_slot(FileSlot& slot, const Segment& segment,
                                                    std::string_view suffix, io::OpenMode mode);
  void attach_files(FileCache& cache);
  void detach_files();  // segments with unsynced appends stay open
  void close_files();

 private:
  const LogFiles& files_;
  LogDamage& damage_;
  std::vector<std::unique_ptr<Segment>> segments_;
  Offset log_start_{0};
  Offset local_start_{0};  // counts only above log_start_
  Offset end_{0};
  std::optional<Offset> cleaned_to_;
  int64_t bytes_ = 0;
  uint64_t layout_ = 0;
  std::shared_ptr<const void> readers_ = std::make_shared<int>(0);
  uint64_t jitter_state_;
};

}  // namespace moldau
