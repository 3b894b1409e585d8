// IndexJudge: compares a segment's indexes with its intact batches, which it sees in order. Pure.
// It accepts what Kafka writes too, where an offset entry may stand for all batches of one append.
#pragma once
#include <map>
#include <vector>

#include "log/state/index_entries.h"
#include "log/state/scanned_batch.h"

namespace moldau {

struct SegmentIndexes {
  std::vector<OffsetEntry> offsets;
  std::vector<TimeEntry> times;
  std::vector<TxnEntry> txns;
};

class IndexJudge {
 public:
  IndexJudge(Offset base, SegmentIndexes indexes) : base_(base), indexes_(std::move(indexes)) {}

  void add(const ScannedBatch& batch);

  // After the last batch:
  bool lookups_are_right(bool closed) const;
  bool transactions_are_right() const { return transactions_right_; }
  // An entry describes a batch in [next, end) that a file of this size does not have.
  bool shows_lost_tail(Offset next, Offset end, int64_t size) const;

 private:
  void add_transactional(const ScannedBatch& batch);

  Offset base_;
  SegmentIndexes indexes_;
  size_t offset_ = 0, time_ = 0, txn_ = 0;  // the next entries
  Offset indexed_{-1};                      // by the last offset entry
  Offset last_{-1};
  WallMs max_timestamp_ = -1;
  std::map<ProducerId, Offset> open_;
  bool lookups_right_ = true;
  bool transactions_right_ = true;
};

}  // namespace moldau
