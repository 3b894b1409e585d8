// What a backup learns from the logs of the coordinators: the groups' positions, and whether a commit is under way.
#pragma once
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "base/uuid.h"
#include "record/record_reader.h"

namespace moldau::backup {

// One partition of __consumer_offsets.
class GroupLog {
 public:
  using Key = std::tuple<std::string, std::string, int32_t>;  // group, topic and partition
  struct Position {
    int64_t offset = -1;
    std::string metadata;
    Uuid topic_id;  // zero: unknown
    Offset record;  // of the commit
  };

  // Whole batches of format 2, which continue the log.
  void add(Bytes batches) { unread_ += as_text(batches); }
  // The positions are then those at `end`, which never falls.
  Status replay_to(Offset end, RecordReader& reader);
  const std::map<Key, Position>& positions() const { return positions_; }

 private:
  Status replay(const BatchHeader& batch, const RecordView& record);
  void end_transaction(ProducerId producer, bool commit);

  std::string unread_;
  std::map<Key, Position> positions_;
  std::map<ProducerId, std::map<Key, Position>> pending_;
};

// One partition of __transaction_state. Markers are written only between a transaction's PrepareCommit and its CompleteCommit.
class CommitLog {
 public:
  Status add(Bytes batches, RecordReader& reader);
  bool is_committing() const { return !committing_.empty(); }
  int64_t steps() const { return steps_; }  // records of those two kinds so far

 private:
  Status replay(const RecordView& record);

  std::set<std::string, std::less<>> committing_;  // transactional ids
  int64_t steps_ = 0;
};

}  // namespace moldau::backup
