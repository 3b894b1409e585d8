#include "coordinator/group/lag/lag_history.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <tuple>

namespace moldau {
namespace {

float lag_in_topic(const GroupSample::Topic& topic, const HighWatermarks& ends, const AgesByPosition& ages) {
  double sum = 0;
  for (const GroupSample::Committed& committed : topic.offsets) {
    const auto lag = partition_lag(topic, committed, ends, ages);
    if (!lag) return std::numeric_limits<float>::quiet_NaN();
    sum += static_cast<double>(*lag);
  }
  return static_cast<float>(sum);
}

}  // namespace

size_t LagHistory::bytes_for(const GroupSample& group) {
  constexpr size_t kEntryBytes = 80;  // a map's node with a string
  size_t bytes = kEntryBytes + sizeof(Series) + group.id.size();
  for (const GroupSample::Topic& topic : group.topics)
    bytes += kEntryBytes + sizeof(Lags) + topic.name.size();
  return bytes;
}

LagHistory::Series LagHistory::continued(const GroupSample& group, const HighWatermarks& ends,
                                         const AgesByPosition& ages) const {
  const auto known = groups_.find(group.id);
  Series before = known == groups_.end() ? Series{samples_, {}} : known->second;
  Series series{before.first_sample, {}};
  for (const GroupSample::Topic& topic : group.topics) {
    Lags& lags = series.topics[topic.name] = before.topics[topic.name];
    lags[samples_ % kSamples] = lag_in_topic(topic, ends, ages);
  }
  return series;
}

LagHistory LagHistory::with_sample(Instant at, std::vector<GroupSample> groups, const HighWatermarks& ends,
                                   const AgesByPosition& ages) const {
  LagHistory next;
  next.samples_ = samples_ + 1;
  next.times_ = times_;
  next.times_[samples_ % kSamples] = at;
  std::ranges::sort(groups, {}, [](const GroupSample& group) {
    return std::tuple(group.members == 0, std::string_view(group.id));
  });
  size_t free_bytes = kMaxBytes;
  for (const GroupSample& group : groups) {
    const size_t bytes = bytes_for(group);
    if (group.topics.empty() || bytes > free_bytes) continue;
    free_bytes -= bytes;
    next.groups_.emplace(group.id, continued(group, ends, ages));
  }
  return next;
}

std::vector<LagHistory::Point> LagHistory::of(
    std::string_view group, const std::function<bool(std::string_view topic)>& is_visible) const {
  const auto series = groups_.find(group);
  if (series == groups_.end()) return {};
  std::vector<const Lags*> visible;
  for (const auto& [topic, lags] : series->second.topics)
    if (is_visible(topic)) visible.push_back(&lags);
  if (visible.empty()) return {};
  std::vector<Point> points;
  const size_t kept = std::min(samples_ - series->second.first_sample, kSamples);
  for (size_t sample = samples_ - kept; sample < samples_; ++sample) {
    double sum = 0;
    for (const Lags* lags : visible) sum += static_cast<double>((*lags)[sample % kSamples]);
    points.push_back({times_[sample % kSamples], std::isnan(sum) ? std::nullopt : std::optional(sum)});
  }
  return points;
}

}  // namespace moldau
