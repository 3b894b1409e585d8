#include "share/driver/pending_fetch.h"

#include <utility>

namespace moldau::delivery {

PendingFetch::PendingFetch(ports::ShareFetch request, std::vector<LaneVisit> visits, Origin origin,
                           Instant now)
    : request_(std::move(request)),
      origin_(origin),
      began_(now),
      deadline_(now + request_.max_wait),
      visits_(std::move(visits)),
      records_left_(request_.max_records),
      bytes_left_(request_.max_bytes),
      measuring_(request_.min_bytes > 1) {}

bool PendingFetch::claim() {
  State seen = state_.load();
  while (!state_.compare_exchange_weak(seen, seen == State::kWaiting ? State::kRunning : State::kNotified)) {
  }
  return seen == State::kWaiting;
}

PendingFetch::Next PendingFetch::advance(Instant now) {
  if (!wants_more() || visits_.empty()) return Next::kRespond;
  const bool is_due = has_urgent_error_ || now >= deadline();
  if (measuring_ && (is_due || measured_bytes_ >= request_.min_bytes)) {
    measuring_ = false;
    visited_ = 0;
  }
  if (visited_ == visits_.size()) {
    if (is_due || has_records()) return Next::kRespond;
    State running = State::kRunning;
    if (state_.compare_exchange_strong(running, State::kWaiting)) return Next::kWait;
    state_ = State::kRunning;
    visited_ = 0;
  }
  ++visited_;
  return Next::kVisit;
}

void PendingFetch::add_measure(const TopicPartition& id, int64_t bytes) {
  const std::lock_guard lock(measures_mutex_);
  measured_bytes_ += bytes - std::exchange(measures_[id], bytes);
}

bool PendingFetch::waits_despite(const TopicPartition& id, int64_t bytes) {
  if (!measuring_) return false;
  const std::lock_guard lock(measures_mutex_);
  int64_t& measure = measures_[id];
  const int64_t total = measured_bytes_ + bytes - measure;
  if (total >= request_.min_bytes) return false;
  measure = bytes;
  measured_bytes_.store(total, std::memory_order_relaxed);
  return true;
}

void PendingFetch::add_records(ports::ShareFetched fetched) {
  for (const AcquiredRange& range : fetched.acquired) records_left_ -= range.last - range.first + 1;
  bytes_left_ -= fetched.records.length;
  errors_.erase(fetched.partition);
  results_.push_back(std::move(fetched));
}

void PendingFetch::add_error(const TopicPartition& id, Error error) {
  // Share consumers fetch again at once, and these errors can last.
  if (error.code != ErrorCode::kKafkaStorageError && error.code != ErrorCode::kReplicaNotAvailable &&
      error.code != ErrorCode::kUnknownServerError)
    has_urgent_error_ = true;
  errors_[id] = std::move(error);
}

std::vector<ports::ShareFetched> PendingFetch::take_results() {
  for (auto& [id, error] : errors_) results_.push_back({id, std::unexpected(std::move(error))});
  return std::move(results_);
}

}  // namespace moldau::delivery
