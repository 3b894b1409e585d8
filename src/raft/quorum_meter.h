// QuorumMeter: measures the rates and latencies of the metadata quorum, and takes the sample for /metrics.
#pragma once
#include <array>
#include <deque>
#include <optional>

#include "base/time.h"
#include "raft/quorum.h"
#include "raft/raft_metrics.h"

namespace moldau {

// Count, sum and maximum of the values of the current and the previous window, like Kafka's sampled statistics.
class RecentValues {
 public:
  static constexpr Duration kWindow = std::chrono::seconds(30);

  void record(double value, Instant now);
  double sum_per_second(Instant now) const;
  std::optional<metrics::RaftSample::Latency> latency(Instant now) const;

 private:
  struct Window {
    int64_t number = 0;  // counted from the clock's origin
    int64_t count = 0;
    double sum = 0;
    double max = 0;
  };
  Window total(Instant now) const;

  std::array<Window, 2> windows_{};
};

class QuorumMeter {
 public:
  // Call it after each poll of the quorum.
  void on_role(Quorum::Role role, Instant now);
  // The leader has appended the records from `base` up to `end`.
  void on_append(Offset base, Offset end, Instant now);
  void on_commit(Offset high_watermark, Instant now);
  void on_fetched(int64_t records, Instant now) { fetched_.record(static_cast<double>(records), now); }

  // Leaves the channel's counts empty.
  metrics::RaftSample sample(const Quorum& quorum, BrokerId self, const OffsetAndEpoch& log_end,
                             Instant now) const;

 private:
  struct Uncommitted {
    Offset end;
    Instant appended_at;
  };

  std::deque<Uncommitted> uncommitted_;  // appends of the current leadership
  std::optional<Instant> election_started_at_;
  RecentValues appended_;
  RecentValues fetched_;
  RecentValues commit_ms_;
  RecentValues election_ms_;
};

}  // namespace moldau
