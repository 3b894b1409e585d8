#include "admin/request_window.h"

#include <utility>

#include "protocol/api_keys.h"

namespace moldau::admin {

void RequestWindow::update(std::span<const LaneSample> lanes, Instant now) {
  now_.clear();
  for (const LaneSample& lane : lanes)
    for (const auto& [key, api] : lane.apis) now_[key].merge(api);
  using metrics::RequestMetrics;
  for (const int16_t kind : {RequestMetrics::kConsumerFetch, RequestMetrics::kFollowerFetch})
    if (now_.contains(kind)) now_[static_cast<int16_t>(protocol::ApiKey::kFetch)].merge(now_[kind]);
  by_api_ = Counters(now_.begin(), now_.lower_bound(RequestMetrics::kConsumerFetch));
  if (!std::exchange(any_, true)) {
    newer_at_ = now;
    newer_.clear();
    older_.clear();
    return;  // everything so far is recent
  }
  if (now - newer_at_ < kStep) return;
  older_ = std::move(newer_);
  newer_ = now_;
  newer_at_ = now;
}

metrics::Histogram RequestWindow::recent(int16_t api_key,
                                         metrics::Histogram metrics::ApiCounters::*times) const {
  const auto now = now_.find(api_key);
  if (now == now_.end()) return {};
  const auto before = older_.find(api_key);
  return before == older_.end() ? now->second.*times : (now->second.*times).since(before->second.*times);
}

}  // namespace moldau::admin
