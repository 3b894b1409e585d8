// LogSyncer: makes a log's records durable, and nothing else: recovery rebuilds indexes, leader epochs and producer state from them.
// It syncs the segments, or names the bytes that the journal is to copy. The invariants are in log/journal/journal_link.h.
#pragma once
#include <absl/container/inlined_vector.h>

#include <memory>
#include <optional>
#include <vector>

#include "io/grouped_work.h"
#include "log/write/segment_sync.h"

namespace moldau {

// Any number of them may run beside each other and beside a flush.
class SyncWork final : public io::GroupedWork {
 public:
  const std::string& directory() const override { return directory_; }
  size_t syncs() const override { return segments_.size() + (syncs_names_ ? 1 : 0); }
  size_t steps() const override { return 1; }
  void run_step(size_t step, io::SyncGroup& syncs) override;
  void on_sync_failed(const io::IoError& error) override;
  Offset end() const { return end_; }

 private:
  friend class LogSyncer;
  io::FileSystem* files_ = nullptr;
  std::string directory_;
  Offset end_{0};
  std::vector<SegmentSync> segments_;
  JournalMark new_mark_;
  uint64_t segment_names_ = 0;
  bool syncs_names_ = false;
  bool suffices_ = false;  // for the records to survive a power loss
  bool has_failed_sync_ = false;
  io::IoStatus outcome_;
};

struct JournalTail {  // bytes of one segment that are neither synced nor on their way into the journal
  JournalPlace place;
  int64_t length = 0;
  Offset end{0};
  std::shared_ptr<const io::File> file;  // null: it is closed
};
using JournalTails = absl::InlinedVector<JournalTail, 1>;

class LogSyncer {
 public:
  explicit LogSyncer(LogParts& log) : log_(log) {}

  // Recovery would not keep the last records without the files that a flush writes.
  bool needs_flush() const;

  // With a token, the work also creates the log's mark.
  std::unique_ptr<SyncWork> prepare_sync(JournalToken new_mark = JournalToken::kNone);
  Status complete_sync(std::unique_ptr<SyncWork> work);

  const JournalLink& link() const { return log_.durable.journal; }
  JournalTails tails() const;
  void on_submitted(const JournalTail& tail);
  Status on_committed(Offset end, const JournalPin& pin);
  Status leave_journal();  // blocking; before a truncation

 private:
  size_t first_unsynced() const;

  LogParts& log_;
};

// Blocking, and durably.
io::IoStatus remove_replayed_marks(LogParts& log);

}  // namespace moldau
