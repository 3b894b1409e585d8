// PendingFetch: one ShareFetch, which visits the lanes of its partitions one after another, so that its limits hold over all of them.
//
// One lane at a time runs it. While it waits, any lane may claim it. If a claim fails because it is running, it makes another round
// before it waits, so no notification is lost.
#pragma once
#include <atomic>
#include <map>
#include <mutex>
#include <optional>

#include "ports/shares.h"

namespace moldau::delivery {

class PendingFetch {
 public:
  // A fetch waits this long for a partition that is loading or being read, even if its max_wait is shorter.
  static constexpr Duration kBusyWait = std::chrono::milliseconds(100);

  struct LaneVisit {
    size_t lane = 0;
    std::vector<TopicPartition> partitions = {};
    bool enrolled = false;
  };
  struct Origin {
    size_t lane = 0;
    uint64_t number = 0;  // unique on that lane
  };

  // The caller runs it.
  PendingFetch(ports::ShareFetch request, std::vector<LaneVisit> visits, Origin origin, Instant now);

  // ---- on any lane
  const ports::ShareFetch& request() const { return request_; }
  const Origin& origin() const { return origin_; }
  Instant deadline() const { return deadline_.load(); }
  // True if the caller runs it now.
  bool claim();
  // Notes that the partition has `bytes` for it, but only if it then goes on waiting for min_bytes. That spares it a round.
  bool waits_despite(const TopicPartition& id, int64_t bytes);
  void cancel() { cancelled_ = true; }
  bool is_abandoned() const { return cancelled_ || (request_.client_gone && request_.client_gone->load()); }

  // ---- on the lane that runs it
  enum class Next : int8_t { kVisit, kWait, kRespond };
  // After kWait the caller no longer runs it.
  Next advance(Instant now);
  void begin_round() { visited_ = 0; }
  LaneVisit& visit() { return visits_[visited_ - 1]; }

  bool wants_more() const { return records_left_ > 0 && bytes_left_ > 0 && !is_abandoned(); }
  int64_t records_left() const { return records_left_; }
  int64_t bytes_left() const { return bytes_left_; }
  bool has_records() const { return records_left_ < request_.max_records; }
  // Until min_bytes are available it only measures: locks must not run while it waits.
  bool is_measuring() const { return measuring_; }
  void add_measure(const TopicPartition& id, int64_t bytes);
  void add_records(ports::ShareFetched fetched);
  void want_no_more() { records_left_ = 0; }
  void add_error(const TopicPartition& id, Error error);
  void note_busy_partition() { deadline_ = std::max(deadline(), began_ + kBusyWait); }
  std::vector<ports::ShareFetched> take_results();

 private:
  enum class State : int8_t { kRunning, kNotified, kWaiting };

  const ports::ShareFetch request_;
  const Origin origin_;
  const Instant began_;
  std::atomic<Instant> deadline_;
  std::atomic<State> state_ = State::kRunning;
  std::atomic<bool> cancelled_ = false;

  std::vector<LaneVisit> visits_;
  size_t visited_ = 0;
  int64_t records_left_;
  int64_t bytes_left_;
  std::atomic<bool> measuring_;
  bool has_urgent_error_ = false;
  std::mutex measures_mutex_;
  std::atomic<int64_t> measured_bytes_ = 0;
  std::map<TopicPartition, int64_t> measures_;
  std::map<TopicPartition, Error> errors_;
  std::vector<ports::ShareFetched> results_;
};

}  // namespace moldau::delivery
