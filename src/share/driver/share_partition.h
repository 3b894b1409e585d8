// SharePartition: connects one group's window to the log of a partition that this broker leads. It has a timer only while a lock,
// a backoff or a retry runs. Owner: the partition's lane.
#pragma once
#include <forward_list>

#include "ports/partitions.h"
#include "share/driver/archiver.h"
#include "share/driver/pending_fetch.h"
#include "share/driver/share_sample.h"
#include "share/driver/stored_window.h"

namespace moldau {
class Partition;
}

namespace moldau::delivery {

class SharePartition : public std::enable_shared_from_this<SharePartition> {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // Must lead to advance(), in a later task.
    virtual void schedule(SharePartition& partition) = 0;
    // The same, and records may have become available.
    virtual void on_change(SharePartition& partition) = 0;
  };

  SharePartition(ShareHost& host, Listener& listener, SharePartitionKey key,
                 std::shared_ptr<const Settings> settings, LeaderEpoch epoch);

  const SharePartitionKey& key() const { return key_; }
  const std::optional<Error>& end() const { return stored_.end(); }

  enum class Supply : int8_t {
    kNothing,  // until the next on_change()
    kBusy,     // loading, or reading for another fetch
    kRecords,
    kOffline,
    kClosed,
  };
  Supply supply();
  // Call it after supply() has returned kRecords. It has ended unless is_reading().
  void read(const std::shared_ptr<PendingFetch>& fetch, Holder holder);
  // The bytes that a read would find now, if the lane's last one has measured them all.
  std::optional<int64_t> measured_bytes();
  bool is_reading() const { return reading_; }
  void after_read(io::Task task) { after_read_ = std::move(task); }

  // `done` must not call back into the lane's share partitions.
  void acknowledge(Holder holder, std::span<const Acknowledgement> batches, StoredWindow::Done done);
  void release(Holder holder);
  bool holds(Holder holder) { return !end() && stored_.window() && stored_.window()->holds(holder); }

  // Compares the window with the coordinator's state, unless that was done within `max_age`.
  void verify(Duration max_age = {});
  // Starts the requests and the timer that are due.
  void advance();
  void close(const Error& why);
  std::optional<WindowSample> sample();

 private:
  // Null if the log cannot be read now. Follows changes of the leader and the log start offset.
  std::shared_ptr<Partition> follow_log();
  Offset readable_end(const Partition& partition) const;
  void on_read(PendingFetch& fetch, Holder holder, const Window::Wanted& wanted, ports::FetchOutcome read);
  void acquire(PendingFetch& fetch, Holder holder, const Window::Wanted& wanted, ports::FetchOutcome read);
  bool may_not_take_next(const ports::ShareMember& member);
  void end_last_attempts();
  void advance_archiver();
  void drop_archiver();
  void set_timer();
  void read_oldest_timestamp(Offset offset);

  ShareHost& host_;
  Listener& listener_;
  const SharePartitionKey key_;
  const std::shared_ptr<const Settings> settings_;
  StoredWindow stored_;
  std::unique_ptr<Archiver> archiver_;
  std::forward_list<std::pair<Holder, std::string>> last_attempts_;  // with the members' ids
  io::Timer timer_;
  Instant timer_at_ = Instant::max();
  io::Task after_read_;
  Offset oldest_offset_{-1};
  WallMs oldest_timestamp_ = -1;
  int32_t bytes_per_record_ = 2048;  // of the last read; sizes the next one
  bool reading_ = false;
  bool reading_timestamp_ = false;
};

}  // namespace moldau::delivery
