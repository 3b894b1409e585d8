// LogAppender: appends to a log's active segment, and begins new segments. log/log.h describes the calls.
#pragma once
#include <memory>

#include "log/parts/log_parts.h"
#include "log/state/append_origin.h"

namespace moldau {

// Where a call opens or creates the files of the active segment.
enum class OpenFiles : uint8_t {
  kOnLane,
  kInPool,  // the call changes nothing, and leaves a pending_open() for the owner to run
};

struct AppendOptions {
  AppendOrigin origin = AppendOrigin::kClient;
  LeaderEpoch leader_epoch =
      kNoLeaderEpoch;  // leader: stamped; follower: batches of a later epoch are left out
  WallMs now_ms = 0;   // the broker's clock
  VerificationGuard guard =
      kNoVerificationGuard;  // of a transactional client's first batch, see producer_state.h
  int16_t transaction_version =
      0;  // of an end-transaction marker (KIP-1228): 2 and above checks epochs strictly
  OpenFiles open_files = OpenFiles::kOnLane;
  bool may_skip_sequences = false;  // the producer's batches in between went to another log
};

struct AppendResult {
  Offset first_offset{-1};  // of what was appended, or of the original if it was a duplicate
  Offset last_offset{-1};
  Offset log_start{0};
  int64_t bytes = 0;  // appended; less than given only on a follower that met a later leader epoch
  WallMs duplicate_timestamp = -1;  // a duplicate's original maximal timestamp
  bool duplicate = false;           // nothing was appended
  bool rolled = false;              // a new segment was begun: the owner should prepare_flush(active_base())
  bool needs_open = false;          // nothing was appended: repeat the append after complete_open()
};

// Opens files of the active segment, or creates the next segment's file.
class SegmentOpen {
 public:
  void run();

 private:
  friend class LogAppender;
  struct Wanted {
    std::string_view suffix;
    io::OpenMode mode;
    io::IoResult<std::shared_ptr<io::File>> file = {};
  };

  io::FileSystem* files_ = nullptr;
  std::string stem_;  // path without suffix
  bool rolls_ = false;
  std::vector<Wanted> wanted_;
};

class LogAppender {
 public:
  explicit LogAppender(LogParts& log) : log_(log) {}

  Result<AppendResult> append_as_leader(MutableBytes batches, const AppendOptions& how);
  Result<AppendResult> append_as_follower(Bytes batches, const AppendOptions& how);
  Status roll(WallMs now_ms);
  void defer_roll();  // leaves a pending_open()
  const std::shared_ptr<SegmentOpen>& pending_open() const { return pending_open_; }
  Status complete_open(WallMs now_ms);

 private:
  struct Appending;  // one append on its way through the steps below

  Result<AppendResult> append(Appending& a, const AppendOptions& how);
  bool must_roll(const Appending& a, WallMs now_ms) const;
  Offset next_segment_base(const Appending& a) const;
  bool defer_open(const Appending& a, bool rolls);
  Status write(const Appending& a);
  void note_appended(Appending& a, const AppendOptions& how);
  void write_index_tails(Segment& segment, OpenFiles open_files);

  LogParts& log_;
  std::shared_ptr<SegmentOpen> pending_open_;
};

// Closes the active segment, even one without bytes. No SegmentOpen may be pending.
Status begin_segment(LogParts& log, Offset base, WallMs now_ms);

}  // namespace moldau
