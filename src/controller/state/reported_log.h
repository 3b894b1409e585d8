// What a replica of a partition without a leader says about its log, and how such logs compare. Pure.
#pragma once
#include <algorithm>
#include <vector>

#include "base/ids.h"
#include "log/damage/log_status.h"

namespace moldau {

struct ReportedLog {
  struct Epoch {
    LeaderEpoch epoch;
    Offset start;
  };

  Offset end{0};
  Offset committed{0};  // the highest high watermark that it knows; above `end` if it has lost records
  // The last epochs that have records, ascending. A log that retention has emptied may have one that starts at `end`.
  std::vector<Epoch> epochs = {};
  Offset start{0};
  int64_t uncommitted = 0;  // offsets at the end that the last leader is sure were never committed
  LogStatus status = LogStatus::kComplete;

  Offset defended() const { return std::min(committed, end); }  // the replica does not truncate below it
  LeaderEpoch last_epoch() const { return epochs.empty() ? kNoLeaderEpoch : epochs.back().epoch; }
  // Whether this log has the records of `other` below `up_to`. True also if its epochs are all too late to tell.
  bool contains(const ReportedLog& other, Offset up_to) const;
  // Whether this log has the records that `other` defends.
  bool keeps(const ReportedLog& other) const;
  // Whether it has other records in their place. A log that is only shorter does not.
  bool contradicts(const ReportedLog& other) const;
  // As contains(), but only if the epochs prove it.
  bool continues(const ReportedLog& other, Offset up_to) const;
  // By last epoch, then by log end. A log without records is behind every longer one.
  bool is_behind(const ReportedLog& other) const;
};

}  // namespace moldau
