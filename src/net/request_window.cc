#include "net/request_window.h"
#include "protocol/messages/fetch.h"

#include <utility>

namespace moldau::metrics {

void RequestWindow::update(Counters of_all_lanes, Instant now) {
  now_ = std::move(of_all_lanes);
  for (const int16_t kind : {RequestMetrics::kConsumerFetch, RequestMetrics::kFollowerFetch})
    if (now_.contains(kind)) now_[static_cast<int16_t>(protocol::FetchRequest::kApiKey)].merge(now_[kind]);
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

Histogram RequestWindow::recent(int16_t api_key, Histogram ApiCounters::*times) const {
  const auto now = now_.find(api_key);
  if (now == now_.end()) return {};
  const auto before = older_.find(api_key);
  return before == older_.end() ? now->second.*times : (now->second.*times).since(before->second.*times);
}

}  // namespace moldau::metrics
