// ReplicaShadow: the batches of one replica's log, read from its files beside the log's back (uncounted, SimFileSystem::content).
#pragma once
#include <cstdint>
#include <deque>
#include <vector>

#include "log/log.h"
#include "sim/sim_file_system.h"

namespace moldau::sim {

struct ShadowBatch {
  int64_t base = 0;
  int64_t last = 0;
  int32_t epoch = 0;
  uint32_t crc = 0;
  int64_t producer = -1;
  int16_t producer_epoch = -1;
  int32_t last_sequence = -1;
  bool control = false;
  int64_t segment = 0;         // base offset of the segment
  int64_t position_after = 0;  // in its file
  uint64_t revision = 0;       // of the segment; compaction changes it, and the positions
  int64_t size = 0;
  WallMs max_timestamp = -1;
  bool transactional = false;
  bool aborts = false;  // a marker

  bool is_seal() const { return control && producer < 0; }  // of a mirror
};

ShadowBatch shadow_of(const BatchHeader& header);  // the fields that a header has

class ReplicaShadow {
 public:
  struct Change {
    bool truncated = false;
    size_t first_new = 0;  // index into batches(); == size(): none
    bool damaged = false;  // the files don't hold what the log says
  };
  // Brings it in line with the log, which isn't away. Batches that compaction removes stay here until the log is opened again.
  // Offsets below `cleaned_below` may be missing.
  Change follow(const Log& log, const SimFileSystem& disk, int64_t cleaned_below);

  // The same without reading any file: it then has no batches.
  void follow_offsets(const Log& log);
  // The log was opened again, so its files are read again.
  void reopen();

  // The simulator has damaged these offsets. Until the repair, the batches up to them stay as they were read before.
  void note_damage(int64_t first, int64_t last);
  void note_repair() { damaged_.clear(); }
  bool is_damaged(int64_t offset) const;
  int64_t damaged_end() const;  // 0: nothing is damaged

  const std::deque<ShadowBatch>& batches() const { return batches_; }
  struct Epoch {
    int32_t epoch = 0;
    int64_t first = 0;   // the first record's offset
    size_t batches = 0;  // that are of it, one behind the other
  };
  const std::deque<Epoch>& epochs() const { return epochs_; }  // of batches(), in their order
  int64_t start() const { return start_; }                     // of the local log
  // Of an offset from the log start up to start(), by the log's leader epochs.
  std::optional<int32_t> tiered_epoch(int64_t offset) const;
  int64_t end() const { return end_; }
  // The batch that holds the offset; null: none.
  const ShadowBatch* find(int64_t offset) const;

 private:
  void push(const ShadowBatch& batch);
  void pop_back();
  void pop_front();
  int64_t position_behind_damage(const PagedBytes& file, int64_t offset) const;

  std::deque<ShadowBatch> batches_;
  std::deque<Epoch> epochs_;
  std::vector<std::pair<int64_t, int64_t>> damaged_;  // first and last offsets
  LeaderEpochs tiered_epochs_;
  int64_t log_start_ = 0;
  int64_t start_ = 0;
  int64_t end_ = 0;
};

}  // namespace moldau::sim
