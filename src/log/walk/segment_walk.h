// SegmentWalk: reads a .log file in slices, verifies the checksums, finds the next batch behind bad bytes, and lets a BatchJudge
// decide the rest. Blocking. Its time is linear in the size of the file, and its memory is one block.
// Blocks that the disk cannot read are bad bytes too.
#pragma once
#include <algorithm>
#include <memory>
#include <set>

#include "io/file_system.h"
#include "log/damage/batch_judge.h"

namespace moldau {

class SegmentWalk {
 public:
  // `to` may lie beyond the end of the file, whose missing bytes are then damage.
  SegmentWalk(JudgeRules rules, int64_t from, int64_t to, BatchJudge::Visitor visitor = {});

  // For a read that serves the bytes below `end`: looks only at a few headers behind them, and ends at the first bad byte.
  void limit_to(int64_t end);
  // Ends at the first bad byte instead of searching behind it, and fails at a block that the disk cannot read.
  void end_at_damage() { ends_at_damage_ = true; }
  void skip_checksums() { skips_checksums_ = true, block_bytes_ = std::min<int64_t>(block_bytes_, 64 << 10); }
  // Keeps the bytes from `position` on as they were checked, because a second read may return others.
  void copy_to(MutableBytes into, int64_t position) { copy_ = into, copied_end_ = copy_begin_ = position; }
  int64_t copied_end() const { return copied_end_; }
  // Fails with kBusy instead of waiting for the disk.
  void use_only_cache() { only_cache_ = true; }
  void bypass_cache(bool bypass) { bypass_cache_ = bypass; }
  // Visits every batch whose checksum is right, whatever its offsets and its epoch. The judge then sees none.
  void visit_unjudged(std::function<void(const ScannedBatch&)> visit) { unjudged_ = std::move(visit); }

  // Returns the number of bytes that it has read: about `max_bytes`, at least one batch. Null: the file is missing.
  io::IoResult<int64_t> run(const io::File* file, int64_t max_bytes = INT64_MAX);
  bool done() const { return done_; }
  int64_t position() const { return position_; }
  // From this byte on, the search has given up, because too many bytes only looked like batches.
  int64_t searched_end() const { return searched_end_; }
  const BatchJudge& judge() const { return judge_; }

 private:
  struct BadBatch {
    int64_t position = 0;
    int64_t end = 0;  // by its records, its checksum or else its length field, if another batch begins there
    uint32_t crc = 0;
    int8_t magic = kMagic2;
  };
  io::IoResult<Bytes> bytes_at(int64_t position, int64_t need);
  void copy_block();
  bool is_unreadable(int64_t position, int64_t length) const;
  io::IoResult<bool> sum_matches(int8_t magic, int64_t position, int64_t end, uint32_t stored);
  io::IoResult<bool> is_boundary(int64_t position);
  io::IoResult<std::string_view> take_batch();
  io::IoStatus read_through(int64_t end);
  io::IoResult<int64_t> end_of_records();
  io::IoResult<int64_t> end_by_sum();
  io::IoStatus step();
  io::IoStatus search();

  BatchJudge judge_;
  std::function<void(const ScannedBatch&)> unjudged_;
  const io::File* file_ = nullptr;
  int64_t position_;
  int64_t to_;
  int64_t searched_end_ = to_;
  int64_t limit_ = INT64_MAX;
  int64_t block_bytes_ = 256 << 10;
  int64_t search_budget_;        // bytes of checksums that may turn out wrong
  int64_t end_budget_;           // bytes that end_by_sum() may still read
  std::optional<BadBatch> bad_;  // set: searching for the next batch
  std::unique_ptr<uint8_t[]> block_;
  int64_t block_begin_ = 0, block_end_ = 0;
  MutableBytes copy_;
  int64_t copy_begin_ = 0, copied_end_ = 0;
  int64_t bytes_read_ = 0;
  std::set<int64_t> bad_blocks_;
  bool ends_at_damage_ = false;
  bool skips_checksums_ = false;
  bool only_cache_ = false;
  bool bypass_cache_ = false;
  bool done_ = false;
};

// Null if the file is missing from a directory that exists.
io::IoResult<std::shared_ptr<io::File>> open_if_present(io::FileSystem& files, const std::string& path,
                                                        io::OpenMode mode = io::OpenMode::kRead);

}  // namespace moldau
