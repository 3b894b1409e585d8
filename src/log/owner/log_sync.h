// LogSync: the part of a LogOwner that makes appends durable for their acknowledgements (docs/internals/journal.md). Small appends go
// through the journal, and for large ones it syncs the segment. Callers complete in their order. O3 and O4 of log_owner.h hold for
// syncs too.
//
// Invariant
//   NoGapBeforeAnEntry  the bytes before a journal entry are synced, or in an earlier entry. So none is submitted from the start of a
//                       sync of the segment, or from the refusal of an entry, until such a sync has succeeded
#pragma once
#include <memory>
#include <vector>

#include "io/lane.h"
#include "io/lifetime.h"
#include "log/log.h"

namespace moldau {

class DirectorySyncs;
class LogOwner;
class SyncQueue;
struct JournalChain;

class LogSync {
 public:
  using Done = std::move_only_function<void(Status)>;

  LogSync(LogOwner& owner, io::Lane& lane, const std::function<void(const Status&)>& on_synced)
      : owner_(owner), lane_(lane), on_synced_(on_synced) {}

  void set_directory(std::shared_ptr<DirectorySyncs> directory);
  DirectorySyncs* directory() const { return directory_.get(); }
  void join_journal();  // in the background, if the log's appends are synced

  void sync(Done done);
  void resume();        // the log is open again
  void fail_waiting();  // O4
  void stop_timers();
  void drop_callbacks();

 private:
  struct Waiter {
    Offset end;
    Instant since;
    Done done;
  };

  void start();
  bool fits_journal(const JournalTails& tails, int64_t bytes) const;
  void submit(JournalTail tail);
  void on_committed(Offset end, const JournalPin& pin);
  void sync_directly();
  void on_direct_sync(Offset end, const Status& status);
  void complete(Offset end, const Status& status);
  void await_other_joins(Instant deadline);
  void start_background_sync();
  void run(SyncQueue& queue, std::unique_ptr<SyncWork> work, Done done);
  void flush_periodically();

  LogOwner& owner_;
  io::Lane& lane_;
  const std::function<void(const Status&)>& on_synced_;
  std::shared_ptr<DirectorySyncs> directory_;  // null: every sync is a flush
  std::vector<Waiter> waiters_;                // by rising end
  std::shared_ptr<JournalChain> chain_;        // of the entries since the last direct sync
  int64_t watched_pin_ = -1;
  bool is_due_ = false;  // there are appends that no sync under way covers
  bool is_start_posted_ = false;
  bool syncs_directly_ = false;
  bool has_gap_ = false;  // NoGapBeforeAnEntry
  bool is_bulk_ = false;  // the last appends were
  bool is_joining_ = false;
  bool is_background_due_ = false;
  bool syncs_in_background_ = false;
  io::Timer join_timer_, flush_timer_;
  Instant flush_at_{};
  io::Lifetime lifetime_;
};

}  // namespace moldau
