// LagHistory: the last kSamples lags of groups. They are kept by topic, because a user sees only the lag in the topics that it may
// describe. A value.
//
// Invariants
//   H1  The series take at most about kMaxBytes. A group is kept with all its topics or not at all; those with members come first.
//   H2  A group or topic that a sample lacks is forgotten, so a later group with its id starts empty.
#pragma once
#include <array>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/group/driver/high_watermark_lookup.h"
#include "coordinator/group/group_sample.h"
#include "coordinator/group/lag/partition_lag.h"

namespace moldau {

class LagHistory {
 public:
  static constexpr size_t kSamples = 60;
  static constexpr size_t kMaxBytes = 280'000;  // there are two histories while a sample is added

  struct Point {
    Instant at;
    std::optional<double> lag;  // none: a leader did not respond
  };

  LagHistory with_sample(Instant at, std::vector<GroupSample> groups, const HighWatermarks& ends,
                         const AgesByPosition& ages = {}) const;
  // Oldest first. Empty if no topic of the group is visible.
  std::vector<Point> of(std::string_view group,
                        const std::function<bool(std::string_view topic)>& is_visible) const;

 private:
  using Lags = std::array<float, kSamples>;  // a ring by the sample's number; NaN: unknown
  struct Series {
    size_t first_sample = 0;
    std::map<std::string, Lags> topics;
  };

  static size_t bytes_for(const GroupSample& group);
  Series continued(const GroupSample& group, const HighWatermarks& ends, const AgesByPosition& ages) const;

  size_t samples_ = 0;
  std::array<Instant, kSamples> times_{};
  std::map<std::string, Series, std::less<>> groups_;
};

}  // namespace moldau
