// LagRecorder: samples the lag of the groups that this broker coordinates, for the console's plot.
// Owner: the control lane. The sums are made in the pool.
#pragma once
#include "coordinator/group/lag/group_lag.h"
#include "coordinator/group/lag/lag_history.h"

namespace moldau {

class LagRecorder {
 public:
  static constexpr Duration kFirstSampleAfter = std::chrono::seconds(10);
  static constexpr Duration kInterval = std::chrono::minutes(1);

  explicit LagRecorder(const GroupLag::Parts& parts) : runtime_(parts.runtime), lag_(parts) {}

  void start() { sample_after(kFirstSampleAfter); }
  void close();
  // Any thread may read the result.
  std::shared_ptr<const LagHistory> history() const { return history_; }

 private:
  void sample_after(Duration delay);
  void add(GroupLag::Collected sample);

  io::Runtime& runtime_;
  GroupLag lag_;  // not that of the metrics, so that a scrape never waits for a sample
  std::shared_ptr<const LagHistory> history_ = std::make_shared<const LagHistory>();
  io::Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
