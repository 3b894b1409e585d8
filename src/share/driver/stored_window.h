// StoredWindow: loads a window from the share coordinator and stores its changes. Owner: the partition's lane.
//
// Invariants
//   S1  at most one request is in flight; changes that come meanwhile share the next write
//   S2  an acknowledgement succeeds only after a write that contains it has succeeded
//   S3  after verify() or a failed write, nothing is delivered or written until a read has shown that the state is still this window's
//   S4  only a window that has delivered nothing rewinds the state; it compares with the log before and after it fences the former leaders
#pragma once
#include "io/lifetime.h"
#include "replication/partition/partition.h"
#include "share/driver/share_host.h"

namespace moldau::delivery {

class StoredWindow {
 public:
  using Done = ports::ShareStatePort::Done;

  // The references outlive it. `wake` must lead to another advance(), in a later task.
  StoredWindow(ShareHost& host, const SharePartitionKey& key, const Settings& settings, LeaderEpoch epoch,
               std::function<void()> wake)
      : host_(host), key_(key), settings_(settings), wake_(std::move(wake)), epoch_(epoch) {}

  Window* window() { return window_ ? &*window_ : nullptr; }  // null until it is loaded
  bool is_ready() const {
    return window_ && window_->is_start_stored() && !must_read_ && request_ != Request::kRead && !end_;
  }
  // Why the window is no longer valid. FENCED_STATE_EPOCH: a new one can be loaded at once.
  const std::optional<Error>& end() const { return end_; }
  LeaderEpoch epoch() const { return epoch_; }
  Instant verified_at() const { return verified_at_; }

  void verify() { must_read_ = true; }
  void continue_in(LeaderEpoch epoch);
  void after_next_write(Done done) { waiting_.push_back(std::move(done)); }
  // Sends the next request, if one is due.
  void advance();
  void close(const Error& why);

 private:
  enum class Request : int8_t { kNone, kRead, kWrite };

  void on_summary(const Result<ShareState>& summary);
  void inspect();
  void read();
  void on_read(const Result<ShareState>& stored);
  // Null: the request has failed, or goes on with a rewind.
  const Log* matching_log(const ShareState& stored);
  void load(const ShareState& stored);
  void rewind(ShareState state, Offset end);
  void find_initial_offset(const ShareState& stored);
  void write();
  void on_success();
  void on_failure(const Error& error);
  void fail_waiting(const Error& error);

  ShareHost& host_;
  const SharePartitionKey& key_;
  const Settings& settings_;
  std::function<void()> wake_;
  LeaderEpoch epoch_;
  Request request_ = Request::kNone;
  bool must_read_ = true;
  bool rewound_ = false;
  bool has_succeeded_ = false;           // since the last failure
  std::optional<ShareState> inherited_;  // the summary, from before the first read raised its leader epoch
  Instant verified_at_{};
  std::optional<Window> window_;
  std::optional<Error> end_;
  std::vector<Done> waiting_;
  RetryPause pause_;
  io::Lifetime lifetime_;
};

// What a share consumer gets for an error of the share coordinator.
Error consumer_error(const Error& error);

}  // namespace moldau::delivery
